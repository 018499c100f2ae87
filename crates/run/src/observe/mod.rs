//! Watches a cluster from outside while load and faults run, and writes what it saw to the journal. It never
//! changes the cluster and never judges.
//!
//! * **Roles come from `sys/leader`.** One response without a token has the role, the seal state and the raft
//!   indices. Each node is queried on a connection of its own: every 200 ms before the first fault, then
//!   every 100 ms, and every 20 ms while the leader is unclear or requests fail, except on twins and in
//!   parallel runs. The term comes from autopilot about once a second, because nothing cheaper has it. Under
//!   a quota, roles come from `sys/health`.
//! * **Standbys that forward every request** (Vault's community edition) say nothing about themselves. Each
//!   is asked once not to forward, and one that responds with a redirect is known for it. Reads through it
//!   count as responses of the leader. Of its own store, only the index that it applies counts.
//! * **The database says which credentials exist.** It is queried ten times a second, and one in four
//!   credentials is tried with a login. What the server says of its leases is no evidence.
//! * **Certificates are judged by other libraries.** A certificate is not secret, so the journal holds those
//!   that were issued, the authority as it was before the load, and the revocation list that each node serves
//!   at the end. `webpki` and `x509-parser` verify them from the run folder alone.
//! * **Every node decrypts every ciphertext** after the cluster has settled. What a node refuses is requested
//!   again for a few seconds, and only digests are written down. During the load a standby's refusal does not
//!   count: it may not have the newest version of the key yet.
//! * **An unexpected exit is the server's own.** Each backend knows which processes it ended. The reason is
//!   in the server's log, which is read after everything has ended.

mod agreement;
mod alerts;
mod approle_token;
mod certificates;
mod control_probe;
mod cpu;
mod database_roles;
mod decryption;
mod defects;
mod exits;
mod file_scan;
mod forwarding;
mod health;
mod read_back;
mod redundancy;
mod roles;
mod server_logs;
mod term;
mod tls_versions;
mod usage;

pub use agreement::{Configuration, Listed, compare_nodes};
pub use alerts::AlertObserver;
pub(crate) use alerts::AlertSources;
pub use approle_token::look_up_token;
pub use certificates::{note_authority, note_certificates};
pub use database_roles::wait_for_no_roles;
pub use decryption::decrypt_everywhere;
pub(crate) use defects::LogStart;
pub use file_scan::{Digest, NodeRemains, RequiredScans, RunFiles, look_at_rest, look_at_what_is_left};
pub use forwarding::{forwards, note_forwarding};
pub use read_back::{ReadSource, read_back, read_restored};
pub use server_logs::look_through_logs;
pub(crate) use server_logs::search_logs;
pub use tls_versions::probe_tls;
pub use vaultquake_cluster::crawl::writable;

use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::task::JoinSet;
use vaultquake_client::LoadClient;
use vaultquake_cluster::backend::{Cluster, ClusterView, HealthSource, ParallelRuns, Presence};
use vaultquake_cluster::bootstrap::NodeHealth;
use vaultquake_cluster::services::Database;
use vaultquake_cluster::tasks::spawn_in;
use vaultquake_load::DedicatedRuntime;
use vaultquake_model::record::Journal;
use vaultquake_model::{Event, Scenario};

/// All observers that run during the load. Dropping this stops them.
pub struct Observers {
    tasks: JoinSet<()>,
    control: control_probe::ControlProbe,
    journal: Journal,
    /// For the observers that query the nodes, so that nothing in this program delays them.
    _runtime: DedicatedRuntime,
}

