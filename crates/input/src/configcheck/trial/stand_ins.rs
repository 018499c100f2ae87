//! What replaces each value that depends on another service or on the server's machine.

use super::host::{CERTIFICATE, FOLDER, Host, KEY};
use crate::Hcl;
use crate::configcheck::checked::Uncertainty;
use crate::configcheck::options::Section;
use crate::configcheck::stanza::{Config, Setting, Stanza};
use crate::configcheck::syntax;
use serde_json::Value;
use std::path::{Path, PathBuf};

pub const API_ADDR: &str = "https://127.0.1.1:8200";
pub const CLUSTER_ADDR: &str = "https://127.0.1.1:8201";
/// Empty folders of the sandbox.
pub const STORE: &str = "/var/lib";
const HA_STORE: &str = "/var/tmp";

/// Options that are left out, because they make the server contact something. A name that ends with `_` is a
/// beginning.
const OF_SERVICES: &str = "kms entropy cloud initialize reporting kms_library enable_multiseal auto_join \
                           circonus_ stackdriver_ tls_acme_";
const OF_THE_MACHINE: &str = "socket_user socket_group license_path observations";
const FOLDERS: &str = "plugin_directory plugin_tmpdir post_unseal_trace_directory reporting_scan_directory";
const PEM_FILES: &str = "tls_cert_file tls_key_file tls_client_ca_file leader_ca_cert_file \
                         leader_client_cert_file leader_client_key_file";

fn is_among(key: &str, names: &str) -> bool {
    names.split_whitespace().any(|name| name == key || name.ends_with('_') && key.starts_with(name))
}

#[derive(Clone, Debug, PartialEq)]
pub enum Edit {
    Keep,
    /// The key gets a name that no server knows.
    LeaveOut,
    Replace(Value),
}

fn replace(text: impl Into<String>) -> Edit {
    Edit::Replace(Value::String(text.into()))
}

/// A value that every server accepts. `number` is different for each setting.
pub fn neutral(stanza: &Stanza, setting: Setting, number: usize) -> Edit {
    match (stanza.name, setting.key.to_lowercase().as_str()) {
        ("", "api_addr") | ("storage" | "ha_storage", "redirect_addr" | "advertise_addr") => {
            replace(API_ADDR)
        }
        ("" | "storage" | "ha_storage", "cluster_addr") => replace(CLUSTER_ADDR),
        ("storage", "path") => replace(STORE),
        ("ha_storage", "path") => replace(HA_STORE),
        ("storage" | "ha_storage", "performance_multiplier") => replace("1"),
        ("listener", "type") => Edit::Keep,
        ("listener", "tls_disable") => replace("true"),
        ("listener", "address") if stanza.is("unix") => replace(format!("/run/{number}")),
        ("listener", "address") => replace(format!("127.0.0.1:{}", 50_000 + 2 * number)),
        (_, key) if is_among(key, PEM_FILES) => replace(if key.contains("key") { KEY } else { CERTIFICATE }),
        _ => Edit::LeaveOut,
    }
}

pub struct StandIns<'h> {
    host: &'h dyn Host,
    /// The hosts that were replaced. Each has a loopback address of its own.
    hosts: Vec<String>,
    pub shown: Vec<(PathBuf, PathBuf)>,
}

impl<'h> StandIns<'h> {
    pub fn new(host: &'h dyn Host) -> Self {
        Self { host, hosts: Vec::new(), shown: Vec::new() }
    }

