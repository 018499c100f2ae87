//! Standalone servers: one node with plain HTTP on loopback, which ends with its case. They are for tests
//! that would disturb a shared cluster, such as sealing, restoring or initialising.

use crate::{CaseError, Checked};
use rustix::process::Signal;
use std::collections::HashMap;
use std::os::unix::net::UnixDatagram;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, Weak};
use std::time::{Duration, Instant};
use tokio::sync::OnceCell;
use vaultquake_client::{Client, Endpoint, wait_until};
use vaultquake_cluster::backend::node_config::MLOCK;
use vaultquake_cluster::backend::process::{
    spawn_server, spawn_server_with_run, spawn_server_without_network,
};
use vaultquake_cluster::machine::ports::{self, ReservedPort};
use vaultquake_cluster::machine::{ChildProcess, describe, socket_path};
use vaultquake_cluster::sandbox::ConnectionAttempts;
use vaultquake_model::record::put_whole;
use vaultquake_model::{exit_reason, log_tail};

const LISTENS_WITHIN: Duration = Duration::from_secs(20);
const CONNECTS_WITHIN: Duration = Duration::from_secs(45);
const POLL_EVERY: Duration = Duration::from_millis(20);

#[derive(Default)]
pub(super) struct SpareServers {
    /// Absent if only an image or an address is known.
    binary: Option<PathBuf>,
    folder: PathBuf,
    logs: PathBuf,
    count: AtomicUsize,
    running: Mutex<Vec<Weak<Mutex<Option<ChildProcess>>>>>,
    /// Servers that several cases share, by name.
    pub(super) common: Mutex<HashMap<&'static str, Common>>,
}

/// Servers that several cases share, with their root token. The first case that needs them starts them.
type Common = Arc<OnceCell<Checked<(Vec<StandaloneServer>, String)>>>;

/// The storage of a standalone server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Storage {
    Memory,
    Raft,
    /// A configuration that the case provides.
    Stanza(String),
}

/// The configuration of a standalone server, apart from its addresses.
#[derive(Clone, Debug)]
pub struct SpareConfig {
    pub storage: Storage,
    /// More lines of the server's configuration, such as a seal, an audit device or telemetry.
    pub more: String,
}

impl SpareConfig {
    pub fn new(storage: Storage) -> Self {
        Self { storage, more: String::new() }
    }

    pub fn with(mut self, lines: &str) -> Self {
        self.more.push_str(lines);
        self.more.push('\n');
        self
    }
}

/// A server that belongs to a case. It ends when the last clone is dropped.
#[derive(Clone)]
pub struct StandaloneServer {
    pub endpoint: Endpoint,
    /// The folder with its data, configuration and audit files.
    pub folder: PathBuf,
    pub log: PathBuf,
    process: Arc<Mutex<Option<ChildProcess>>>,
    binary: PathBuf,
    pub(super) client: Client,
    pub(super) name: String,
    _ports: Arc<Vec<ReservedPort>>,
}

impl SpareServers {
    pub fn new(binary: Option<PathBuf>, folder: PathBuf, logs: PathBuf) -> Self {
        Self { binary, folder, logs, ..Self::default() }
    }

    /// The server's program, which is also its command line client.
    pub fn binary(&self) -> Checked<&Path> {
        self.binary
            .as_deref()
            .ok_or_else(|| CaseError::NotJudged("the server's binary on this machine".into()))
    }

    pub(super) fn prepare(&self, config: &SpareConfig) -> Checked<StandaloneServer> {
        let binary = self.binary()?.to_owned();
        let name = format!("spare-{}", self.count.fetch_add(1, Ordering::Relaxed));
        let folder = self.folder.join(&name);
        std::fs::create_dir_all(folder.join("data")).map_err(CaseError::broken)?;
        let ports = ports::reserve(2).map_err(CaseError::broken)?;
        let api = ports[0].port();
        let cluster = ports[1].port();
        let data = folder.join("data");
        let storage = match &config.storage {
            Storage::Memory => "storage \"inmem\" {}".to_owned(),
            Storage::Raft => format!(
                "storage \"raft\" {{\n  path = {:?}\n  node_id = {name:?}\n  performance_multiplier = 1\n}}",
                data.display().to_string()
            ),
            Storage::Stanza(stanza) => stanza.clone(),
        };
        let text = format!(
            "api_addr = \"http://127.0.0.1:{api}\"\ncluster_addr = \"https://127.0.0.1:{cluster}\"\n{MLOCK}\n{storage}\n\
             listener \"tcp\" {{\n  address = \"127.0.0.1:{api}\"\n  cluster_address = \"127.0.0.1:{cluster}\"\n  \
             tls_disable = true\n}}\n{}",
            config.more
        );
        // The configuration may contain the token of a seal or the password of a database.
        put_whole(&folder.join("server.hcl"), text.as_bytes(), 0o600).map_err(CaseError::broken)?;
        let endpoint = Endpoint::new(&format!("http://127.0.0.1:{api}"), None).map_err(CaseError::broken)?;
        let client = Client::new(&endpoint)?;
        let process = Arc::new(Mutex::new(None));
        self.running.lock().unwrap().push(Arc::downgrade(&process));
        let log = self.logs.join(format!("{name}.log"));
        Ok(StandaloneServer { endpoint, folder, log, process, binary, client, name, _ports: Arc::new(ports) })
    }

