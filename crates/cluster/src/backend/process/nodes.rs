//! The cluster of child processes: creates their folders, reserves ports, sends signals and collects
//! evidence.

use super::link_proxies::{FrontPorts, NodeLinks};
use super::on_host::HostedNode;
use super::slot::{KILL_WITHIN, Slot};
use crate::backend::ignored_stop::kill_after_ignored_stop;
use crate::backend::node_config::{NodeAddresses, ServerSettings};
use crate::backend::node_folders::{self, DiskNeeds, NodeFolder, NodeServices, PreparedNodes};
use crate::backend::{
    Ability, Cluster, ClusterError, DataDir, FaultEvidence, LinkNeeds, Links, NewSeal, Node, NodeFiles,
    NodeSeals, SealStanza, SharedStorage, Signal, UnexpectedExit, capabilities,
};
use crate::hosts::{Host, Supervised};
use crate::machine::{ChildProcess, MountedDisk, poll_until, process_clock};
use crate::netns::{Controller, Member};
use async_trait::async_trait;
use rustix::process::Signal as Posix;
use std::fs::File;
use std::io::{self, Write};
use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicI64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use tokio::net::TcpStream;
use vaultquake_client::certificates::{RunCa, Validity};
use vaultquake_client::{Client, wait_until};
use vaultquake_model::error::Result;
use vaultquake_model::{Blueprint, Deployment, Disk, NodeId, ResourceFault, ServerTuning, UpgradeSide};

pub struct ProcessOptions<'a> {
    pub binary: PathBuf,
    /// The program of the version to which nodes are upgraded; `None` if there is no upgrade.
    pub upgrade_to: Option<PathBuf>,
    pub blueprint: &'a Blueprint,
    pub tuning: ServerTuning,
    pub deployment: &'a Deployment,
    /// The private folder for data, certificates, configuration and audit files.
    pub folder: &'a Path,
    /// The folder for the servers' output.
    pub logs: &'a Path,
    /// The API and cluster port of each node. The caller keeps them reserved.
    pub ports: &'a [(u16, u16)],
    /// The links that need a proxy. The ports of the proxies are reserved here.
    pub links: LinkNeeds,
    pub disks: DiskNeeds,
    /// The seal with which nodes unseal themselves; `None` if they are unsealed with keys.
    pub seal: Option<&'a SealStanza>,
    /// The port on this machine at which audit entries are collected; `None` if there is no collector.
    pub collector: Option<u16>,
}

/// Called before each start of a server. An error keeps it from being started.
pub type StartGuard = Box<dyn Fn(&NodeId) -> Result<(), String> + Send + Sync>;

pub struct ProcessCluster {
    nodes: Vec<Node>,
    spare_nodes: usize,
    non_voters: Vec<NodeId>,
    pipes_logs: bool,
    slots: Arc<Vec<Slot>>,
    links: Option<NodeLinks>,
    /// For nodes on hosts, in place of `links`.
    packet_rules: Option<Controller>,
    ca_file: Option<PathBuf>,
    ca: Option<Arc<RunCa>>,
    binary: PathBuf,
    upgrade_to: Option<PathBuf>,
    /// The folder of each version, if they differ.
    plugins: Option<[PathBuf; 2]>,
    guard: Option<StartGuard>,
    storage: Option<Box<dyn SharedStorage>>,
    seals: Option<NodeSeals>,
}

const HAS_PROXIES: &str = "nodes behind proxies cannot move to hosts";
/// The server normally listens after 0.4 s, but may take long on a loaded machine.
const LISTEN_WITHIN: Duration = Duration::from_secs(30);
/// During a clean stop the node hands over its leadership and closes its storage.
const STOP_WITHIN: Duration = Duration::from_secs(20);
/// For the start and the clean stop of a guarded node, which may have a store of many GB.
const GUARDED_WITHIN: Duration = Duration::from_secs(5 * 60);

