//! What a balancer's file expects of its host and its network, whichever program reads it.

use crate::site::{CertificatePaths, Pem};
use std::collections::{BTreeMap, BTreeSet};
use vaultquake_input::configcheck::Address;
use vaultquake_model::FileDifference;

/// The group ffdhe2048 of RFC 7919.
pub const DH_PARAMETERS: &str = include_str!("ffdhe2048.txt");

#[derive(Default)]
pub struct Needs {
    /// Where the file is on the host.
    pub path: &'static str,
    pub arguments: Vec<String>,
    pub users: BTreeSet<String>,
    pub folders: Vec<String>,
    /// The files that the program creates.
    pub created: Vec<String>,
    pub error_logs: Vec<String>,
    /// By their paths.
    pub files: BTreeMap<String, String>,
    pub certificates: CertificatePaths,
    /// The backends that can be the cluster's.
    pub backends: Vec<Backend>,
    /// Everything on which it listens.
    pub binds: Vec<Bind>,
    /// The addresses from which it connects.
    pub sources: Vec<String>,
    /// All that it connects to.
    pub peers: Vec<String>,
    pub name_servers: Vec<String>,
    /// The networks that its access rules name.
    pub client_networks: Vec<String>,
    pub differences: Vec<FileDifference>,
    /// Whether it reads something that we do not have, so that a failure proves nothing.
    pub is_incomplete: bool,
    /// What the program reports if it misses something that production may have.
    pub excuses: Vec<String>,
}

#[derive(Default)]
pub struct Backend {
    pub name: String,
    pub servers: Vec<Server>,
    /// The binds that lead to it.
    pub binds: Vec<Bind>,
    /// The host name by which requests are sent to it.
    pub public_name: Option<String>,
    /// The names that it expects in the nodes' certificates.
    pub verified_names: Vec<String>,
    /// If two lead to the nodes, the one with the higher rank gets the requests for the API.
    pub rank: usize,
}

pub struct Server {
    pub label: String,
    pub host: String,
    pub port: Option<u16>,
    /// Whether its name is meant to stand for several hosts.
    pub is_pool: bool,
}

#[derive(Clone, Default)]
pub struct Bind {
    /// `None` stands for every address.
    pub host: Option<String>,
    pub port: u16,
    pub ends_tls: bool,
    pub expects_proxy: bool,
    pub verifies_clients: bool,
}

/// Without a prefix such as `ipv4@`. `None` for a socket in the file system.
pub fn address(text: &str) -> Option<Address> {
    let is_socket =
        ["/", "unix:", "unix@", "abns@", "fd@", "ring@", "quic"].iter().any(|start| text.starts_with(start));
    if is_socket {
        return None;
    }
    let mut address = Address::parse(text.rsplit('@').next()?.trim_start_matches('*'))?;
    address.host.truncate(address.host.trim_end_matches('.').len());
    Some(address)
}

pub fn is_local(host: &str) -> bool {
    let address = Address { scheme: None, host: host.to_owned(), port: None };
    address.is_loopback() || address.is_unspecified()
}

pub fn is_host_name(text: &str) -> bool {
    !text.is_empty() && text.chars().all(|letter| letter.is_ascii_alphanumeric() || "-_.".contains(letter))
}

/// A name that matches a pattern such as `*.example.com` or `vault.`.
pub fn matching_name(pattern: &str) -> Option<String> {
    let name = pattern.split(':').next()?.trim_matches('*').to_lowercase();
    let before = if name.starts_with('.') { "vault" } else { "" };
    let after = if name.ends_with('.') { "example" } else { "" };
    if is_host_name(&name) && name != "_" && !is_local(&name) {
        Some(format!("{before}{name}{after}"))
    } else {
        None
    }
}

impl Server {
    pub fn new(label: &str, text: &str, is_pool: bool) -> Option<Self> {
        address(text).map(|Address { host, port, .. }| Self {
            label: label.to_lowercase(),
            host,
            port,
            is_pool,
        })
    }
}

impl Bind {
    pub fn at(text: &str) -> Option<Self> {
        let at = address(text)?;
        Some(Self {
            port: at.port?,
            host: if at.is_unspecified() { None } else { Some(at.host) },
            ..Self::default()
        })
    }
}

impl Needs {
    pub fn expect(&mut self, path: String, parts: &[Pem]) {
        self.certificates.entry(path).or_default().extend(parts);
    }

    /// For a file whose content only the user has.
    pub fn leave_empty(&mut self, path: String) {
        let done = format!("{path} was empty, because a run has only the balancer's own file.");
        self.differences.push(FileDifference::decisive(done, "what it says"));
        self.files.insert(path, String::new());
        self.is_incomplete = true;
    }
}
