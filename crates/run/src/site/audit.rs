//! Gives the audit devices of a node their folders and receivers.
//!
//! A scenario disturbs and reads the devices of its blueprint. A device of the same kind that the files
//! declare takes the place of each. The others are added: in a file of their own for OpenBao, and through the
//! API for Vault.

use super::config::{NodeConfig, address};
use super::surroundings::Site;
use serde_json::Value;
use std::net::SocketAddr;
use std::os::unix::net::UnixDatagram;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use vaultquake_cluster::backend::node_config::{audit_file, audit_stanza};
use vaultquake_cluster::hosts::{Host, Relay, inside};
use vaultquake_cluster::machine::socket_path;
use vaultquake_cluster::tasks::spawn;
use vaultquake_model::error::Result;
use vaultquake_model::{AuditDevice, AuditKind, Disk, FileDifference, bail};

#[derive(Default)]
pub struct AuditSetup {
    /// The files of the blueprint's devices, on this machine.
    pub files: Vec<PathBuf>,
    /// The stanzas of the devices that the files lack.
    pub added: String,
}

pub struct Audit<'a> {
    pub site: &'a Site,
    pub devices: &'a [AuditDevice],
    pub collector: Option<SocketAddr>,
    /// Vault ignores the stanza `audit`.
    pub is_by_api: bool,
}

impl Audit<'_> {
    /// The folders of all declared files are on the disk that a fault fills.
    pub fn mount(&self, host: &Host, config: &NodeConfig, disk: &Path) -> Result<()> {
        host.files.bind(disk, Disk::Audit.folder());
        let files = self.declared(config).into_iter().filter(|device| device.kind == "file");
        let folders = files.filter_map(|device| Some(inside(device.target).parent()?.to_owned()));
        for (number, folder) in (1..).zip(folders.filter(|folder| !Path::new("/dev").starts_with(folder))) {
            let part = disk.join(format!("device-{number}"));
            std::fs::create_dir(&part)?;
            host.files.bind(&part, folder);
        }
        Ok(())
    }

    /// For the devices that a snapshot brings, as `sys/audit` lists them.
    pub fn provide_stored(&self, host: &Arc<Host>, devices: &Value) -> Result<()> {
        let stored = devices.as_object().into_iter().flatten().filter_map(|(_, device)| {
            Declared::new(device["type"].as_str()?, |key| Some(device["options"][key].as_str()?.to_owned()))
        });
        self.receive(host, &stored.collect::<Vec<_>>())
    }

    fn receive(&self, host: &Arc<Host>, devices: &[Declared]) -> Result<()> {
        for Declared { kind, target, .. } in devices {
            match (kind.as_str(), address(target), self.collector) {
                ("file", ..) => host.files.create_parent(target)?,
                ("syslog", ..) => discard_syslog(host)?,
                ("socket", Some(at), Some(collector)) if at.port.is_some() => {
                    self.site.forward(host, &at, collector)?
                }
                ("socket", Some(at), None) if at.port.is_some() => {
                    self.site.serve(host, &at, |listener| {
                        Ok(Relay::serving(listener, |mut stream| async move {
                            tokio::io::copy(&mut stream, &mut tokio::io::sink()).await.map(drop)
                        })?)
                    })?
                }
                _ => bail!("the sandbox has no receiver for one of its audit devices"),
            }
        }
        Ok(())
    }

    pub fn provide(&self, host: &Arc<Host>, config: &NodeConfig) -> Result<AuditSetup> {
        let mut declared = self.declared(config);
        self.receive(host, &declared)?;
        if let Some((collector, at)) =
            self.collector.and_then(|socket| Some((socket, address(&socket.to_string())?)))
        {
            self.site.forward(host, &at, collector)?;
        }
        let mut setup = AuditSetup::default();
        for device in self.devices {
            let fitting = declared
                .iter()
                .position(|declaration| declaration.is_plain && declaration.kind == device.kind.name());
            let target = fitting.map(|index| declared.remove(index).target).unwrap_or_else(|| {
                let done = format!("A {} audit device of the scenario was added.", device.kind.name());
                self.site
                    .account
                    .note([FileDifference::minor(done, "the options of devices that no stanza declares")]);
                if !self.is_by_api {
                    setup.added.extend(audit_stanza(device, self.collector));
                }
                audit_file(device)
            });
            if device.kind == AuditKind::File {
                setup.files.push(host.files.outside(target));
            }
        }
        Ok(setup)
    }

    fn declared(&self, config: &NodeConfig) -> Vec<Declared> {
        if self.is_by_api {
            return Vec::new();
        }
        config
            .stanzas("audit")
            .into_iter()
            .filter_map(|stanza| {
                Declared::new(&stanza.kind, |key| stanza.body.get("options")?.get(key)?.text())
            })
            .collect()
    }
}

struct Declared {
    kind: String,
    /// Its file or its TCP address.
    target: String,
    /// Whether each line is only JSON.
    is_plain: bool,
}

impl Declared {
    /// `None` if it needs no receiver.
    fn new(kind: &str, option: impl Fn(&str) -> Option<String>) -> Option<Self> {
        let is_tcp = option("socket_type").is_none_or(|kind| kind == "tcp");
        let address = if is_tcp { option("address") } else { None };
        let target = option("file_path").or(option("path")).or(address).unwrap_or_default();
        let is_no_file =
            matches!(target.trim_start_matches("/dev/"), "stdout" | "stderr" | "discard" | "null");
        if is_no_file {
            return None;
        }
        Some(Self { is_plain: option("prefix").is_none(), target, kind: kind.to_owned() })
    }
}

fn discard_syslog(host: &Arc<Host>) -> Result<()> {
    if host.files.outside("/dev/log").exists() {
        return Ok(());
    }
    let folder = std::fs::File::open(host.files.outside("/dev"))?;
    let socket = UnixDatagram::bind(socket_path(&folder, "log"))?;
    socket.set_nonblocking(true)?;
    let socket = tokio::net::UnixDatagram::from_std(socket)?;
    spawn(async move { while socket.recv(&mut [0]).await.is_ok() {} });
    Ok(())
}
