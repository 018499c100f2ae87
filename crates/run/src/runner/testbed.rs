//! The testbed of a run: a cluster on any backend that is running, set up and healthy.

use super::attached_testbed::Attached;
use super::backend_choice::BackendChoice;
use super::disk_setup::own_disks;
use super::host_setup;
use super::run_error::setup_failed;
use super::seal_setup::SealSetup;
use super::storage_setup;
use super::{Progress, RunError, backend_limits, copy_setup, membership, other_cluster};
use crate::fault::{OtherCluster, link_needs};
use crate::journalled_steps::JournalledSteps;
use crate::site::{Account, HostedNodes, Services};
use crate::watchdog::active_node;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};
use vaultquake_client::Client;
use vaultquake_cluster::backend::attach::proxies_of;
use vaultquake_cluster::backend::docker::{DockerCluster, LinkOptions};
use vaultquake_cluster::backend::{Cluster, Credentials};
use vaultquake_cluster::bootstrap::{self, BootstrapError, CreatedResource, Formed, SavedState};
use vaultquake_cluster::docker::Owner;
use vaultquake_cluster::launch::{self, NodeSetup, StartOptions};
use vaultquake_cluster::machine::ports::ReservedPort;
use vaultquake_cluster::services::{Collector, Database, Installation, SealKms, StorageServer};
use vaultquake_load::Mounts;
use vaultquake_model::record::{Journal, RecordError, RunFolder};
use vaultquake_model::{
    Blueprint, Deployment, Event, FaultKind, Scenario, Seal, SealKind, Server, ServerTuning, Workload,
};
use vaultquake_rehearsal::copy::{CopiedCluster, SingleNode};

/// The time to find the leader of a cluster that nothing has disturbed.
const LEADER_WITHIN: Duration = Duration::from_secs(10);

/// Holds the reserved ports for as long as the cluster may need them.
#[derive(Clone)]
pub struct Testbed {
    pub cluster: Arc<dyn Cluster>,
    ca_file: Option<PathBuf>,
    /// The beginning of every name that the run creates; empty on a cluster that Vaultquake started.
    pub prefix: String,
    /// Present when a KMS keeps the key of the seal.
    pub kms: Option<Arc<SealKms>>,
    /// Present when an audit device sends entries to a collector.
    pub collector: Option<Arc<Collector>>,
    /// Present when the nodes run the files of the user as they are.
    pub(super) hosted: Option<Arc<HostedNodes>>,
    pub(super) account: Account,
    attached: Option<Arc<Attached>>,
    /// Present when the cluster is a copy of another one.
    pub(super) copied: Option<Arc<CopiedCluster>>,
    /// Present when the nodes of that copy are on hosts.
    seed: Option<Arc<SingleNode>>,
    /// Present when the scenario restores it into this one.
    pub(super) other_cluster: Option<Arc<OtherCluster>>,
    /// Set in a rehearsal, for the way back.
    pub(super) before_upgrade: Arc<std::sync::OnceLock<super::before_upgrade::BeforeUpgrade>>,
    pub(super) docker: Option<Arc<DockerCluster>>,
    pub(super) saved: Option<SavedState>,
    /// The parent folder for the files and the log of a database that the run starts.
    private: PathBuf,
    _ports: Arc<[ReservedPort]>,
}

fn with_spare_nodes(scenario: &Scenario) -> Deployment {
    let mut deployment = scenario.deployment.clone();
    deployment.membership.spare_nodes = scenario.joining_nodes();
    deployment
}

impl Testbed {
    /// Creates folders and configurations, but starts no node. An attached cluster is only inspected.
    pub async fn prepare(
        choice: &BackendChoice,
        server: &Server,
        scenario: &Scenario,
        folder: &RunFolder,
        run_id: &str,
    ) -> Result<Self, RunError> {
        Self::prepare_with(choice, server, scenario, folder, run_id, &Account::default()).await
    }

