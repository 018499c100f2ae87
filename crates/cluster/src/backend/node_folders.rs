//! Prepares everything that our own nodes need before they start: folders, certificates and configurations.

use super::node_config::{FILE, NodeAddresses, NodePlan, ServerSettings, audit_file, render};
use super::seal_stanza::SealStanza;
use super::{ClusterError, DataDir, FaultEvidence, Node, NodeFiles};
use crate::machine::{MountedDisk, blocking};
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Instant;
use vaultquake_client::certificates::{NodeCertificate, RunCa, Validity};
use vaultquake_client::{Endpoint, TlsMaterial};
use vaultquake_model::record::put_whole;
use vaultquake_model::{Disk, NodeId};

/// The disks of their own that nodes need.
#[derive(Clone, Debug, Default)]
pub struct DiskNeeds {
    pub filled: Vec<Disk>,
    /// The disks that return errors or lose power.
    pub failing: Vec<Disk>,
}

impl From<&[Disk]> for DiskNeeds {
    fn from(filled: &[Disk]) -> Self {
        Self { filled: filled.to_vec(), failing: Vec::new() }
    }
}

impl DiskNeeds {
    fn mount(&self, root: &Path) -> io::Result<Vec<(Disk, Arc<MountedDisk>)>> {
        let mut disks = Vec::new();
        for disk in Disk::ALL {
            let at = root.join(disk.folder());
            let is_filled = self.filled.contains(&disk);
            let can_fail = self.failing.contains(&disk);
            if can_fail && is_filled {
                disks.push((disk, MountedDisk::on_small_device(&at)?.into()));
            } else if can_fail {
                disks.push((disk, MountedDisk::on_device(&at)?.into()));
            } else if is_filled {
                disks.push((disk, MountedDisk::mount(&at)?.into()));
            }
        }
        Ok(disks)
    }
}

/// The files of one node. The server runs in `root`.
pub struct NodeFolder {
    /// Holds data, configuration and audit files.
    pub root: PathBuf,
    /// In a folder of its own, so that the files can be replaced.
    pub certificate: Option<NodeCertificate>,
    /// The file for the server's output.
    pub log: PathBuf,
    /// The address at which other nodes reach this node's Raft port, as `host:port`.
    raft_addr: String,
    /// One for each audit device that writes a file.
    pub audit_files: Vec<PathBuf>,
    /// The disks that are separate from the machine's own.
    pub disks: Vec<(Disk, Arc<MountedDisk>)>,
}

impl NodeFolder {
    /// The folder for this kind of data, whether it has a disk of its own or not.
    pub fn on(&self, disk: Disk) -> PathBuf {
        self.root.join(disk.folder())
    }

    pub fn store(&self, node: &NodeId) -> DataDir {
        DataDir { node: node.clone(), data: self.on(Disk::Data), raft_addr: self.raft_addr.clone() }
    }

    pub fn files(&self) -> NodeFiles {
        NodeFiles {
            audit: self.audit_files.clone(),
            log: Some(self.log.clone()),
            data: Some(self.on(Disk::Data)),
        }
    }

    pub fn disk(&self, disk: Disk) -> Result<Arc<MountedDisk>, ClusterError> {
        let disk_folder = self.disks.iter().find(|(kind, _)| *kind == disk);
        let no_own = || format!("{} has no disk of its own", self.on(disk).display());
        disk_folder.map(|(_, disk)| disk.clone()).ok_or_else(|| ClusterError::NotApplicable(no_own()))
    }

    /// Fills one of the node's own disks.
    pub async fn fill(&self, disk: Disk) -> Result<FaultEvidence, ClusterError> {
        let disk = self.disk(disk)?;
        // Taken before the disk is full, so that the whole outage is counted.
        let at = Instant::now();
        Ok(FaultEvidence { at, evidence: blocking(move || disk.fill()).await.map_err(failed)? })
    }

    pub async fn free(&self, disk: Disk) -> Result<String, ClusterError> {
        let disk = self.disk(disk)?;
        blocking(move || disk.free()).await.map_err(failed)
    }

    /// Unmounts the node's own disks, after its server has ended. Their files are kept in its folder.
    pub fn close_disks(&self) -> io::Result<()> {
        self.disks.iter().try_for_each(|(_, disk)| disk.close())
    }

