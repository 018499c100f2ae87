//! Throwaway Raft clusters. Every sequence and every replay gets a fresh one, so a cluster is formed once and
//! then started from copies of its stores. The nodes have the configuration of `reproduction/cluster.sh`.

use crate::explore::request::{Event, Method, Role};
use crate::explore::response::Response;
use futures_util::future::join_all;
use rustix::fs::{SeekFrom, seek};
use rustix::process::Signal;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Read};
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::thread::sleep;
use std::time::{Duration, Instant};
use tokio::runtime::{Builder, Runtime};
use vaultquake_client::certificates::RunCa;
use vaultquake_client::{Body, Client, Endpoint, Exchange, TlsMaterial};
use vaultquake_cluster::machine::{ChildProcess, cpu};
use vaultquake_cluster::server::NO_CALLS_OUT;
use vaultquake_model::error::Result;
use vaultquake_model::{bail, log_tail};

const READY_WITHIN: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(30);
/// A new leader loads its leases after it has begun to serve, and a restore goes on after its response.
const AFTER_EVENT: Duration = Duration::from_secs(1);
pub const SHORT_LOG: usize = 200;
/// From a node's port to that of its second listener, which has TLS for clients that show a certificate.
const TLS_PORT_OFFSET: usize = 10_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Topology {
    OneNode,
    /// Enough for a standby, and after a failover it is certain which node leads.
    TwoNodes,
    /// Three nodes that keep only [`SHORT_LOG`] entries of Raft's log.
    ShortLog,
}

impl Topology {
    pub fn nodes(self) -> usize {
        match self {
            Self::OneNode => 1,
            Self::TwoNodes => 2,
            Self::ShortLog => 3,
        }
    }
}

/// A request with all its values.
pub struct Outgoing {
    pub client: Client,
    pub method: Method,
    pub path: String,
    pub body: Option<Value>,
    pub headers: Vec<(&'static str, String)>,
}

#[derive(Clone, Default)]
struct Keys {
    unseal: Value,
    root_token: String,
}

/// A folder and six ports, for one cluster at a time.
pub struct Launcher {
    program: PathBuf,
    folder: PathBuf,
    first_port: usize,
    deadline: Instant,
    /// By the folder of the stores.
    formed: BTreeMap<PathBuf, Keys>,
}

impl Launcher {
    /// For the sandbox, in which all ports are free and `/tmp` is in memory.
    pub fn new(program: &Path, number: usize, deadline: Instant) -> Self {
        let folder = PathBuf::from(format!("/tmp/cluster-{number}"));
        Self {
            program: program.into(),
            folder,
            first_port: 8200 + 10 * number,
            deadline,
            formed: BTreeMap::new(),
        }
    }

    pub fn fresh(&mut self, topology: Topology) -> Result<Cluster> {
        self.fresh_of(0, topology)
    }

    /// Clusters of one lineage share what was drawn when it was initialised, such as its id.
    pub fn fresh_of(&mut self, lineage: usize, topology: Topology) -> Result<Cluster> {
        let saved = self.folder.join(format!("formed-{lineage}-{}", topology.nodes()));
        if !self.formed.contains_key(&saved) {
            let mut cluster = self.prepare(topology)?;
            cluster.form()?;
            self.formed.insert(saved.clone(), cluster.keys.clone());
            drop(cluster);
            fs::rename(self.folder.join("running"), &saved)?;
        }
        let mut cluster = self.prepare(topology)?;
        cluster.keys = self.formed[&saved].clone();
        for (index, node) in cluster.nodes.iter().enumerate() {
            copy_store(&saved.join(format!("{index}/data")), &node.folder.join("data"))?;
        }
        cluster.start_stopped()?;
        Ok(cluster)
    }

