//! The copied cluster, and everything that was seen of it so far.

mod joining;
mod more_keys;
mod single_node;

pub(crate) use more_keys::MoreKeys;
pub use single_node::SingleNode;
pub(crate) use single_node::prepare_nodes;

use super::background_reader::{ReadSoFar, Reading};
use super::baseline_restart::restart_all;
use super::logs_by_stage::StagedLogs;
use super::peak_memory::MemoryWatch;
use super::seal;
use super::secret_scan::find_leak;
use super::truncate_audit::keep_audit_short;
use crate::inventory::collect::{self, Options};
use crate::kms::{CopySeal, KmsOpen};
use jiff::Timestamp;
use serde_json::Value;
use std::io;
use std::path::{Path, PathBuf};
use std::pin::{Pin, pin};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock};
use std::time::{Duration, Instant};
use vaultquake_client::{Client, ClientError};
use vaultquake_cluster::backend::process::{ProcessCluster, StartGuard};
use vaultquake_cluster::backend::{Cluster, ClusterError, Credentials, Node, active_node};
use vaultquake_cluster::bootstrap::restore::{OPENS_WITHIN, first_end};
use vaultquake_cluster::bootstrap::{BootstrapError, Formed, Progress, find_ours, remove};
use vaultquake_cluster::sandbox::sealed_off;
use vaultquake_model::error::{Context, Result};
use vaultquake_model::record::RunFolder;
use vaultquake_model::rehearsal::{
    Aborted, Cause, CopyFacts, CopyServer, CopyStage, IsolationProof, KmsOpening, LogGroup, LogLevel,
    RollbackResult, SnapshotFacts, StageLogs,
};
use vaultquake_model::{Inventory, NodeId, ServerTuning};
use vaultquake_run::snapshot_copy::Joining;

/// Enough for a busy machine, because the cluster had time to recover before. A rehearsal that was broken off
/// may never have a leader again.
const LEADER_WITHIN: Duration = Duration::from_secs(60);
/// Tens of thousands of secrets take more than the usual time on a busy machine.
const INVENTORY_WITHIN: Duration = Duration::from_secs(2 * 60 * 60);
/// Revoking the tokens of the load can outlast a request, and a mount that is half removed looks broken.
const REMOVALS_MAX: usize = 10;

pub struct CopyPlan {
    pub snapshot: PathBuf,
    /// The folder of external plugins.
    pub plugins: Option<PathBuf>,
    pub facts: SnapshotFacts,
    pub unseal_keys: Vec<String>,
    /// How many of the keys unseal a node.
    pub threshold: usize,
    pub from: CopyServer,
    pub to: CopyServer,
    pub began_at: Timestamp,
}

/// Shared by everything that takes part in the rehearsal. Has no `Debug`, because it holds the keys.
pub struct CopiedCluster {
    snapshot: PathBuf,
    plugins: Option<PathBuf>,
    access: Mutex<Credentials>,
    /// Present when nodes unseal themselves.
    seal: Option<CopySeal>,
    /// Otherwise the copy only runs a scenario: it gets no inventories, no control restart and no rollback.
    is_rehearsal: bool,
    more_keys: OnceLock<MoreKeys>,
    options: Options,
    /// What the copy has observed of itself. A run returns nothing of its backend, so this is read after the
    /// run.
    facts: Mutex<CopyFacts>,
    logs: Mutex<StagedLogs>,
    memory: Mutex<Option<MemoryWatch>>,
    reading: Mutex<Option<Reading>>,
    /// As `sys/audit` lists them after the restore.
    audit_devices: OnceLock<Value>,
}

impl CopiedCluster {
    pub fn new(plan: CopyPlan) -> Arc<Self> {
        Self::with_seal(plan, None)
    }

    /// With a seal, nodes unseal themselves, and the keys of the plan are recovery keys.
    pub fn with_seal(plan: CopyPlan, seal: Option<CopySeal>) -> Arc<Self> {
        Arc::new(Self::from_plan(plan, seal))
    }

