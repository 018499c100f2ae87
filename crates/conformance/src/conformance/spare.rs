//! Standalone servers: one node with plain HTTP on loopback, which ends with its case. They are for tests that
//! would disturb a shared cluster, such as sealing, restoring or initialising.

use super::{Checked, Lab, Stop};
use crate::cluster::Node;
use crate::cluster::node_config::MLOCK;
use crate::cluster::process::{spawn_server, spawn_server_with_run};
use crate::machine::ports::{self, ReservedPort};
use crate::machine::{ChildProcess, describe};
use crate::model::{NodeId, gist, last_words};
use crate::record::put_whole;
use crate::vault::{Client, Endpoint, wait_until};
use rustix::process::Signal;
use std::collections::HashMap;
use std::os::unix::net::UnixDatagram;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;
use tokio::sync::OnceCell;

const LISTENS_WITHIN: Duration = Duration::from_secs(20);
const ASK_EVERY: Duration = Duration::from_millis(20);

pub(super) struct SpareServers {
    /// Absent if only an image or an address is known.
    binary: Option<PathBuf>,
    folder: PathBuf,
    logs: PathBuf,
    count: AtomicUsize,
    running: Mutex<Vec<Weak<Mutex<Option<ChildProcess>>>>>,
    /// Servers that several cases share, by name.
    common: Mutex<HashMap<&'static str, Common>>,
}

/// Servers that several cases share, with their root token. The first case that needs them starts them.
type Common = Arc<OnceCell<Checked<(Vec<Spare>, String)>>>;

/// The errors of servers that do not know a storage or a seal.
const UNKNOWN: [&str; 5] = [
    "unknown storage type",
    "Unknown storage type",
    "unknown wrapper",
    "unknown seal type",
    "Unknown KMS type",
];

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
pub struct Spare {
    pub endpoint: Endpoint,
    /// The folder with its data, configuration and audit files.
    pub folder: PathBuf,
    pub log: PathBuf,
    process: Arc<Mutex<Option<ChildProcess>>>,
    binary: PathBuf,
    client: Client,
    name: String,
    _ports: Arc<Vec<ReservedPort>>,
}

impl SpareServers {
    pub fn new(binary: Option<PathBuf>, folder: PathBuf, logs: PathBuf) -> Self {
        Self {
            binary,
            folder,
            logs,
            count: AtomicUsize::new(0),
            running: Mutex::default(),
            common: Mutex::default(),
        }
    }

    /// The server's program, which is also its command line client.
    pub fn binary(&self) -> Checked<&Path> {
        self.binary.as_deref().ok_or_else(|| Stop::NotJudged("the server's binary on this machine".into()))
    }