    fn prepare(&self, topology: Topology) -> Result<Cluster> {
        let running = self.folder.join("running");
        if running.exists() {
            fs::remove_dir_all(&running)?;
        }
        let ca = RunCa::create(&running)?;
        let mut nodes = Vec::new();
        for index in 0..topology.nodes() {
            let folder = running.join(index.to_string());
            let port = self.first_port + 2 * index;
            fs::create_dir_all(folder.join("data"))?;
            ca.issue_in(&folder, "node", Ipv4Addr::LOCALHOST.into())?;
            fs::write(folder.join("server.hcl"), configuration(&folder, index, port, topology))?;
            let endpoint = Endpoint::new(&format!("http://127.0.0.1:{port}"), None)?;
            nodes.push(Node { folder, port, client: Client::new(&endpoint)?, endpoint, process: None });
        }
        Ok(Cluster {
            runtime: Builder::new_current_thread().enable_all().build()?,
            program: self.program.clone(),
            nodes,
            keys: Keys::default(),
            leader: 0,
            deadline: self.deadline,
            snapshot: Vec::new(),
        })
    }
}

/// A store is megabytes of zeros after a few used pages. They are left as holes.
fn copy_store(from: &Path, to: &Path) -> Result<()> {
    fs::create_dir_all(to.join("raft"))?;
    for name in ["vault.db", "raft/raft.db"] {
        let mut source = File::open(from.join(name))?;
        let mut copy = File::create(to.join(name))?;
        copy.set_len(source.metadata()?.len())?;
        let mut end = 0;
        while let Ok(start) = seek(&source, SeekFrom::Data(end)) {
            end = seek(&source, SeekFrom::Hole(start))?;
            seek(&source, SeekFrom::Start(start))?;
            seek(&copy, SeekFrom::Start(start))?;
            io::copy(&mut source.by_ref().take(end - start), &mut copy)?;
        }
    }
    Ok(())
}

fn configuration(folder: &Path, index: usize, port: usize, topology: Topology) -> String {
    let log = match topology {
        Topology::ShortLog => {
            format!("trailing_logs = {SHORT_LOG}, snapshot_threshold = 10, snapshot_interval = \"1s\"")
        }
        _ => String::new(),
    };
    let data = folder.join("data");
    let cluster_port = port + 1;
    let tls_port = port + TLS_PORT_OFFSET;
    format!(
        r#"storage "raft" {{
  path = {data:?}, node_id = "n{index}", performance_multiplier = 1
  autopilot_reconcile_interval = "2s", autopilot_update_interval = "1s"
  {log}
}}
listener "tcp" {{ address = "127.0.0.1:{port}", tls_disable = true }}
listener "tcp" {{ address = "127.0.0.1:{tls_port}", tls_cert_file = "node.pem", tls_key_file = "node.key" }}
api_addr = "http://127.0.0.1:{port}"
cluster_addr = "https://127.0.0.1:{cluster_port}"
disable_mlock = true
unsafe_allow_api_audit_creation = true
"#
    )
}

struct Node {
    folder: PathBuf,
    port: usize,
    endpoint: Endpoint,
    client: Client,
    process: Option<ChildProcess>,
}

impl Node {
    fn spawn(&self, program: &Path) -> io::Result<ChildProcess> {
        let log = File::options().create(true).append(true).open(self.folder.join("log"))?;
        let mut command = Command::new(program);
        command
            .args(["server", "-config=server.hcl"])
            .current_dir(&self.folder)
            .stdout(log.try_clone()?)
            .stderr(log);
        // The heap is small, so Go would collect its garbage all the time.
        command.env_clear().envs(NO_CALLS_OUT).env("HOME", &self.folder).env("GOGC", "300");
        ChildProcess::spawn(command, Signal::KILL)
    }

    fn log(&self) -> String {
        String::from_utf8_lossy(&fs::read(self.folder.join("log")).unwrap_or_default()).into_owned()
    }

    fn has_exited(&mut self) -> bool {
        self.process.as_mut().is_some_and(|process| process.ended().is_some())
    }
}

pub struct Cluster {
    /// No step begins after it.
    pub deadline: Instant,
    runtime: Runtime,
    program: PathBuf,
    nodes: Vec<Node>,
    keys: Keys,
    leader: usize,
    snapshot: Vec<u8>,
}

impl Cluster {
    pub fn root_token(&self) -> &str {
        &self.keys.root_token
    }

    fn node(&self, role: Role) -> usize {
        match role {
            Role::Leader => self.leader,
            Role::Standby => (self.leader + 1) % self.nodes.len(),
        }
    }

    pub fn has_standby(&self) -> bool {
        self.nodes.len() > 1 && self.nodes[self.node(Role::Standby)].process.is_some()
    }

    /// `identity` has the fields `certificate` and `private_key`. `None` if no TLS client can use them.
    pub fn client(&self, role: Role, identity: Option<&Value>) -> Option<Client> {
        let node = &self.nodes[self.node(role)];
        let Some(identity) = identity else { return Some(node.client.clone()) };
        let file = |name: &str| {
            let path = node.folder.join(name);
            fs::write(&path, identity[name].as_str()?).ok().map(|()| path)
        };
        let tls = TlsMaterial::unverified(Some((&file("certificate")?, &file("private_key")?))).ok()?;
        let url = format!("https://127.0.0.1:{}", node.port + TLS_PORT_OFFSET);
        Some(Client::new(&Endpoint::new(&url, Some(&tls)).ok()?).ok()?.without_quota_wait())
    }

    /// Sends the requests at the same time.
    pub fn send(&self, requests: Vec<Outgoing>) -> Vec<Response> {
        self.runtime.block_on(join_all(requests.into_iter().map(|request| self.exchange(request))))
    }

