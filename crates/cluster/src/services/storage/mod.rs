//! The server in which all nodes keep their data instead of Raft: one PostgreSQL or one Consul.
//!
//! * **Nodes dial it directly,** unless the scenario disturbs their way to it. A proxy adds latency, and
//!   resets connections that a dead server would refuse.
//! * **It is healed when it serves a query** at the address of every node. What the nodes then do is judged.
//! * **A paused PostgreSQL ends with us too.** The kernel continues a stopped process group that has lost its
//!   parent, and PostgreSQL then kills its children.

mod access;
mod consul;
mod filled;
mod links;
mod postgresql;

pub use access::{PostgresStore, StorageAccess};
pub use consul::find_consul;
pub use filled::FilledStorage;
pub use postgresql::tables_of_vault;

use super::postgres::data_dir::DataDir;
use super::{Database, find};
use crate::backend::{ClusterError, FaultEvidence, SharedStorage, StorageFault};
use crate::machine::{MountedDisk, blocking, cut_power, process_tree};
use crate::server::ProvisionOptions;
use async_trait::async_trait;
use consul::Consul;
use links::StorageLinks;
use rustix::process::Signal;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::{Duration, Instant};
use vaultquake_client::wait_until;
use vaultquake_model::error::Result;
use vaultquake_model::{Deployment, Impairment, NodeId, Storage};

/// In a run's private folder: the configuration and the log of the storage.
pub const STORAGE_FOLDER: &str = "storage";
/// A storage that does not respond within this time counts as hanging.
const SILENT_AFTER: Duration = Duration::from_secs(1);
const QUERY_WITHIN: Duration = Duration::from_secs(5);
const SERVES_WITHIN: Duration = Duration::from_secs(60);
const EVERY: Duration = Duration::from_millis(50);

type Done<T> = Result<T, ClusterError>;

fn failed(reason: impl std::fmt::Display) -> ClusterError {
    ClusterError::Failed(reason.to_string())
}

pub struct StoragePlan<'a> {
    pub deployment: &'a Deployment,
    pub nodes: usize,
    pub is_vault: bool,
    /// Whether the links between the nodes and the storage will be disturbed.
    pub has_links: bool,
    pub loses_power: bool,
    /// The run's private folder, as an absolute path.
    pub private: &'a Path,
}

enum Server {
    Postgresql(Arc<Database>),
    Consul(Consul),
}

/// Dropping this ends the server.
pub struct StorageServer {
    server: Server,
    disk: Option<Arc<MountedDisk>>,
    nodes: Vec<NodeId>,
    links: Option<StorageLinks>,
    /// The id of its first process; `None` while it is meant to be down.
    pid: Mutex<Option<u32>>,
    data: PathBuf,
    used_table: Arc<OnceLock<(String, String)>>,
}

impl StorageServer {
    /// `None` with Raft. Downloads nothing.
    pub async fn start(plan: &StoragePlan<'_>) -> Done<Option<Self>> {
        // Beside the data of the nodes, so that it is removed together with that.
        let folder = plan.private.join(STORAGE_FOLDER);
        let data = plan.private.join("nodes").join(STORAGE_FOLDER);
        let create = || [&folder, &data].into_iter().try_for_each(std::fs::create_dir_all).map_err(failed);
        let (disk, server) = match plan.deployment.storage {
            Storage::Raft => return Ok(None),
            Storage::Postgresql => {
                let found = find(&ProvisionOptions::from_env().map_err(failed)?);
                let found =
                    found.ok_or_else(|| failed(super::PostgresError::missing("none is installed")))?;
                create()?;
                let mut home = DataDir::make(&folder).map_err(failed)?;
                if plan.loses_power {
                    home.mount_disk().map_err(failed)?;
                }
                (
                    home.disk.clone(),
                    Server::Postgresql(postgresql::start(&found, plan, home, &folder).await?.into()),
                )
            }
            Storage::Consul => {
                let program = find_consul().map_err(failed)?;
                create()?;
                tracing::info!("starting Consul from {}", program.display());
                let disk =
                    if plan.loses_power { Some(MountedDisk::on_device(&data).map(Arc::new)) } else { None };
                (
                    disk.transpose().map_err(failed)?,
                    Server::Consul(Consul::start(program, &folder, &data).await?),
                )
            }
        };
        let nodes: Vec<_> = (1..=plan.nodes).map(|number| NodeId(format!("n{number}"))).collect();
        let links = if plan.has_links { Some(StorageLinks::open(&nodes, server.address())?) } else { None };
        Ok(Some(Self {
            pid: Mutex::new(server.pid().await),
            server,
            disk,
            nodes,
            links,
            data,
            used_table: Arc::default(),
        }))
    }

    /// By node id, the address for the node's `storage` stanza.
    pub fn addresses(&self) -> BTreeMap<String, String> {
        let in_stanza = |address: SocketAddr| match &self.server {
            Server::Postgresql(database) => database.url_at(address),
            Server::Consul(_) => address.to_string(),
        };
        self.nodes.iter().map(|node| (node.to_string(), in_stanza(self.address_of(node)))).collect()
    }

    pub fn access(&self) -> StorageAccess {
        let database = match &self.server {
            Server::Postgresql(database) => Some(database.clone()),
            Server::Consul(_) => None,
        };
        let addresses = self.nodes.iter().map(|node| self.address_of(node)).collect();
        StorageAccess { addresses, database, used_table: self.used_table.clone() }
    }

    fn address_of(&self, node: &NodeId) -> SocketAddr {
        self.links.as_ref().and_then(|links| links.address_of(node)).unwrap_or(self.server.address())
    }

    fn running(&self) -> Done<u32> {
        self.pid.lock().unwrap().ok_or_else(|| failed("the storage is down"))
    }

