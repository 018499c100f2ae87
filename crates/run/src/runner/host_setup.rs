//! Moves the nodes of a run to hosts of their own, where they run the user's files.

use super::RunError;
use super::distances::link_needs;
use crate::site::{Account, HostedNodes, Services, Site};
use std::path::Path;
use vaultquake_client::Client;
use vaultquake_cluster::backend::process::ProcessCluster;
use vaultquake_cluster::backend::{Ability, Cluster, Credentials, LinkNeeds};
use vaultquake_cluster::bootstrap::{self, Progress};
use vaultquake_cluster::launch::StartOptions;
use vaultquake_cluster::machine::lacks_loop_disks;
use vaultquake_model::error::Result;
use vaultquake_model::{FaultKind, FileDifference, Placement, Scenario, Server};

/// In the sandbox of a copy. Hosts have its audit files, which name the paths and clients of production.
const IN_MEMORY: &str = "/run";

pub(super) async fn place(
    cluster: &mut ProcessCluster,
    scenario: &Scenario,
    server: &Server,
    services: Services,
    private: &Path,
    account: &Account,
) -> Result<HostedNodes> {
    let mut small_disks = Vec::new();
    if let Some(reason) = lacks_loop_disks() {
        small_disks = crate::fault::disk_needs(&scenario.timeline);
        account.note(scenario.has_fault(FaultKind::PowerLoss).then(|| {
            let done = format!(
                "The power loss ended the servers and emptied their memory, but did not reach the disks: \
                 {reason}."
            );
            FileDifference::minor(
                done,
                "whether the server syncs its writes, which no option of Raft changes",
            )
        }));
    }
    let placing = async {
        let folder = if services.copied.is_some() { Path::new(IN_MEMORY) } else { private };
        let site = Site::start(folder, cluster.ca(), account.clone())?.into();
        let nodes =
            HostedNodes::place(cluster, site, scenario, services, &small_disks, server.is_vault()).await?;
        crate::client_path::name_balanced_hosts(&nodes, scenario)?;
        if link_needs(scenario) != LinkNeeds::default() {
            let controller = cluster.start_link_agents().await?;
            let slows_links = |step| crate::fault::of_step(step).needs().contains(&Ability::SlowPeers);
            if scenario.deployment.sites.is_some() || scenario.timeline.iter().any(slows_links) {
                controller.holds().await?;
            }
        }
        Ok(nodes)
    };
    let file = &scenario.deployment.hosts.listed[0].config[0].path;
    placing.await.map_err(|reason| account.cannot_host(file, &reason))
}

/// Without hosts, the nodes would restart with their old files.
pub(super) fn refuse_unsupported(scenario: &Scenario) -> Result<(), RunError> {
    let reason = match &scenario.deployment.hosts.placement {
        _ if !scenario.deployment.hosts.has_next_config() => return Ok(()),
        Placement::OnHosts => return Ok(()),
        Placement::Rewritten(reason) => reason,
        Placement::Unset => "only `vaultquake run` starts them",
    };
    Err(RunError::Unsupported {
        backend: "process",
        what: format!("`next_config` needs hosts, and {reason}"),
    })
}

/// Does for nodes on hosts what [`vaultquake_cluster::launch::start`] does for others.
pub(super) async fn start(
    hosted: &HostedNodes,
    cluster: &dyn Cluster,
    scenario: &Scenario,
    options: StartOptions<'_>,
    progress: &dyn Progress,
) -> Result<(Credentials, Client)> {
    let blueprint = &scenario.blueprint;
    let formed = crate::site::form(hosted, cluster, &blueprint.seal, options.is_measured, progress).await?;
    if let Some(on_formed) = options.on_formed {
        on_formed(&formed);
    }
    let operator = Client::new(&cluster.nodes()[0].endpoint)?.with_token(&formed.access.root_token);
    if hosted.is_vault {
        bootstrap::enable_audit(&operator, blueprint, options.collector, progress).await?;
    }
    Ok((formed.access, operator))
}
