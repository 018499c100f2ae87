//! What all origins start from, and the steps that those with new nodes share.

use super::Origin;
use crate::runner::disk_setup::own_disks;
use crate::runner::run_error::{RunError, setup_failed};
use crate::runner::seal_setup::SealSetup;
use crate::site::Account;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use vaultquake_cluster::backend::Cluster;
use vaultquake_cluster::launch::NodeSetup;
use vaultquake_cluster::services::Collector;
use vaultquake_model::record::RunFolder;
use vaultquake_model::{Blueprint, Scenario, Server, ServerTuning};

#[derive(Clone, Copy)]
pub struct Preparation<'p> {
    pub server: &'p Server,
    pub scenario: &'p Scenario,
    pub folder: &'p RunFolder,
    pub run_id: &'p str,
    pub account: &'p Account,
    /// That of the cluster whose snapshot this one will get. Without it, a new seal is set up.
    pub seal: Option<&'p SealSetup>,
}

/// A cluster whose folders and configurations exist, with the services that its nodes need.
pub struct Prepared {
    pub cluster: Arc<dyn Cluster>,
    pub origin: Arc<dyn Origin>,
    pub seal: SealSetup,
    pub collector: Option<Arc<Collector>>,
}

/// The paths are absolute, because the servers run in folders of their own.
pub struct Folders {
    pub private: PathBuf,
    pub logs: PathBuf,
}

impl<'p> Preparation<'p> {
    pub fn tuning(&self) -> ServerTuning {
        ServerTuning { audit_by_api: self.server.is_vault(), ..self.scenario.server.clone() }
    }

    /// `binary` is the server's program on this machine.
    pub(super) async fn start_seal(
        &self,
        backend: &'static str,
        binary: Option<&Path>,
    ) -> Result<SealSetup, RunError> {
        let kind = self.scenario.blueprint.seal.kind;
        match self.seal {
            Some(seal) => Ok(seal.clone()),
            None => SealSetup::start(kind, backend, self.server, binary, &self.folder.private()).await,
        }
    }

    pub fn folders(&self) -> Result<Folders, RunError> {
        Ok(Folders { private: absolute(self.folder.private())?, logs: absolute(self.folder.logs())? })
    }

    pub(super) fn node_setup(
        &self,
        tuning: &'p ServerTuning,
        folders: &'p Folders,
        seal: &'p SealSetup,
        collector: Option<&Collector>,
    ) -> NodeSetup<'p> {
        let scenario = self.scenario;
        let mut deployment = scenario.deployment.clone();
        deployment.membership.spare_nodes = scenario.joining_nodes();
        NodeSetup {
            disks: own_disks(scenario),
            seal: seal.stanza.as_ref(),
            collector_port: collector.map(Collector::port),
            ..NodeSetup::new(&scenario.blueprint, tuning, deployment, &folders.private, &folders.logs)
        }
    }
}

pub(super) fn absolute(path: PathBuf) -> Result<PathBuf, RunError> {
    std::path::absolute(path).map_err(|error| RunError::SetUp(format!("cannot find the run folder: {error}")))
}

/// Called before the nodes are prepared, because their configurations contain the port.
pub(super) fn reserve_collector(blueprint: &Blueprint) -> Result<Option<Collector>, RunError> {
    blueprint.has_collector().then(Collector::reserve).transpose().map_err(setup_failed)
}

/// Called before the nodes are started. If nothing responds at an audit device, the first node does not
/// start.
pub(super) fn open_collector(
    collector: Option<Collector>,
    host: Ipv4Addr,
) -> Result<Option<Arc<Collector>>, RunError> {
    let Some(collector) = collector else { return Ok(None) };
    collector.open_at(host).map_err(setup_failed)?;
    Ok(Some(Arc::new(collector)))
}
