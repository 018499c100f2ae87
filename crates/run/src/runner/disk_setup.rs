//! The disks of their own that the faults of a scenario need.

use super::RunError;
use super::storage_setup::Nodes;
use crate::fault::disk_needs;
use vaultquake_cluster::backend::{Cluster, DiskNeeds};
use vaultquake_cluster::machine::{blocking, lacks_loop_disks};
use vaultquake_model::{Disk, Scenario};

pub(super) fn own_disks(scenario: &Scenario) -> DiskNeeds {
    if scenario.deployment.hosts.are_used() && lacks_loop_disks().is_some() {
        return DiskNeeds::default();
    }
    let timeline = &scenario.timeline;
    let of_nodes = timeline.iter().filter(|step| !step.disturbs_storage());
    let failing = of_nodes.flat_map(|step| step.fault.failing_disks()).copied().collect();
    DiskNeeds { filled: disk_needs(timeline), failing }
}

pub(super) fn refuse_unsupported(scenario: &Scenario, nodes: Nodes) -> Result<(), RunError> {
    let Some(step) = scenario.possible_steps().find(|step| !step.fault.failing_disks().is_empty()) else {
        return Ok(());
    };
    let (backend, reason) = match nodes {
        _ if scenario.deployment.hosts.are_used() && !step.disturbs_storage() => return Ok(()),
        Nodes::Processes | Nodes::Copies => ("process", lacks_loop_disks()),
        Nodes::Containers => ("docker", lacks_loop_disks()),
        Nodes::Attached => (
            "attach",
            Some("the disks of an attached cluster are never touched; use --backend process".into()),
        ),
    };
    let Some(reason) = reason else { return Ok(()) };
    Err(RunError::Unsupported { backend, what: format!("`{}` needs to mount disks: {reason}", step.fault) })
}

/// A real cluster was set up long before its power fails, so only what the load writes may be lost.
pub(super) async fn sync(cluster: &dyn Cluster) -> Result<(), RunError> {
    let of_nodes = cluster.nodes().iter().flat_map(|node| Disk::ALL.map(|disk| cluster.disk(&node.id, disk)));
    let disks: Vec<_> = of_nodes.chain(cluster.storage().map(|storage| storage.disk())).flatten().collect();
    let synced = blocking(move || disks.iter().try_for_each(|disk| disk.sync())).await;
    synced.map_err(|error| RunError::SetUp(format!("cannot sync the disks of the nodes: {error}")))
}
