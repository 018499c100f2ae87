//! A cluster that already runs: where it is, how to reach it, and what Vaultquake may do to it.

use crate::NodeId;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt;
use std::path::{Path, PathBuf};

/// The value of a header. It may be a secret, so `Debug` does not print it.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct HeaderText(pub String);

impl fmt::Debug for HeaderText {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("HeaderText(…)")
    }
}

/// Among the `overrides` of a run that accepted every certificate. Reports show it with the verdict.
pub const TLS_NOT_VERIFIED: &str = "TLS certificates are NOT verified (VAULT_SKIP_VERIFY or \
                                    tls_skip_verify): any server could get the token, and a wrong or \
                                    expired certificate goes unnoticed";

/// What the user has described the cluster with. A way out in a message has to name that.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AttachSource {
    File,
    /// The options of `--backend kubernetes`, from which a file is made that the user never sees.
    Flags,
}

impl AttachSource {
    pub fn pick<T>(self, of_file: T, of_flags: T) -> T {
        match self {
            Self::File => of_file,
            Self::Flags => of_flags,
        }
    }
}

/// The content of an attach file, with resolved paths. It serialises to the format of the attach file.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct AttachFile {
    pub nodes: Vec<AttachNode>,
    /// Services in front of the nodes, for loads that go through them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub services: Vec<AttachService>,
    /// Shell commands that start remote runners, which share the reads.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub runners: Vec<String>,
    /// The current addresses of nodes that move, in the format of `/etc/hosts`. Some other program keeps them
    /// up to date.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub addresses: Option<PathBuf>,
    /// Always present when a node's address is https, unless certificates are not verified.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ca_cert: Option<PathBuf>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub client_cert: Option<PathBuf>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub client_key: Option<PathBuf>,
    /// The name that the nodes' certificates are for, where it differs from the host in their addresses.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tls_server_name: Option<String>,
    /// The namespace in which Vaultquake creates and uses everything; `None` for the root namespace.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub namespace: Option<String>,
    /// Sent with every request, for a proxy in front of the nodes.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub headers: BTreeMap<String, HeaderText>,
    /// Accept every certificate.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub tls_skip_verify: bool,
    /// Connect through the proxies that the environment names.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub use_proxy: bool,
    /// See [`AttachSource::Flags`]. Only the records of a run have this key.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub from_flags: bool,
    /// The file contains a token and nothing else.
    pub token_file: PathBuf,
    /// The token itself, if it came from the environment. Then there is no file with it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub token: Option<HeaderText>,
    /// One unseal key per line, or the output of `operator init`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unseal_keys_file: Option<PathBuf>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub postgres: Option<AttachPostgres>,
    /// A folder to which every node writes and from which this machine reads. Vaultquake creates an audit
    /// device that writes its file there.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub audit_dir: Option<PathBuf>,
    /// The `cluster_id` of the one cluster that may be harmed. Without it nothing destructive is done.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub disposable: Option<String>,
    /// Whether an upgrade may turn Vault into OpenBao. Once that has led, only a snapshot leads back.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub allow_move: bool,
}

impl AttachFile {
    /// The most runners of a run, its own included. It has to record the requests of all of them.
    pub const RUNNERS_MAX: u8 = 32;

    pub fn source(&self) -> AttachSource {
        if self.from_flags { AttachSource::Flags } else { AttachSource::File }
    }

