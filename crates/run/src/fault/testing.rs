//! A cluster for unit tests. Its nodes are scripted servers, and each test decides whether its processes
//! obey.

use super::FaultContext;
use async_trait::async_trait;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use vaultquake_client::certificates::{NodeCertificate, RunCa, Validity};
use vaultquake_client::testing::{Scripted, TlsTestServer};
use vaultquake_cluster::backend::{
    Ability, Cluster, ClusterError, ClusterView, Credentials, DataDir, FaultEvidence, LinkSighting, Links,
    Node, Signal,
};
use vaultquake_cluster::services::Collector;
use vaultquake_model::record::Journal;
use vaultquake_model::{Entry, LinkMap, NodeId, Party, Role, Span, UpgradeSide};

pub struct Obedient {
    nodes: Vec<Node>,
    /// The result of `start`; `None` for a failure.
    pub starts: Option<Result<String, String>>,
    links: Option<Arc<ScriptedLinks>>,
    /// The parent folder of the nodes' stores, where a test creates any.
    stores: PathBuf,
    /// Present when the only node has TLS.
    tls: Option<Certified>,
}

/// The certificate of a node, and the server that shows it.
pub struct Certified {
    ca: RunCa,
    files: NodeCertificate,
    server: TlsTestServer,
    way: Mutex<Way>,
}

/// How a node reacts to a new certificate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Way {
    Correct,
    /// It keeps showing the old certificate.
    NotLooking,
    /// It shows a certificate from an untrusted CA.
    OfAnother,
}

impl Certified {
    pub async fn start(folder: &Path) -> Self {
        let ca = RunCa::create(folder).unwrap();
        let files = ca.issue("n1", Ipv4Addr::LOCALHOST.into()).unwrap();
        let server = TlsTestServer::start(&ca.ca_file(), &files.cert_file, &files.key_file).await;
        Self { ca, files, server, way: Mutex::new(Way::Correct) }
    }

    pub fn behave(&self, way: Way) {
        *self.way.lock().unwrap() = way;
    }

    fn renew(&self, validity: Validity) -> String {
        let way = *self.way.lock().unwrap();
        let folder = self.files.cert_file.parent().unwrap().join("foreign");
        let foreign = if way == Way::OfAnother { Some(RunCa::create(&folder).unwrap()) } else { None };
        let ca = foreign.as_ref().unwrap_or(&self.ca);
        ca.renew(&self.files, "n1", Ipv4Addr::LOCALHOST.into(), validity).unwrap()
    }
}

/// A simulated network. Each test decides whether it obeys.
#[derive(Default)]
pub struct ScriptedLinks {
    pub now: Mutex<LinkMap>,
    /// Every state that was requested.
    pub asked: Mutex<Vec<LinkMap>>,
    /// The number of requests after which the network no longer obeys.
    pub obeys: Option<usize>,
}

#[async_trait]
impl Links for ScriptedLinks {
    fn way(&self) -> &str {
        "a script"
    }

    async fn set(&self, map: &LinkMap) -> Result<FaultEvidence, ClusterError> {
        let mut asked = self.asked.lock().unwrap();
        if self.obeys.is_none_or(|times| asked.len() < times) {
            self.now.lock().unwrap().clone_from(map);
        }
        asked.push(map.clone());
        Ok(FaultEvidence { at: Instant::now(), evidence: "done".into() })
    }

    async fn probe(&self, from: &NodeId, to: &NodeId) -> Result<LinkSighting, ClusterError> {
        const SENT: u32 = 100;
        let of = self.now.lock().unwrap().between(&Party::Node(from.clone()), &Party::Node(to.clone()));
        let arrived = match of.cut {
            Some(_) => 0,
            None => (f64::from(SENT) * (1.0 - of.loss)) as u32,
        };
        Ok(LinkSighting { sent: SENT, arrived, delays_ms: vec![0.1 + of.delay.as_ms(); arrived as usize] })
    }
}

#[async_trait]
impl Cluster for Obedient {
    fn backend(&self) -> &'static str {
        "process"
    }

    fn nodes(&self) -> &[Node] {
        &self.nodes
    }

    fn lacks(&self, _ability: Ability) -> Option<String> {
        None
    }

    async fn signal(&self, _node: &NodeId, signal: Signal) -> Result<FaultEvidence, ClusterError> {
        if let (Some(tls), Signal::Reopen) = (&self.tls, signal)
            && *tls.way.lock().unwrap() != Way::NotLooking
        {
            tls.server.show(&tls.files.cert_file, &tls.files.key_file);
        }
        Ok(FaultEvidence { at: Instant::now(), evidence: format!("{signal:?} done") })
    }

    async fn replace(&self, node: &NodeId, _edition: UpgradeSide) -> Result<FaultEvidence, ClusterError> {
        self.signal(node, Signal::Stop).await
    }

    async fn certify(&self, node: &NodeId, validity: Validity) -> Result<String, ClusterError> {
        let none = || ClusterError::NotApplicable(format!("{node} has no TLS"));
        self.tls.as_ref().map(|tls| tls.renew(validity)).ok_or_else(none)
    }

    async fn start(&self, node: &NodeId) -> Result<String, ClusterError> {
        match self.starts.clone() {
            Some(Ok(evidence)) => Ok(evidence),
            Some(Err(error)) => Err(ClusterError::NotApplicable(error)),
            None => Err(ClusterError::Failed(format!("{node} does not start"))),
        }
    }

    fn store(&self, node: &NodeId) -> Option<DataDir> {
        let data = self.stores.join(node.as_str());
        Some(DataDir { node: node.clone(), data, raft_addr: format!("{node}:1") })
    }

    fn links(&self) -> Option<&dyn Links> {
        self.links.as_deref().map(|links| links as &dyn Links)
    }

    fn pids(&self) -> Vec<u32> {
        Vec::new()
    }

    async fn shut_down(&self) {}
}

