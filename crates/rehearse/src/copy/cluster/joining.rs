//! Joins the empty nodes of a copy to the one that has the data.

use super::{CopiedCluster, first_node};
use serde_json::json;
use std::path::Path;
use std::time::Instant;
use vaultquake_client::Client;
use vaultquake_cluster::backend::Cluster;
use vaultquake_cluster::bootstrap::restore::OPENS_WITHIN;
use vaultquake_cluster::bootstrap::{
    BootstrapError, Formed, Leader, Progress, Suffrage, join_as, wait_for_redundancy,
};
use vaultquake_run::snapshot_copy::{Joining, Joins};

impl CopiedCluster {
    /// `operator` talks to the restored node.
    pub(super) async fn join_others(
        &self,
        cluster: &dyn Cluster,
        operator: &Client,
        joining: Joining<'_>,
        progress: &dyn Progress,
    ) -> Result<Formed, BootstrapError> {
        let began = Instant::now();
        // Only lets joined nodes become voters sooner.
        let speed_up = json!({ "server_stabilization_time": "1s" });
        operator.post("sys/storage/raft/autopilot/configuration", speed_up).await?;
        let joins = match joining {
            Joining::ByApi { ca_file } => self.join_by_api(cluster, operator, ca_file).await?,
            Joining::ByOwnFiles(joins) => self.with_kms(joins).await?,
        };
        let role = if cluster.non_voters().is_empty() { "voters" } else { "voters and non-voters" };
        progress.step(&format!("join {} empty nodes as {role}", joins.len()), began.elapsed());
        Ok(Formed { access: self.access(), joins, ready_at: Instant::now(), reused_state: true })
    }

    async fn join_by_api(
        &self,
        cluster: &dyn Cluster,
        operator: &Client,
        ca_file: Option<&Path>,
    ) -> Result<Joins, BootstrapError> {
        let address = &first_node(cluster)?.endpoint.url;
        let access = self.access();
        let mut joins = Vec::new();
        let ca_text = ca_file.map(std::fs::read_to_string).transpose().map_err(|error| {
            BootstrapError::Unexpected(format!("cannot read the CA of the sandbox: {error}"))
        })?;
        let leader = Leader { address, ca_text: ca_text.as_deref(), access: &access, operator };
        for node in &cluster.founders()[1..] {
            cluster.start(&node.id).await?;
            let suffrage = Suffrage::of(&node.id, cluster.non_voters());
            let join = join_as(suffrage, node, leader, OPENS_WITHIN);
            joins.push(self.with_kms(join).await?);
        }
        wait_for_redundancy(operator, cluster.voters(), OPENS_WITHIN).await?;
        Ok(joins)
    }
}