    /// A copy that only runs a scenario.
    pub fn for_scenario(plan: CopyPlan, seal: Option<CopySeal>) -> Arc<Self> {
        Arc::new(Self { is_rehearsal: false, ..Self::from_plan(plan, seal) })
    }

    fn from_plan(plan: CopyPlan, seal: Option<CopySeal>) -> Self {
        let CopyPlan { snapshot, plugins, facts, unseal_keys, threshold, from, to, began_at } = plan;
        let facts = CopyFacts::new(from, to, began_at, facts);
        let access = match seal {
            Some(_) => Credentials { recovery_keys: unseal_keys, ..Credentials::default() },
            None => Credentials { unseal_keys, threshold, ..Credentials::default() },
        };
        Self {
            snapshot,
            plugins,
            access: Mutex::new(access),
            seal,
            is_rehearsal: true,
            more_keys: OnceLock::new(),
            options: Options { within: INVENTORY_WITHIN, ..Options::default() },
            facts: Mutex::new(facts),
            logs: Mutex::default(),
            memory: Mutex::default(),
            reading: Mutex::default(),
            audit_devices: OnceLock::new(),
        }
    }

    pub fn is_rehearsal(&self) -> bool {
        self.is_rehearsal
    }

    /// The keys, and the token once there is one.
    pub fn access(&self) -> Credentials {
        self.access.lock().unwrap().clone()
    }

    /// How its servers are configured.
    pub fn tuned(&self, tuning: ServerTuning) -> ServerTuning {
        ServerTuning { takes_a_copy: true, plugins: self.plugins.clone(), ..tuning }
    }

    pub fn plugins(&self) -> Option<&Path> {
        self.plugins.as_deref()
    }

    /// `None` until the snapshot has been restored.
    pub fn audit_devices(&self) -> Option<&Value> {
        self.audit_devices.get()
    }

    /// What the configuration of each node needs to unseal itself.
    pub fn seal_stanza(&self) -> Option<&str> {
        self.seal.as_ref().map(CopySeal::stanza)
    }

    /// Lets nodes reach the KMS, if there is one, as long as the result lives.
    pub fn kms_open(&self) -> KmsOpen {
        self.seal.as_ref().map(CopySeal::open).unwrap_or_default()
    }

    /// Lets nodes reach the KMS during `work`. A failure of the KMS ends it soon with
    /// [`ClusterError::Failed`], which is never the server's.
    pub async fn with_kms<T>(
        &self,
        work: impl Future<Output = Result<T, BootstrapError>>,
    ) -> Result<T, BootstrapError> {
        seal::with_kms(self.seal.as_ref(), work).await
    }

    /// Resolves with the cause when the KMS keeps failing. Never, if there is none.
    pub async fn kms_fails(&self) -> String {
        match &self.seal {
            Some(seal) => seal::keeps_failing(seal).await,
            None => std::future::pending().await,
        }
    }

    /// To be called when the last node has been started.
    pub fn kms_close_for_good(&self) {
        self.seal.iter().for_each(CopySeal::close_for_good);
    }

    /// What went through the opening so far; `None` if the sandbox has none.
    pub fn kms_opening(&self) -> Option<KmsOpening> {
        self.seal.as_ref()?.opening()
    }

    /// Why the KMS fails, if it does.
    pub(crate) fn kms_failure(&self) -> Option<String> {
        Some(self.seal.as_ref()?.failure()?.to_string())
    }

    /// Makes the KMS the cause of what went wrong, if it has failed. To be called on complete facts.
    pub fn blame_kms(&self, facts: &mut CopyFacts) {
        self.seal.iter().for_each(|seal| seal::blame_kms(seal, facts));
    }

    /// Changes what is known, or reads it.
    pub fn with_facts<T>(&self, f: impl FnOnce(&mut CopyFacts) -> T) -> T {
        f(&mut self.record())
    }