    pub fn end_all(&self) {
        self.common.lock().unwrap().clear();
        for running in self.running.lock().unwrap().drain(..) {
            if let Some(process) = running.upgrade() {
                process.lock().unwrap().take();
            }
        }
    }
}

/// If a standalone server's folder has a folder of this name, the server sees it as /run.
const RUN: &str = "run";

impl StandaloneServer {
    /// Gives the server its own syslog socket, from its next start on, and returns the receiving end.
    pub fn syslog(&self) -> Checked<UnixDatagram> {
        if !rustix::process::geteuid().is_root() {
            return Err(CaseError::NotJudged("root, to give a server its own syslog".into()));
        }
        let run = self.folder.join(RUN);
        std::fs::create_dir_all(&run).map_err(CaseError::broken)?;
        let run = std::fs::File::open(run).map_err(CaseError::broken)?;
        let socket = UnixDatagram::bind(socket_path(&run, "syslog")).map_err(CaseError::broken)?;
        socket.set_nonblocking(true).map_err(CaseError::broken)?;
        Ok(socket)
    }

    /// Starts or restarts the server, and waits until it responds. If it exits instead, the error contains
    /// its last output.
    pub async fn start(&self) -> Result<(), String> {
        let config = self.folder.join("server.hcl");
        let run = self.folder.join(RUN);
        let spawned = if run.is_dir() {
            spawn_server_with_run(&self.binary, &config, &self.log, &run)
        } else {
            spawn_server(&self.binary, &config, &self.log)
        };
        *self.process.lock().unwrap() = Some(spawned.map_err(|error| error.to_string())?);
        let listening = wait_until("it answers", LISTENS_WITHIN, POLL_EVERY, || async {
            let ended = self.process.lock().unwrap().as_mut().and_then(ChildProcess::ended);
            if let Some(status) = ended {
                return Ok(Err(format!("it exited with {}: {}", describe(status), self.last_words())));
            }
            match self.client.get("sys/seal-status").await {
                Ok(_) => Ok(Ok(())),
                Err(error) => Err(error.to_string()),
            }
        });
        listening.await.map_err(|error| error.to_string())?
    }

    /// Runs the server where it reaches nothing, until it tries to connect (`true`) or exits without trying.
    pub(super) async fn tries_to_connect(&self) -> Checked<bool> {
        let spawned = spawn_server_without_network(&self.binary, &self.folder.join("server.hcl"), &self.log);
        let mut process = spawned.map_err(|error| {
            CaseError::NotJudged(format!(
                "root or user namespaces, to start a server without a network ({error})"
            ))
        })?;
        let mut attempts = ConnectionAttempts::watch(process.pid()).map_err(CaseError::broken)?;
        let began = Instant::now();
        while began.elapsed() < CONNECTS_WITHIN {
            // In this order, so that an attempt just before the exit counts.
            let ended = process.ended().is_some();
            let tried = attempts.any().map_err(CaseError::broken)?;
            if tried || ended {
                return Ok(tried);
            }
            tokio::time::sleep(POLL_EVERY).await;
        }
        let seconds = CONNECTS_WITHIN.as_secs();
        Err(CaseError::Broken(format!("the server neither tried to connect nor exited within {seconds} s")))
    }

    /// Kills the server.
    pub fn kill(&self) {
        self.process.lock().unwrap().take();
    }

    /// Sends a signal to the server.
    pub fn signal(&self, signal: Signal) -> Checked {
        match self.process.lock().unwrap().as_ref() {
            Some(process) => process.signal(signal).map_err(CaseError::broken),
            None => Err(CaseError::broken("cannot signal a spare server that does not run")),
        }
    }

    /// The process id, while the server runs.
    pub fn pid(&self) -> Option<u32> {
        self.process.lock().unwrap().as_ref().map(ChildProcess::pid)
    }

    /// The last output of the server, which says why it exited.
    pub fn last_words(&self) -> String {
        log_tail(&self.said()).join(" | ")
    }

    /// The one line of output that says why the server exited.
    pub fn gist(&self) -> String {
        exit_reason(&log_tail(&self.said())).unwrap_or("it printed nothing").to_owned()
    }

    /// All output of the server so far.
    pub fn said(&self) -> String {
        std::fs::read_to_string(&self.log).unwrap_or_default()
    }
}