impl ProcessCluster {
    /// Writes folders, certificates and configurations; starts nothing yet.
    pub fn prepare(options: ProcessOptions<'_>) -> io::Result<Self> {
        let fronts = FrontPorts::reserve(options.links, options.ports.len())?;
        let loopback = |port| SocketAddr::from((Ipv4Addr::LOCALHOST, port));
        let addresses = options.ports.iter().copied().enumerate().map(|(index, (api_port, cluster_port))| {
            let (known_api, known_cluster) = fronts.known(index, (api_port, cluster_port));
            NodeAddresses {
                api: loopback(api_port),
                cluster: loopback(cluster_port),
                known_api: loopback(known_api).to_string(),
                known_cluster: loopback(known_cluster).to_string(),
            }
        });
        let addresses: Vec<_> = addresses.collect();
        let PreparedNodes { nodes, folders, ca_file, ca } = node_folders::prepare(
            ServerSettings {
                blueprint: options.blueprint,
                tuning: &options.tuning,
                deployment: options.deployment,
            },
            options.folder,
            options.logs,
            &addresses,
            &options.disks,
            &NodeServices { host: Ipv4Addr::LOCALHOST, seal: options.seal, collector: options.collector },
        )?;
        let slots = folders.into_iter().map(|folder| Slot {
            folder,
            process: Mutex::new(None),
            exit_expected: AtomicBool::new(false),
            binary: Mutex::new(options.binary.clone()),
            piped_log: Mutex::new(None),
            clock_offset_s: AtomicI64::new(0),
            hosted: None,
        });
        let slots: Arc<Vec<_>> = Arc::new(slots.collect());
        let ids: Vec<_> = nodes.iter().map(|node| node.id.clone()).collect();
        let own_ports: Vec<_> = ids.iter().cloned().zip(options.ports.iter().copied()).collect();
        let held = slots.clone();
        let running = move |(id, slot): (&NodeId, &Slot)| Some((id.clone(), slot.pid()?));
        let pids = Arc::new(move || ids.iter().zip(held.iter()).filter_map(running).collect());
        let links = NodeLinks::start(fronts, &own_ports, pids)?;
        let spare_nodes = options.deployment.membership.spare_nodes;
        let non_voters = options.deployment.membership.non_voters_among(options.blueprint.nodes);
        let pipes_logs = options.deployment.stretched_to.is_some();
        let plugins =
            options.tuning.plugins.clone().zip(options.deployment.next_plugins.clone()).map(Into::into);
        let ProcessOptions { binary, upgrade_to, .. } = options;
        Ok(Self {
            nodes,
            spare_nodes,
            non_voters,
            pipes_logs,
            slots,
            links,
            ca_file,
            ca: ca.map(Arc::new),
            packet_rules: None,
            binary,
            upgrade_to,
            plugins,
            guard: None,
            storage: None,
            seals: None,
        })
    }

    pub fn ca(&self) -> Option<Arc<RunCa>> {
        self.ca.clone()
    }

    /// For the changes that a node needs on a host. The cluster must have no proxies.
    pub fn unstarted_node(&mut self, index: usize) -> Result<(&mut Node, &mut NodeFolder)> {
        Ok((&mut self.nodes[index], &mut Arc::get_mut(&mut self.slots).ok_or(HAS_PROXIES)?[index].folder))
    }

    pub fn move_to_host(&mut self, index: usize, hosted: Arc<HostedNode>) -> Result<()> {
        Arc::get_mut(&mut self.slots).ok_or(HAS_PROXIES)?[index].hosted = Some(hosted);
        Ok(())
    }

    /// Starts a link agent on the host of each node.
    pub async fn start_link_agents(&mut self) -> Result<&Controller, ClusterError> {
        let hosts = self.nodes.iter().filter_map(|node| Some((node.id.clone(), self.host(&node.id)?)));
        let hosts: Vec<_> = hosts.collect();
        let controller =
            Controller::new(hosts.iter().map(|(id, host)| Member { id: id.clone(), address: host.address }));
        for (id, host) in hosts {
            controller.attend(&id, host).await?;
        }
        Ok(self.packet_rules.insert(controller))
    }

    pub fn guarded_by(self, guard: StartGuard) -> Self {
        Self { guard: Some(guard), ..self }
    }

    /// Lets the cluster own the storage that the configuration of its nodes names.
    pub fn stored_in(self, storage: Option<impl SharedStorage + 'static>) -> Self {
        Self { storage: storage.map(|storage| Box::new(storage) as _), ..self }
    }

    /// Lets the nodes migrate to these seals, to key shares, and back to the seal that they have now.
    pub fn migrating_to(self, new: Vec<NewSeal>) -> io::Result<Self> {
        let configs = self
            .nodes
            .iter()
            .zip(self.slots.iter())
            .map(|(node, slot)| (node.id.clone(), slot.folder.config()));
        Ok(Self { seals: Some(NodeSeals::new(configs, new)?), ..self })
    }