    pub(super) async fn prepare_with(
        choice: &BackendChoice,
        server: &Server,
        scenario: &Scenario,
        folder: &RunFolder,
        run_id: &str,
        account: &Account,
    ) -> Result<Self, RunError> {
        backend_limits::refuse_unsupported(scenario, server, choice.nodes())?;
        backend_limits::refuse_next_plugins(scenario, choice)?;
        let audit_by_api = server.is_vault();
        let tuning = ServerTuning { audit_by_api, ..scenario.server.clone() };
        match choice {
            BackendChoice::Behind { backend, front } => {
                let mut testbed = Box::pin(Self::prepare(backend, server, scenario, folder, run_id)).await?;
                testbed.cluster = front(testbed.cluster).await.map_err(setup_failed)?;
                // The proxies in front may have certificates of their own.
                testbed.ca_file = testbed.cluster.ca_file().map(PathBuf::from);
                Ok(testbed)
            }
            BackendChoice::Attach { .. } if scenario.blueprint.seal.kind.opens_itself() => {
                let what = "the seal of an attached cluster cannot be changed".to_owned();
                Err(RunError::Unsupported { backend: "attach", what })
            }
            BackendChoice::Attach { .. } if scenario.blueprint.has_collector() => {
                let what = "the audit devices of an attached cluster cannot be changed".to_owned();
                Err(RunError::Unsupported { backend: "attach", what })
            }
            BackendChoice::Attach { file, exe, upgrade_to } => {
                if let Some(what) = membership::refusal_if_attached(scenario) {
                    return Err(RunError::Unsupported { backend: "attach", what });
                }
                let attached = Attached::prepare(file, exe, upgrade_to.clone(), scenario, folder).await?;
                let testbed = Self::new(attached.cluster.clone(), folder)?;
                Ok(Self {
                    ca_file: None,
                    prefix: bootstrap::prefix_of(run_id),
                    attached: Some(attached.into()),
                    ..testbed
                })
            }
            BackendChoice::Docker { image, program, upgrade_to, here } => {
                let kind = scenario.blueprint.seal.kind;
                let seal =
                    SealSetup::start(kind, "docker", server, here.as_deref(), &folder.private()).await?;
                let upgrade_to =
                    upgrade_to.as_ref().map(|(image, program)| (image.as_str(), program.as_str()));
                Self::of_containers(((image, program), upgrade_to), seal, scenario, folder, &tuning, run_id)
                    .await
            }
            BackendChoice::Process { binary, upgrade_to } => {
                let program = (binary.as_path(), upgrade_to.as_deref());
                Self::of_processes(program, server, scenario, folder, &tuning, None, account).await
            }
            BackendChoice::Copied { binary, upgrade_to, copied } => {
                let program = (binary.as_path(), upgrade_to.as_deref());
                let tuning = copied.tuned(tuning);
                let testbed =
                    Self::of_processes(program, server, scenario, folder, &tuning, Some(copied), account)
                        .await?;
                Ok(Self { prefix: bootstrap::prefix_of(run_id), copied: Some(copied.clone()), ..testbed })
            }
        }
    }

    fn new(cluster: Arc<dyn Cluster>, folder: &RunFolder) -> Result<Self, RunError> {
        Ok(Self {
            ca_file: cluster.ca_file().map(PathBuf::from),
            cluster,
            prefix: String::new(),
            kms: None,
            collector: None,
            hosted: None,
            account: Account::default(),
            attached: None,
            copied: None,
            seed: None,
            other_cluster: None,
            before_upgrade: Arc::default(),
            docker: None,
            saved: None,
            private: absolute(folder.private())?,
            _ports: Arc::default(),
        })
    }

    /// `image` and `upgrade_to` are an image each, and the name of the server's program in it.
    async fn of_containers(
        (image, upgrade_to): ((&str, &str), Option<(&str, &str)>),
        seal: SealSetup,
        scenario: &Scenario,
        folder: &RunFolder,
        tuning: &ServerTuning,
        run_id: &str,
    ) -> Result<Self, RunError> {
        let collector = reserve_collector(&scenario.blueprint)?;
        let private = absolute(folder.private())?;
        let logs = absolute(folder.logs())?;
        let setup = NodeSetup {
            disks: own_disks(scenario),
            seal: seal.stanza.as_ref(),
            collector_port: collector.as_ref().map(Collector::port),
            ..NodeSetup::new(&scenario.blueprint, tuning, with_spare_nodes(scenario), &private, &logs)
        };
        let owner = Owner { run_id: run_id.to_owned(), lock: absolute(folder.lock())? };
        let cluster = setup.containers(owner, image, upgrade_to).await.map_err(setup_failed)?;
        let host = cluster.gateway();
        let opened = seal.open_at(host).and_then(|kms| Ok((kms, open_collector(collector, host)?)));
        let (kms, collector) = match opened {
            Ok(opened) => opened,
            Err(error) => {
                let _ = cluster.tear_down().await;
                return Err(error);
            }
        };
        let exe = vaultquake_cluster::machine::own_program()
            .map_err(|error| RunError::SetUp(format!("cannot find this program: {error}")))?;
        let needs = link_needs(&scenario.timeline);
        let cluster = Arc::new(cluster.with_links(LinkOptions { needs, exe, always_beside: false }));
        Ok(Self { kms, collector, docker: Some(cluster.clone()), ..Self::new(cluster, folder)? })
    }

