//! After the load: collects what only a settled cluster can show. Writes everything to the journal and judges
//! nothing.

use super::slow_steps::named;
use super::{Progress, RunError, Stop, leader_cache};
use crate::observe::{self, Configuration, ReadSource};
use std::fmt::Display;
use std::sync::Arc;
use std::time::{Duration, Instant};
use vaultquake_client::LoadClient;
use vaultquake_cluster::backend::{Cluster, ClusterView, Node, Presence};
use vaultquake_load::{DatabasePlan, LoadEngine, Mounts};
use vaultquake_model::record::Journal;
use vaultquake_model::{Event, InvariantId, RestoreInto, Scenario};

/// Requests that are still unanswered are waited for until their own deadline.
const DRAIN_WITHIN: Duration = Duration::from_secs(12);
/// Leases that live longer than this are not waited for.
const LEASES_WITHIN: Duration = Duration::from_secs(5 * 60);
/// The time between a server's second and third attempt to reach the database.
const SERVER_TRIES_AGAIN_WITHIN: Duration = Duration::from_secs(65);
/// Longer than an election at the server's default timing.
const READ_AGAIN_FOR: Duration = Duration::from_secs(30);
/// The shorter limit after an interruption, because a person is waiting.
const READ_AGAIN_AFTER_STOP_FOR: Duration = Duration::from_secs(5);
const READ_AFTER_STOP_WITHIN: Duration = Duration::from_secs(30);
/// A node that has hung for this long in all is given up. That is three deadlines of a read.
const HANG_LIMIT: Duration = Duration::from_secs(28);
pub(super) const NODE_AGREEMENT: &str = InvariantId::NodeAgreement.name();

/// The nodes and their clients for [`Collecting`].
pub(super) fn with_hang_limits(nodes: &[Node]) -> Result<(Vec<Node>, Vec<Arc<LoadClient>>), RunError> {
    let limited = |node: &Node| {
        let endpoint = node.endpoint.with_hang_limit(HANG_LIMIT);
        let client = LoadClient::new(&endpoint)
            .map_err(|error| RunError::SetUp(format!("TLS of {}: {error}", node.id)))?;
        Ok((Node { endpoint, ..node.clone() }, Arc::new(client.waiting_for_quotas())))
    };
    nodes.iter().map(limited).collect()
}

pub(super) struct Collecting<'a> {
    pub scenario: &'a Scenario,
    pub cluster: &'a dyn Cluster,
    pub nodes: &'a [Node],
    pub view: &'a ClusterView,
    /// The clients of the nodes, in the same order.
    pub load_clients: &'a [Arc<LoadClient>],
    pub engine: &'a LoadEngine,
    pub mounts: &'a Mounts,
    pub operator_token: &'a str,
    /// Present when the load requested database credentials.
    pub leases: Option<&'a DatabasePlan>,
    /// The server's configuration before an upgrade, if there was one.
    pub configured: Option<Configuration>,
    pub journal: &'a Journal,
    pub progress: &'a dyn Progress,
    pub stop: &'a Stop,
    /// Whether a node stays down, so that a long wait is in vain.
    pub needs_person: bool,
}

