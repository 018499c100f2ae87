//! The server under test: a cluster that Vaultquake starts for the cases, or a server that already runs.

use crate::leadership::Leadership;
use crate::service_under_test::{BackingCluster, ServiceChoice, ServiceUnderTest};
use crate::standalone_server::SpareServers;
use crate::{CaseError, Checked};
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use tokio::sync::OnceCell;
use vaultquake_client::{Client, Endpoint, wait_until};
use vaultquake_cluster::backend::{Cluster, Credentials, LinkNeeds, Node};
use vaultquake_cluster::bootstrap::{self, BootstrapError, Progress, ResourceLog, made_file, prefix_of};
use vaultquake_cluster::launch::{self, NodeSetup, StartOptions};
use vaultquake_cluster::machine::ports::ReservedPort;
use vaultquake_cluster::machine::random_run_id;
use vaultquake_cluster::services::{AwsKms, Database, Installation, Kubernetes};
use vaultquake_docker::backend::DockerCluster;
use vaultquake_docker::engine::Owner;
use vaultquake_model::record::RunFolder;
use vaultquake_model::{Blueprint, NodeId, Server, ServerTuning};

/// Which server to start, or where it runs.
pub enum SubjectChoice {
    /// Child processes of this server binary.
    Process { binary: PathBuf },
    /// Containers of this image, in which `program` is the server. `binary` is for standalone servers beside
    /// the cluster, if there is one.
    Docker { image: String, program: String, binary: Option<PathBuf> },
    /// A server that already runs, and a token that can create mounts and policies.
    Address { endpoint: Endpoint, token: String, destructive: bool },
}

/// The server under test, and everything else that cases need. Whatever it started runs until `tear_down`.
pub struct ServerUnderTest {
    pub server: Server,
    /// `process`, `docker`, or the address.
    pub backend: String,
    /// The first node is active.
    pub nodes: Vec<Node>,
    /// Whether cases may disturb the cluster, because Vaultquake started it or the user allowed it.
    pub may_disturb: bool,
    /// Whether cases must do without logins and further tokens, because the server would count each as a
    /// client.
    pub(super) spares_clients: bool,
    pub(super) operator_token: String,
    /// One client for each node, without a token.
    pub(super) clients: Vec<Client>,
    /// Absent if Vaultquake did not start the cluster.
    pub(super) cluster: Option<Arc<dyn Cluster>>,
    pub(super) ca_file: Option<PathBuf>,
    pub(super) spares: SpareServers,
    /// The PostgreSQL installation. The error says why there is none.
    pub(super) postgres: Result<Installation, String>,
    /// The address at which containers reach this machine. All other servers use loopback.
    pub(super) gateway: Option<Ipv4Addr>,
    /// The service in front of the cluster, if that is what is tested.
    pub(super) service: Option<Arc<ServiceUnderTest>>,
    /// For a cluster that Vaultquake started.
    access: Option<Credentials>,
    pub(super) database: OnceCell<Checked<Arc<Database>>>,
    pub(super) kubernetes: OnceCell<Checked<Arc<Kubernetes>>>,
    pub(super) kms: OnceCell<Checked<Arc<AwsKms>>>,
    prefix: String,
    pub(super) made: ResourceLog,
    /// The private folder of this run.
    pub(super) private: PathBuf,
    contexts: AtomicUsize,
    docker: Option<Arc<DockerCluster>>,
    /// Reserved until the servers are gone.
    ports: Vec<ReservedPort>,
}