    /// Replaces the certificate and key in the node's files. Returns the fingerprint.
    pub fn certify(
        &self,
        ca: Option<&RunCa>,
        node: &Node,
        validity: Validity,
    ) -> Result<String, ClusterError> {
        let (Some(ca), Some(files)) = (ca, &self.certificate) else {
            return Err(ClusterError::NotApplicable(format!("{} has no TLS", node.id)));
        };
        ca.renew(files, node.id.as_str(), node.endpoint.address.ip(), validity).map_err(failed)
    }

    pub fn config(&self) -> PathBuf {
        self.root.join(FILE)
    }
}

fn failed(error: io::Error) -> ClusterError {
    ClusterError::Failed(error.to_string())
}

/// What our own nodes use besides their files.
#[derive(Clone, Copy)]
pub struct NodeServices<'a> {
    /// The address of this machine, as the nodes reach it.
    pub host: Ipv4Addr,
    /// The seal with which nodes unseal themselves; `None` if they are unsealed with keys.
    pub seal: Option<&'a SealStanza>,
    /// The port at which audit entries are collected; `None` if there is no collector.
    pub collector: Option<u16>,
}

/// Nodes that are ready to be started, in the order of their ids.
pub struct PreparedNodes {
    pub nodes: Vec<Node>,
    pub folders: Vec<NodeFolder>,
    /// The CA that signed every node's certificate. A joining node needs its text.
    pub ca_file: Option<PathBuf>,
    /// Signs further certificates during the run.
    pub ca: Option<RunCa>,
}

/// Writes folders, certificates and configurations below `folder`, with `n1` for the first of `addresses` and
/// so on. If we are root, each node gets its own `disks`.
pub fn prepare(
    settings: ServerSettings,
    folder: &Path,
    logs: &Path,
    addresses: &[NodeAddresses],
    disks: &DiskNeeds,
    beside: &NodeServices,
) -> io::Result<PreparedNodes> {
    let blueprint = settings.blueprint;
    let ca = if blueprint.tls.enabled { Some(RunCa::create(&folder.join("tls"))?) } else { None };
    let ca_file = ca.as_ref().map(RunCa::ca_file);
    let tls = ca_file.as_ref().map(|file| TlsMaterial::from_files(file, None));
    let tls = tls.transpose().map_err(io::Error::other)?;
    let mut nodes = Vec::new();
    let mut folders = Vec::new();
    for (number, addresses) in (1..).zip(addresses) {
        let id = format!("n{number}");
        let root = folder.join(&id);
        for disk in Disk::ALL {
            std::fs::create_dir_all(root.join(disk.folder()))?;
        }
        // Only root can mount disks. Other users are refused before anything starts.
        let disks = if rustix::process::geteuid().is_root() { disks.mount(&root)? } else { Vec::new() };
        let of_node = folder.join("tls").join(&id);
        let issue = |ca: &RunCa| {
            std::fs::create_dir_all(&of_node)?;
            ca.issue_in(&of_node, &id, addresses.api.ip())
        };
        let certificate = ca.as_ref().map(issue).transpose()?;
        let scheme = if certificate.is_some() { "https" } else { "http" };
        let url = format!("{scheme}://{}", addresses.known_api);
        let endpoint = Endpoint::new(&url, tls.as_ref()).map_err(io::Error::other)?;
        let seal = beside.seal.map(|seal| seal.place(&root, beside.host)).transpose()?;
        let collector = beside.collector.map(|port| SocketAddr::from((beside.host, port)));
        let certificate_of = certificate.as_ref();
        let seal = seal.as_deref();
        let plan =
            NodePlan { id: &id, folder: &root, addresses, certificate: certificate_of, seal, collector };
        let config = render(settings, &plan);
        let log = logs.join(format!("{id}.log"));
        let raft_addr = addresses.known_cluster.clone();
        let audit_files = blueprint.audit_files().map(|device| root.join(audit_file(device))).collect();
        let node_folder = NodeFolder { root, certificate, log, raft_addr, audit_files, disks };
        // The configuration may contain the token of a seal.
        put_whole(&node_folder.config(), config.as_bytes(), 0o600)?;
        folders.push(node_folder);
        nodes.push(Node { id: NodeId(id), endpoint });
    }
    Ok(PreparedNodes { nodes, folders, ca_file, ca })
}
