//! The copy as a cluster of one node: the restore, and starts on copies of its store.

use super::{CopiedCluster, cause_of, first_node, take, unless_ended};
use crate::copy::key_shares::open_with_others;
use crate::copy::lift_quotas::lift_quotas;
use crate::copy::truncate_audit::keep_audit_short;
use crate::inventory::collect::{self, Options};
use serde_json::Value;
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::pin::pin;
use std::sync::Arc;
use std::time::{Duration, Instant};
use vaultquake_client::{Client, ClientError};
use vaultquake_cluster::backend::process::ProcessCluster;
use vaultquake_cluster::backend::{
    Cluster, ClusterError, DataDir, LinkNeeds, Node, Signal, active_node, node_config,
};
use vaultquake_cluster::bootstrap::restore::{restore, serve_again};
use vaultquake_cluster::bootstrap::{BootstrapError, Progress, make_root_token};
use vaultquake_cluster::launch::NodeSetup;
use vaultquake_cluster::machine::ports::ReservedPort;
use vaultquake_cluster::machine::{blocking, copy_below};
use vaultquake_model::error::{Context, Result};
use vaultquake_model::record::RunFolder;
use vaultquake_model::rehearsal::{CopyStage, RollbackResult};
use vaultquake_model::{Inventory, Scenario, Server, ServerTuning, bail};

/// A cluster of one node, which holds its ports as long as it lives.
pub struct SingleNode {
    pub cluster: ProcessCluster,
    pub store: DataDir,
    _ports: Vec<ReservedPort>,
}

impl SingleNode {
    /// Writes its files into `folder`, and does not start it. Of the scenario only the settings of the
    /// servers are used.
    pub fn prepare(
        copied: &Arc<CopiedCluster>,
        program: (&Path, &Server),
        scenario: &Scenario,
        folder: &RunFolder,
    ) -> Result<Self> {
        let mut scenario = scenario.clone();
        scenario.blueprint.nodes = 1;
        scenario.server.performance_multiplier = Some(1);
        let (cluster, _ports) = prepare_nodes(copied, program, None, &scenario, folder)?;
        let store = cluster.store(&first_node(&cluster)?.id).ok_or("a node has no store")?;
        Ok(Self { cluster, store, _ports })
    }

    /// Enables `sys/raw` from the next start on.
    pub(crate) fn allow_raw_access(&self) -> Result<()> {
        let file = self.store.data.with_file_name(node_config::FILE);
        let config = fs::read_to_string(&file).context("cannot read the configuration of the copy")?;
        let kept = config.lines().filter(|line| !line.contains("raw_storage_endpoint"));
        let config = kept.chain(["raw_storage_endpoint = true\n"]).collect::<Vec<_>>().join("\n");
        fs::write(&file, config).context("cannot write the configuration of the copy")
    }
}

/// Writes the files of the scenario's nodes into `folder`, and does not start them. Keep the ports as long as
/// they may run.
pub(crate) fn prepare_nodes(
    copied: &Arc<CopiedCluster>,
    (binary, server): (&Path, &Server),
    upgrade_to: Option<&Path>,
    scenario: &Scenario,
    folder: &RunFolder,
) -> Result<(ProcessCluster, Vec<ReservedPort>)> {
    let mut blueprint = scenario.blueprint.clone();
    // The store brings its own audit devices.
    blueprint.audit.clear();
    let tuning = copied.tuned(ServerTuning { audit_by_api: server.is_vault(), ..scenario.server.clone() });
    let absolute = |path| std::path::absolute(path).context("cannot find the run folder");
    let private = absolute(folder.private())?;
    let logs = absolute(folder.logs())?;
    let mut deployment = scenario.deployment.clone();
    if deployment.hosts.are_used()
        && let Some(config) = &mut deployment.config
    {
        // The nodes on hosts test that option.
        config.disable_mlock();
    }
    let setup = NodeSetup::new(&blueprint, &tuning, deployment, &private, &logs);
    let (cluster, ports) = setup.processes(binary, upgrade_to, LinkNeeds::default())?;
    Ok((copied.confine(cluster)?, ports))
}