    async fn of_processes(
        (binary, upgrade_to): (&Path, Option<&Path>),
        server: &Server,
        scenario: &Scenario,
        folder: &RunFolder,
        tuning: &ServerTuning,
        copied: Option<&Arc<CopiedCluster>>,
        account: &Account,
    ) -> Result<Self, RunError> {
        let kind = scenario.blueprint.seal.kind;
        let seal = SealSetup::start(kind, "process", server, Some(binary), &folder.private()).await?;
        let collector = reserve_collector(&scenario.blueprint)?;
        let private = absolute(folder.private())?;
        let logs = absolute(folder.logs())?;
        let storage = storage_setup::start(scenario, server, &private).await?;
        let storage_addresses = storage.as_ref().map(StorageServer::addresses).unwrap_or_default();
        let tuning = &ServerTuning { storage_addresses, ..tuning.clone() };
        let setup = NodeSetup {
            disks: own_disks(scenario),
            seal: seal.stanza.as_ref(),
            collector_port: collector.as_ref().map(Collector::port),
            ..NodeSetup::new(&scenario.blueprint, tuning, with_spare_nodes(scenario), &private, &logs)
        };
        let has_hosts = scenario.deployment.hosts.are_used();
        let proxies = if has_hosts { Default::default() } else { link_needs(&scenario.timeline) };
        let (cluster, ports) = setup.processes(binary, upgrade_to, proxies).map_err(setup_failed)?;
        let access = storage.as_ref().map(StorageServer::access);
        let cluster = cluster.stored_in(storage);
        let mut cluster = match copied {
            Some(copied) => copied.confine(cluster).map_err(setup_failed)?,
            None => cluster,
        };
        if scenario.has_fault(FaultKind::MigrateSeal) {
            let seals = SealSetup::start_new_seals(scenario, server, binary, &private).await?;
            cluster = cluster.migrating_to(seals).map_err(setup_failed)?;
        }
        let stanza = seal.stanza.clone();
        let blueprint = &scenario.blueprint;
        let kms = seal.open_at(Ipv4Addr::LOCALHOST)?;
        let other_cluster = match copied {
            _ if !scenario.has_fault(FaultKind::ForceRestore) => None,
            Some(copied) => Some(other_cluster::of_copy(copied, blueprint)?.into()),
            None => {
                Some(other_cluster::start_another(binary, stanza.as_ref(), scenario, &private).await?.into())
            }
        };
        let collector = open_collector(collector, Ipv4Addr::LOCALHOST)?;
        let mut hosted = None;
        let mut seed = None;
        if has_hosts {
            let collector =
                collector.as_ref().map(|collector| (Ipv4Addr::LOCALHOST, collector.port()).into());
            if let Some((kms, kind)) = kms.as_ref().zip(scenario.deployment.hosts.seal_token()) {
                kms.announce_token(kind);
            }
            let mut services = Services::new(kms.clone(), access, collector, server, binary, &private);
            if let Some(copied) = copied {
                services.copied = Some(copied.clone());
                let prepared = copy_setup::prepare_seed(copied, (binary, server), scenario, &private);
                seed = Some(prepared.map_err(setup_failed)?.into());
            }
            let placed = host_setup::place(&mut cluster, scenario, server, services, &private, account).await;
            hosted = Some(placed.map_err(setup_failed)?.into());
        }
        Ok(Self {
            hosted,
            seed,
            account: account.clone(),
            kms,
            collector,
            other_cluster,
            _ports: ports.into(),
            ..Self::new(Arc::new(cluster), folder)?
        })
    }

    /// Lets the first node start with a store that an earlier run has saved below `root`, or saves its store
    /// there.
    pub fn with_saved_states(
        mut self,
        root: &Path,
        choice: &BackendChoice,
        server: &Server,
        blueprint: &Blueprint,
    ) -> Self {
        self.saved = choice.store_key(server).map(|server| SavedState::of(root, &server, blueprint));
        self
    }

