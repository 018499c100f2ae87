//! New child processes as the origin, beside Vaultquake or on hosts of their own.

use super::preparation::{open_collector, reserve_collector};
use super::{Origin, Preparation, Prepared, Startup};
use crate::fault::OtherCluster;
use crate::runner::distances::link_needs;
use crate::runner::run_error::{RunError, setup_failed};
use crate::runner::seal_setup::SealSetup;
use crate::runner::{host_setup, other_cluster, storage_setup};
use crate::site::{HostedNodes, Services};
use crate::snapshot_copy::SnapshotCopy;
use async_trait::async_trait;
use std::fs::File;
use std::io::Read;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::Path;
use std::sync::Arc;
use vaultquake_client::Client;
use vaultquake_cluster::backend::{Cluster, Credentials, LinkNeeds};
use vaultquake_cluster::launch;
use vaultquake_cluster::machine::ports::ReservedPort;
use vaultquake_cluster::services::{Collector, StorageServer};
use vaultquake_model::FaultKind;

#[derive(Clone, Copy)]
pub(super) struct Programs<'p> {
    pub binary: &'p Path,
    pub upgrade_to: Option<&'p Path>,
}

/// Holds the reserved ports for as long as the cluster may need them.
pub(super) struct Processes {
    hosts: Option<Arc<HostedNodes>>,
    other_cluster: Option<Arc<OtherCluster>>,
    _ports: Vec<ReservedPort>,
}

/// As [`Prepared`], before the origin is chosen.
pub(super) struct PreparedProcesses {
    pub cluster: Arc<dyn Cluster>,
    pub processes: Processes,
    pub seal: SealSetup,
    pub collector: Option<Arc<Collector>>,
}

pub(super) async fn prepare(
    programs: Programs<'_>,
    preparation: Preparation<'_>,
) -> Result<Prepared, RunError> {
    let PreparedProcesses { cluster, processes, seal, collector } =
        prepare_nodes(programs, None, preparation).await?;
    Ok(Prepared { cluster, origin: Arc::new(processes), seal, collector })
}

/// With `copy`, the nodes are configured to take its snapshot.
pub(super) async fn prepare_nodes(
    Programs { binary, upgrade_to }: Programs<'_>,
    copy: Option<&Arc<dyn SnapshotCopy>>,
    preparation: Preparation<'_>,
) -> Result<PreparedProcesses, RunError> {
    let Preparation { server, scenario, account, .. } = preparation;
    let seal = preparation.start_seal("process", Some(binary)).await?;
    let collector = reserve_collector(&scenario.blueprint)?;
    let folders = preparation.folders()?;
    let private = &folders.private;
    let storage = storage_setup::start(scenario, server, private).await?;
    let storage_access = storage.as_ref().map(StorageServer::access);

    let mut tuning = preparation.tuning();
    if let Some(copy) = copy {
        tuning = copy.tuned(tuning);
    }
    tuning.storage_addresses = storage.as_ref().map(StorageServer::addresses).unwrap_or_default();
    let has_hosts = scenario.deployment.hosts.are_used();
    // Hosts have packet rules in place of proxies.
    let proxies = if has_hosts { LinkNeeds::default() } else { link_needs(scenario) };
    let setup = preparation.node_setup(&tuning, &folders, &seal, collector.as_ref());
    let (cluster, ports) = setup.processes(binary, upgrade_to, proxies).map_err(setup_failed)?;
    let mut cluster = cluster.stored_in(storage);
    if let Some(copy) = copy {
        cluster = copy.clone().confine(cluster).map_err(setup_failed)?;
    }
    if scenario.has_fault(FaultKind::MigrateSeal) {
        let seals = SealSetup::start_new_seals(scenario, server, binary, private).await?;
        cluster = cluster.migrating_to(seals).map_err(setup_failed)?;
    }

    let kms = seal.open_at(Ipv4Addr::LOCALHOST)?;
    let mut processes = Processes { hosts: None, other_cluster: None, _ports: ports };
    if scenario.has_fault(FaultKind::ForceRestore) {
        let other = match copy {
            Some(copy) => other_cluster::of_copy(copy.as_ref(), &scenario.blueprint)?,
            None => other_cluster::start_another(binary, seal.stanza.as_ref(), scenario, private).await?,
        };
        processes.other_cluster = Some(Arc::new(other));
    }
    let collector = open_collector(collector, Ipv4Addr::LOCALHOST)?;

    if has_hosts {
        [binary].into_iter().chain(upgrade_to).try_for_each(refuse_script)?;
        if let Some(kms) = &kms
            && let Some(kind) = scenario.deployment.hosts.seal_token()
        {
            kms.announce_token(kind);
        }
        let collector_address =
            collector.as_ref().map(|collector| SocketAddr::from((Ipv4Addr::LOCALHOST, collector.port())));
        let mut services =
            Services::new(kms.clone(), storage_access, collector_address, server, binary, private);
        services.copied = copy.cloned();
        let placed = host_setup::place(&mut cluster, scenario, server, services, private, account).await;
        processes.hosts = Some(Arc::new(placed.map_err(setup_failed)?));
    }
    Ok(PreparedProcesses { cluster: Arc::new(cluster), processes, seal, collector })
}

/// A host has only the server's binary and its libraries, so a script finds neither its shell nor the server.
fn refuse_script(binary: &Path) -> Result<(), RunError> {
    let mut start = [0; 2];
    File::open(binary).and_then(|mut file| file.read_exact(&mut start)).map_err(setup_failed)?;
    if &start == b"#!" {
        return Err(setup_failed(format!(
            "{} is a script, which cannot run on the isolated hosts; name the server's binary itself",
            binary.display()
        )));
    }
    Ok(())
}

impl Processes {
    /// What follows once the cluster has formed.
    pub(super) async fn set_up(
        &self,
        startup: &Startup<'_>,
        access: Credentials,
        operator: &Client,
    ) -> Result<Credentials, RunError> {
        if let Some(hosts) = &self.hosts
            && startup.scenario.deployment.hosts.has_next_config()
        {
            hosts.install_next(startup.scenario).await.map_err(setup_failed)?;
        }
        startup.apply_blueprint(access, operator).await
    }
}

#[async_trait(?Send)]
impl Origin for Processes {
    async fn bring_up(&self, startup: &Startup<'_>) -> Result<Credentials, RunError> {
        let Startup { scenario, steps, .. } = *startup;
        let cluster = startup.cluster.as_ref();
        let options = startup.options(Ipv4Addr::LOCALHOST);
        let (access, operator) = match &self.hosts {
            Some(hosts) => {
                host_setup::start(hosts, cluster, scenario, options, steps).await.map_err(setup_failed)?
            }
            None => launch::start(cluster, &scenario.blueprint, options, steps).await?,
        };
        self.set_up(startup, access, &operator).await
    }

    fn hosts(&self) -> Option<&Arc<HostedNodes>> {
        self.hosts.as_ref()
    }

    fn other_cluster(&self) -> Option<&Arc<OtherCluster>> {
        self.other_cluster.as_ref()
    }
}