impl Collecting<'_> {
    pub async fn collect(&self) {
        let progress = self.progress;
        named(progress, "waiting for the last requests of the load", self.drain()).await;
        named(progress, "waiting for the leases to end", self.wait_for_leases_to_end()).await;
        named(progress, "emptying the cache of the leader", self.empty_cache()).await;
        named(progress, "reading the writes back", self.read_back()).await;
        named(progress, "decrypting on every node", self.decrypt_everywhere()).await;
        named(progress, "reading the revocation lists", self.note_certificates()).await;
        named(progress, "comparing the nodes", self.compare_nodes()).await;
        named(progress, "comparing the configuration", self.compare_configuration()).await;
        for node in self.nodes.iter().filter(|node| node.endpoint.is_given_up()) {
            progress.note(&format!("{} hangs: gave up collecting from it", node.id));
        }
    }

    /// The entries of running nodes, from a list with one entry for each node.
    fn running<T: Clone>(&self, all: &[T]) -> Vec<T> {
        self.view.those(Presence::Running, all).cloned().collect()
    }

    async fn drain(&self) {
        let drain = Instant::now();
        let timeouts = self.scenario.load.iter().filter_map(|load| Some(load.program.as_ref()?.timeout.0));
        let within = DRAIN_WITHIN + timeouts.max().unwrap_or_default();
        while self.engine.in_flight() > 0 && drain.elapsed() < within {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        let unanswered = self.engine.in_flight();
        if unanswered > 0 {
            let reason =
                format!("{unanswered} requests were never recorded: they did not end by their deadline");
            self.journal.write(Event::HarnessError { reason });
        }
    }

    /// Waits until the leases of credentials should have ended, unless that takes too long. Then asks the
    /// database which roles are left.
    async fn wait_for_leases_to_end(&self) {
        let Some(DatabasePlan { database, leases, .. }) = self.leases else { return };
        let left = match leases.longest_left() {
            left if left <= LEASES_WITHIN => left + SERVER_TRIES_AGAIN_WITHIN,
            _ => Duration::ZERO,
        };
        self.stop.race(observe::wait_for_no_roles(database, left, self.journal)).await;
    }

    async fn empty_cache(&self) {
        if self.cluster.storage().is_none() || self.scenario.timeline.is_empty() || self.stop.is_asked() {
            return;
        }
        let emptying = leader_cache::empty(self.cluster, self.view, self.operator_token);
        if let Some(Err(error)) = self.stop.race(emptying).await {
            not_compared("the storage and the leader's cache", error, self.journal);
        }
    }

    async fn read_back(&self) {
        let written = self.engine.written_keys();
        let was_asked = self.stop.is_asked();
        let holder =
            |index: usize| ReadSource { node: &self.nodes[index].id, wire: &self.load_clients[index] };
        let leader = || self.view.leader().map(holder);
        let patience =
            if was_asked || self.needs_person { READ_AGAIN_AFTER_STOP_FOR } else { READ_AGAIN_FOR };
        let keys = &self.engine.keys;
        let token = self.operator_token;
        let read = observe::read_back(keys, &written, leader, token, patience, self.journal);
        tokio::select! {
            () = read => {}
            // A run that was stopped earlier still reads its writes back.
            () = self.stop.asked(), if !was_asked => {}
            () = tokio::time::sleep(READ_AFTER_STOP_WITHIN), if was_asked => {}
        }
    }

    async fn decrypt_everywhere(&self) {
        if self.engine.ciphertexts.all().is_empty() || self.stop.is_asked() {
            return;
        }
        let mount = &self.mounts.transit;
        let token = self.operator_token;
        let nodes = self.running(self.nodes);
        let load_clients = self.running(self.load_clients);
        let decryptions =
            observe::decrypt_everywhere(&nodes, &load_clients, mount, self.engine, token, self.journal);
        self.stop.race(decryptions).await;
    }

    async fn note_certificates(&self) {
        let certificates = &self.engine.certificates;
        if certificates.all().is_empty() || self.stop.is_asked() {
            return;
        }
        let nodes = self.running(self.nodes);
        let load_clients = self.running(self.load_clients);
        let noted =
            observe::note_certificates(&nodes, &load_clients, &self.mounts.pki, certificates, self.journal);
        self.stop.race(noted).await;
    }

    async fn compare_configuration(&self) {
        let (Some(before), false) = (&self.configured, self.stop.is_asked()) else { return };
        let Some(leader) = self.view.leader() else {
            return not_compared(CONFIGURATION, "no node leads", self.journal);
        };
        match self.stop.race(before.read_again(&self.nodes[leader], self.operator_token)).await {
            Some(Ok(after)) => before.journal_changes(&after, self.journal),
            Some(Err(error)) => not_compared(CONFIGURATION, error, self.journal),
            None => {}
        }
    }

    /// Compares the nodes only if the scenario expects it, because it takes hundreds of requests.
    async fn compare_nodes(&self) {
        // After a total loss, the restored nodes are compared instead.
        let is_lost = self.scenario.recovery.restore_into == RestoreInto::All;
        if self.scenario.expects(NODE_AGREEMENT) && !is_lost && !self.stop.is_asked() {
            let listed = self.engine.keys.lists(&self.engine.written_keys());
            let nodes = self.running(self.nodes);
            let comparing = observe::compare_nodes(&nodes, self.operator_token, &listed, self.journal);
            if let Some(Err(error)) = self.stop.race(comparing).await {
                not_compared("the nodes", error, self.journal);
            }
        }
    }
}

const CONFIGURATION: &str = "the configuration";

/// Reads the server's configuration before an upgrade.
pub(super) async fn read_configuration(node: &Node, token: &str, journal: &Journal) -> Option<Configuration> {
    let read = Configuration::read(node, token).await;
    read.map_err(|error| not_compared(CONFIGURATION, error, journal)).ok()
}

/// A missing node is not a harness error. The comparison is missing, and everything else continues.
fn not_compared(what: &str, reason: impl Display, journal: &Journal) {
    journal.write(Event::NotCompared { what: what.to_owned(), reason: reason.to_string() });
}
