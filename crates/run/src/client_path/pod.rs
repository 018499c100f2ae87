//! What is known of one pod of a client. The steps of its start go into the journal as they are reported.

use std::time::{Duration, Instant};
use tokio::sync::watch;
use tokio::time::timeout;
use vaultquake_model::record::Journal;
use vaultquake_model::{ClientSeen, Event, PodStatus, PodStep};

pub(super) struct Pod {
    client: String,
    /// 0 for the client's own pod.
    pub number: u32,
    journal: Journal,
    state: watch::Sender<PodState>,
}

#[derive(Clone, Default)]
pub(super) struct PodState {
    /// Why no container runs yet.
    pub pending: String,
    /// When its init container was first seen to run.
    pub started: Option<Instant>,
    pub has_secret: bool,
    pub files: Option<PodFiles>,
    pub log: String,
    pub exited: Option<String>,
    pub lost: Option<String>,
    pub is_gone: bool,
}

/// The latest look of the application container.
#[derive(Clone)]
pub(super) struct PodFiles {
    pub secret: String,
    pub token: String,
    pub arrived: Instant,
}

impl Pod {
    pub fn requested(client: &str, number: u32, fault: Option<&str>, journal: &Journal) -> Self {
        let pod =
            Self { client: client.to_owned(), number, journal: journal.clone(), state: Default::default() };
        pod.record(journal.now_ms(), PodStep::Requested { fault: fault.map(str::to_owned) });
        pod
    }

    pub fn update(&self, status: PodStatus) {
        let now_ms = self.journal.now_ms();
        self.state.send_modify(|state| match status {
            PodStatus::Pending { reason } => state.pending = reason,
            PodStatus::Started { ago_ms } => {
                self.record(now_ms, PodStep::Started { started_ms: now_ms - ago_ms });
                state.started = Some(Instant::now());
            }
            PodStatus::HasSecret { waited_ms, restarts } => {
                self.record(now_ms, PodStep::HasSecret { waited_ms, restarts });
                state.has_secret = true;
            }
            PodStatus::Files { secret, token } => {
                state.files = Some(PodFiles { secret, token, arrived: Instant::now() })
            }
            PodStatus::Log { text } => state.log = text,
            PodStatus::Exited { how } => state.exited = Some(how),
            PodStatus::Lost { .. } if state.lost.is_some() || state.is_gone => {}
            PodStatus::Lost { reason } => {
                if !state.has_secret {
                    self.record(now_ms, PodStep::Lost { reason: reason.clone() });
                }
                state.lost = Some(reason);
            }
            PodStatus::Gone => state.is_gone = true,
        });
    }

    pub fn state(&self) -> watch::Ref<'_, PodState> {
        self.state.borrow()
    }

    /// Ends with the pod at the latest.
    pub async fn until(&self, is_so: impl Fn(&PodState) -> bool) {
        let is_over = |state: &PodState| is_so(state) || state.lost.is_some() || state.is_gone;
        // The sender is a field, so it outlives this.
        let _ = self.state.subscribe().wait_for(is_over).await;
    }

    pub async fn until_gone(&self) {
        let _ = self.state.subscribe().wait_for(|state| state.is_gone).await;
    }

    /// The next look of the application container, if one arrives in time.
    pub async fn next_files(&self, within: Duration) -> Option<PodFiles> {
        let began = Instant::now();
        let mut changes = self.state.subscribe();
        let is_new = |state: &PodState| state.files.as_ref().is_some_and(|files| files.arrived > began);
        timeout(within, changes.wait_for(is_new)).await.ok()?.ok()?.files.clone()
    }

    pub fn record(&self, t_ms: f64, step: PodStep) {
        let seen = ClientSeen::Pod { pod: self.number, step };
        self.journal.write_at(t_ms, Event::Client { client: self.client.clone(), seen });
    }
}
