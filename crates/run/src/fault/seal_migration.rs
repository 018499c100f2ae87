//! `migrate-seal`: the servers' documented procedure. Each standby is restarted with both seals and unsealed
//! with `-migrate`. The migration itself happens when such a node becomes the leader, be it after a step-down
//! or after a crash. Key shares become recovery keys and the other way round, so the same keys serve
//! throughout.

use super::per_node::NodeFault;
use super::step_down::StepDown;
use super::{Applied, EVERY, FaultContext, FaultError};
use reqwest::Method;
use serde_json::json;
use vaultquake_client::wait_until;
use vaultquake_cluster::backend::{Ability, Credentials, NodeSeals, SealConfig, Signal};
use vaultquake_cluster::machine::poll_for;
use vaultquake_model::error::Context;
use vaultquake_model::{NodeId, TargetSeal};

pub struct MigrateSeal(pub TargetSeal);

fn seals(context: &FaultContext) -> Result<&NodeSeals, FaultError> {
    context
        .cluster
        .seals()
        .ok_or_else(|| FaultError::NotApplicable("the seal of these nodes cannot be changed".into()))
}

fn configure(seals: &NodeSeals, node: &NodeId, config: SealConfig) -> Result<(), FaultError> {
    Ok(seals.configure(node, config).context("cannot write the seal of a node")?)
}

impl NodeFault for MigrateSeal {
    fn needs(&self) -> &'static [Ability] {
        &[Ability::Stop, Ability::Start, Ability::Unseal, Ability::Operate, Ability::ReplaceKeys]
    }

    async fn inject(&self, context: &FaultContext, node: &NodeId) -> Result<Applied, FaultError> {
        let seals = seals(context)?;
        let index = context.index(node)?;
        let mut stepped_down = None;
        if context.view.leader() == Some(index) && context.cluster.voters() > 1 {
            stepped_down = Some(StepDown.inject(context, node).await?);
            let successor =
                poll_for(context.back_within, || context.view.leader().filter(|leader| *leader != index));
            successor
                .await
                .ok_or_else(|| FaultError::Failed(format!("no other node took over from {node}")))?;
        }
        context.notice_migration(seals).await?;
        // Without the old seal, it can only open a store that has the migration.
        context.catch_up(node).await?;
        let stopped = context.signal(node, Signal::Stop).await?;
        configure(seals, node, seals.config_for(self.0))?;
        Ok(match stepped_down {
            Some(first) => Applied { evidence: format!("{}; {}", first.evidence, stopped.evidence), ..first },
            None => stopped,
        })
    }

    async fn heal(&self, context: &FaultContext, node: &NodeId) -> Result<String, FaultError> {
        let seals = seals(context)?;
        let back = context.start_with_seals(seals, node).await?;
        Ok(match seals.of_node(node).disabled {
            Some(_) => format!("{back}; the cluster migrates when such a node becomes the leader"),
            None => format!("{back}; the cluster and this node have the {} seal", seals.current().name()),
        })
    }
}

impl FaultContext {
    /// Starts a node with the seals in its configuration, and gives it the keys if it asks for them.
    pub(super) async fn start_with_seals(
        &self,
        seals: &NodeSeals,
        node: &NodeId,
    ) -> Result<String, FaultError> {
        self.notice_migration(seals).await?;
        let started = self.start_unless_running(node).await?;
        let opened = self.or_record_not_back(node, self.open_any_seal(node)).await?;
        let serves = self.serves_again(node).await?;
        self.notice_migration(seals).await?;
        if seals.of_node(node).seal == seals.current() {
            configure(seals, node, seals.config_for(seals.current()))?;
        }
        Ok(format!("{started}; {opened}, {serves}"))
    }

    async fn open_any_seal(&self, node: &NodeId) -> Result<String, FaultError> {
        let client = self.client(node)?;
        let keys = self.keys();
        let status = client.get("sys/seal-status").await?.body;
        let migrate = status["migration"] == true;
        let needs_keys = status["sealed"] == true && (migrate || status["type"] == "shamir");
        let needed = if needs_keys { status["t"].as_u64().unwrap_or(0) } else { 0 };
        let mut last_error = String::new();
        for key in keys.unseal_keys.iter().chain(&keys.recovery_keys).take(needed as usize) {
            let body = json!({ "key": key, "migrate": migrate });
            last_error = client.call(Method::PUT, "sys/unseal", Some(&body)).await?.errors();
        }
        // While a standby of OpenBao waits for the migration, its seal status and its health are errors.
        wait_until("the node is unsealed", self.back_within, EVERY, || async {
            client.get("sys/leader").await.map_err(|error| format!("{error}; {last_error}"))
        })
        .await?;
        let how = match (needs_keys, migrate) {
            (false, _) => "it unsealed itself",
            (true, false) => "unsealed with key shares",
            (true, true) => "unsealed with -migrate",
        };
        Ok(format!("{how} (seal {})", status["type"].as_str().unwrap_or_default()))
    }

    /// If a node with both seals leads, waits for its migration, and gives all nodes the new seal for their
    /// next start.
    pub(super) async fn notice_migration(&self, seals: &NodeSeals) -> Result<(), FaultError> {
        let Some(leader) = self.leader_id() else { return Ok(()) };
        let migration = seals.of_node(leader);
        if migration.disabled != Some(seals.current()) || self.cluster.ended(leader).await.is_some() {
            return Ok(());
        }
        let client = self.client(leader)?;
        let migrated =
            wait_until("the new leader has migrated the seal", self.back_within, EVERY, || async {
                let status = client.get("sys/seal-status").await?.body;
                let is_done = status["migration"] == false && status["sealed"] == false;
                match status["t"].as_u64() {
                    Some(threshold) if is_done => Ok(threshold),
                    _ => Err("it still reports a migration".to_owned()),
                }
            });
        let threshold = self.or_record_not_back(leader, async { Ok(migrated.await?) }).await? as usize;
        seals.set_current(migration.seal);
        for node in self.view.ids() {
            // The store of a node that is down may still have the old seal.
            let is_down = self.cluster.ended(node).await.is_some();
            configure(
                seals,
                node,
                SealConfig { disabled: if is_down { migration.disabled } else { None }, ..migration },
            )?;
        }
        let before = Credentials::clone(&self.keys());
        let keys = [&before.unseal_keys[..], &before.recovery_keys].concat();
        self.keep(if seals.is_automatic(migration.seal) {
            Credentials { unseal_keys: Vec::new(), threshold: 0, recovery_keys: keys, ..before }
        } else {
            Credentials { unseal_keys: keys, threshold, recovery_keys: Vec::new(), ..before }
        })
    }
}