    fn record(&self) -> MutexGuard<'_, CopyFacts> {
        self.facts.lock().unwrap()
    }

    /// What the copy has observed of itself so far.
    pub(crate) fn observed(&self) -> CopyFacts {
        self.record().clone()
    }

    /// Asks the kernel whether there is a way out, and records the response. With one, nothing may be
    /// restored or started.
    pub fn prove_isolation(&self, ahead_of: &str) -> Result<()> {
        let interfaces = sealed_off()?;
        let proof = IsolationProof { at: Timestamp::now(), ahead_of: ahead_of.to_owned(), interfaces };
        self.record().isolation.push(proof);
        Ok(())
    }

    /// Keeps servers from being started where there is a way out.
    pub fn guard(self: &Arc<Self>) -> StartGuard {
        let this = self.clone();
        Box::new(move |node: &NodeId| {
            if this.seal.as_ref().is_some_and(CopySeal::is_closed) {
                Err("the opening to its KMS is closed".to_owned())
            } else {
                Ok(this.prove_isolation(&format!("the start of {node}"))?)
            }
        })
    }

    /// Gives the nodes the seal of the copy, and its [guard](Self::guard).
    pub fn confine(self: &Arc<Self>, nodes: ProcessCluster) -> Result<ProcessCluster> {
        if let Some(stanza) = self.seal_stanza() {
            nodes.configure(stanza).context("cannot write the seal")?;
        }
        Ok(nodes.guarded_by(self.guard()))
    }

    /// Notes why the rehearsal cannot go on. The first reason is kept.
    pub fn broke_off(&self, stage: CopyStage, by: Cause, reason: String) {
        self.record().broken_off.get_or_insert(Aborted { stage, by, why: reason });
    }

    /// Forms a cluster of the old version from the snapshot, which its first node may have restored already.
    /// Takes its inventory before and after a restart of every node. Returns its keys and a root token.
    pub async fn bring_up(
        &self,
        cluster: &Arc<dyn Cluster>,
        joining: Joining<'_>,
        progress: &dyn Progress,
    ) -> Result<Credentials, BootstrapError> {
        let stage = Mutex::new(CopyStage::Restore);
        let brought_up =
            unless_ended(cluster.as_ref(), pin!(self.bring_up_in_stages(cluster, joining, &stage, progress)))
                .await;
        if let Err(error) = &brought_up {
            self.broke_off(*stage.lock().unwrap(), cause_of(error), error.to_string());
        }
        brought_up
    }

    /// Only forms a cluster from the snapshot.
    pub async fn form(
        &self,
        cluster: &dyn Cluster,
        joining: Joining<'_>,
        progress: &dyn Progress,
    ) -> Result<Formed, BootstrapError> {
        let formed = async {
            let operator = match joining {
                Joining::ByApi { .. } => self.restore_into(cluster, first_node(cluster)?, progress).await?,
                Joining::ByOwnFiles(_) => self.start_alone(cluster, OPENS_WITHIN).await?,
            };
            keep_audit_short(&operator, cluster).await;
            let _open = self.kms_open();
            self.join_others(cluster, &operator, joining, progress).await
        };
        unless_ended(cluster, pin!(formed)).await
    }

    async fn bring_up_in_stages(
        &self,
        cluster: &Arc<dyn Cluster>,
        joining: Joining<'_>,
        stage: &Mutex<CopyStage>,
        progress: &dyn Progress,
    ) -> Result<Credentials, BootstrapError> {
        let first = first_node(cluster.as_ref())?;
        *self.memory.lock().unwrap() = Some(MemoryWatch::start(cluster.clone()));
        self.logs.lock().unwrap().begin(CopyStage::Restore, cluster.as_ref());
        let operator = if self.access().root_token.is_empty() {
            self.restore_into(cluster.as_ref(), first, progress).await?
        } else {
            self.start_alone(cluster.as_ref(), OPENS_WITHIN).await?
        };
        keep_audit_short(&operator, cluster.as_ref()).await;
        let access = self.access();
        let before = self.inventory("inventory before the upgrade", &operator, progress).await?;
        self.record().before = Some(before);

        let open = self.kms_open();
        self.join_others(cluster.as_ref(), &operator, joining, progress).await?;

        *stage.lock().unwrap() = CopyStage::Control;
        self.logs.lock().unwrap().begin(CopyStage::Control, cluster.as_ref());
        let began = Instant::now();
        let mut steps = Vec::new();
        let version = self.record().from.version.clone();
        let restarted = self.with_kms(restart_all(cluster.as_ref(), &access, &version, &mut steps)).await;
        self.record().steps.extend(steps);
        restarted?;
        progress.step("restart every node on the old version, as a control", began.elapsed());
        let leader = active_node(cluster.nodes(), OPENS_WITHIN).await?;
        drop(open);
        let operator = Client::new(&leader.endpoint)?.with_token(&access.root_token);
        self.unseal_namespaces(&operator).await?;
        let control = self.inventory("inventory after the control restart", &operator, progress).await?;
        let reading = Reading::start(cluster.clone(), &access.root_token, &self.options, &control);
        *self.reading.lock().unwrap() = Some(reading);
        self.record().control = Some(control);
        self.logs.lock().unwrap().begin(CopyStage::Upgrade, cluster.as_ref());
        Ok(access)
    }

    /// Ends the reads that began after the control restart; `None` if there were none.
    pub fn stop_reading(&self) -> Option<ReadSoFar> {
        self.reading.lock().unwrap().as_ref().map(Reading::stop)
    }

    /// Takes the inventory after the upgrade, without what the load created: its names begin with `prefix`.
    /// Does nothing if the new version does not lead.
    pub async fn look_again(
        &self,
        cluster: &dyn Cluster,
        prefix: &str,
        progress: &dyn Progress,
    ) -> Result<(), BootstrapError> {
        self.stop_reading();
        let access = self.access();
        if access.root_token.is_empty() || self.record().control.is_none() {
            return Ok(());
        }
        let leader = active_node(cluster.nodes(), LEADER_WITHIN).await?;
        let operator = Client::new(&leader.endpoint)?.with_token(&access.root_token);
        let version = operator.get("sys/seal-status").await?.body["version"].as_str().map(str::to_owned);
        let expected = self.record().to.version.clone();
        if version != Some(expected) {
            return Ok(());
        }
        self.unseal_namespaces(&operator).await?;
        let mut ours = find_ours(&operator).await?;
        // The original may have been used for tests, too.
        ours.retain(|made| made.name().starts_with(prefix));
        let mut left = Vec::new();
        for _ in 0..REMOVALS_MAX {
            (_, left) = remove(&operator, &ours).await;
            if left.is_empty() {
                break;
            }
        }
        for error in left {
            progress.step(&format!("left in the copy: {error}"), Duration::ZERO);
        }
        let after = self.inventory("inventory after the upgrade", &operator, progress).await?;
        self.record().after = Some(after);
        Ok(())
    }

    /// Whether every node responds with the old version. An error cannot be due to the upgrade then.
    pub async fn is_untouched(&self, cluster: &dyn Cluster) -> bool {
        let old = self.record().from.version.clone();
        for node in cluster.nodes() {
            let Ok(client) = Client::new(&node.endpoint) else { return false };
            let Ok(status) = client.get("sys/seal-status").await else { return false };
            if status.body["version"].as_str() != Some(old.as_str()) {
                return false;
            }
        }
        true
    }

    /// Searches the shareable files of the run for the keys and the token. Returns where the first one is.
    pub fn find_leak(&self, folder: &RunFolder) -> io::Result<Option<String>> {
        find_leak(folder, &self.access())
    }

    /// The last peak of a node's memory that was seen up to this moment.
    pub fn memory_until(&self, node: &NodeId, moment: Instant) -> Option<u64> {
        self.memory.lock().unwrap().as_ref()?.until(node, moment)
    }

    /// Reads the servers' logs. To be called when the servers have ended.
    pub fn read_logs(&self) {
        if let Some(memory) = self.memory.lock().unwrap().as_ref() {
            memory.stop();
        }
        let (mut logs, attempts) = self.logs.lock().unwrap().read();
        self.seal.iter().for_each(|seal| seal::without_closed_opening(seal, &mut logs));
        let mut facts = self.record();
        // The server says why it did not serve. A time limit does not.
        if let (RollbackResult::Refused { why: reason }, Some(logged)) =
            (&mut facts.way_back, new_on_the_way_back(&logs))
        {
            *reason = logged;
        }
        facts.logs = logs;
        facts.attempts = attempts;
    }
}

