//! The cluster of containers: creates their network, starts and signals them, and collects evidence.

use super::abilities::engine_lacks;
use super::clock::ContainerClock;
use super::copy_log::LogCopy;
use super::describe_container::{CONNECT_WITHIN, connecting, describe_state, visible_pid};
use super::error::DockerClusterError;
use super::link_agents::{LinkOptions, NodeLinks};
use super::node_image::{NodeImage, open_to_any_user};
use crate::engine::{
    ContainerState, DockerError, Engine, EngineWatch, MadeList, Owner, RunnerContext, candidates, made_file,
};
use async_trait::async_trait;
use std::net::{IpAddr, Ipv4Addr};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use vaultquake_client::certificates::{RunCa, Validity};
use vaultquake_client::{Client, ClientError, wait_until};
use vaultquake_cluster::backend::ignored_stop::kill_after_ignored_stop;
use vaultquake_cluster::backend::node_config::{NodeAddresses, ServerSettings};
use vaultquake_cluster::backend::node_folders::{DiskNeeds, NodeFolder, NodeServices};
use vaultquake_cluster::backend::{
    Ability, Cluster, ClusterError, DataDir, FaultEvidence, Links, Node, NodeFiles, SealStanza, Signal,
    UnexpectedExit, node_folders,
};
use vaultquake_cluster::machine::MountedDisk;
use vaultquake_model::error::Result;
use vaultquake_model::{Blueprint, Deployment, Disk, NodeId, ResourceFault, ServerTuning, UpgradeSide, bail};

pub struct DockerOptions<'a> {
    pub owner: Owner,
    /// The name or id of the image.
    pub image: &'a str,
    /// The image of the version to which nodes are upgraded, and the name of the server's program in it;
    /// `None` if there is no upgrade.
    pub upgrade_to: Option<(&'a str, &'a str)>,
    /// The name of the server's program in the image.
    pub program: &'a str,
    pub blueprint: &'a Blueprint,
    pub tuning: ServerTuning,
    pub deployment: &'a Deployment,
    /// The run's private folder, as an absolute path. It contains the list of what is created. Its folder
    /// `nodes` contains the nodes' data, certificates, configuration and audit files.
    pub private: &'a Path,
    /// The folder for the servers' output, as an absolute path.
    pub logs: &'a Path,
    pub disks: DiskNeeds,
    /// The seal with which nodes unseal themselves; `None` if they are unsealed with keys.
    pub seal: Option<&'a SealStanza>,
    /// The port on this machine at which audit entries are collected; `None` if there is no collector.
    pub collector: Option<u16>,
}

pub struct DockerCluster {
    pub(super) engine: Engine,
    pub(super) owner: Owner,
    pub(super) network: String,
    pub(super) made: MadeList,
    watch: EngineWatch,
    nodes: Vec<Node>,
    founders: usize,
    non_voters: Vec<NodeId>,
    slots: Vec<Slot>,
    ca_file: Option<PathBuf>,
    ca: Option<RunCa>,
    gateway: Ipv4Addr,
    image: NodeImage,
    upgrade_to: Option<NodeImage>,
    links: Option<NodeLinks>,
    is_shut_down: AtomicBool,
}

pub(super) struct Slot {
    pub container: String,
    pub folder: NodeFolder,
    address: Ipv4Addr,
    /// Its files then stay closed to the user of a later image, as they would in production.
    has_run_as_root: AtomicBool,
    log: LogCopy,
    /// Whether the server has been asked to end since its last start.
    exit_expected: AtomicBool,
    /// The server's process id on this machine; `None` while it is down, or if it is not visible here.
    pub pid: Mutex<Option<u32>>,
    pub clock: ContainerClock,
}

/// Where a node is, for code that enters its network namespace or its cgroup from outside.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeContainer {
    pub container_id: String,
    /// The server's process id on this machine; `None` while it is down, or if it is not visible here.
    pub pid: Option<u32>,
    pub address: IpAddr,
    /// The network that the nodes share.
    pub network: String,
}