    async fn exchange(&self, request: Outgoing) -> Response {
        let headers: Vec<_> = request.headers.iter().map(|(name, value)| (*name, value.as_str())).collect();
        let body = match (request.method, request.body) {
            (_, None) => Body::None,
            (_, Some(Value::String(form))) => Body::Bytes(form.into_bytes()),
            (Method::Patch, Some(body)) => Body::MergePatch(body),
            (_, Some(body)) => Body::Json(body),
        };
        let method = request.method.name().parse().expect("the names are HTTP tokens");
        let exchange = Exchange { method, path: &request.path, headers: &headers, body };
        match request.client.exchange(exchange).await {
            Ok((response, _)) => Response::new(response.status, response.body),
            Err(error) => Response::missing(&error.to_string()),
        }
    }

    /// A request of the operator, outside any sequence.
    pub fn call(&self, node: usize, path: &str, body: Option<Value>) -> Response {
        let method = if body.is_some() { Method::Post } else { Method::Get };
        let headers = vec![("X-Vault-Token", self.keys.root_token.clone())];
        let client = self.nodes[node].client.clone();
        self.runtime.block_on(self.exchange(Outgoing { client, method, path: path.into(), body, headers }))
    }

    /// The newest panic in the logs, which are then emptied.
    pub fn take_panic(&self) -> Option<String> {
        self.nodes.iter().find_map(|node| {
            let panic = node.log().lines().rev().find_map(panic_message)?.to_owned();
            fs::write(node.folder.join("log"), "").ok().map(|()| panic)
        })
    }

    /// On a busy machine an election can come unasked, and then the responses prove nothing.
    pub fn has_lost_leadership(&self) -> bool {
        self.nodes.len() > 1 && self.call(self.leader, "sys/health", None).status() == 429
    }

    /// Whether a node still uses the processor. It may then only be slow, because the machine is.
    pub fn is_computing(&self) -> bool {
        const IDLE_CPU_SECONDS_MAX: f64 = 0.1;
        let processes = || self.nodes.iter().filter_map(|node| node.process.as_ref());
        let used = || processes().filter_map(|process| cpu::process(process.pid()).ok()).sum::<f64>();
        let before = used();
        sleep(2 * AFTER_EVENT);
        used() - before > IDLE_CPU_SECONDS_MAX
    }

    pub fn is_serving(&mut self) -> bool {
        !self.nodes.iter_mut().any(Node::has_exited)
            && self.call(self.leader, "sys/key-status", None).is_success()
    }

    /// Waits until the standby has applied what the leader has.
    pub fn await_standby(&mut self) -> Result<()> {
        let applied = |cluster: &Self, role| {
            cluster.call(cluster.node(role), "sys/leader", None).at(&["data", "raft_applied_index"]).as_u64()
        };
        let wanted = applied(self, Role::Leader);
        self.wait("the standby has caught up", |cluster| applied(cluster, Role::Standby) >= wanted)
    }

    pub fn cause(&mut self, event: Event) -> Result<()> {
        const SNAPSHOT: &str = "sys/storage/raft/snapshot";
        let operator = self.nodes[self.leader].client.with_token(self.root_token());
        match event {
            Event::Snapshot => {
                self.snapshot = self.runtime.block_on(operator.get_bytes(SNAPSHOT))?;
                return Ok(());
            }
            Event::StandbyStops => {
                let standby = self.node(Role::Standby);
                self.nodes[standby].process = None;
                return Ok(());
            }
            Event::Restore => {
                self.runtime
                    .block_on(operator.post_bytes(&format!("{SNAPSHOT}-force"), self.snapshot.clone()))?;
                sleep(AFTER_EVENT);
            }
            Event::Restart => self.stop_all(),
            Event::Failover => {
                self.runtime.block_on(operator.post("sys/step-down", json!({})))?;
                sleep(AFTER_EVENT);
            }
            Event::StandbyReturns => {
                for _ in 0..SHORT_LOG + 50 {
                    self.call(self.leader, "sys/policies/acl/filler", Some(json!({ "policy": "#" })));
                }
                sleep(3 * AFTER_EVENT);
            }
        }
        self.start_stopped()?;
        sleep(AFTER_EVENT);
        Ok(())
    }

    fn stop_all(&mut self) {
        let mut processes: Vec<_> = self.nodes.iter_mut().filter_map(|node| node.process.take()).collect();
        processes.retain(|process| process.signal(Signal::TERM).is_ok());
        let kill_at = Instant::now() + 3 * AFTER_EVENT;
        while Instant::now() < kill_at && processes.iter_mut().any(|process| process.ended().is_none()) {
            sleep(POLL_INTERVAL);
        }
    }