/// A context with one node per server (`n1` is the first), and the folder of its journal.
pub fn context(
    servers: &[&Scripted],
    starts: Option<Result<String, String>>,
) -> (Arc<FaultContext>, tempfile::TempDir) {
    context_of(servers, starts, None)
}

/// The same, with a network between the nodes.
pub fn networked(servers: &[&Scripted], links: Arc<ScriptedLinks>) -> (Arc<FaultContext>, tempfile::TempDir) {
    context_of(servers, None, Some(links))
}

/// The same, with an audit collector.
pub fn with_collector(
    servers: &[&Scripted],
    collector: Arc<Collector>,
) -> (Arc<FaultContext>, tempfile::TempDir) {
    let (mut context, folder) = context_of(servers, None, None);
    Arc::get_mut(&mut context).expect("nobody else has it yet").collector = Some(collector);
    (context, folder)
}

/// The same, with one node that has TLS. The cluster is returned too, so that a test can change its
/// behaviour.
pub async fn certified() -> (Arc<FaultContext>, Arc<Obedient>, tempfile::TempDir) {
    let folder = tempfile::tempdir().unwrap();
    let tls = Certified::start(&folder.path().join("tls")).await;
    let nodes = vec![Node { id: NodeId::new("n1"), endpoint: tls.server.endpoint.clone() }];
    let stores = folder.path().join("stores");
    let cluster = Arc::new(Obedient { nodes, starts: None, links: None, stores, tls: Some(tls) });
    let context = context_around(cluster.clone(), folder.path());
    (Arc::new(context), cluster, folder)
}

impl Obedient {
    /// Sets how the node reacts to new certificates from now on.
    pub fn behave(&self, way: Way) {
        self.tls.as_ref().unwrap().behave(way);
    }
}

fn context_of(
    servers: &[&Scripted],
    starts: Option<Result<String, String>>,
    links: Option<Arc<ScriptedLinks>>,
) -> (Arc<FaultContext>, tempfile::TempDir) {
    let folder = tempfile::tempdir().unwrap();
    let node = |(number, server): (u32, &&Scripted)| Node {
        id: NodeId(format!("n{number}")),
        endpoint: server.endpoint.clone(),
    };
    let nodes: Vec<_> = (1..).zip(servers).map(node).collect();
    let stores = folder.path().join("stores");
    let cluster = Arc::new(Obedient { nodes, starts, links, stores, tls: None });
    (Arc::new(context_around(cluster, folder.path())), folder)
}

fn context_around(cluster: Arc<Obedient>, folder: &Path) -> FaultContext {
    let ids = cluster.nodes.iter().map(|node| node.id.clone()).collect();
    FaultContext {
        cluster,
        view: Arc::new(ClusterView::new(ids)),
        access: Arc::new(Credentials {
            unseal_keys: vec!["key".into()],
            threshold: 1,
            ..Credentials::default()
        }),
        journal: Journal::create(&folder.join("journal.jsonl"), Instant::now()).unwrap(),
        prefix: String::new(),
        approle_mount: "approle".into(),
        token_ttl: Span::from_secs(3600),
        database: None,
        kms: None,
        collector: None,
        rekeyed: Default::default(),
        keep_keys: Box::new(|_| Ok(())),
        versions: None,
        upgraded: Default::default(),
        back_within: super::BACK_WITHIN,
        background: Default::default(),
    }
}

/// The entries of the journal in this folder.
pub fn journal(folder: &tempfile::TempDir) -> Vec<Entry> {
    let text = std::fs::read_to_string(folder.path().join("journal.jsonl")).unwrap();
    text.lines().map(|line| serde_json::from_slice(line.as_bytes()).unwrap()).collect()
}

/// Reports this role for a node every 5 ms from now on.
pub fn keep_seeing(context: &Arc<FaultContext>, index: usize, role: Role) -> tokio::task::AbortHandle {
    let view = context.view.clone();
    view.saw(index, role);
    let observer = tokio::spawn(async move {
        loop {
            tokio::time::sleep(Duration::from_millis(5)).await;
            view.saw(index, role);
        }
    });
    observer.abort_handle()
}