    /// Resolves every relative path against `folder`.
    pub fn absolute_from(mut self, folder: &Path) -> Self {
        let nodes = self.nodes.iter_mut();
        let of_nodes =
            nodes.flat_map(|node| [&mut node.audit_file, &mut node.log_file, &mut node.data_dir]).flatten();
        let optional = [&mut self.ca_cert, &mut self.client_cert, &mut self.client_key, &mut self.audit_dir];
        let more = [&mut self.unseal_keys_file, &mut self.addresses];
        let optional = optional.into_iter().chain(more).flatten();
        let password = self.postgres.as_mut().map(|postgres| &mut postgres.password_file);
        for path in of_nodes.chain(optional).chain(password).chain([&mut self.token_file]) {
            // `join` leaves an absolute path unchanged.
            *path = folder.join(&path);
        }
        self
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct AttachNode {
    pub id: NodeId,
    /// Scheme, host and port, without a path.
    pub api_addr: String,
    /// The name that this node's certificate is for, where it differs from the other nodes'.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tls_server_name: Option<String>,
    /// Shell commands, by their effect on the node. Any of them may be missing.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub hooks: BTreeMap<HookName, String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub audit_file: Option<PathBuf>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub log_file: Option<PathBuf>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub data_dir: Option<PathBuf>,
}

/// A service in front of the nodes, such as one of Kubernetes. Nobody knows which node responds.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct AttachService {
    pub id: String,
    /// Scheme, host and port, without a path.
    pub api_addr: String,
}

/// A database in which the server may create roles. The URLs contain no password.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct AttachPostgres {
    /// The address for Vaultquake.
    pub url: String,
    /// The address for the server under test.
    pub server_url: String,
    pub password_file: PathBuf,
}

/// The effect of a hook on its node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum HookName {
    Kill,
    Stop,
    Start,
    Pause,
    Resume,
    Isolate,
    HealIsolate,
    ShiftClock,
    HealClock,
    Upgrade,
    /// Asks Kubernetes to evict the pod.
    Evict,
    /// Evicts all pods of the pod's host, and lets none start there until `heal-drain`.
    Drain,
    HealDrain,
    /// Ends the host of the node, as if its power were cut.
    LoseHost,
    HealHost,
    /// Deletes the pod with its volume. Another pod starts with an empty one.
    LoseVolume,
    /// Reaches the host of the node and changes nothing. Only ready-made hooks have it.
    Reach,
    /// Runs the pods of clients next to the node, until its input ends. Only the ready-made hooks for
    /// Kubernetes have it.
    RunApplications,
}

impl HookName {
    pub fn name(self) -> &'static str {
        match self {
            HookName::Kill => "kill",
            HookName::Stop => "stop",
            HookName::Start => "start",
            HookName::Pause => "pause",
            HookName::Resume => "resume",
            HookName::Isolate => "isolate",
            HookName::HealIsolate => "heal-isolate",
            HookName::ShiftClock => "shift-clock",
            HookName::HealClock => "heal-clock",
            HookName::Upgrade => "upgrade",
            HookName::Evict => "evict",
            HookName::Drain => "drain",
            HookName::HealDrain => "heal-drain",
            HookName::LoseHost => "lose-host",
            HookName::HealHost => "heal-host",
            HookName::LoseVolume => "lose-volume",
            HookName::Reach => "reach",
            HookName::RunApplications => "run-applications",
        }
    }

    pub fn heals(self) -> bool {
        use HookName::{HealClock, HealDrain, HealHost, HealIsolate, Resume, Start};
        matches!(self, Start | Resume | HealIsolate | HealClock | HealDrain | HealHost)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_relative_path_becomes_absolute() {
        let text = r#"{"nodes": [{"id": "n1", "api_addr": "http://h:1", "audit_file": "a", "log_file": "l",
            "data_dir": "/d"}], "ca_cert": "ca", "client_cert": "cc", "client_key": "ck", "token_file": "t",
            "unseal_keys_file": "u", "postgres": {"url": "", "server_url": "", "password_file": "p"}}"#;
        let file = serde_json::from_str::<AttachFile>(text).unwrap().absolute_from(Path::new("/from"));
        let json = serde_json::to_value(&file).unwrap();
        let node = &json["nodes"][0];
        assert_eq!((&node["audit_file"], &node["log_file"]), (&"/from/a".into(), &"/from/l".into()));
        assert_eq!(node["data_dir"], "/d");
        for (field, path) in [("ca_cert", "ca"), ("client_cert", "cc"), ("client_key", "ck")] {
            assert_eq!(json[field], format!("/from/{path}"));
        }
        assert_eq!((&json["token_file"], &json["unseal_keys_file"]), (&"/from/t".into(), &"/from/u".into()));
        assert_eq!(json["postgres"]["password_file"], "/from/p");
    }
}
