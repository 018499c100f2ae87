//! A node that runs on a host of the sandbox, with the user's own files.

use crate::backend::DataDir;
use crate::backend::licence::{Licence, licence};
use crate::hosts::{Host, Relay, Supervised};
use std::collections::BTreeMap;
use std::io;
use std::net::{SocketAddr, TcpListener};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Arc, Mutex, OnceLock};
use vaultquake_model::{NodeId, Supervisor};

const LICENCE: &str = "/.sandbox/licence";

pub struct HostedNode {
    pub host: Arc<Host>,
    pub(super) supervised: Arc<Supervised>,
    /// What its next start uses.
    pub launch: Mutex<Launch>,
    /// The launch of the old version and that of the new one, if they differ.
    pub by_version: OnceLock<[Launch; 2]>,
    /// Leads from the node's port on this machine to its listener.
    relay: Mutex<Option<Relay>>,
}

#[derive(Clone)]
pub struct Launch {
    /// On the host.
    pub configs: Vec<PathBuf>,
    pub environment: BTreeMap<String, String>,
    /// The host from which Vaultquake's requests come.
    pub client: Arc<Host>,
    pub api: SocketAddr,
    /// Whether the listener expects the header of the PROXY protocol.
    pub expects_proxy: bool,
    /// `None` if the server chooses one.
    pub raft_id: Option<String>,
    /// As `host:port`.
    pub raft_addr: String,
}

impl HostedNode {
    pub fn new(host: Arc<Host>, launch: Launch, supervisor: Supervisor) -> Self {
        let supervised = Supervised::new(host.clone(), supervisor).into();
        Self { host, supervised, launch: launch.into(), by_version: OnceLock::new(), relay: Mutex::default() }
    }

    pub(super) fn raft_peer(&self, store: DataDir) -> DataDir {
        let Launch { raft_id, raft_addr, .. } = self.launch.lock().unwrap().clone();
        let id = raft_id.or_else(|| std::fs::read_to_string(store.node_id_file()).ok());
        DataDir { node: id.map_or(store.node, NodeId), raft_addr, data: store.data }
    }

    pub(super) fn command(&self, binary: &Path, log: &Path) -> io::Result<Command> {
        let Launch { configs, mut environment, .. } = self.launch.lock().unwrap().clone();
        let licence = match licence() {
            Some(Licence::Text(text)) => Some((Licence::TEXT, text)),
            Some(Licence::File(path)) => {
                self.host.files.bind_read_only(&path, LICENCE);
                environment.insert(Licence::FILE.into(), LICENCE.into());
                None
            }
            None => None,
        };
        let mut command = self.host.command(binary, log)?;
        command.arg("server").args(configs.iter().map(|path| format!("-config={}", path.display())));
        command.envs(environment).envs(licence);
        self.supervised.apply_to(&mut command);
        Ok(command)
    }

    pub(super) fn open_port(&self, port: SocketAddr) -> io::Result<()> {
        self.close_port();
        let Launch { client, api, expects_proxy, .. } = self.launch.lock().unwrap().clone();
        *self.relay.lock().unwrap() = Some(Relay::via(TcpListener::bind(port)?, client, api, expects_proxy)?);
        Ok(())
    }

    /// Clients are then refused, as the node itself would refuse them.
    pub(super) fn close_port(&self) {
        self.relay.lock().unwrap().take();
    }
}
