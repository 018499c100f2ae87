//! The reason why a run ends early. All waiting tasks learn of it.

use std::time::Duration;
use tokio::sync::watch;

#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub enum StopReason {
    /// A signal: the run heals, collects, reports and exits with 130.
    Interrupted(String),
    /// The `abort_when` condition of the scenario.
    Aborted(String),
    /// The harness cannot continue, for example because the disk is full.
    Trouble(String),
}

/// Cheap to clone. The first reason is kept.
#[derive(Clone, Default)]
pub struct Stop {
    sender: watch::Sender<Option<StopReason>>,
}

impl Stop {
    pub fn ask(&self, reason: StopReason) {
        self.sender.send_if_modified(|current| {
            let first = current.is_none();
            current.get_or_insert(reason);
            first
        });
    }

    pub fn reason(&self) -> Option<StopReason> {
        self.sender.borrow().clone()
    }

    pub fn is_asked(&self) -> bool {
        self.sender.borrow().is_some()
    }

    /// Resolves when a stop is requested.
    pub async fn asked(&self) {
        // This handle is a sender too, so the channel cannot close while it exists.
        let _ = self.sender.subscribe().wait_for(Option::is_some).await;
    }

    /// Waits for `duration`. Returns `false` if a stop came first.
    pub async fn wait(&self, duration: Duration) -> bool {
        self.race(tokio::time::sleep(duration)).await.is_some()
    }

    /// The result of `work`, or `None` if a stop comes first.
    pub(super) fn race<T>(&self, work: impl Future<Output = T>) -> impl Future<Output = Option<T>> {
        // An `async fn` would hold the large future twice.
        let work = Box::pin(work);
        async move {
            tokio::select! {
                done = work => Some(done),
                () = self.asked() => None,
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn the_first_reason_is_kept_and_ends_every_wait() {
        let stop = Stop::default();
        assert!(stop.wait(Duration::from_millis(1)).await);
        let waiter = tokio::spawn({
            let stop = stop.clone();
            async move { stop.wait(Duration::from_secs(60)).await }
        });
        stop.ask(StopReason::Interrupted("SIGINT".into()));
        stop.ask(StopReason::Aborted("late".into()));
        assert!(!waiter.await.unwrap());
        assert_eq!(stop.reason(), Some(StopReason::Interrupted("SIGINT".into())));
    }
}