    /// Starts the cluster and sets up the blueprint, with a database if the scenario needs one.
    pub async fn bring_up(
        &self,
        scenario: &Scenario,
        postgres: Option<&Installation>,
        journal: &Journal,
        progress: &dyn Progress,
    ) -> Result<(Credentials, Option<Arc<Database>>), RunError> {
        let steps = JournalledSteps { journal, progress };
        let access = self.bring_cluster_up(scenario, journal, &steps).await?;
        if !scenario.uses_a_database() {
            return Ok((access, None));
        }
        let began = Instant::now();
        let (database, step) = match (&self.attached, postgres) {
            (Some(attached), _) => (attached.database().await?, "PostgreSQL of the attach file".to_owned()),
            (None, Some(installation)) => {
                let gateway = self.docker.as_ref().map(|docker| docker.gateway());
                let started =
                    Database::start(installation, &self.private, gateway).await.map_err(setup_failed)?;
                (started, format!("PostgreSQL from {installation}"))
            }
            (None, None) => return Err(RunError::SetUp("no PostgreSQL was looked for".to_owned())),
        };
        bootstrap::Progress::step(&steps, &step, began.elapsed());
        if let Some(hosted) = &self.hosted {
            hosted.share_service(database.address()).map_err(setup_failed)?;
        }
        let database = Arc::new(database);
        let leader = active_node(self.cluster.founders(), LEADER_WITHIN).await?;
        let operator = Client::new(&leader.endpoint)?.with_token(&access.root_token);
        let blueprint = &scenario.blueprint;
        let ttl = scenario.lease_ttl;
        bootstrap::set_up_database(&operator, blueprint, &self.prefix, &database, ttl, &steps).await?;
        if scenario.has_workload(Workload::DatabaseStaticCreds) {
            bootstrap::set_up_static_role(&operator, blueprint, &self.prefix, &database).await?;
        }
        Ok((access, Some(database)))
    }

    pub(super) async fn bring_cluster_up(
        &self,
        scenario: &Scenario,
        journal: &Journal,
        steps: &dyn bootstrap::Progress,
    ) -> Result<Credentials, RunError> {
        let began = Instant::now();
        if let Some(attached) = &self.attached {
            return attached.bring_up(scenario, &self.prefix, steps).await;
        }
        let blueprint = &scenario.blueprint;
        let on_formed = |formed: &Formed| {
            for (node, asked, voter) in formed.joins.iter().cloned() {
                let requested_ms = journal.ms_of(asked);
                let voter_ms = journal.ms_of(voter);
                journal.write(Event::NodeJoined { node, requested_ms, voter_ms });
            }
            let took_ms = (formed.ready_at - began).as_secs_f64() * 1e3;
            journal.write(Event::ClusterReady { took_ms, reused_state: formed.reused_state });
        };
        let (mut access, operator) = match &self.copied {
            // It starts empty, with the seal of the snapshot.
            Some(copied) if self.other_cluster.is_some() => {
                let mut empty = blueprint.clone();
                empty.seal.kind =
                    if copied.access().opens_itself() { SealKind::Transit } else { SealKind::Shamir };
                let options = StartOptions { on_formed: Some(&on_formed), ..StartOptions::default() };
                copied.with_kms(launch::start(self.cluster.as_ref(), &empty, options, steps)).await?
            }
            Some(copied) => {
                let on_hosts = self.hosted.as_deref().zip(self.seed.as_deref());
                copy_setup::start(copied, &self.cluster, on_hosts, &on_formed, steps).await?
            }
            None => {
                let host = self.docker.as_ref().map_or(Ipv4Addr::LOCALHOST, |docker| docker.gateway());
                let collector =
                    self.collector.as_ref().map(|collector| SocketAddr::from((host, collector.port())));
                let options = StartOptions {
                    saved: self.saved.as_ref(),
                    is_measured: scenario.expects(vaultquake_model::ObjectiveId::ClusterInit.name()),
                    collector,
                    on_formed: Some(&on_formed),
                };
                match &self.hosted {
                    Some(hosted) => {
                        host_setup::start(hosted, self.cluster.as_ref(), scenario, options, steps)
                            .await
                            .map_err(setup_failed)?
                    }
                    None => launch::start(self.cluster.as_ref(), blueprint, options, steps).await?,
                }
            }
        };
        if let Some(hosted) = self.hosted.as_ref().filter(|_| scenario.deployment.hosts.has_next_config()) {
            hosted.install_next(scenario).await.map_err(setup_failed)?;
        }
        bootstrap::apply(&operator, blueprint, &self.prefix, None, &mut access, steps).await?;
        if self.other_cluster.is_some() {
            bootstrap::choose_token_ids(&operator, &mut access, None).await?;
        }
        if scenario.revokes_root() {
            let token = bootstrap::make_operator(&operator).await?;
            access.initial_root = std::mem::replace(&mut access.root_token, token);
        }
        Ok(access)
    }

    pub(super) fn is_rehearsal(&self) -> bool {
        self.copied.as_ref().is_some_and(|copied| copied.is_rehearsal())
    }