async fn take(
    step: &str,
    operator: &Client,
    options: &Options,
    progress: &dyn Progress,
) -> Result<Inventory, ClientError> {
    let began = Instant::now();
    let taken = collect::take(operator, options).await?;
    progress.step(step, began.elapsed());
    Ok(taken)
}

/// The gravest error on the rollback that the old version did not log before the upgrade. Of equal ones, the
/// most frequent.
fn new_on_the_way_back(logs: &[StageLogs]) -> Option<String> {
    let of = |stages: &'static [CopyStage]| {
        logs.iter().filter(|logs| stages.contains(&logs.stage)).flat_map(|logs| &logs.groups)
    };
    let is_new = |group: &&LogGroup| {
        let mut known = of(&[CopyStage::Restore, CopyStage::Control]);
        !known.any(|known| (&known.logger, &known.message) == (&group.logger, &group.message))
    };
    let worst = of(&[CopyStage::WayBack]).filter(|group| group.level > LogLevel::Warning).find(is_new)?;
    Some(worst.example.trim_end_matches('.').to_owned())
}

pub fn cause_of(error: &BootstrapError) -> Cause {
    match error {
        BootstrapError::Cluster(ClusterError::Ended { .. }) => Cause::Server,
        BootstrapError::WrongKeys(_) => Cause::Keys,
        _ => Cause::Other,
    }
}

