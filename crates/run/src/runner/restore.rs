//! Restores each snapshot that was taken under load into a new cluster, and reads the data there. The new
//! cluster has one node, or as many as the first one, as after its total loss.
//!
//! With auto-unseal it uses the KMS of the first cluster, and on hosts also the same files, because only the
//! same seal opens the snapshot.

use super::collect_evidence::NODE_AGREEMENT;
use super::origin::Preparation;
use super::replicas::Replicas;
use super::run_context::Run;
use super::run_error::setup_failed;
use super::slow_steps::named;
use super::{BackendChoice, RunError, Testbed};
use crate::fault::FaultContext;
use crate::observe::{self, Listed, ReadSource};
use crate::site::Account;
use crate::snapshot::{self, Taken};
use std::time::{Duration, Instant};
use vaultquake_client::{Client, ClientError, LoadClient, wait_until};
use vaultquake_cluster::backend::{Credentials, Node, Signal};
use vaultquake_cluster::bootstrap::{Quiet, unseal, wait_for_redundancy};
use vaultquake_cluster::machine::{FileLock, poll_for, random_run_id};
use vaultquake_cluster::tasks::try_join_all;
use vaultquake_load::Keyspace;
use vaultquake_model::error::{Context, Result};
use vaultquake_model::record::RunFolder;
use vaultquake_model::{BackendKind, Event, InvariantId, RestoreInto, Scenario, bail};

/// After a restore the server seals itself. It is unsealed with the keys of the snapshot and then elects
/// itself.
const SERVES_WITHIN: Duration = Duration::from_secs(60);
const POLL_EVERY: Duration = Duration::from_millis(100);
const LEADER_WITHIN: Duration = Duration::from_secs(15);
pub(super) const SNAPSHOT_EQUAL: &str = InvariantId::SnapshotEqual.name();

/// Whether the snapshots that actions take are restored at the end.
pub(super) fn verifies_snapshots(run: &Run) -> bool {
    let backend = BackendKind::from_name(run.testbed.cluster.backend());
    InvariantId::SnapshotEqual.criterion().is_exercised(&run.request.scenario, backend)
}

/// Returns the active node, and an operator's client of it.
pub(super) async fn operator_of_leader(faults: &FaultContext) -> Result<(&Node, Client)> {
    // A busy machine may delay the polls, so a missing leader is waited for.
    let leader = poll_for(LEADER_WITHIN, || faults.view.leader()).await;
    let node = &faults.cluster.nodes()[leader.ok_or("no node is the leader")?];
    Ok((node, Client::new(&node.endpoint)?.with_token(&faults.access.root_token)))
}

/// Takes a snapshot for a run whose timeline took none. Returns `None` if that failed; the journal has the
/// reason.
pub(super) async fn take_snapshot(faults: &FaultContext, folder: &RunFolder) -> Option<Taken> {
    let journal = &faults.journal;
    let take = async {
        let (node, operator) = operator_of_leader(faults).await?;
        let asked_ms = journal.now_ms();
        let (response, snapshot) = snapshot::save(&operator, folder, "under-load").await?;
        if !response.is_success() {
            bail!("{} answered {} to a snapshot: {}", node.id, response.status, response.errors());
        }
        Ok(Taken::record(journal, &node.id, asked_ms, snapshot, faults.keys()))
    };
    take.await.map_err(|reason| journal.write(Event::SnapshotFailed { reason })).ok()
}

/// Writes either `RestoredAll` or `SnapshotFailed` for each snapshot, unless the run is stopped.
pub(super) async fn restore_each(
    run: &Run<'_>,
    snapshots: Vec<Taken>,
    keys: &Keyspace,
    written: &[u32],
) -> Result<(), RunError> {
    let count = snapshots.len();
    for (number, Taken { bytes, access }) in (1..).zip(snapshots).take_while(|_| !run.stop.is_asked()) {
        let is_last = number == count;
        let folder = if is_last { "restored".to_owned() } else { format!("restored-{number}") };
        let restoring = Restoring { run, access: &access, keys, written, is_last };
        let doing = format!("restoring snapshot {number} of {count}");
        named(run.progress.as_ref(), &doing, restoring.run(&folder, bytes)).await?;
    }
    Ok(())
}

