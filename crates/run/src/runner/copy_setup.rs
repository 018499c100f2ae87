//! Starts a cluster that has the data of a snapshot, on hosts or beside Vaultquake.

use super::RunError;
use super::run_error::setup_failed;
use crate::site::{self, HostedNodes};
use crate::watchdog::active_node;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use vaultquake_client::Client;
use vaultquake_cluster::backend::{Cluster, ClusterError, Credentials};
use vaultquake_cluster::bootstrap::{BootstrapError, Formed, Progress};
use vaultquake_model::error::Result;
use vaultquake_model::record::RunFolder;
use vaultquake_model::{Deployment, Scenario, Server};
use vaultquake_rehearsal::copy::{CopiedCluster, Joining, SingleNode};

/// The copy may be large. No client waits for it.
const LED_WITHIN: Duration = Duration::from_secs(5 * 60);

/// The node that restores the snapshot for nodes on hosts. It has none of the user's options.
pub(super) fn prepare_seed(
    copied: &Arc<CopiedCluster>,
    program: (&Path, &Server),
    scenario: &Scenario,
    private: &Path,
) -> Result<SingleNode> {
    let plain = Scenario { deployment: Deployment::default(), ..scenario.clone() };
    SingleNode::prepare(copied, program, &plain, &RunFolder::make(private.join("seed"))?)
}

/// `on_hosts` has the hosts and their seed. The client is the leader's, with a root token.
pub(super) async fn start(
    copied: &CopiedCluster,
    cluster: &Arc<dyn Cluster>,
    on_hosts: Option<(&HostedNodes, &SingleNode)>,
    on_formed: &(dyn Fn(&Formed) + Sync),
    steps: &dyn Progress,
) -> Result<(Credentials, Client), RunError> {
    let joining = match on_hosts {
        Some((hosted, seed)) => seed_hosts(copied, cluster.as_ref(), hosted, seed, steps).await?,
        None => Joining::ByApi { ca_file: cluster.ca_file() },
    };
    let started = if copied.is_rehearsal() {
        copied.bring_up(cluster, joining, steps).await
    } else {
        copied.form(cluster.as_ref(), joining, steps).await.inspect(on_formed).map(|formed| formed.access)
    };
    let access = started.map_err(|error| match (&error, on_hosts) {
        (BootstrapError::Cluster(ClusterError::Ended { node, .. }), Some((hosted, _)))
            if *node == cluster.nodes()[0].id =>
        {
            setup_failed(site::first_node_failed(hosted, cluster.as_ref(), error))
        }
        _ => error.into(),
    })?;
    let leader = active_node(cluster.founders(), LED_WITHIN).await?;
    let operator = Client::new(&leader.endpoint)?.with_token(&access.root_token);
    Ok((access, operator))
}

/// Gives the first host the restored store, unless a rehearsal has left it there.
async fn seed_hosts<'c>(
    copied: &'c CopiedCluster,
    cluster: &'c dyn Cluster,
    hosted: &'c HostedNodes,
    seed: &SingleNode,
    steps: &dyn Progress,
) -> Result<Joining<'c>, RunError> {
    if copied.access().root_token.is_empty() {
        let store =
            cluster.store(&cluster.nodes()[0].id).ok_or_else(|| setup_failed("a node has no store"))?;
        copied.restore_for(store, seed, steps).await?;
    }
    copied
        .audit_devices()
        .map_or(Ok(()), |devices| hosted.provide_stored_audit(devices))
        .map_err(setup_failed)?;
    // All nodes read the store at once, each about as fast as the first.
    let restore_ms = copied.with_facts(|facts| facts.snapshot.restore_ms).unwrap_or_default();
    let for_data = Duration::from_secs_f64(restore_ms / 1e3) * 2 * cluster.nodes().len() as u32;
    Ok(Joining::ByOwnFiles(Box::pin(async move {
        let joined = site::join_others(hosted, cluster, &copied.access(), for_data).await;
        joined.map_err(|error| BootstrapError::Unexpected(error.into()))
    })))
}
