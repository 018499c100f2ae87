//! The end of the KMS tunnel inside the sandbox: the stanza for its nodes, and the switch.

use super::access_log::{Order, Report};
use super::kms_requests::KmsFailure;
use super::local_kms::LocalKms;
use super::parse_seal_stanza::StaticKey;
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Write};
use std::net::{Ipv4Addr, Shutdown, TcpListener, TcpStream};
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use vaultquake_cluster::machine::socket_path;
use vaultquake_cluster::sandbox::leftovers::KMS_SOCKET;
use vaultquake_model::record::put_whole;
use vaultquake_model::rehearsal::KmsOpening;

/// In the file system of the sandbox, which is in memory.
const STATIC_KEYS: &str = "/run";

/// The seal settings that are passed into the sandbox. Has no `Debug`, because it may hold the key of a
/// static seal.
#[derive(Clone, Serialize, Deserialize)]
pub struct SealPlan(pub(super) Reach);

#[derive(Clone, Serialize, Deserialize)]
pub(super) enum Reach {
    Relay { seal: String, address: String, address_option: String, options: Vec<(String, String)> },
    Static(Vec<StaticKey>),
    Local(LocalKms),
}

impl From<LocalKms> for SealPlan {
    fn from(kms: LocalKms) -> Self {
        Self(Reach::Local(kms))
    }
}

/// The seal with which the nodes of a copy unseal themselves.
pub struct CopySeal {
    stanza: String,
    /// `None` for a seal without a KMS.
    switch: Option<Arc<Switch>>,
}

struct Switch {
    seal: String,
    address: String,
    control: Mutex<Control>,
}

struct Control {
    relay: BufReader<UnixStream>,
    holders: usize,
    last: Report,
}

/// Keeps the tunnel open until shortly after it is dropped. There may be several at a time.
#[derive(Default)]
#[must_use = "the opening closes when this is dropped"]
pub struct KmsOpen(Option<Arc<Switch>>);

impl CopySeal {
    /// To be called once the sandbox's root file system is set up, before any server runs. `folder` is where
    /// the relay listens.
    pub fn set_up(plan: SealPlan, folder: &Path) -> io::Result<Self> {
        match plan.0 {
            Reach::Local(kms) => Ok(Self { stanza: stanza("transit", &kms.serve()?), switch: None }),
            Reach::Static(keys) => {
                let mut options = Vec::new();
                for StaticKey { role, id, key } in keys {
                    let file = Path::new(STATIC_KEYS).join(format!("{role}-seal.key"));
                    put_whole(&file, &key, 0o600)?;
                    options.push((format!("{role}_key_id"), id));
                    options.push((format!("{role}_key"), format!("file://{}", file.display())));
                }
                Ok(Self { stanza: stanza("static", &options), switch: None })
            }
            Reach::Relay { seal, address, address_option, mut options } => {
                let folder = File::open(folder)?;
                let relay = BufReader::new(UnixStream::connect(socket_in(&folder))?);
                let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
                options.push((address_option, format!("http://{}", listener.local_addr()?)));
                std::thread::Builder::new()
                    .name("opening".into())
                    .spawn(move || forward(&listener, &folder))?;
                let control = Mutex::new(Control { relay, holders: 0, last: Report::default() });
                Ok(Self {
                    stanza: stanza(&seal, &options),
                    switch: Some(Arc::new(Switch { seal, address, control })),
                })
            }
        }
    }

    /// For the configuration of each node. It contains nothing that is of use outside this sandbox.
    pub fn stanza(&self) -> &str {
        &self.stanza
    }

    pub fn open(&self) -> KmsOpen {
        if let Some(switch) = &self.switch {
            let mut control = switch.control.lock().unwrap();
            control.holders += 1;
            control.order(Order::Open);
        }
        KmsOpen(self.switch.clone())
    }

    /// Nothing opens it afterwards.
    pub fn close_for_good(&self) {
        self.order(Order::CloseForGood);
    }

    /// Whether it is closed, or about to close.
    pub fn is_closed(&self) -> bool {
        self.order(Order::Report).is_some_and(|report| !report.stays_open)
    }

    /// The last failure of the KMS, unless the same operation has succeeded since.
    pub fn failure(&self) -> Option<KmsFailure> {
        self.order(Order::Report)?.failure
    }

    /// What went through it so far; `None` for a seal without a KMS.
    pub fn opening(&self) -> Option<KmsOpening> {
        let switch = self.switch.as_ref()?;
        let Report { open_ms, requests, .. } = self.order(Order::Report)?;
        Some(KmsOpening { seal: switch.seal.clone(), address: switch.address.clone(), open_ms, requests })
    }

    fn order(&self, order: Order) -> Option<Report> {
        Some(self.switch.as_ref()?.control.lock().unwrap().order(order))
    }
}

impl Control {
    /// Blocks, but the relay responds from its memory.
    fn order(&mut self, order: Order) -> Report {
        let mut line = String::new();
        let sent = self.relay.get_mut().write_all(format!("{}\n", json!(order)).as_bytes());
        match sent
            .and_then(|()| self.relay.read_line(&mut line))
            .and_then(|_| Ok(serde_json::from_str(&line)?))
        {
            Ok(report) => self.last = report,
            // Without the relay nothing passes.
            Err(_) => self.last.stays_open = false,
        }
        self.last.clone()
    }
}

impl Drop for KmsOpen {
    fn drop(&mut self) {
        let Some(Ok(mut control)) = self.0.as_ref().map(|switch| switch.control.lock()) else { return };
        control.holders -= 1;
        if control.holders == 0 {
            control.order(Order::Close);
        }
    }
}

fn stanza(kind: &str, options: &[(String, String)]) -> String {
    let lines: String =
        options.iter().map(|(name, value)| format!("  {name} = {}\n", json!(value))).collect();
    format!("seal \"{kind}\" {{\n{lines}}}\n")
}

/// Seals cannot use a Unix socket themselves. Threads, because the sandbox has one runtime after the other.
fn forward(listener: &TcpListener, folder: &File) {
    for node in listener.incoming().flatten() {
        if let Ok(relay) = UnixStream::connect(socket_in(folder)) {
            std::thread::spawn(move || join(&node, &relay));
        }
    }
}

fn join(mut node: &TcpStream, mut relay: &UnixStream) {
    std::thread::scope(|scope| {
        scope.spawn(move || {
            let _ = io::copy(&mut node, &mut relay);
            let _ = relay.shutdown(Shutdown::Write);
        });
        let _ = io::copy(&mut relay, &mut node);
        let _ = node.shutdown(Shutdown::Both);
    });
}

pub(super) fn socket_in(folder: &File) -> PathBuf {
    socket_path(folder, KMS_SOCKET)
}
