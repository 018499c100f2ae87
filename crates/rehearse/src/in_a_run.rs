//! The copy as the cluster of a run.

use crate::copy::{CopiedCluster, SingleNode};
use crate::replay::{self, prepare_playlist};
use async_trait::async_trait;
use serde_json::Value;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use vaultquake_client::{Client, Endpoint};
use vaultquake_cluster::backend::process::ProcessCluster;
use vaultquake_cluster::backend::{Cluster, Credentials, DataDir};
use vaultquake_cluster::bootstrap::{BootstrapError, Formed, Progress};
use vaultquake_cluster::launch::{self, StartOptions};
use vaultquake_model::error::Result;
use vaultquake_model::record::RunFolder;
use vaultquake_model::rehearsal::{Cause, CopyStage};
use vaultquake_model::{Blueprint, Inventory, Scenario, SealKind, Server, ServerTuning};
use vaultquake_run::runner::RunError;
use vaultquake_run::snapshot_copy::{AuditLogs, Joining, Playlist, SeedNode, SnapshotCopy};

/// `Self::name` calls the copy's own method of that name.
#[async_trait(?Send)]
impl SnapshotCopy for CopiedCluster {
    fn is_rehearsal(&self) -> bool {
        Self::is_rehearsal(self)
    }

    fn access(&self) -> Credentials {
        Self::access(self)
    }

    fn plugins(&self) -> Option<&Path> {
        Self::plugins(self)
    }

    fn seal_stanza(&self) -> Option<&str> {
        Self::seal_stanza(self)
    }

    fn tuned(&self, tuning: ServerTuning) -> ServerTuning {
        Self::tuned(self, tuning)
    }

    fn confine(self: Arc<Self>, nodes: ProcessCluster) -> Result<ProcessCluster> {
        Self::confine(&self, nodes)
    }

    fn snapshot_file(&self) -> Result<Box<dyn AsRef<Path> + Send + Sync>, BootstrapError> {
        self.restorable(self.snapshot())
    }

    async fn start(
        &self,
        cluster: &Arc<dyn Cluster>,
        joining: Joining<'_>,
        on_formed: &(dyn for<'f> Fn(&'f Formed) + Sync),
        progress: &dyn Progress,
    ) -> Result<Credentials, BootstrapError> {
        if self.is_rehearsal() {
            return self.bring_up(cluster, joining, progress).await;
        }
        let formed = self.form(cluster.as_ref(), joining, progress).await?;
        on_formed(&formed);
        Ok(formed.access)
    }

    async fn start_empty(
        &self,
        cluster: &dyn Cluster,
        blueprint: &Blueprint,
        options: StartOptions<'_>,
        progress: &dyn Progress,
    ) -> Result<(Credentials, Client), BootstrapError> {
        let mut empty = blueprint.clone();
        empty.seal.kind = if self.access().opens_itself() { SealKind::Transit } else { SealKind::Shamir };
        self.with_kms(launch::start(cluster, &empty, options, progress)).await
    }

    async fn restore_store(
        self: Arc<Self>,
        target: DataDir,
        seed: SeedNode<'_>,
        progress: &dyn Progress,
    ) -> Result<(), BootstrapError> {
        let node = SingleNode::prepare(&self, (seed.binary, seed.server), seed.scenario, seed.folder)
            .map_err(|error| BootstrapError::Unexpected(error.into()))?;
        self.restore_for(target, &node, progress).await
    }

    fn restore_time(&self) -> Duration {
        let restore_ms = self.with_facts(|facts| facts.snapshot.restore_ms).unwrap_or_default();
        Duration::from_secs_f64(restore_ms / 1e3)
    }

    fn audit_devices(&self) -> Option<&Value> {
        Self::audit_devices(self)
    }

    fn kms_open(&self) -> Box<dyn Send + Sync> {
        Box::new(Self::kms_open(self))
    }

    async fn kms_fails(&self) -> String {
        Self::kms_fails(self).await
    }

    async fn playlist(
        &self,
        logs: AuditLogs<'_>,
        leader: &Endpoint,
        token: &str,
        progress: &dyn Progress,
    ) -> Result<Playlist> {
        let server = replay::Server::new(leader, token)?.waiting_for_quotas();
        prepare_playlist(&server, logs.files, logs.reach, progress).await
    }

    async fn take_inventory(&self, cluster: &dyn Cluster, prefix: &str, progress: &dyn Progress) {
        if let Err(error) = self.look_again(cluster, prefix, progress).await {
            let cause = if self.is_untouched(cluster).await { Cause::Other } else { Cause::Server };
            self.broke_off(CopyStage::Upgrade, cause, error.to_string());
        }
    }

    async fn record_way_back(&self, operator: Result<Client>) {
        Self::record_way_back(self, operator).await;
    }

    async fn check_restored(&self, operator: &Client) -> Result<()> {
        Self::check_restored(self, operator).await
    }

    fn finish(&self) {
        self.kms_close_for_good();
        self.read_logs();
    }
}

/// Restores the snapshot into one node, and reads what it holds besides secrets.
pub async fn inventory_of_snapshot(
    copied: &Arc<CopiedCluster>,
    program: (&Path, &Server),
    scenario: &Scenario,
    folder: &RunFolder,
    progress: &dyn Progress,
) -> Result<Inventory, RunError> {
    let alone = SingleNode::prepare(copied, program, scenario, folder)
        .map_err(|error| RunError::SetUp(error.into()))?;
    let looked = copied.look_through(&alone.cluster, progress).await;
    alone.cluster.shut_down().await;
    Ok(looked?)
}