/// Every node has its own address in the network, so all can use the same ports.
const API_PORT: u16 = 8200;
const CLUSTER_PORT: u16 = 8201;
/// The server normally listens after 0.4 s, but may take long on a loaded machine.
const LISTEN_WITHIN: Duration = Duration::from_secs(30);
/// During a clean stop the node hands over its leadership and closes its storage.
const STOP_WITHIN: Duration = Duration::from_secs(20);
/// The engine itself takes part of this time.
pub(super) const REACTS_WITHIN: Duration = Duration::from_secs(10);
const EVERY: Duration = Duration::from_millis(10);
/// Each query costs the engine processor time that the other nodes need.
const START_EVERY: Duration = Duration::from_millis(25);
const THROUGH_TUNNEL_EVERY: Duration = Duration::from_millis(100);

impl From<DockerError> for ClusterError {
    fn from(error: DockerError) -> Self {
        ClusterError::Failed(error.to_string())
    }
}

impl DockerCluster {
    /// Creates the network, folders, certificates, configurations and containers, but starts nothing. If it
    /// fails, it removes everything again.
    pub async fn prepare(options: DockerOptions<'_>) -> Result<Self, DockerClusterError> {
        let engine = Engine::connect().await?;
        engine.check()?;
        let image = NodeImage::inspect(&engine, &options.owner, (options.image, options.program)).await?;
        let upgrade_to = match options.upgrade_to {
            Some(next) => Some(NodeImage::inspect(&engine, &options.owner, next).await?),
            None => None,
        };
        let made = MadeList::open(&made_file(options.private))?;
        let mut cluster = Self {
            watch: engine.watch(&options.owner),
            engine,
            network: options.owner.name("net"),
            owner: options.owner.clone(),
            made,
            nodes: Vec::new(),
            founders: 0,
            non_voters: Vec::new(),
            slots: Vec::new(),
            ca_file: None,
            ca: None,
            gateway: Ipv4Addr::LOCALHOST,
            image,
            upgrade_to,
            links: None,
            is_shut_down: AtomicBool::new(false),
        };
        match cluster.make(&options).await {
            Ok(()) => Ok(cluster),
            Err(error) => {
                cluster.shut_down().await;
                Err(error)
            }
        }
    }

    async fn make(&mut self, options: &DockerOptions<'_>) -> Result<(), DockerClusterError> {
        let run_id = &self.owner.run_id;
        let seed = run_id.bytes().fold(0u8, |sum, byte| sum.wrapping_mul(31).wrapping_add(byte));
        self.made.about_to_make(run_id, "network", &self.network)?;
        // A team's image may call anything.
        let is_internal = !self.upgrade_to.iter().chain([&self.image]).all(NodeImage::is_plain);
        let subnet =
            self.engine.create_bridge(&self.owner, &self.network, &candidates(seed), is_internal).await?;
        self.gateway = subnet.gateway();
        if let Some(runner) = RunnerContext::current() {
            self.gateway = subnet.runner();
            self.engine.reconnect_container(&runner.container, &self.network, self.gateway).await?;
        }
        self.founders = usize::from(options.blueprint.nodes);
        self.non_voters = options.deployment.membership.non_voters_among(options.blueprint.nodes);
        let all = self.founders + options.deployment.membership.spare_nodes;
        let addresses = (0..all).map(|index| NodeAddresses {
            api: (subnet.node(index), API_PORT).into(),
            cluster: (subnet.node(index), CLUSTER_PORT).into(),
            known_api: format!("{}:{API_PORT}", subnet.node(index)),
            known_cluster: format!("{}:{CLUSTER_PORT}", subnet.node(index)),
        });
        let addresses: Vec<_> = addresses.collect();
        let nodes = options.private.join("nodes");
        let prepared = node_folders::prepare(
            ServerSettings {
                blueprint: options.blueprint,
                tuning: &options.tuning,
                deployment: options.deployment,
            },
            &nodes,
            options.logs,
            &addresses,
            &options.disks,
            &NodeServices { host: self.gateway, seal: options.seal, collector: options.collector },
        )?;
        for (index, (node, folder)) in prepared.nodes.iter().zip(prepared.folders).enumerate() {
            let container = self.owner.name(node.id.as_str());
            self.made.about_to_make(run_id, "container", &container)?;
            let address = subnet.node(index);
            self.image
                .create(&self.engine, &self.owner, &container, &folder, (self.network.clone(), address))
                .await?;
            self.slots.push(Slot {
                log: LogCopy::new(self.engine.clone(), container.clone(), folder.log.clone()),
                container,
                folder,
                address,
                has_run_as_root: AtomicBool::new(false),
                exit_expected: AtomicBool::new(false),
                pid: Mutex::new(None),
                clock: ContainerClock::default(),
            });
        }
        self.nodes = prepared.nodes;
        self.ca_file = prepared.ca_file;
        self.ca = prepared.ca;
        Ok(())
    }

