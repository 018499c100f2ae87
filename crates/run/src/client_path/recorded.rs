//! What the timeline does with all applications and clients whose requests are recorded.

use super::application::RunningApplication;
use crate::fault::ApplicationTargets;
use crate::ledger::Ledger;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, oneshot};
use vaultquake_cluster::machine::poll_until;
use vaultquake_model::{Aim, Application, ApplicationEvent, HeldKind};

/// A fault waits no longer for a renewal, however long the credential lives.
const AIMED_WITHIN: Duration = Duration::from_secs(5 * 60);
/// For an application that acts at the last moment.
const MARGIN: Duration = Duration::from_secs(3);

#[derive(Clone, Default)]
pub struct Recorded {
    pub(super) applications: Vec<Arc<RunningApplication>>,
    pub(super) clients: Vec<Arc<Ledger>>,
    pub(super) load_paths: Vec<String>,
}

impl Recorded {
    fn ledgers(&self) -> impl Iterator<Item = &Arc<Ledger>> {
        self.applications.iter().map(|application| &application.ledger).chain(&self.clients)
    }

    /// Returns when the moment has come, or will not. A request is held back until the result is dropped.
    pub async fn wait_for(&self, aim: Aim) -> Option<oneshot::Sender<()>> {
        let kinds = match aim {
            Aim::LeaseRenewal => [HeldKind::Lease, HeldKind::Token],
            Aim::TokenRenewal => [HeldKind::Token, HeldKind::Lease],
            Aim::Start => {
                self.settle().await;
                self.applications.iter().for_each(|application| application.stop());
                return None;
            }
        };
        let (trap, mut caught) = mpsc::unbounded_channel();
        let mut within = Duration::ZERO;
        for ledger in self.ledgers() {
            if let Some((kind, left)) =
                kinds.into_iter().find_map(|kind| Some((kind, ledger.time_left(kind)?)))
            {
                ledger.set_trap(kind, trap.clone());
                within = within.max(left + MARGIN);
            }
        }
        tokio::time::timeout(within.min(AIMED_WITHIN), caught.recv()).await.ok()?
    }

    pub fn start_during_fault(&self) {
        self.applications.iter().for_each(|application| application.start(true));
    }

    pub(crate) fn targets(&self) -> ApplicationTargets {
        ApplicationTargets { ledgers: self.ledgers().cloned().collect(), load_paths: self.load_paths.clone() }
    }

    /// Gives those that lack a credential or fail their health check the time that they have to recover.
    pub(super) async fn settle(&self) {
        let within = self
            .applications
            .iter()
            .map(|it| it.spec.recovers_within)
            .max()
            .unwrap_or(Application::RECOVERS_WITHIN);
        let is_settled = || {
            self.applications.iter().all(|it| it.has_ended() || it.works() && it.ledger.is_settled())
                && self.clients.iter().all(|ledger| ledger.is_settled())
        };
        poll_until(within.0 + MARGIN, is_settled).await;
    }

    pub(super) fn stop(&self) {
        self.applications.iter().for_each(|application| application.stop());
        self.clients.iter().for_each(|ledger| ledger.record(ApplicationEvent::Stopped));
        self.ledgers().for_each(|ledger| ledger.flush());
    }
}
