//! What the timeline does with all applications and clients whose requests are recorded.

use super::application::RunningApplication;
use super::watch::LOOK_EVERY;
use crate::fault::ApplicationTargets;
use crate::ledger::{AimedRequest, Ledger};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, oneshot};
use vaultquake_cluster::machine::poll_until;
use vaultquake_cluster::tasks::join_all;
use vaultquake_model::{Aim, Application, ApplicationEvent, FaultKind, HeldKind, Step};

/// A fault waits no longer for a renewal, however long the credential lives.
const AIMED_WITHIN: Duration = Duration::from_secs(5 * 60);
/// A run does not wait for the end of a credential that lives longer.
const IN_DOUBT_MAX: Duration = Duration::from_secs(2 * 60);
/// For an application that acts at the last moment.
const MARGIN: Duration = Duration::from_secs(3);
/// Every outage meets the requests of an application that polls more often.
const SHORTEST_OUTAGE: Duration = Duration::from_secs(2);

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

    fn is_idle(&self) -> bool {
        !self.applications.is_empty()
            && self.clients.is_empty()
            && self.applications.iter().all(|application| application.is_idle())
    }

    /// Waits for this time, or until there is nothing to wait for.
    pub async fn wait_unless_idle(&self, time: Duration) {
        let may_be_idle = self.applications.iter().any(|it| it.spec.idle_after.is_some());
        let idle = async {
            while !self.is_idle() {
                tokio::time::sleep(LOOK_EVERY).await;
            }
        };
        tokio::select! {
            () = tokio::time::sleep(time) => {}
            () = idle, if may_be_idle => {}
        }
    }

    /// A job runs at each fault, but has no token between its runs. Any other idle application sends requests
    /// only when it is started.
    pub fn is_unaffected_by(&self, step: &Step) -> bool {
        let is_unaffected = |application: &Arc<RunningApplication>| {
            if application.is_job() {
                step.fault == FaultKind::RevokeLogins
            } else {
                step.aim != Some(Aim::Start)
            }
        };
        self.is_idle() && self.applications.iter().all(is_unaffected)
    }

    /// Returns when the moment for the step has come, or will not. A request is held back until the result is
    /// dropped.
    pub async fn wait_for(&self, step: &Step) -> Option<oneshot::Sender<()>> {
        if step.fault == FaultKind::RevokeLogins {
            join_all(self.applications.iter().map(|application| application.prepare_for_revocation())).await;
        }
        let aim = step.aim?;
        if aim == Aim::Start {
            self.settle(Duration::ZERO).await;
            self.applications.iter().for_each(|application| application.stop());
            return None;
        }
        let (jobs, services): (Vec<_>, Vec<_>) = self.applications.iter().partition(|it| it.is_job());
        if !jobs.is_empty() {
            poll_until(self.time_to_recover(), || jobs.iter().all(|job| job.has_ended())).await;
        }
        let (trap, mut caught) = mpsc::unbounded_channel();
        let mut within = Duration::ZERO;
        for ledger in services.iter().map(|service| &service.ledger).chain(&self.clients) {
            if let Some((request, due_within)) = next_request(ledger, aim) {
                ledger.set_trap(request, trap.clone());
                within = within.max(due_within + MARGIN);
            }
        }
        // The fault then comes between the job's login and its work.
        for job in jobs.iter().filter(|job| !job.is_running()) {
            job.ledger.set_trap(AimedRequest::Secret, trap.clone());
            job.start(false);
            within = within.max(job.longest_run() + MARGIN);
        }
        tokio::time::timeout(within.min(AIMED_WITHIN), caught.recv()).await.ok()?
    }

    /// Starts the applications that the step is aimed at, and the jobs.
    pub fn start_during_fault(&self, step: &Step) {
        for application in self.applications.iter().filter(|application| !application.is_running()) {
            if step.aim == Some(Aim::Start) || application.is_job() {
                application.start(true);
            }
        }
    }

    pub(crate) fn targets(&self) -> ApplicationTargets {
        ApplicationTargets { ledgers: self.ledgers().cloned().collect(), load_paths: self.load_paths.clone() }
    }

    /// The judge gives a job twice its usual time on top, and a poller its interval.
    fn time_to_recover(&self) -> Duration {
        let times = self.applications.iter().map(|it| {
            it.spec.recovers_within.0
                + 2 * it.longest_run()
                + it.ledger.polling_interval().unwrap_or_default()
        });
        times.max().unwrap_or(Application::RECOVERS_WITHIN.0) + MARGIN
    }

    /// Gives those that lack a credential or fail their health check the time that they have to recover.
    async fn settle(&self, extra: Duration) {
        let is_settled = || {
            self.applications.iter().all(|application| application.is_settled())
                && self.clients.iter().all(|ledger| ledger.is_settled())
        };
        poll_until(self.time_to_recover() + extra, is_settled).await;
    }

    /// Whether an application repeats a failed renewal shows only at the end of its credential.
    pub(super) async fn finish(&self) {
        let in_doubt = self.applications.iter().map(|application| application.ledger.time_in_doubt());
        self.settle(in_doubt.filter(|time| *time < IN_DOUBT_MAX).max().unwrap_or_default()).await;
        join_all(self.applications.iter().map(|application| application.try_reuse_of_credentials())).await;
    }

    pub(super) fn stop(&self) {
        self.applications.iter().for_each(|application| application.end());
        self.clients.iter().for_each(|ledger| ledger.record(ApplicationEvent::Stopped));
        self.ledgers().for_each(|ledger| ledger.flush());
    }
}

/// The request that comes closest to the aim, and the time within which it is due.
fn next_request(ledger: &Ledger, aim: Aim) -> Option<(AimedRequest, Duration)> {
    let upkeep = |kind| Some((AimedRequest::Upkeep(kind), ledger.time_left(kind)?));
    let lease = upkeep(HeldKind::Lease).or(upkeep(HeldKind::Certificate));
    let token = upkeep(HeldKind::Token);
    // VAULT_TOKEN is renewed too seldom to wait for it at each fault.
    let has_logins = ledger.login_count() > 0;
    let poll = ledger.polling_interval().filter(|interval| *interval > SHORTEST_OUTAGE || !has_logins);
    let poll = poll.map(|interval| (AimedRequest::Secret, interval));
    if aim == Aim::TokenRenewal { token.or(lease).or(poll) } else { lease.or(poll).or(token) }
}
