//! The options of the servers, and what supervises, rotates and stores for them.

use crate::rules::{Located, SourceLocation};
use std::path::{Path, PathBuf};
use vaultquake_model::{LogRotation, Span};

#[derive(Clone, Debug, Default, PartialEq)]
pub struct ServerOptions {
    /// The folder of a store on the server's disk.
    pub store: Option<PathBuf>,
    pub max_parallel: Option<u32>,
    pub default_lease_ttl_s: Option<f64>,
    pub max_lease_ttl_s: Option<f64>,
    /// Each node that has a configuration of its own.
    pub nodes: Vec<NodeOptions>,
    /// The options whose values differ between the nodes.
    pub differing: Vec<(String, Vec<SourceLocation>)>,
    /// `None` unless the configuration is that of the user's files.
    pub metrics: Option<Metrics>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct NodeOptions {
    pub id: Option<Located<String>>,
    pub seal: Located<Option<String>>,
    pub storage_location: SourceLocation,
    /// Its `retry_join`, if that names only one other node.
    pub single_join: Option<SourceLocation>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Metrics {
    pub has_stanza: bool,
    pub location: SourceLocation,
    pub retention_s: Option<f64>,
    /// `None` also if the scrape job may undo it.
    pub renaming: Option<Renaming>,
    pub needs_token: bool,
    pub has_cluster_name: bool,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Renaming {
    Prefix,
    /// With the option of the sink that causes it.
    HostName(&'static str),
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Nearness {
    Inside,
    /// In a common folder such as `/opt/vault`.
    Beside,
    Elsewhere,
}

impl ServerOptions {
    pub fn nearness_to_store(&self, path: &Path) -> Nearness {
        let is_common = |parent: &Path| {
            parent.components().count() > 2
                && ["vault", "openbao"].iter().any(|name| parent.ends_with(name))
                && path.starts_with(parent)
        };
        match self.store.as_ref().filter(|store| store.is_absolute()) {
            Some(store) if path.starts_with(store) => Nearness::Inside,
            Some(store) if store.parent().is_some_and(is_common) => Nearness::Beside,
            _ => Nearness::Elsewhere,
        }
    }
}

/// A fact or an option for which the running cluster has another value than the files.
#[derive(Clone, Debug, PartialEq)]
pub struct Disagreement {
    pub name: &'static str,
    pub running: String,
    pub written: String,
    pub locations: Vec<SourceLocation>,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct TokenTtls {
    /// The longest TTL with which a role of any auth method issues tokens that are stored.
    pub longest: Option<Located<Span>>,
    /// The roles whose tokens are stored, and get the server's default TTL.
    pub roles_without: Vec<SourceLocation>,
    /// Whether an auth method has TTLs of its own.
    pub is_tuned: bool,
}

/// The options of a PostgreSQL.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Database {
    /// The options that protect its data in a crash, and are off.
    pub turned_off: Vec<Located<&'static str>>,
    pub max_connections: Option<Located<u32>>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct AuditRotation {
    pub effect: RotationEffect,
    /// Whether it reloads a unit that has no `ExecReload`.
    pub lacks_reload: bool,
    /// Whether the drill follows this one.
    pub is_drilled: bool,
    pub location: SourceLocation,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum RotationEffect {
    Reopens,
    Restarts,
    Other(LogRotation),
}

/// systemd gives up after `burst` starts within `interval`.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct StartLimit {
    pub burst: u32,
    pub interval: Span,
    /// The wait before each new start.
    pub pause: Span,
}

impl StartLimit {
    /// The time after which systemd gives up, if each start fails after `run`.
    pub fn gives_up_after(self, run: Span) -> Option<Span> {
        let total = (self.pause.0 + run.0).checked_mul(self.burst)?;
        if total < self.interval.0 { Some(Span::from_secs(total.as_secs().max(1))) } else { None }
    }
}
