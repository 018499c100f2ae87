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
#[derive(Clone)]
pub struct Stop {
    sender: watch::Sender<Option<StopReason>>,
}

impl Default for Stop {
    fn default() -> Self {
        Self { sender: watch::channel(None).0 }
    }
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
        tokio::select! {
            () = tokio::time::sleep(duration) => true,
            () = self.asked() => false,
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