impl CopiedCluster {
    /// Starts the empty node, and fills it with the snapshot. Returns a client with a root token.
    pub(super) async fn restore_into(
        &self,
        cluster: &dyn Cluster,
        node: &Node,
        progress: &dyn Progress,
    ) -> Result<Client, BootstrapError> {
        let root_token = self.restore_file(cluster, node, &self.snapshot, progress).await?;
        let operator = Client::new(&node.endpoint)?.with_token(&root_token);
        self.access.lock().unwrap().root_token = root_token;
        self.unseal_namespaces(&operator).await?;
        if let Ok(mut devices) = operator.get("sys/audit").await {
            let _ = self.audit_devices.set(devices.body["data"].take());
        }
        Ok(operator)
    }

    /// Restores the snapshot into `seed`, and gives its store to another node. The upload and the root token
    /// need options that a user's files do not have.
    pub async fn restore_for(
        &self,
        target: DataDir,
        seed: &SingleNode,
        progress: &dyn Progress,
    ) -> Result<(), BootstrapError> {
        let node = first_node(&seed.cluster)?;
        unless_ended(&seed.cluster, pin!(self.restore_into(&seed.cluster, node, progress))).await?;
        seed.cluster.signal(&node.id, Signal::Stop).await?;
        let from = seed.store.data.clone();
        let moved = blocking(move || copy_below(&from, &target.data)).await.and(seed.store.wipe().await);
        moved
            .map(drop)
            .map_err(|error| BootstrapError::Unexpected(format!("cannot move the restored store: {error}")))
    }

    /// The same for any snapshot that the keys open. Returns a root token.
    pub(crate) async fn restore_file(
        &self,
        cluster: &dyn Cluster,
        node: &Node,
        snapshot: &Path,
        progress: &dyn Progress,
    ) -> Result<String, BootstrapError> {
        let client = Client::new(&node.endpoint)?;
        let access = self.access();
        let snapshot = self.restorable(snapshot)?;
        let restored = self.with_kms(async {
            cluster.start(&node.id).await?;
            self.prove_isolation("the restore").map_err(|error| BootstrapError::Unexpected(error.into()))?;
            let began = Instant::now();
            let keys = if access.opens_itself() { &access.recovery_keys } else { &access.unseal_keys };
            let restored = restore(cluster, node, (*snapshot).as_ref(), &access, progress).await;
            let restore_ms = began.elapsed().as_secs_f64() * 1e3;
            let token = match restored {
                Ok(()) => make_root_token(&client, keys).await,
                // No recovery key makes up for another seal.
                Err(error) if access.opens_itself() => return Err(error),
                Err(error) => Err(error),
            };
            let token = match token {
                Err(wrong @ BootstrapError::WrongKeys(_)) => {
                    let working = open_with_others(&client, access.clone()).await?.ok_or(wrong)?;
                    progress
                        .step("the first keys were refused, and others of the file work", began.elapsed());
                    self.access.lock().unwrap().clone_from(&working);
                    working.root_token
                }
                other => other?,
            };
            self.record().snapshot.restore_ms = Some(restore_ms);
            Ok(token)
        });
        restored.await
    }

    /// Restores the snapshot into a cluster of one empty node, and lifts its quotas. Returns a client with a
    /// root token, and the settings of each quota by its path.
    pub(crate) async fn restore_alone(
        &self,
        cluster: &dyn Cluster,
        progress: &dyn Progress,
    ) -> Result<(Client, BTreeMap<String, Value>), BootstrapError> {
        self.logs.lock().unwrap().begin(CopyStage::Restore, cluster);
        let restored = async {
            let operator = self.restore_into(cluster, first_node(cluster)?, progress).await?;
            let quotas = lift_quotas(&operator).await?;
            keep_audit_short(&operator, cluster).await;
            Ok((operator, quotas))
        };
        unless_ended(cluster, pin!(restored)).await
    }