    /// What the server gets for a setting, and why its start then does not verify the value.
    pub fn choose(
        &mut self,
        config: &Config,
        stanza: &Stanza,
        setting: Setting,
        number: usize,
    ) -> (Edit, Option<Uncertainty>) {
        let key = setting.key.to_lowercase();
        let neutral = neutral(stanza, setting, number);
        let is_store = key == "path" && stanza.name.ends_with("storage");
        if is_among(&key, OF_SERVICES) {
            return (Edit::LeaveOut, Some(Uncertainty::Service));
        } else if is_among(&key, OF_THE_MACHINE) {
            return (Edit::LeaveOut, Some(Uncertainty::Machine));
        } else if setting.has_template() {
            return (neutral, Some(Uncertainty::Placeholder));
        }
        match (key.as_str(), setting.value) {
            // A slower election would only prolong the trial.
            ("performance_multiplier", _) if matches!(setting.number(), Some(1..=100)) => (neutral, None),
            ("disable_mlock", _) if config.release.is_vault() && setting.flag() != Some(true) => {
                (Edit::Keep, Some(Uncertainty::Machine))
            }
            ("retry_join", _) if stanza.section == Section::Raft => self.joins_in_string(setting),
            (_, Hcl::Scalar(Value::String(text))) if text.is_empty() => {
                if is_store || stanza.name.is_empty() && matches!(&*key, "api_addr" | "cluster_addr") {
                    (neutral, Some(Uncertainty::Environment))
                } else {
                    (Edit::Keep, None)
                }
            }
            (_, Hcl::Scalar(Value::String(text))) => {
                let path = Path::new(text);
                let unless_here =
                    |folder: &Path| (!self.host.has_folder(folder)).then_some(Uncertainty::Path);
                let is_socket = key == "address" && stanza.name == "listener" && stanza.is("unix");
                match (stanza.name, key.as_str()) {
                    _ if is_store => (neutral, unless_here(path)),
                    ("", key) if is_among(key, FOLDERS) => (replace("/tmp"), unless_here(path)),
                    (_, key) if is_socket || matches!(key, "pid_file" | "log_file") => {
                        let uncertainty = if self.host.has_folder(path) {
                            Some(Uncertainty::Path)
                        } else {
                            unless_here(Path::new(".").join(path).parent().unwrap_or(path))
                        };
                        (replace(format!("/run/{number}")), uncertainty)
                    }
                    (_, key) if is_among(key, PEM_FILES) => self.pem_file(stanza, path, neutral),
                    ("listener", "address" | "cluster_address")
                    | ("telemetry", "statsd_address" | "statsite_address" | "dogstatsd_addr") => self
                        .socket_address(
                            text,
                            if stanza.name == "listener" {
                                Uncertainty::Machine
                            } else {
                                Uncertainty::Service
                            },
                        ),
                    ("retry_join", "leader_api_addr") => (replace(self.url(text)), None),
                    _ => (Edit::Keep, None),
                }
            }
            _ => (Edit::Keep, None),
        }
    }

    /// A certificate and its key must match, so a stanza gets either all of its own files or none.
    fn pem_file(&mut self, stanza: &Stanza, path: &Path, neutral: Edit) -> (Edit, Option<Uncertainty>) {
        let is_here = |setting: Setting| {
            setting.text().is_some_and(|path| path.starts_with('/') && self.host.has_file(Path::new(&path)))
        };
        if !stanza.settings().filter(|setting| is_among(&setting.key.to_lowercase(), PEM_FILES)).all(is_here)
        {
            return (neutral, Some(Uncertainty::Path));
        }
        let inside = format!("{FOLDER}/{}.pem", self.shown.len());
        self.shown.push((path.to_owned(), PathBuf::from(&inside)));
        (replace(inside), None)
    }

    /// Only the host is replaced, so that the server judges the rest.
    fn socket_address(&mut self, text: &str, uncertainty: Uncertainty) -> (Edit, Option<Uncertainty>) {
        let is_everywhere = |host: &str| {
            syntax::ip(host).is_some_and(|ip| ip.is_unspecified() || ip.is_ipv4() && ip.is_loopback())
        };
        match syntax::host_and_port(text) {
            Some(("localhost", port)) => (replace(format!("127.0.0.1:{port}")), None),
            Some((host, _)) if is_everywhere(host) => (Edit::Keep, None),
            // `%` precedes the interface of an IPv6 address.
            Some((host, port)) if syntax::is_host(host) || host.contains('%') => {
                (replace(format!("{}:{port}", self.loopback(host))), Some(uncertainty))
            }
            _ => (Edit::Keep, None),
        }
    }

    fn url(&mut self, text: &str) -> String {
        match syntax::url_host(text).filter(|(host, _)| syntax::is_host(host)) {
            Some((host, _)) => text.replacen(&format!("//{host}"), &format!("//{}", self.loopback(host)), 1),
            None => text.to_owned(),
        }
    }

    fn loopback(&mut self, host: &str) -> String {
        let index = self.hosts.iter().position(|known| known == host).unwrap_or_else(|| {
            self.hosts.push(host.to_owned());
            self.hosts.len() - 1
        });
        format!("127.1.{}.{}", index / 250, 1 + index % 250)
    }

    fn joins_in_string(&mut self, setting: Setting) -> (Edit, Option<Uncertainty>) {
        let Some(mut joins) = syntax::joins_in_string(setting) else { return (Edit::Keep, None) };
        for (key, value) in joins.iter_mut().flatten() {
            match (key.as_str(), value.as_str()) {
                ("leader_api_addr", Some(url)) => *value = Value::String(self.url(url)),
                _ => return (Edit::LeaveOut, Some(Uncertainty::Service)),
            }
        }
        (replace(Value::from_iter(joins).to_string()), None)
    }
}