    /// Lets the links between nodes be disturbed. Must be called before the nodes start. Without it, there is
    /// nothing between the nodes.
    pub fn with_links(mut self, options: LinkOptions) -> Self {
        if options.needs.peers || options.needs.clients {
            self.links =
                Some(NodeLinks::new(options, &self.engine, &self.owner, &self.image.id, &self.nodes));
        }
        self
    }

    /// What reports must say about the images.
    pub fn remarks(&self) -> Vec<String> {
        let next = self.upgrade_to.as_ref().and_then(|image| image.remark("the next image"));
        self.image.remark("the image").into_iter().chain(next).collect()
    }

    /// A team's entrypoint may switch to any user.
    fn runs_an_entrypoint(&self) -> bool {
        self.upgrade_to.iter().chain([&self.image]).any(NodeImage::runs_as_it_is)
    }

    fn open_files<'p>(&self, slot: &'p Slot, more: Option<&'p Path>) -> Result<(), ClusterError> {
        let tls = slot.folder.certificate.as_ref().and_then(|files| files.cert_file.parent());
        let opened = if self.runs_an_entrypoint() {
            tls.into_iter().chain(more).try_for_each(open_to_any_user)
        } else {
            Ok(())
        };
        opened.map_err(|error| {
            ClusterError::Failed(format!("cannot open the files of {}: {error}", slot.container))
        })
    }

    /// The address of this process, as the nodes reach it.
    pub fn gateway(&self) -> Ipv4Addr {
        self.gateway
    }

    /// Where a node is at the moment.
    pub async fn container(&self, id: &NodeId) -> Result<NodeContainer, ClusterError> {
        let (node, slot) = self.slot(id)?;
        let state = self.engine.inspect_container(&slot.container).await?;
        Ok(NodeContainer {
            pid: visible_pid(&state),
            container_id: state.id,
            address: node.endpoint.address.ip(),
            network: self.network.clone(),
        })
    }

    fn slot(&self, id: &NodeId) -> Result<(&Node, &Slot), ClusterError> {
        let index = self.nodes.iter().position(|node| &node.id == id);
        let index = index.ok_or_else(|| ClusterError::NotApplicable(format!("there is no node {id}")))?;
        Ok((&self.nodes[index], &self.slots[index]))
    }

    /// Podman keeps a container and its address for as long as another one shares its network.
    async fn dismiss_link_agent(&self, id: &NodeId) -> Result<(), DockerError> {
        match &self.links {
            Some(links) if self.engine.features.is_podman => {
                self.engine.remove_container(&links.sidecar_name(id)).await
            }
            _ => Ok(()),
        }
    }

    /// Asks the engine until the container has the wanted state.
    pub(super) async fn wait_for(
        &self,
        slot: &Slot,
        what: &str,
        within: Duration,
        fits: impl Fn(&ContainerState) -> bool,
    ) -> Result<ContainerState, ClusterError> {
        let every = if RunnerContext::current().is_some() { THROUGH_TUNNEL_EVERY } else { EVERY };
        let seen = wait_until(what, within, every, || async {
            match self.engine.inspect_container(&slot.container).await {
                Ok(state) if fits(&state) => Ok(state),
                Ok(state) => Err(describe_state(&state)),
                Err(error) => Err(error.to_string()),
            }
        });
        seen.await.map_err(|error: ClientError| ClusterError::Failed(error.to_string()))
    }

    /// Ends and removes everything that the run created. Safe to call twice.
    ///
    /// # Errors
    /// The error names what is left. It stays on the list, so that `clean` removes it.
    pub async fn tear_down(&self) -> Result<()> {
        if self.is_shut_down.swap(true, Ordering::SeqCst) {
            return Ok(());
        }
        if let Some(links) = &self.links {
            links.controller.leave().await;
        }
        // The containers are killed before they are removed, so that their last output reaches the logs:
        // removing a container deletes its output.
        let kills = self.slots.iter().map(|slot| self.engine.signal_container(&slot.container, "SIGKILL"));
        futures_util::future::join_all(kills).await;
        futures_util::future::join_all(self.slots.iter().map(|slot| slot.log.finish())).await;
        if let Some(runner) = RunnerContext::current() {
            // If it fails, so does the removal of the network.
            let _ = self.engine.disconnect_container(&runner.container, &self.network).await;
        }
        let (_, mut errors) = self.engine.remove_run(&self.owner.run_id).await;
        let closed = self.slots.iter().map(|slot| slot.folder.close_disks());
        errors.extend(
            closed
                .filter_map(|closed| closed.err())
                .map(|error| format!("a disk could not be closed: {error}")),
        );
        if errors.is_empty() {
            Ok(self.made.all_removed()?)
        } else {
            bail!("{}; `vaultquake clean` tries again", errors.join("; "))
        }
    }
}