#[derive(Debug, thiserror::Error)]
pub enum SubjectError {
    #[error("cannot bring the cluster up: {0}")]
    Bootstrap(#[from] BootstrapError),
    /// Interrupted before the cluster was up. Nothing is left behind.
    #[error("interrupted before the cluster was up")]
    Interrupted,
    #[error("{0}")]
    Failed(String),
}

/// Time until there must be a leader, before the first case starts.
const LEADER_WITHIN: Duration = Duration::from_secs(20);
const POLL_EVERY: Duration = Duration::from_millis(50);

fn failed(error: impl std::fmt::Display) -> SubjectError {
    SubjectError::Failed(error.to_string())
}

impl ServerUnderTest {
    /// Starts an empty cluster, or connects to a server that already runs. If `interrupted` completes first,
    /// everything that was started is stopped again.
    pub async fn prepare(
        choice: SubjectChoice,
        server: Server,
        blueprint: &Blueprint,
        postgres: Result<Installation, String>,
        folder: &RunFolder,
        progress: &dyn Progress,
        interrupted: impl Future<Output = ()>,
    ) -> Result<Self, SubjectError> {
        let private = std::path::absolute(folder.private()).map_err(failed)?;
        let logs = std::path::absolute(folder.logs()).map_err(failed)?;
        let run_id = random_run_id();
        let made = ResourceLog::open(&made_file(&private)).map_err(failed)?;
        // No case measures a failover, so elections can use the fastest timing.
        let tuning = ServerTuning { performance_multiplier: Some(1), ..ServerTuning::default() };
        let setup = NodeSetup::new(blueprint, &tuning, Default::default(), &private, &logs);
        let mut subject = Self { server, postgres, ..Self::without_servers(private.clone(), made, &run_id) };
        let binary = match choice {
            SubjectChoice::Process { binary } => {
                let (cluster, ports) =
                    setup.processes(&binary, None, LinkNeeds::default()).map_err(failed)?;
                subject.ports = ports;
                subject.own(Arc::new(cluster));
                Some(binary)
            }
            SubjectChoice::Docker { image, program, binary } => {
                let owner = Owner { run_id, lock: std::path::absolute(folder.lock()).map_err(failed)? };
                let cluster = Arc::new(
                    vaultquake_docker::prepare_nodes(&setup, owner, (&image, &program), None)
                        .await
                        .map_err(failed)?,
                );
                subject.gateway = Some(cluster.gateway());
                subject.docker = Some(cluster.clone());
                subject.own(cluster);
                binary
            }
            SubjectChoice::Address { endpoint, token, destructive } => {
                subject.backend = endpoint.url.clone();
                subject.nodes = vec![Node { id: NodeId::new("n1"), endpoint }];
                subject.operator_token = token;
                subject.may_disturb = destructive;
                None
            }
        };
        subject.spares = SpareServers::new(binary, private.join("spares"), logs);
        let up = tokio::select! {
            up = subject.bring_up(blueprint, progress) => up,
            () = interrupted => Err(SubjectError::Interrupted),
        };
        match up {
            Ok(()) => Ok(subject),
            Err(error) => Err(subject.stop_after_error(error).await),
        }
    }

    fn own(&mut self, cluster: Arc<dyn Cluster>) {
        self.backend = cluster.backend().to_owned();
        self.nodes = cluster.nodes().to_vec();
        self.ca_file = cluster.ca_file().map(Path::to_owned);
        self.cluster = Some(cluster);
    }

    /// Forms the cluster, if Vaultquake started it, and waits until it responds.
    async fn bring_up(&mut self, blueprint: &Blueprint, progress: &dyn Progress) -> Result<(), SubjectError> {
        if let Some(cluster) = &self.cluster {
            let (access, _) =
                launch::start(cluster.as_ref(), blueprint, StartOptions::default(), progress).await?;
            self.operator_token = access.root_token.clone();
            self.access = Some(access);
        }
        let clients = self.nodes.iter().map(|node| Client::new(&node.endpoint));
        self.clients = clients.collect::<Result<_, _>>().map_err(failed)?;
        self.wait_until_active().await?;
        if self.cluster.is_none() && self.counts_clients().await {
            self.spares_clients = !self.may_disturb;
            let what = if self.may_disturb {
                "each login and token of a case adds one to the month's count"
            } else {
                "cases that need a login or a token of their own are not judged; --allow-disturbing runs \
                     them"
            };
            progress.step(&format!("this Vault counts clients, so {what}"), Duration::ZERO);
        }
        Ok(())
    }

    /// Enterprise is billed by its clients. A Vault whose settings the token may not read is taken to count
    /// them.
    async fn counts_clients(&self) -> bool {
        if !self.server.is_vault() {
            return false;
        }
        let settings = self.operator().get("sys/internal/counters/config").await;
        !settings.is_ok_and(|it| {
            matches!(it.body["data"]["enabled"].as_str(), Some("disable" | "default-disabled"))
        })
    }

    /// Stops everything that was started. The error that caused this comes first, then any error while
    /// stopping.
    async fn stop_after_error(&self, error: SubjectError) -> SubjectError {
        // Nothing was created on a server that already runs.
        if self.cluster.is_none() {
            return error;
        }
        match self.tear_down().await {
            Ok(()) => error,
            Err(more) => failed(format!("{error}; stopping the cluster failed too: {more}")),
        }
    }

    /// A subject without any server.
    fn without_servers(private: PathBuf, made: ResourceLog, run_id: &str) -> Self {
        Self {
            server: Server { product: String::new(), version: String::new() },
            backend: String::new(),
            nodes: Vec::new(),
            may_disturb: true,
            spares_clients: false,
            operator_token: String::new(),
            clients: Vec::new(),
            cluster: None,
            ca_file: None,
            spares: SpareServers::default(),
            postgres: Err("a cluster".to_owned()),
            gateway: None,
            service: None,
            access: None,
            database: OnceCell::new(),
            kubernetes: OnceCell::new(),
            kms: OnceCell::new(),
            prefix: prefix_of(run_id),
            made,
            private,
            contexts: AtomicUsize::new(0),
            docker: None,
            ports: Vec::new(),
        }
    }