    /// Starts the nodes and forms an empty cluster.
    pub async fn form(&self, seal: &Seal, steps: &dyn bootstrap::Progress) -> Result<Formed, BootstrapError> {
        let ca_file = self.ca_file.as_deref();
        let saved = self.saved.as_ref();
        bootstrap::form(self.cluster.as_ref(), seal, ca_file, saved, steps).await
    }

    /// The version that an attached cluster reports; `None` for other clusters, whose version is known.
    pub fn server_version(&self) -> Option<&str> {
        self.attached.as_deref().map(|attached| attached.cluster.version())
    }

    /// The product of an attached cluster; `None` for other clusters, whose product is known.
    pub fn server_product(&self) -> Option<&'static str> {
        self.attached.as_deref().map(|attached| attached.cluster.product())
    }

    /// Refuses what cannot be judged or undone on an attached cluster. Returns remarks for the report.
    pub(super) async fn survey(
        &self,
        scenario: &Scenario,
        to: Option<&Server>,
    ) -> Result<Vec<String>, RunError> {
        match &self.attached {
            Some(attached) => attached.survey(scenario, to).await,
            None => Ok(self.docker.as_deref().map(DockerCluster::remarks).unwrap_or_default()),
        }
    }

    pub fn may_move(&self) -> bool {
        self.attached.as_deref().is_some_and(|attached| attached.file.allow_move)
    }

    /// The CA by which clients trust the nodes, and the files by which nodes recognise a client.
    pub fn trust(&self) -> (Option<PathBuf>, Option<(PathBuf, PathBuf)>) {
        match &self.attached {
            None => (
                self.ca_file.clone(),
                self.hosted.as_ref().and_then(|hosted| hosted.client_certificate.clone()),
            ),
            Some(attached) => attached.trust(),
        }
    }

    /// Further variables for clients of an attached cluster, by the last part of their names.
    pub fn variables(&self) -> Vec<(&'static str, String)> {
        self.attached.as_deref().map(Attached::variables).unwrap_or_default()
    }

    /// The proxies that lead to an attached cluster. There are none to a cluster that Vaultquake started.
    pub fn proxies(&self) -> vaultquake_client::ProxySettings {
        self.attached.as_deref().map(|attached| proxies_of(&attached.file)).unwrap_or_default()
    }

    /// The mount of the load's secrets.
    pub fn kv_mount(&self, blueprint: &Blueprint) -> String {
        Mounts::of(blueprint, &self.prefix).kv.path
    }

    /// Lists what the run may create on an attached cluster, so that it is removed afterwards.
    pub fn about_to_make(&self, made: &CreatedResource) -> Result<(), RecordError> {
        self.attached.as_deref().map_or(Ok(()), |attached| attached.made.append(made))
    }

    /// Whether things that the run creates would outlive it.
    pub fn is_attached(&self) -> bool {
        self.attached.is_some()
    }

    /// Ends everything that the run has started, and leaves an attached cluster as it was.
    pub async fn tear_down(&self) -> Result<(), RunError> {
        let torn_down = self.take_cluster_down().await;
        if let Some(kms) = &self.kms {
            kms.shut_down();
        }
        if let Some(collector) = &self.collector {
            collector.shut_down();
        }
        torn_down
    }

    /// Ends the nodes before a cluster that was restored from their snapshot is used. A restored Vault node
    /// forwards requests to the leader in the snapshot until its own cluster has a leader.
    pub(super) async fn end_nodes(&self) -> Result<(), RunError> {
        if self.attached.is_some() { Ok(()) } else { self.take_cluster_down().await }
    }

    async fn take_cluster_down(&self) -> Result<(), RunError> {
        if let Some(docker) = &self.docker {
            return docker.tear_down().await.map_err(setup_failed);
        }
        self.cluster.shut_down().await;
        match &self.attached {
            Some(attached) => attached.tear_down().await,
            None => Ok(()),
        }
    }
}

/// The servers run in folders of their own, where a relative path would have another meaning.
fn absolute(path: PathBuf) -> Result<PathBuf, RunError> {
    std::path::absolute(path).map_err(|error| RunError::SetUp(format!("cannot find the run folder: {error}")))
}

/// Called before the nodes are prepared, because their configurations contain the port.
fn reserve_collector(blueprint: &Blueprint) -> Result<Option<Collector>, RunError> {
    blueprint.has_collector().then(Collector::reserve).transpose().map_err(setup_failed)
}

/// Called before the nodes are started. If nothing responds at an audit device, the first node does not
/// start.
fn open_collector(collector: Option<Collector>, host: Ipv4Addr) -> Result<Option<Arc<Collector>>, RunError> {
    let Some(collector) = collector else { return Ok(None) };
    collector.open_at(host).map_err(setup_failed)?;
    Ok(Some(Arc::new(collector)))
}
