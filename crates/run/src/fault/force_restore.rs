//! `force-restore`: the snapshot of another cluster replaces everything in the running one, as when
//! production is restored into a standby cluster. The nodes then need that cluster's keys, and the mounts and
//! tokens of the run are gone. The heal sets them up again with the same tokens, so the load goes on.

use super::{Applied, EVERY, FaultContext, FaultError, Injected, JointFault};
use std::fs::File;
use std::path::Path;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};
use vaultquake_client::{Client, wait_until};
use vaultquake_cluster::backend::process::ProcessCluster;
use vaultquake_cluster::backend::{Ability, Credentials, Signal, active_node};
use vaultquake_cluster::bootstrap::{self, Quiet, make_root_token, unseal};
use vaultquake_cluster::machine::ports::ReservedPort;
use vaultquake_cluster::tasks::try_join_all;
use vaultquake_model::error::Context;
use vaultquake_model::{Blueprint, Event, NodeId, RecoveryFailure};

const REMOVAL_EVERY: Duration = Duration::from_millis(500);
const UPLOAD_WITHIN: Duration = Duration::from_secs(60 * 60);

/// Has no `Debug`, because it holds keys.
pub struct OtherCluster {
    pub snapshot: Box<dyn AsRef<Path> + Send + Sync>,
    /// Without a root token, one is made from the keys.
    pub access: Credentials,
    /// What the run has set up in its own cluster.
    pub blueprint: Blueprint,
    /// Its node and that node's ports, if it goes on running.
    pub running: Option<(ProcessCluster, Vec<ReservedPort>)>,
}

pub struct ForceRestore {
    other: Option<Arc<OtherCluster>>,
    restarts_sealed: bool,
    /// The id that the running cluster had before.
    first_id: OnceLock<serde_json::Value>,
}

impl ForceRestore {
    pub fn new(other: Option<Arc<OtherCluster>>, restarts_sealed: bool) -> Self {
        Self { other, restarts_sealed, first_id: OnceLock::new() }
    }

    fn other(&self) -> Result<&OtherCluster, FaultError> {
        self.other.as_deref().ok_or_else(|| FaultError::NotApplicable("there is no other cluster".into()))
    }

    async fn upload(&self, context: &FaultContext) -> Result<Applied, FaultError> {
        let leader = active_node(context.cluster.founders(), context.back_within).await?;
        let operator = Client::new(&leader.endpoint)?.with_token(&context.access.root_token);
        let _ = self.first_id.set(operator.get("sys/seal-status").await?.body["cluster_id"].clone());
        let file = File::open((*self.other()?.snapshot).as_ref()).context("cannot read the snapshot")?;
        operator.post_file("sys/storage/raft/snapshot-force", file, UPLOAD_WITHIN, Box::new(drop)).await?;
        let at_ms = context.journal.now_ms();
        let did = if self.has_sealed(context, &leader.id).await? {
            "sealed itself"
        } else {
            "goes on as that cluster"
        };
        Ok(Applied {
            at_ms,
            evidence: format!("{} took the snapshot of another cluster, and {did}", leader.id),
        })
    }

    /// Waits until a node has the snapshot. It then seals itself, unless its seal opens the other cluster's
    /// root key.
    async fn has_sealed(&self, context: &FaultContext, node: &NodeId) -> Result<bool, FaultError> {
        let client = context.client(node)?;
        let what = format!("{node} has the snapshot");
        let taken = wait_until(&what, context.back_within, EVERY, || async {
            let status = client.get("sys/seal-status").await?.body;
            let is_other =
                status["cluster_id"].is_string() && Some(&status["cluster_id"]) != self.first_id.get();
            let is_sealed = status["sealed"] == true;
            if is_sealed || is_other {
                Ok(is_sealed)
            } else {
                Err("it is still the first cluster".to_owned())
            }
        });
        context.or_record_not_back(node, async { Ok(taken.await?) }).await
    }

    async fn open(&self, context: &FaultContext, node: &NodeId) -> Result<String, FaultError> {
        if !self.has_sealed(context, node).await? {
            return Ok(format!("{node} stayed unsealed"));
        }
        // Until it is restarted, a server asks for as many keys as before the restore.
        if self.restarts_sealed {
            context.signal(node, Signal::Stop).await?;
            context.start(node).await?;
        }
        let client = context.client(node)?;
        let access = &self.other()?.access;
        context
            .or_record_not_back(node, async { Ok(unseal(&client, access, context.back_within).await?) })
            .await?;
        let when = if self.restarts_sealed { "after" } else { "without" };
        Ok(format!("{node} had sealed itself, and opened {when} a restart with the other cluster's seal"))
    }

    async fn set_up_again(&self, context: &FaultContext) -> Result<(), FaultError> {
        let OtherCluster { access, blueprint, .. } = self.other()?;
        let leader = active_node(context.cluster.founders(), context.back_within).await?;
        let client = Client::new(&leader.endpoint)?;
        let mut access = access.clone();
        if access.root_token.is_empty() {
            access.root_token =
                make_root_token(&client, &[&access.unseal_keys[..], &access.recovery_keys].concat()).await?;
        }
        let operator = client.with_token(&access.root_token);
        bootstrap::enable_audit(&operator, blueprint, None, &Quiet).await?;
        bootstrap::apply(&operator, blueprint, &context.prefix, None, &mut access, &Quiet).await?;
        bootstrap::choose_token_ids(&operator, &mut access, Some(&context.access)).await?;
        context.keep(access)
    }
}

impl JointFault for ForceRestore {
    fn needs(&self) -> Vec<Ability> {
        vec![Ability::Stop, Ability::Start, Ability::Unseal, Ability::Operate, Ability::ReplaceKeys]
    }

    async fn inject(&self, context: &FaultContext, _id: &str, nodes: &[NodeId]) -> Injected {
        let applied = self.upload(context).await.map_err(|error| error.to_string());
        Injected { hit: if applied.is_ok() { nodes.to_vec() } else { Vec::new() }, applied }
    }

    async fn heal(&self, context: &FaultContext, _id: &str, nodes: &[NodeId]) -> Result<String, FaultError> {
        let healed = async {
            let opened = try_join_all(nodes.iter().map(|node| self.open(context, node))).await?;
            try_join_all(nodes.iter().map(|node| context.serves_again(node))).await?;
            let began = Instant::now();
            self.set_up_again(context).await?;
            Ok::<_, FaultError>(format!(
                "{}; setting up the load again took {} ms",
                opened.join("; "),
                began.elapsed().as_millis()
            ))
        };
        let source_runs = self.other()?.running.is_some();
        tokio::select! {
            healed = healed => healed,
            removed = first_removal(context, nodes), if source_runs => Err(removed),
        }
    }
}

/// A restored standby calls the leader that the snapshot names. Vault shuts down if that one does not know
/// it.
async fn first_removal(context: &FaultContext, nodes: &[NodeId]) -> FaultError {
    const REASON: &str =
        "it shut down as `removed_from_cluster`, while the cluster of the snapshot was within its reach";
    loop {
        for node in nodes {
            let Ok(client) = context.client(node) else { continue };
            if client
                .get("sys/seal-status")
                .await
                .is_ok_and(|status| status.body["removed_from_cluster"] == true)
            {
                let failure = RecoveryFailure {
                    node: node.clone(),
                    why: REASON.to_owned(),
                    ended: None,
                    said: Vec::new(),
                };
                context.journal.write(Event::StaysDown(failure));
                return FaultError::Failed(format!("{node}: {REASON}"));
            }
        }
        tokio::time::sleep(REMOVAL_EVERY).await;
    }
}