    fn form(&mut self) -> Result<()> {
        self.spawn_stopped()?;
        let init = self.call(0, "sys/init", Some(json!({ "secret_shares": 1, "secret_threshold": 1 })));
        let Some(token) = init.at(&["data", "root_token"]).as_str() else {
            bail!("sys/init: {}", init.outcome())
        };
        self.keys =
            Keys { unseal: json!({ "key": init.at(&["data", "keys"])[0] }), root_token: token.into() };
        self.unseal(0);
        self.wait("the first node leads", |cluster| cluster.call(0, "sys/health", None).is_success())?;
        let autopilot = json!({ "server_stabilization_time": "1s" });
        self.call(0, "sys/storage/raft/autopilot/configuration", Some(autopilot));
        for node in 1..self.nodes.len() {
            self.call(
                node,
                "sys/storage/raft/join",
                Some(json!({ "leader_api_addr": self.nodes[0].endpoint.url })),
            );
            self.unseal(node);
        }
        self.wait("all nodes vote", |cluster| {
            let raft = cluster.call(0, "sys/storage/raft/configuration", None);
            let servers = raft.at(&["data", "config", "servers"]).as_array().into_iter().flatten();
            servers.filter(|server| server["voter"] == true).count() == cluster.nodes.len()
        })?;
        self.start_stopped()?;
        self.stop_all();
        Ok(())
    }

    fn unseal(&self, node: usize) {
        self.call(node, "sys/unseal", Some(self.keys.unseal.clone()));
    }

    fn spawn_stopped(&mut self) -> Result<Vec<usize>> {
        let stopped: Vec<_> =
            (0..self.nodes.len()).filter(|&node| self.nodes[node].process.is_none()).collect();
        for &index in &stopped {
            let node = &mut self.nodes[index];
            node.process = Some(node.spawn(&self.program)?);
            node.client = Client::new(&node.endpoint)?.without_quota_wait();
        }
        self.wait("the nodes listen", |cluster| {
            stopped.iter().all(|&node| cluster.call(node, "sys/seal-status", None).is_success())
        })?;
        Ok(stopped)
    }

    /// Returns when a node leads, and all serve.
    fn start_stopped(&mut self) -> Result<()> {
        self.spawn_stopped()?.into_iter().for_each(|node| self.unseal(node));
        self.wait("all nodes serve", |cluster| {
            let mut nodes = 0..cluster.nodes.len();
            let leader = nodes.clone().find(|&node| cluster.call(node, "sys/health", None).is_success());
            cluster.leader = leader.unwrap_or(cluster.leader);
            let serves = |node| cluster.call(node, "sys/storage/raft/autopilot/state", None).is_success();
            leader.is_some() && nodes.all(serves)
        })
    }

    fn wait(&mut self, what: &str, mut is_done: impl FnMut(&mut Self) -> bool) -> Result<()> {
        let began = Instant::now();
        while !is_done(self) {
            if let Some(node) = self.nodes.iter_mut().position(Node::has_exited) {
                bail!("a node exited: {}", log_tail(&self.nodes[node].log()).join(" "));
            } else if began.elapsed() > READY_WITHIN {
                bail!("waited {} s in vain until {what}", READY_WITHIN.as_secs());
            }
            sleep(POLL_INTERVAL.max(began.elapsed() / 10));
        }
        Ok(())
    }
}

fn panic_message(line: &str) -> Option<&str> {
    let recovered = line.split_once("panic serving ").and_then(|(_, rest)| rest.split_once(": "));
    recovered
        .map(|(_, message)| message)
        .or(line.strip_prefix("panic: "))
        .or(line.strip_prefix("fatal error: "))
}

#[cfg(test)]
impl Cluster {
    /// Servers that a test runs. An idle process stands for each, so that it counts as running.
    pub fn of_endpoints(endpoints: Vec<Endpoint>) -> Result<Self> {
        let mut nodes = Vec::new();
        for endpoint in endpoints {
            let mut idle = Command::new("sleep");
            idle.arg("600");
            let process = Some(ChildProcess::spawn(idle, Signal::KILL)?);
            nodes.push(Node {
                folder: PathBuf::new(),
                port: 0,
                client: Client::new(&endpoint)?,
                endpoint,
                process,
            });
        }
        Ok(Self {
            deadline: Instant::now() + Duration::from_secs(600),
            runtime: Builder::new_current_thread().enable_all().build()?,
            program: PathBuf::new(),
            nodes,
            keys: Keys { root_token: "root".into(), ..Keys::default() },
            leader: 0,
            snapshot: Vec::new(),
        })
    }
}