    fn links(&self) -> Done<&StorageLinks> {
        self.links.as_ref().ok_or_else(|| failed("there is no proxy between the nodes and the storage"))
    }

    async fn end(&self, is_clean: bool) -> Done<FaultEvidence> {
        self.pid.lock().unwrap().take();
        let (at, evidence) = match &self.server {
            Server::Postgresql(database) if is_clean => database.stop().await.map_err(failed)?,
            Server::Postgresql(database) => database.kill().await.map_err(failed)?,
            Server::Consul(consul) => consul.end(if is_clean { Signal::TERM } else { Signal::KILL }).await?,
        };
        Ok(FaultEvidence { at, evidence })
    }

    async fn lose_power(&self) -> Done<FaultEvidence> {
        let at = Instant::now();
        let pid = self.running()?;
        let disk = self.disk.clone().ok_or_else(|| failed("the storage has no disk of its own"))?;
        let kill = async {
            // The children of PostgreSQL would outlive it, and could still sync.
            process_tree::pause(pid).await.and_then(|_| process_tree::kill_children(pid)).map_err(failed)?;
            self.end(false).await
        };
        let (killed, lost) = cut_power(&[disk], kill).await?;
        Ok(FaultEvidence { at, evidence: format!("{}; {lost}", killed.evidence) })
    }

    async fn pause(&self) -> Done<FaultEvidence> {
        let at = Instant::now();
        let pid = self.running()?;
        let children = process_tree::pause(pid).await.map_err(failed)? - 1;
        if self.server.query(self.server.address(), SILENT_AFTER).await.is_ok() {
            return Err(failed(format!("process {pid} is stopped, but the storage still serves")));
        }
        let children = if children > 0 { format!(", with {children} children") } else { String::new() };
        let evidence = format!(
            "process {pid} is stopped (kernel state T){children}; a query got no response within {} ms",
            SILENT_AFTER.as_millis()
        );
        Ok(FaultEvidence { at, evidence })
    }
}

impl Server {
    fn address(&self) -> SocketAddr {
        match self {
            Server::Postgresql(database) => database.address(),
            Server::Consul(consul) => consul.address(),
        }
    }

    async fn pid(&self) -> Option<u32> {
        match self {
            Server::Postgresql(database) => database.pid().await,
            Server::Consul(consul) => consul.pid(),
        }
    }

    /// Sends a query to `address`, on a new connection.
    async fn query(&self, address: SocketAddr, within: Duration) -> Result<()> {
        let query = async {
            match self {
                Server::Postgresql(database) => database.query_at(address).await,
                Server::Consul(_) => consul::read(address).await,
            }
        };
        tokio::time::timeout(within, query).await.map_err(|_| "no response in time")?
    }
}

#[async_trait]
impl SharedStorage for StorageServer {
    async fn disturb(&self, fault: &StorageFault) -> Done<FaultEvidence> {
        match fault {
            StorageFault::Kill => self.end(false).await,
            StorageFault::PowerLoss => self.lose_power().await,
            StorageFault::Stop => self.end(true).await,
            StorageFault::Pause => self.pause().await,
            StorageFault::Links { nodes, impairment } => self.links()?.set(nodes, impairment).await,
        }
    }

    async fn heal(&self, fault: &StorageFault) -> Done<FaultEvidence> {
        let at = Instant::now();
        if let Some(disk) = self.disk() {
            blocking(move || disk.recover()).await.map_err(failed)?;
        }
        let how = match (fault, &self.server) {
            (StorageFault::Links { .. }, _) => self.links()?.set(&[], &Impairment::default()).await?.evidence,
            (StorageFault::Pause, _) => {
                let pid = self.running()?;
                process_tree::resume(pid).map(|()| format!("process {pid} runs again")).map_err(failed)?
            }
            (_, Server::Postgresql(database)) => database.bring_back().await.map_err(failed)?,
            (_, Server::Consul(consul)) => consul.bring_back().await?,
        };
        let pid = self.server.pid().await;
        *self.pid.lock().unwrap() = pid;
        for node in &self.nodes {
            let query = || async { Ok(self.server.query(self.address_of(node), QUERY_WITHIN).await?) };
            let what = format!("the storage serves at the address that {node} dials");
            wait_until(&what, SERVES_WITHIN, EVERY, query).await?;
        }
        Ok(FaultEvidence {
            at,
            evidence: format!("{how}; it serves a query at the address that each node dials"),
        })
    }

    fn disk(&self) -> Option<Arc<MountedDisk>> {
        self.disk.clone()
    }

    fn pids(&self) -> Vec<u32> {
        self.running().map(process_tree::with_children).unwrap_or_default()
    }

    fn trouble(&self) -> Option<String> {
        // Locked all the time, so that no fault ends the process in between.
        let pid = self.pid.lock().unwrap();
        let ended = pid.filter(|pid| !process_tree::is_alive(*pid))?;
        Some(format!(
            "process {ended} of the storage ended without a fault; its log is in private/{STORAGE_FOLDER}"
        ))
    }

    fn data(&self) -> PathBuf {
        self.data.clone()
    }

    async fn shut_down(&self) {
        let Ok(pid) = self.running() else { return };
        let _ = process_tree::resume(pid);
        if let Server::Postgresql(database) = &self.server
            && let Err(reason) =
                postgresql::export(database, self.used_table.get(), &self.data.join("rows")).await
        {
            // The search for secrets then misses its control word, and does not pass.
            tracing::info!("the rows of PostgreSQL were not saved: {reason}");
        }
        let _ = self.end(true).await;
        if let Some(disk) = &self.disk {
            let _ = disk.close();
        }
    }
}