    /// Adds a stanza to the configuration of every node.
    pub fn configure(&self, stanza: &str) -> io::Result<()> {
        self.slots.iter().try_for_each(|slot| {
            File::options().append(true).open(slot.folder.config())?.write_all(stanza.as_bytes())
        })
    }

    /// Sets a node's clock to the machine's plus `by_s` seconds. Like the clock of a host, it stays so when
    /// the node restarts.
    pub fn set_clock(&self, node: &NodeId, by_s: i64) -> Result<(), ClusterError> {
        let (_, slot) = self.slot(node)?;
        let mut guard = slot.process.lock().unwrap();
        if let Some(process) = guard.as_mut()
            && process.ended().is_none()
            && let Err(error) = process_clock::shift(process.pid(), by_s)
            && process.ended().is_none()
        {
            return Err(ClusterError::Failed(format!("{node}: {error}")));
        }
        slot.clock_offset_s.store(by_s, Ordering::Relaxed);
        Ok(())
    }

    fn patience(&self, usual: Duration) -> Duration {
        if self.guard.is_some() { GUARDED_WITHIN } else { usual }
    }

    /// The process id of a node, if it runs at the moment.
    pub fn pid(&self, id: &NodeId) -> Option<u32> {
        self.slot(id).ok()?.1.pid()
    }

    fn slot(&self, id: &NodeId) -> Result<(&Node, &Slot), ClusterError> {
        let index = self.nodes.iter().position(|node| &node.id == id);
        let index = index.ok_or_else(|| ClusterError::NotApplicable(format!("there is no node {id}")))?;
        Ok((&self.nodes[index], &self.slots[index]))
    }
}

fn cannot(id: &NodeId, strain: &ResourceFault) -> ClusterError {
    ClusterError::NotApplicable(format!("{id} is a child process, which cannot be given {}", strain.words()))
}

async fn refuses_connections(node: &Node) -> bool {
    let connected = TcpStream::connect(node.endpoint.address).await;
    connected.is_err_and(|error| error.kind() == io::ErrorKind::ConnectionRefused)
}