#[async_trait]
impl Cluster for DockerCluster {
    fn backend(&self) -> &'static str {
        "docker"
    }

    fn nodes(&self) -> &[Node] {
        &self.nodes
    }

    fn voters(&self) -> usize {
        self.founders - self.non_voters.len()
    }

    fn non_voters(&self) -> &[NodeId] {
        &self.non_voters
    }

    fn lacks(&self, ability: Ability) -> Option<String> {
        engine_lacks(&self.engine, RunnerContext::current().is_some(), ability)
    }

    async fn signal(&self, id: &NodeId, signal: Signal) -> Result<FaultEvidence, ClusterError> {
        let (node, slot) = self.slot(id)?;
        let name = &slot.container;
        let before = self.engine.inspect_container(name).await?;
        let not_applicable = |reason: String| Err(ClusterError::NotApplicable(reason));
        match signal {
            _ if !before.running => {
                return not_applicable(format!("{id} is already down: {}", describe_state(&before)));
            }
            Signal::Pause if before.paused => return not_applicable(format!("{id} is already paused")),
            Signal::Resume if !before.paused => return not_applicable(format!("{id} is not paused")),
            _ => {}
        }
        if matches!(signal, Signal::Kill | Signal::Stop) {
            slot.exit_expected.store(true, Ordering::Relaxed);
        }
        // The effect lies between this moment and the engine's response. The earlier one is used, so that the
        // whole outage is counted.
        let at = Instant::now();
        match signal {
            Signal::Kill => self.engine.signal_container(name, "SIGKILL").await?,
            Signal::Stop => self.engine.signal_container(name, "SIGTERM").await?,
            Signal::Pause => self.engine.pause_container(name).await?,
            Signal::Resume => self.engine.unpause_container(name).await?,
            Signal::Reopen => self.engine.signal_container(name, "SIGHUP").await?,
        }
        let answered_ms = at.elapsed().as_millis();
        let what = format!("{id} reacts to {signal:?}");
        let state = match signal {
            Signal::Kill => self.wait_for(slot, &what, REACTS_WITHIN, |state| !state.running).await?,
            Signal::Stop => match self.wait_for(slot, &what, STOP_WITHIN, |state| !state.running).await {
                Ok(state) => state,
                Err(error) => return Err(kill_after_ignored_stop(self, id, error).await),
            },
            Signal::Pause => self.wait_for(slot, &what, REACTS_WITHIN, |state| state.paused).await?,
            Signal::Resume => self.wait_for(slot, &what, REACTS_WITHIN, |state| !state.paused).await?,
            // Its effect shows in the server's files.
            Signal::Reopen => before,
        };
        let took_ms = at.elapsed().as_millis();
        let text = describe_state(&state);
        let evidence = match signal {
            Signal::Kill | Signal::Stop => {
                *slot.pid.lock().unwrap() = None;
                let address = node.endpoint.address;
                format!("{text} after {took_ms} ms; {address} {}", connecting(node, CONNECT_WITHIN).await)
            }
            Signal::Pause => format!("{text} (cgroup freezer): the engine answered after {answered_ms} ms"),
            Signal::Resume => format!("{text} again (thawed): the engine answered after {answered_ms} ms"),
            Signal::Reopen => format!("SIGHUP sent: the engine answered after {answered_ms} ms"),
        };
        Ok(FaultEvidence { at, evidence })
    }

    async fn replace(&self, id: &NodeId, edition: UpgradeSide) -> Result<FaultEvidence, ClusterError> {
        let image = edition
            .pick(&self.image, self.upgrade_to.as_ref())
            .ok_or_else(ClusterError::no_second_version)?;
        let took = match self.ended(id).await {
            // The server has already ended, so there is nothing to stop.
            Some(evidence) => FaultEvidence { at: Instant::now(), evidence },
            None => self.signal(id, Signal::Stop).await?,
        };
        let slot = self.slot(id)?.1;
        slot.log.begin_anew().await;
        self.dismiss_link_agent(id).await?;
        // Everything that the node must keep is in its folder, outside the container.
        self.engine.remove_container(&slot.container).await?;
        image
            .create(
                &self.engine,
                &self.owner,
                &slot.container,
                &slot.folder,
                (self.network.clone(), slot.address),
            )
            .await?;
        Ok(took)
    }

    async fn certify(&self, id: &NodeId, validity: Validity) -> Result<String, ClusterError> {
        let (node, slot) = self.slot(id)?;
        let fingerprint = slot.folder.certify(self.ca.as_ref(), node, validity)?;
        self.open_files(slot, None).map(|()| fingerprint)
    }

    async fn start(&self, id: &NodeId) -> Result<String, ClusterError> {
        let (node, slot) = self.slot(id)?;
        let name = &slot.container;
        let before = self.engine.inspect_container(name).await?;
        if before.running {
            return Err(ClusterError::NotApplicable(format!("{id} is running: {}", describe_state(&before))));
        }
        self.open_files(slot, (!slot.has_run_as_root.load(Ordering::Relaxed)).then_some(&slot.folder.root))?;
        self.dismiss_link_agent(id).await?;
        let began = Instant::now();
        self.engine.start_container(name).await?;
        slot.exit_expected.store(false, Ordering::Relaxed);
        let runs = Instant::now();
        let state = self.engine.inspect_container(name).await?;
        let pid = visible_pid(&state);
        *slot.pid.lock().unwrap() = pid;
        // This may be too early, while the engine's own program still runs. So it is repeated below.
        let _ = slot.clock.restore(pid).await;
        // The link agent comes first: until it has the map, the node accepts packets from every other node.
        let linked = match &self.links {
            Some(links) => Some(links.attend(id, name, pid, &self.made).await),
            None => None,
        };
        slot.log.follow().await;
        let client = Client::new(&node.endpoint)?.for_polling();
        let what = format!("{id} answers");
        let listening = wait_until(&what, LISTEN_WITHIN, START_EVERY, || async {
            let Err(error) = client.get("sys/seal-status").await else { return Ok(Ok(())) };
            match self.engine.inspect_container(name).await {
                Ok(state) if !state.running => Ok(Err(describe_state(&state))),
                _ => Err(error.to_string()),
            }
        });
        if let Err(ended) = listening.await? {
            slot.log.finish().await;
            return Err(ClusterError::Ended {
                node: id.clone(),
                how: ended,
                said: slot.folder.files().last_words(),
            });
        }
        // By now an entrypoint has started the server.
        let pid = visible_pid(&state);
        *slot.pid.lock().unwrap() = pid;
        let store = slot.folder.on(Disk::Data).join("vault.db").metadata();
        let is_of_root = store.is_ok_and(|it| it.uid() == 0 && it.mode() & 0o7 == 0);
        slot.has_run_as_root.store(is_of_root && self.image.runs_as_it_is(), Ordering::Relaxed);
        slot.clock.restore(pid).await?;
        let linked = linked.transpose()?.map(|at| at.saturating_duration_since(runs).as_millis());
        let linked = linked
            .map_or(String::new(), |ms| format!("; its links had the wanted state {ms} ms after it started"));
        Ok(format!("container {} answers after {} ms{linked}", state.short_id(), began.elapsed().as_millis()))
    }

    fn disk(&self, id: &NodeId, disk: Disk) -> Option<Arc<MountedDisk>> {
        self.slot(id).ok()?.1.folder.disk(disk).ok()
    }

    fn store(&self, id: &NodeId) -> Option<DataDir> {
        Some(self.slot(id).ok()?.1.folder.store(id))
    }

    fn ca_file(&self) -> Option<&Path> {
        self.ca_file.as_deref()
    }

    fn files(&self, id: &NodeId) -> NodeFiles {
        self.slot(id).map(|(_, slot)| slot.folder.files()).unwrap_or_default()
    }

    async fn ended(&self, id: &NodeId) -> Option<String> {
        let (_, slot) = self.slot(id).ok()?;
        let state = self.engine.inspect_container(&slot.container).await.ok()?;
        if state.running { None } else { Some(describe_state(&state)) }
    }

    async fn ended_by_itself(&self, id: &NodeId) -> Option<UnexpectedExit> {
        let (_, slot) = self.slot(id).ok()?;
        // Querying the engine costs processor time that the other nodes need.
        if slot.exit_expected.load(Ordering::Relaxed) {
            return None;
        }
        let state = self.engine.inspect_container(&slot.container).await.ok()?;
        if state.running {
            return None;
        }
        Some(UnexpectedExit::of_code(describe_state(&state), state.exit_code as i32))
    }

    async fn strain(&self, id: &NodeId, strain: &ResourceFault) -> Result<FaultEvidence, ClusterError> {
        let (node, slot) = self.slot(id)?;
        self.apply_strain(node, slot, strain).await
    }

    async fn relieve(&self, id: &NodeId, strain: &ResourceFault) -> Result<String, ClusterError> {
        let (node, slot) = self.slot(id)?;
        self.lift_strain(node, slot, strain).await
    }

    fn links(&self) -> Option<&dyn Links> {
        self.links.as_ref().map(|links| &links.controller as &dyn Links)
    }

    fn pid(&self, id: &NodeId) -> Option<u32> {
        *self.slot(id).ok()?.1.pid.lock().unwrap()
    }

    fn pids(&self) -> Vec<u32> {
        self.slots.iter().filter_map(|slot| *slot.pid.lock().unwrap()).collect()
    }

    fn trouble(&self) -> Option<String> {
        self.watch.trouble()
    }

    async fn shut_down(&self) {
        // What is left stays on the list. Callers that want to report it use `tear_down`.
        let _ = self.tear_down().await;
    }
}

impl Drop for DockerCluster {
    /// After a panic, nobody else has shut the cluster down.
    fn drop(&mut self) {
        if *self.is_shut_down.get_mut() {
            return;
        }
        let run_id = self.owner.run_id.clone();
        let path = self.made.path().to_owned();
        // In a thread of its own, because the current runtime may be shutting down.
        let removal = std::thread::spawn(move || {
            let Ok(runtime) = tokio::runtime::Builder::new_current_thread().enable_all().build() else {
                return;
            };
            runtime.block_on(async {
                if let Ok(engine) = Engine::connect().await
                    && engine.remove_run(&run_id).await.1.is_empty()
                {
                    let _ = MadeList::close(&path);
                }
            });
        });
        let _ = removal.join();
    }
}