    /// Puts a service in front of the cluster. The results are then about the service.
    ///
    /// # Errors
    /// When the service does not respond; the cluster is left as it is.
    #[expect(clippy::result_large_err, reason = "the caller needs the server back, to stop it")]
    pub async fn with_service(mut self, choice: ServiceChoice) -> Result<Self, (Self, String)> {
        let behind = self.cluster.clone().zip(self.access.clone());
        let behind =
            behind.map(|(cluster, access)| (BackingCluster { cluster, access }, self.ca_file.as_deref()));
        match ServiceUnderTest::prepare(choice, behind, &self.private).await {
            Ok(service) => {
                self.server = service.server.clone();
                self.backend = format!("{}, in front of {}", service.url(), self.backend);
                // Whether a case may stop the cluster is decided by `behind` of the service instead.
                self.may_disturb = true;
                self.service = Some(Arc::new(service));
                Ok(self)
            }
            Err(reason) => Err((self, reason)),
        }
    }

    pub fn is_about_a_service(&self) -> bool {
        self.service.is_some()
    }

    /// For a service without a known cluster. What is behind it is not judged.
    ///
    /// # Errors
    /// When the service does not respond.
    pub async fn of_service(choice: ServiceChoice, folder: &RunFolder) -> Result<Self, SubjectError> {
        let private = std::path::absolute(folder.private()).map_err(failed)?;
        let made = ResourceLog::open(&made_file(&private)).map_err(failed)?;
        let service = ServiceUnderTest::prepare(choice, None, &private).await.map_err(failed)?;
        // Cases use only the service, but a node must have an address.
        let endpoint = Endpoint::new(service.url(), None).map_err(failed)?;
        let client = Client::new(&endpoint).map_err(failed)?;
        Ok(Self {
            server: service.server.clone(),
            backend: service.url().to_owned(),
            nodes: vec![Node { id: NodeId::new("service"), endpoint }],
            clients: vec![client],
            service: Some(Arc::new(service)),
            ..Self::without_servers(private, made, &random_run_id())
        })
    }

    /// Waits until the server responds, so that no case starts too early.
    async fn wait_until_active(&self) -> Result<(), SubjectError> {
        let operator = self.operator();
        wait_until("an active node answers", LEADER_WITHIN, POLL_EVERY, || async {
            operator.get("auth/token/lookup-self").await.map(drop).map_err(String::from)
        })
        .await
        .map_err(failed)
    }

    /// What the first node says, if Vaultquake started the cluster.
    pub(super) async fn leadership(&self) -> Leadership {
        if self.cluster.is_none() {
            return Leadership::Unknown;
        }
        self.clients[0].get("sys/leader").await.map_or(Leadership::Unknown, |it| Leadership::parse(&it.body))
    }

    pub(super) fn operator(&self) -> Client {
        self.clients[0].with_token(&self.operator_token)
    }

    /// The prefix for all names in one run of a case.
    pub(super) fn next_name(&self) -> String {
        format!("{}{}-", self.prefix, self.contexts.fetch_add(1, Ordering::Relaxed))
    }

    pub(super) fn installation(&self) -> Checked<&Installation> {
        let installation = self.postgres.as_ref().map_err(|reason| CaseError::NotJudged(reason.clone()))?;
        if self.cluster.is_none() {
            return Err(CaseError::NotJudged("a PostgreSQL that the server can reach".to_owned()));
        }
        Ok(installation)
    }

    /// Stops everything that was started. On a server that already ran, removes everything with a name of
    /// this run.
    pub async fn tear_down(&self) -> Result<(), SubjectError> {
        self.spares.end_all();
        if let Some(docker) = &self.docker {
            return docker.tear_down().await.map_err(|error| SubjectError::Failed(error.into()));
        }
        if let Some(cluster) = &self.cluster {
            cluster.shut_down().await;
            return Ok(());
        }
        if self.operator_token.is_empty() {
            return Ok(());
        }
        let operator = self.operator();
        let found = bootstrap::find_ours(&operator).await?;
        let ours: Vec<_> = found.into_iter().filter(|made| made.name().starts_with(&self.prefix)).collect();
        let (_, error) = bootstrap::remove(&operator, &ours).await;
        if error.is_empty() { Ok(()) } else { Err(SubjectError::Failed(error.join("; "))) }
    }
}