fn first_node(cluster: &dyn Cluster) -> Result<&Node, BootstrapError> {
    cluster.nodes().first().ok_or_else(|| BootstrapError::Unexpected("a cluster needs a node".to_owned()))
}

/// Gives `work` up when a node ends by itself. Nothing else notices that before the last time limit.
pub(crate) async fn unless_ended<T, E: From<ClusterError>>(
    cluster: &dyn Cluster,
    work: Pin<&mut impl Future<Output = Result<T, E>>>,
) -> Result<T, E> {
    tokio::select! {
        biased;
        done = work => done,
        ended = first_end(cluster) => Err(ended.into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::inventory::logs::group;

    #[test]
    fn the_way_back_names_an_error_that_is_new() {
        let stage = |stage, text: &str| StageLogs { stage, node: NodeId::new("n1"), groups: group(text) };
        let old = "2026-12-20T23:37:38.436Z [ERROR] core: failed to create mount entry: path=eth/\n";
        let new = "2026-12-20T23:37:39.436Z [ERROR] core: post-unseal setup failed: error=\"no policy\"\n";
        let both = format!("{old}{old}{new}");
        let logs = [stage(CopyStage::Control, old), stage(CopyStage::WayBack, &both)];
        assert_eq!(
            new_on_the_way_back(&logs).as_deref(),
            Some("core: post-unseal setup failed: error=\"no policy\"")
        );
        assert_eq!(
            new_on_the_way_back(&[stage(CopyStage::Control, old), stage(CopyStage::WayBack, old)]),
            None
        );
    }
}