    /// Starts the first node on a store that another node has left in its folder, as a cluster of its own.
    /// Returns a client with the root token once it is active.
    pub(crate) async fn start_alone(
        &self,
        cluster: &dyn Cluster,
        within: Duration,
    ) -> Result<Client, BootstrapError> {
        let node = first_node(cluster)?;
        let access = self.access();
        // It would wait for the other nodes otherwise.
        if let Some(peer) = cluster.raft_peer(&node.id) {
            fs::write(peer.node_id_file(), peer.node.as_str())
                .and_then(|()| peer.write_recovery_file(std::slice::from_ref(&peer)))
                .map_err(|error| ClusterError::Failed(format!("cannot prepare the store: {error}")))?;
        }
        let started = self.with_kms(async {
            cluster.start(&node.id).await?;
            let served = tokio::time::timeout(within, serve_again(node, &access)).await;
            served.map_err(|_| {
                BootstrapError::Unexpected(format!("{} did not serve within {} s", node.id, within.as_secs()))
            })??;
            Ok(active_node(std::slice::from_ref(node), within).await?)
        });
        started.await?;
        let operator = Client::new(&node.endpoint)?.with_token(&access.root_token);
        // The keys have opened them after the restore. A namespace that stays sealed now shows in the
        // comparison.
        let _ = self.unseal_namespaces(&operator).await;
        Ok(operator)
    }

    /// An inventory that can be compared with all others of this copy.
    pub(crate) async fn inventory(
        &self,
        step: &str,
        operator: &Client,
        progress: &dyn Progress,
    ) -> Result<Inventory, ClientError> {
        take(step, operator, &self.options, progress).await
    }

    /// The inventory of the snapshot without its secrets. The cluster is one empty node.
    pub async fn look_through(
        &self,
        cluster: &dyn Cluster,
        progress: &dyn Progress,
    ) -> Result<Inventory, BootstrapError> {
        let restored = self.restore_alone(cluster, progress).await;
        let (operator, quotas) = restored
            .inspect_err(|error| self.broke_off(CopyStage::Restore, cause_of(error), error.to_string()))?;
        let options = Options { secrets_max: 0, ..self.options.clone() };
        let mut inventory =
            take("read the mounts, policies and roles", &operator, &options, progress).await?;
        for resource in &mut inventory.things {
            let Some(quota) = quotas.get(&resource.path) else { continue };
            resource.settings.iter_mut().for_each(|(name, value)| value.clone_from(&quota[name]));
        }
        Ok(inventory)
    }

    /// Records what the old version finds in the upgraded store, or why it does not serve.
    pub async fn record_way_back(&self, operator: Result<Client>) {
        let way_back = match operator {
            Ok(operator) => {
                // A namespace that stays sealed shows in the comparison.
                let _ = self.unseal_namespaces(&operator).await;
                self.opened(&operator).await
            }
            Err(error) => RollbackResult::Refused { why: error.into() },
        };
        self.record().way_back = way_back;
    }

    async fn opened(&self, operator: &Client) -> RollbackResult {
        RollbackResult::Opened { inventory: collect::take(operator, &self.options).await.ok().map(Box::new) }
    }

    /// Fails unless a cluster that was restored after the upgrade has every mount and secret of the copy.
    pub async fn check_restored(&self, operator: &Client) -> Result<()> {
        self.unseal_namespaces(operator).await?;
        let found = collect::take(operator, &self.options).await?;
        let facts = self.record();
        let old = facts.control.as_ref().ok_or("nothing was read before the upgrade")?;
        let (lost, unread) = crate::verdict::rollback::lost(&facts, old, &found);
        // An inventory of very many secrets is cut off on every side.
        let (_, never_read) = crate::verdict::rollback::lost(&facts, old, old);
        match lost + unread.saturating_sub(never_read) {
            0 => Ok(()),
            count => bail!("{count} mounts, logins or secrets are missing, different or unreadable"),
        }
    }
}