struct Restoring<'a> {
    run: &'a Run<'a>,
    /// The keys of the first cluster. After the restore they unseal the new one.
    access: &'a Credentials,
    keys: &'a Keyspace,
    written: &'a [u32],
    /// `node-agreement` judges one comparison, which is that of the last restored cluster.
    is_last: bool,
}

impl Restoring<'_> {
    /// Starts a cluster in the private folder `name`, restores the snapshot into it, reads every key and ends
    /// the cluster. Errors are written to the journal.
    async fn run(&self, name: &str, snapshot: Vec<u8>) -> Result<(), RunError> {
        let Run { request, folder, stop, .. } = *self.run;
        if let BackendChoice::Attach { .. } = request.backend {
            let reason = "an attached cluster has no separate server to restore the snapshot to, and its own \
                          data is never overwritten";
            self.run.journal.write(Event::SnapshotFailed { reason: reason.into() });
            return Ok(());
        }
        let folder = RunFolder::make(folder.private().join(name)).map_err(setup_failed)?;
        let _lock = FileLock::try_acquire(&folder.lock()).map_err(setup_failed)?;
        let run_id = random_run_id();
        let backend = request.backend.after_upgrades();
        let preparation = Preparation {
            server: &request.server,
            scenario: &self.scenario_for_restore(),
            folder: &folder,
            run_id: &run_id,
            account: &Account::default(),
            seal: Some(&self.run.testbed.seal),
        };
        let testbed = Testbed::prepare_with(&backend, preparation).await?;
        let restored = stop.race(self.restore(&testbed, snapshot)).await;
        let restored = restored.unwrap_or_else(|| Err("the run was stopped".into()));
        testbed.tear_down().await?;
        let differ = restored.is_ok()
            && Replicas::Restored.compare(testbed.cluster.as_ref(), self.run.journal, &Quiet, stop).await;
        match restored {
            // After a problem the folder is kept, like the nodes' own data.
            Ok(()) if differ => {}
            Ok(()) => std::fs::remove_dir_all(folder.root())
                .map_err(|error| RunError::SetUp(format!("{}: {error}", folder.root().display())))?,
            Err(reason) => self.run.journal.write(Event::SnapshotFailed { reason: reason.into() }),
        }
        Ok(())
    }

    /// The same deployment with fast elections, because their time is not measured here.
    fn scenario_for_restore(&self) -> Scenario {
        let mut scenario = self.run.request.scenario.clone();
        if scenario.recovery.restore_into == RestoreInto::One {
            scenario.blueprint.nodes = 1;
        }
        if let BackendChoice::Copied { .. } = self.run.request.backend {
            // After the restore, a server asks for as many keys as before it.
            let seal = &mut scenario.blueprint.seal;
            let threshold = self.access.threshold as u8;
            seal.shares = threshold;
            seal.threshold = threshold;
        }
        scenario.server.performance_multiplier = Some(1);
        if !self.access.opens_itself() {
            scenario.deployment.hosts = Default::default();
        }
        // Nothing but the nodes is started.
        scenario.deployment.client_path = Default::default();
        scenario.timeline.clear();
        scenario
    }

    async fn restore(&self, testbed: &Testbed, snapshot: Vec<u8>) -> Result<()> {
        // The steps of starting this cluster are not part of the run's setup.
        let seal = &self.scenario_for_restore().blueprint.seal;
        let formed = match testbed.origin.hosts() {
            Some(hosts) => crate::site::form(hosts, testbed.cluster.as_ref(), seal, false, &Quiet).await?,
            None => testbed.form(seal, &Quiet).await?,
        };
        let node = &testbed.cluster.nodes()[0];
        let client = Client::new(&node.endpoint)?;
        let began = Instant::now();
        let operator = client.with_token(&formed.access.root_token);
        operator.post_bytes("sys/storage/raft/snapshot-force", snapshot).await?;
        self.wait_until_served(testbed, node).await?;
        if self.access.opens_itself() && testbed.cluster.nodes().len() > 1 {
            restart_together(testbed).await?;
            self.wait_until_served(testbed, node).await?;
        }
        self.wait_for_other_nodes(testbed).await?;
        let took_ms = began.elapsed().as_secs_f64() * 1e3;
        let load_client = LoadClient::new(&node.endpoint)?.waiting_for_quotas();
        let token = &self.access.root_token;
        let holder = ReadSource { node: &node.id, wire: &load_client };
        observe::read_restored(self.keys, self.written, holder, token, self.run.journal).await?;
        if self.is_last
            && self.run.request.scenario.expects(NODE_AGREEMENT)
            && testbed.cluster.nodes().len() > 1
        {
            // Writes that came after the snapshot are missing in the restored lists, so the lists are not
            // checked.
            let nodes = testbed.cluster.nodes();
            let listed = Listed::new();
            let compared = observe::compare_nodes(nodes, token, &listed, self.run.journal).await;
            compared.context("the restored nodes could not be compared")?;
        }
        self.run.journal.write(Event::RestoredAll { keys: self.written.len() as u32, took_ms });
        Ok(())
    }

    /// Waits until the other nodes have copied the data of the first one. Each is unsealed with the keys of
    /// the snapshot.
    async fn wait_for_other_nodes(&self, testbed: &Testbed) -> Result<(), ClientError> {
        let nodes = testbed.cluster.nodes();
        for node in &nodes[1..] {
            self.wait_until_served(testbed, node).await?;
        }
        let operator = Client::new(&nodes[0].endpoint)?.with_token(&self.access.root_token);
        match nodes.len() {
            1 => Ok(()),
            _ => wait_for_redundancy(&operator, testbed.cluster.voters(), SERVES_WITHIN).await,
        }
    }

    /// Waits until the node serves requests with the keys and the token of the snapshot. Each node may seal
    /// itself some time after the restore, and a cluster elects a leader only if most of its nodes are
    /// unsealed.
    async fn wait_until_served(&self, testbed: &Testbed, node: &Node) -> Result<(), ClientError> {
        let client = Client::new(&node.endpoint)?;
        let operator = client.with_token(&self.access.root_token);
        wait_until("the restored store is served", SERVES_WITHIN, POLL_EVERY, || async {
            for node in testbed.cluster.nodes() {
                let client = Client::new(&node.endpoint)?;
                let status = client.get("sys/seal-status").await?;
                if status.body["sealed"] == true {
                    let opened = unseal(&client, self.access, SERVES_WITHIN).await;
                    opened.map_err(|error| error.to_string())?;
                }
            }
            operator.get("auth/token/lookup-self").await?;
            let leader = client.get("sys/leader").await?;
            let named = leader.body["leader_address"].as_str().is_some_and(|address| !address.is_empty());
            if named { Ok(()) } else { Err("its cluster has no leader yet".to_owned()) }
        })
        .await
    }
}

/// Nodes with auto-unseal do not seal themselves after a restore, so only a restart gives them the keys of
/// the snapshot's Raft. One that restarted alone could not rejoin.
async fn restart_together(testbed: &Testbed) -> Result<()> {
    let cluster = &testbed.cluster;
    try_join_all(cluster.nodes().iter().map(|node| cluster.signal(&node.id, Signal::Stop))).await?;
    try_join_all(cluster.nodes().iter().map(|node| cluster.start(&node.id))).await?;
    Ok(())
}