impl Observers {
    /// `root_token` reads the term and the redundancy. Without it they stay unknown.
    pub fn start(
        cluster: Arc<dyn Cluster>,
        siblings: ParallelRuns,
        view: Arc<ClusterView>,
        journal: Journal,
        root_token: Option<&str>,
        database: Option<Arc<Database>>,
    ) -> Result<Self, rustls::Error> {
        let mut tasks = JoinSet::new();
        let runtime = DedicatedRuntime::start("observers").expect("a thread can be started");
        let mut clients = Vec::new();
        for (index, node) in cluster.nodes().iter().enumerate() {
            // The observers have their own connections, so that the load's queues do not delay them.
            let client = || LoadClient::taking_ended(&node.endpoint);
            let roles = roles::watch(
                index,
                node.id.clone(),
                client()?,
                view.clone(),
                journal.clone(),
                siblings.at_most() > 1,
            );
            tasks.spawn_on(after(&[Presence::Spare], index, view.clone(), roles), runtime.handle());
            let health = health::watch(index, node.id.clone(), client()?, view.clone(), journal.clone());
            let not_there = &[Presence::Spare, Presence::Joining];
            tasks.spawn_on(after(not_there, index, view.clone(), health), runtime.handle());
            clients.push(client()?.waiting_for_quotas());
        }
        spawn_in(&mut tasks, exits::watch(cluster.clone(), view.clone(), journal.clone()));
        match (root_token, cluster.health_source()) {
            (None, _) => {}
            (Some(token), HealthSource::Autopilot) => {
                tasks.spawn_on(
                    term::watch(clients, view, token.to_owned(), journal.clone()),
                    runtime.handle(),
                );
            }
            (Some(token), HealthSource::Nodes { lists_standbys, needs_majority }) => {
                let health = NodeHealth::new(cluster.nodes(), token, lists_standbys)?;
                tasks.spawn_on(
                    redundancy::watch(health, needs_majority, view, journal.clone()),
                    runtime.handle(),
                );
            }
        }
        if let Some(database) = database {
            spawn_in(&mut tasks, database_roles::watch(database, journal.clone()));
        }
        spawn_in(&mut tasks, cpu::watch(cluster, siblings, journal.clone()));
        let control = control_probe::ControlProbe::start(journal.clone());
        Ok(Self { tasks, control, journal, _runtime: runtime })
    }

    /// Also samples what each server uses.
    pub(crate) fn with_usage(
        mut self,
        scenario: &Scenario,
        cluster: &Arc<dyn Cluster>,
        view: &Arc<ClusterView>,
        token: &str,
    ) -> Result<Self, rustls::Error> {
        for (index, node) in cluster.nodes().iter().enumerate() {
            let cluster = cluster.clone();
            let view = view.clone();
            let journal = self.journal.clone();
            let client = LoadClient::taking_ended(&node.endpoint)?;
            let token = token.to_owned();
            let sampler = usage::Sampler { index, cluster, view, client, token, journal };
            spawn_in(&mut self.tasks, sampler.watch(usage::period(scenario)));
        }
        Ok(self)
    }

    pub async fn stop(mut self) {
        self.control.stop();
        self.tasks.abort_all();
        tell_of_panics(&mut self.tasks, &self.journal).await;
    }
}

/// Begins to watch a node when its presence is none of these any more.
async fn after(early: &[Presence], index: usize, view: Arc<ClusterView>, watch: impl Future<Output = ()>) {
    while early.contains(&view.presence(index)) {
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    watch.await;
}

/// The envelope of a server's response.
#[derive(serde::Deserialize)]
struct Body<T> {
    data: T,
}

/// Waits for the tasks and reports those that failed, because their observations are missing.
pub async fn tell_of_panics(tasks: &mut JoinSet<()>, journal: &Journal) {
    while let Some(ended) = tasks.join_next().await {
        if let Err(error) = ended
            && error.is_panic()
        {
            journal.write(Event::HarnessError { reason: format!("an observer failed: {error}") });
        }
    }
}

/// Whether something with this period is due `now`. If so, the next time is `period` later. Missed times are
/// not repeated.
fn is_due(due: &mut Instant, period: Duration, now: Instant) -> bool {
    let is_due = now >= *due;
    if is_due {
        *due = (*due + period).max(now);
    }
    is_due
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_period_holds_however_rarely_it_is_looked_at() {
        let began = Instant::now();
        // A node that hangs causes ticks of 3 s, while the period is 5 s.
        let mut due = began;
        let seen: Vec<_> = (0..8)
            .map(|tick| tick * 3)
            .filter(|s| is_due(&mut due, Duration::from_secs(5), began + Duration::from_secs(*s)))
            .collect();
        assert_eq!(seen, [0, 6, 12, 15, 21]);
    }

    #[tokio::test]
    async fn a_failed_observer_is_reported() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("journal.jsonl");
        let journal = Journal::create(&path, Instant::now()).unwrap();
        let mut tasks = JoinSet::new();
        tasks.spawn(async { panic!("this test makes an observer fail") });
        tasks.spawn(std::future::pending());
        tokio::time::sleep(Duration::from_millis(20)).await;
        tasks.abort_all();
        tell_of_panics(&mut tasks, &journal).await;
        let text = std::fs::read_to_string(&path).unwrap();
        assert_eq!(text.matches("harness_error").count(), 1, "{text}");
    }
}