    fn prepare(&self, config: &SpareConfig) -> Checked<Spare> {
        let binary = self.binary()?.to_owned();
        let name = format!("spare-{}", self.count.fetch_add(1, Ordering::Relaxed));
        let folder = self.folder.join(&name);
        std::fs::create_dir_all(folder.join("data")).map_err(Stop::broken)?;
        let ports = ports::reserve(2).map_err(Stop::broken)?;
        let (api, cluster) = (ports[0].port(), ports[1].port());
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
        put_whole(&folder.join("server.hcl"), text.as_bytes(), 0o600).map_err(Stop::broken)?;
        let endpoint = Endpoint::new(&format!("http://127.0.0.1:{api}"), None).map_err(Stop::broken)?;
        let client = Client::new(&endpoint)?;
        let process = Arc::new(Mutex::new(None));
        self.running.lock().unwrap().push(Arc::downgrade(&process));
        let log = self.logs.join(format!("{name}.log"));
        Ok(Spare { endpoint, folder, log, process, binary, client, name, _ports: Arc::new(ports) })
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

impl Spare {
    /// Gives the server its own syslog socket, from its next start on, and returns the receiving end.
    pub fn syslog(&self) -> Checked<UnixDatagram> {
        if !rustix::process::geteuid().is_root() {
            return Err(Stop::NotJudged("root, to give a server its own syslog".into()));
        }
        let run = self.folder.join(RUN);
        std::fs::create_dir_all(&run).map_err(Stop::broken)?;
        let socket = UnixDatagram::bind(run.join("syslog")).map_err(Stop::broken)?;
        socket.set_nonblocking(true).map_err(Stop::broken)?;
        Ok(socket)
    }

    /// Starts or restarts the server, and waits until it responds. If it exits instead, the error contains its
    /// last output.
    pub async fn start(&self) -> Result<(), String> {
        let config = self.folder.join("server.hcl");
        let run = self.folder.join(RUN);
        let spawned = match run.is_dir() {
            true => spawn_server_with_run(&self.binary, &config, &self.log, &run),
            false => spawn_server(&self.binary, &config, &self.log),
        };
        *self.process.lock().unwrap() = Some(spawned.map_err(|error| error.to_string())?);
        let listening = wait_until("it answers", LISTENS_WITHIN, ASK_EVERY, || async {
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

    /// Kills the server.
    pub fn kill(&self) {
        self.process.lock().unwrap().take();
    }

    /// Sends a signal to the server.
    pub fn signal(&self, signal: Signal) -> Checked {
        match self.process.lock().unwrap().as_ref() {
            Some(process) => process.signal(signal).map_err(Stop::broken),
            None => Err(Stop::broken("cannot signal a spare server that does not run")),
        }
    }

    /// The process id, while the server runs.
    pub fn pid(&self) -> Option<u32> {
        self.process.lock().unwrap().as_ref().map(ChildProcess::pid)
    }

    /// The last output of the server, which says why it exited.
    pub fn last_words(&self) -> String {
        last_words(&self.said()).join(" | ")
    }

    /// The one line of output that says why the server exited.
    pub fn gist(&self) -> String {
        gist(&last_words(&self.said())).unwrap_or("it printed nothing").to_owned()
    }

    /// Replaced by [`Spare::gist`].
    #[deprecated = "use `gist`"]
    pub fn last_line(&self) -> String {
        self.gist()
    }

    /// All output of the server so far.
    pub fn said(&self) -> String {
        std::fs::read_to_string(&self.log).unwrap_or_default()
    }

    /// Access to the server. `token` may be empty.
    pub(super) fn lab(&self, lab: &Lab, token: &str) -> Lab {
        let node = Node { id: NodeId::new(self.name.as_str()), endpoint: self.endpoint.clone() };
        lab.at(node, self.client.clone(), token, "spare ")
    }
}

impl Lab {
    /// Starts a server for this case. It is not initialised.
    pub async fn spare(&self, config: SpareConfig) -> Checked<Spare> {
        let spare = self.subject.spares.prepare(&config)?;
        spare.start().await.map_err(Stop::Broken)?;
        Ok(spare)
    }

    /// Like `spare`, for a configuration that only some servers know. On others the case is not applicable,
    /// and the server's error is the reason.
    pub async fn spare_if_known(&self, config: SpareConfig) -> Checked<Spare> {
        let spare = self.subject.spares.prepare(&config)?;
        match spare.start().await {
            Ok(()) => Ok(spare),
            Err(_) if UNKNOWN.iter().any(|words| spare.said().contains(words)) => {
                Err(Stop::NotApplicable(spare.gist()))
            }
            Err(why) => Err(Stop::Broken(why)),
        }
    }

    /// Starts a server with this seal, and returns its output. The case is not applicable if the server does
    /// not know the seal.
    pub async fn knows(&self, seal: &str) -> Checked<String> {
        let spare = self.subject.spares.prepare(&SpareConfig::new(Storage::Memory).with(seal))?;
        // The server may exit because it cannot reach the key's system. That does not matter here.
        let _ = spare.start().await;
        match UNKNOWN.iter().any(|words| spare.said().contains(words)) {
            true => Err(Stop::NotApplicable(spare.gist())),
            false => Ok(spare.said()),
        }
    }

    /// Like `spare`, but does not start the server, for configurations that it may refuse.
    pub fn prepare_spare(&self, config: SpareConfig) -> Checked<Spare> {
        self.subject.spares.prepare(&config)
    }

    /// Access to a standalone server, without a token.
    pub fn of(&self, spare: &Spare) -> Lab {
        spare.lab(self, "")
    }

    /// Initialises and unseals a standalone server with one key, waits until it is active, and returns access with
    /// its root token.
    pub async fn opened(&self, spare: &Spare) -> Checked<Lab> {
        let keyed = self.keyed(spare, 1, 1).await?;
        keyed.open().await
    }

    /// Access to a server that several cases share, because none of them disturbs it. The first case that
    /// needs it starts it.
    pub async fn common(&self, name: &'static str, config: SpareConfig) -> Checked<(Spare, Lab)> {
        let start = async {
            let spare = self.spare(config).await?;
            let keyed = self.keyed(&spare, 1, 1).await?;
            keyed.open().await?;
            Ok((vec![spare], keyed.root_token))
        };
        let (spares, token) = self.common_of(name, start).await?;
        let lab = spares[0].lab(self, &token);
        Ok((spares[0].clone(), lab))
    }

    /// Like `common`, for servers that need their own way to start.
    pub async fn common_of(
        &self,
        name: &'static str,
        start: impl Future<Output = Checked<(Vec<Spare>, String)>>,
    ) -> Checked<(Vec<Spare>, String)> {
        let cell = self.subject.spares.common.lock().unwrap().entry(name).or_default().clone();
        cell.get_or_init(|| start).await.clone()
    }
}