#[async_trait]
impl Cluster for ProcessCluster {
    fn backend(&self) -> &'static str {
        "process"
    }

    fn nodes(&self) -> &[Node] {
        &self.nodes
    }

    fn voters(&self) -> usize {
        self.nodes.len() - self.spare_nodes - self.non_voters.len()
    }

    fn non_voters(&self) -> &[NodeId] {
        &self.non_voters
    }

    fn lacks(&self, ability: Ability) -> Option<String> {
        let lies_between = |disturbs: fn(&NodeLinks) -> bool, whom: &str| match &self.links {
            Some(links) if disturbs(links) => None,
            None if self.packet_rules.is_some() => None,
            _ => Some(format!("there is no proxy between these nodes and {whom}")),
        };
        match ability {
            Ability::Isolate | Ability::CutPeers | Ability::SlowPeers => {
                lies_between(NodeLinks::disturbs_peers, "their peers")
            }
            Ability::CutClients => lies_between(NodeLinks::disturbs_clients, "their clients"),
            Ability::LosePackets if self.packet_rules.is_some() => None,
            Ability::FillDisk if self.slots.iter().all(|slot| slot.hosted.is_some()) => None,
            Ability::ShiftClock => process_clock::unsupported(),
            _ => capabilities::of_process(ability).lacks(),
        }
    }

    fn pid(&self, id: &NodeId) -> Option<u32> {
        ProcessCluster::pid(self, id)
    }

    fn disk(&self, id: &NodeId, disk: Disk) -> Option<Arc<MountedDisk>> {
        self.slot(id).ok()?.1.folder.disk(disk).ok()
    }

    fn host(&self, id: &NodeId) -> Option<Arc<Host>> {
        Some(self.slot(id).ok()?.1.hosted.as_ref()?.host.clone())
    }

    fn supervised(&self, id: &NodeId) -> Option<Arc<Supervised>> {
        Some(self.slot(id).ok()?.1.hosted.as_ref()?.supervised.clone())
    }

    fn store(&self, id: &NodeId) -> Option<DataDir> {
        if self.storage.is_some() {
            return None;
        }
        Some(self.slot(id).ok()?.1.folder.store(id))
    }

    fn raft_peer(&self, id: &NodeId) -> Option<DataDir> {
        let store = self.store(id)?;
        Some(match &self.slot(id).ok()?.1.hosted {
            Some(hosted) => hosted.raft_peer(store),
            None => store,
        })
    }

    fn storage(&self) -> Option<&dyn SharedStorage> {
        self.storage.as_deref()
    }

    fn seals(&self) -> Option<&NodeSeals> {
        self.seals.as_ref()
    }

    fn trouble(&self) -> Option<String> {
        self.storage()?.trouble()
    }

    fn ca_file(&self) -> Option<&Path> {
        self.ca_file.as_deref()
    }

    fn files(&self, id: &NodeId) -> NodeFiles {
        let files = self.slot(id).map(|(_, slot)| slot.folder.files()).unwrap_or_default();
        // Shared data counts as that of the first node, so that it is searched once.
        let shared = if self.storage().is_some() && self.nodes[0].id == *id {
            self.storage().map(SharedStorage::data)
        } else {
            None
        };
        NodeFiles { data: shared.or(files.data), ..files }
    }

    async fn ended(&self, id: &NodeId) -> Option<String> {
        self.slot(id).ok()?.1.ended()
    }

    async fn ended_by_itself(&self, id: &NodeId) -> Option<UnexpectedExit> {
        let (_, slot) = self.slot(id).ok()?;
        let exit = slot.ended_by_itself()?;
        slot.complete_log().await;
        Some(exit)
    }

    async fn strain(&self, id: &NodeId, strain: &ResourceFault) -> Result<FaultEvidence, ClusterError> {
        let (_, slot) = self.slot(id)?;
        slot.with_running(id, |_| Ok(()))?;
        match strain {
            ResourceFault::FullDisk(disk) => slot.folder.fill(*disk).await,
            ResourceFault::Clock { by_s } => self
                .set_clock(id, *by_s)
                .map(|()| FaultEvidence { at: Instant::now(), evidence: strain.words() }),
            other => Err(cannot(id, other)),
        }
    }

    async fn relieve(&self, id: &NodeId, strain: &ResourceFault) -> Result<String, ClusterError> {
        match strain {
            ResourceFault::FullDisk(disk) => self.slot(id)?.1.folder.free(*disk).await,
            ResourceFault::Clock { .. } => {
                self.set_clock(id, 0).map(|()| "its clock is set right".to_owned())
            }
            other => Err(cannot(id, other)),
        }
    }

    fn links(&self) -> Option<&dyn Links> {
        let proxies = self.links.as_ref().map(|links| links as &dyn Links);
        proxies.or(self.packet_rules.as_ref().map(|rules| rules as &dyn Links))
    }

    async fn signal(&self, id: &NodeId, signal: Signal) -> Result<FaultEvidence, ClusterError> {
        let (node, slot) = self.slot(id)?;
        let posix = match signal {
            Signal::Kill => Posix::KILL,
            Signal::Stop if self.supervised(id).is_some_and(|process| process.supervisor.stops_by_kill) => {
                Posix::KILL
            }
            Signal::Stop => Posix::TERM,
            Signal::Pause => Posix::STOP,
            Signal::Resume => Posix::CONT,
            Signal::Reopen => Posix::HUP,
        };
        let began = Instant::now();
        slot.with_running(id, |process| {
            let paused = process.state() == Some('T');
            match signal {
                Signal::Pause if paused => {
                    return Err(ClusterError::NotApplicable(format!("{id} is already paused")));
                }
                Signal::Resume if !paused => {
                    return Err(ClusterError::NotApplicable(format!("{id} is not paused")));
                }
                Signal::Kill | Signal::Stop => slot.exit_expected.store(true, Ordering::Relaxed),
                _ => {}
            }
            process
                .signal(posix)
                .map_err(|error| ClusterError::Failed(format!("cannot signal {id}: {error}")))
        })?;
        let seen = match signal {
            Signal::Kill => poll_until(KILL_WITHIN, || slot.ended().is_some()).await,
            Signal::Stop => poll_until(self.patience(STOP_WITHIN), || slot.ended().is_some()).await,
            Signal::Pause => poll_until(KILL_WITHIN, || slot.state() == Some('T')).await,
            Signal::Resume => poll_until(KILL_WITHIN, || !matches!(slot.state(), Some('T') | None)).await,
            // Its effect shows in the server's files.
            Signal::Reopen => true,
        };
        let took_ms = began.elapsed().as_millis();
        if !seen {
            let error = ClusterError::Failed(format!("{id} did not react to {signal:?} within {took_ms} ms"));
            return Err(if signal == Signal::Stop {
                kill_after_ignored_stop(self, id, error).await
            } else {
                error
            });
        }
        let evidence = match signal {
            Signal::Kill | Signal::Stop => {
                if let Some(links) = &self.links {
                    links.went_down(id).await;
                }
                if let Some(hosted) = &slot.hosted {
                    hosted.close_port();
                }
                let ended = slot.ended().unwrap_or_default();
                let port = if refuses_connections(node).await { "refuses" } else { "still accepts" };
                format!(
                    "{ended} after {took_ms} ms; port {} {port} connections",
                    node.endpoint.address.port()
                )
            }
            Signal::Pause => format!("process is stopped (kernel state T) after {took_ms} ms"),
            Signal::Resume => format!("process runs again (left kernel state T) after {took_ms} ms"),
            Signal::Reopen => "SIGHUP sent".to_owned(),
        };
        Ok(FaultEvidence { at: began, evidence })
    }

    async fn replace(&self, id: &NodeId, edition: UpgradeSide) -> Result<FaultEvidence, ClusterError> {
        let binary = edition.pick(&self.binary, self.upgrade_to.as_ref());
        let binary = binary.ok_or_else(ClusterError::no_second_version)?;
        let (_, slot) = self.slot(id)?;
        let took = match slot.pid() {
            None => FaultEvidence { at: Instant::now(), evidence: slot.ended().unwrap_or_default() },
            Some(_) => self.signal(id, Signal::Stop).await?,
        };
        slot.binary.lock().unwrap().clone_from(binary);
        slot.install_files(edition, self.plugins.as_ref())
            .map_err(|error| ClusterError::Failed(format!("cannot replace the files of {id}: {error}")))?;
        Ok(took)
    }

    async fn certify(&self, id: &NodeId, validity: Validity) -> Result<String, ClusterError> {
        let (node, slot) = self.slot(id)?;
        slot.folder.certify(self.ca.as_deref(), node, validity)
    }

    async fn start(&self, id: &NodeId) -> Result<String, ClusterError> {
        let (node, slot) = self.slot(id)?;
        if let Some(guard) = &self.guard {
            guard(id).map_err(|reason| ClusterError::Failed(format!("{id} is not started: {reason}")))?;
        }
        let began = Instant::now();
        let pid = {
            let mut guard = slot.process.lock().unwrap();
            if let Some(pid) = guard.as_mut().and_then(ChildProcess::running_pid) {
                return Err(ClusterError::NotApplicable(format!("{id} is running: process {pid}")));
            }
            if let Some(links) = &self.links {
                links.open(id)?;
            }
            let binary = slot.binary.lock().unwrap().clone();
            let process = slot.spawn(&binary, node.endpoint.address, self.pipes_logs).map_err(|error| {
                ClusterError::Failed(format!("cannot start {}: {error}", binary.display()))
            })?;
            let pid = process.pid();
            *guard = Some(process);
            slot.exit_expected.store(false, Ordering::Relaxed);
            pid
        };
        let client = Client::new(&node.endpoint)?.for_polling();
        let what = format!("{id} answers");
        let within = self.patience(LISTEN_WITHIN);
        let listening = wait_until(&what, within, Duration::from_millis(25), || async {
            if let Some(how) = slot.ended() {
                slot.complete_log().await;
                return Ok(Err(ClusterError::Ended {
                    node: id.clone(),
                    how,
                    said: slot.folder.files().last_words(),
                }));
            }
            client.get("sys/seal-status").await?;
            Ok(Ok(()))
        });
        listening.await??;
        // A script that starts the server with `exec` does not pass its clock on.
        match slot.clock_offset_s.load(Ordering::Relaxed) {
            0 => {}
            by_s => self.set_clock(id, by_s)?,
        }
        Ok(format!("process {pid} answers after {} ms", began.elapsed().as_millis()))
    }

    fn pids(&self) -> Vec<u32> {
        let of_storage = self.storage().into_iter().flat_map(SharedStorage::pids);
        self.slots.iter().filter_map(Slot::pid).chain(of_storage).collect()
    }

    async fn shut_down(&self) {
        for slot in self.slots.iter() {
            // A process that is stopped (SIGSTOP) also ends on SIGKILL. Dropping it reaps it.
            slot.process.lock().unwrap().take();
            slot.complete_log().await;
            // `clean` finds the disks that could not be unmounted.
            let _ = slot.folder.close_disks();
        }
        if let Some(links) = &self.links {
            links.shut_down().await;
        }
        if let Some(rules) = &self.packet_rules {
            rules.leave().await;
        }
        if let Some(storage) = &self.storage {
            storage.shut_down().await;
        }
    }
}
