//! A documented deployment: topology, seal, TLS, engines, policies, auth, audit, objectives.

use crate::names::names;
use crate::{AlertRule, Objective, Span};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Blueprint {
    pub name: String,
    pub summary: String,
    /// The document that it follows.
    pub source: String,
    pub nodes: u8,
    pub seal: Seal,
    pub tls: Tls,
    pub audit: Vec<AuditDevice>,
    /// How many tenants are created, each with its own paths, policy and AppRole role.
    pub tenants: u16,
    pub mounts: Vec<Mount>,
    pub policies: Vec<Policy>,
    pub approle: AppRole,
    pub objectives: Vec<Objective>,
    /// The alerts that a monitoring system must have.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub alerts: Vec<AlertRule>,
    /// For the projected month: how often a failure like the tested one is assumed to happen.
    pub assumed_failures_per_month: f64,
    /// Known deviations from the document, printed in every report.
    pub deviations: Vec<Deviation>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Seal {
    pub kind: SealKind,
    pub shares: u8,
    pub threshold: u8,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum SealKind {
    /// People unseal each node with key shares.
    Shamir,
    /// The transit engine of another server keeps the key, and nodes unseal themselves.
    Transit,
    /// AWS KMS, or a program with its API, keeps the key, and nodes unseal themselves.
    AwsKms,
    /// The key is in a file beside the server, and nodes unseal themselves.
    Static,
}

impl SealKind {
    names!(Shamir = "shamir", Transit = "transit", AwsKms = "awskms", Static = "static");

    /// Whether a node unseals itself after a start. The keys from the initialisation are then recovery keys,
    /// which cannot unseal a node.
    pub fn opens_itself(self) -> bool {
        self != SealKind::Shamir
    }

    /// `None` for the original seal.
    pub fn of_target(target: crate::TargetSeal) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.name() == target.name())
    }

    /// Whether a KMS keeps the key. A KMS can be unavailable.
    pub fn has_a_kms(self) -> bool {
        matches!(self, SealKind::Transit | SealKind::AwsKms)
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Tls {
    pub enabled: bool,
    /// The oldest version accepted: `tls12` or `tls13`, as the server's configuration spells it.
    pub min_version: String,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct AuditDevice {
    pub kind: AuditKind,
    pub name: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum AuditKind {
    /// A file beside each node.
    File,
    /// A TCP connection from each node to a collector that the run starts.
    Socket,
}

impl AuditKind {
    names!(
        /// The server's name for this kind.
        File = "file",
        Socket = "socket"
    );
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Mount {
    pub path: String,
    /// The engine is mounted, but nothing is set up in it. The settings in `engine` have no meaning then.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub empty: bool,
    #[serde(flatten)]
    pub engine: Engine,
}

/// A secret engine and what is set up in it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "engine", rename_all = "lowercase")]
pub enum Engine {
    Kv(Kv),
    Transit {
        /// The single key that all clients encrypt with.
        key: String,
    },
    Pki(Pki),
    Database(DatabaseEngine),
}

impl Blueprint {
    /// The audit devices whose entries can be read after the run.
    pub fn audit_files(&self) -> impl Iterator<Item = &AuditDevice> {
        self.audit.iter().filter(|device| device.kind == AuditKind::File)
    }

    /// Whether audit entries are sent to a collector.
    pub fn has_collector(&self) -> bool {
        self.audit.iter().any(|device| device.kind == AuditKind::Socket)
    }

    /// The path and the engine of the first mount that `fits` accepts and that has something set up.
    pub fn mount<'b, T>(&'b self, fits: impl Fn(&'b Engine) -> Option<T>) -> Option<(&'b str, T)> {
        self.in_use().find_map(|mount| Some((mount.path.as_str(), fits(&mount.engine)?)))
    }

    /// The mounts that a load can use.
    pub fn in_use(&self) -> impl Iterator<Item = &Mount> {
        self.mounts.iter().filter(|mount| !mount.empty)
    }

    /// The KV engine of the load's secrets and the path of its mount. Only the first mount is used.
    pub fn kv(&self) -> Option<(&str, &Kv)> {
        self.mount(|engine| match engine {
            Engine::Kv(kv) => Some(kv),
            _ => None,
        })
    }

    /// The database engine and the path of its mount.
    pub fn database(&self) -> Option<(&str, &DatabaseEngine)> {
        self.mount(|engine| match engine {
            Engine::Database(database) => Some(database),
            _ => None,
        })
    }
}

impl Engine {
    /// The server's name for the engine.
    pub fn name(&self) -> &'static str {
        match self {
            Engine::Kv(_) => "kv",
            Engine::Transit { .. } => "transit",
            Engine::Pki(_) => "pki",
            Engine::Database(_) => "database",
        }
    }
}

/// Secrets, and the folders of the load's secrets.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Kv {
    /// 2 keeps the last versions of a secret and numbers them. 1 keeps only its newest value.
    pub version: u8,
    /// Folders below the mount for the load's secrets, used in turn. `{tenant_id}` is replaced. Never empty.
    #[serde(default = "Kv::folders_by_default")]
    pub folders: Vec<String>,
    #[serde(default)]
    pub writer: Writer,
}

impl Kv {
    /// One folder per tenant.
    pub fn folders_by_default() -> Vec<String> {
        vec!["tenants/{tenant_id}/exchanges".to_owned()]
    }
}

/// Whose token writes the secrets.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Writer {
    /// Each tenant writes its own secrets.
    #[default]
    Tenant,
    /// Tenants only read; an operator writes.
    Operator,
}

/// The engine's own certificate authority, and a role that issues certificates for one name.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Pki {
    pub ca_name: String,
    pub ca_ttl: Span,
    pub role: String,
    /// The single name that certificates are issued for.
    pub domain: String,
    /// The validity of a certificate for which no shorter time is requested.
    pub ttl: Span,
    pub max_ttl: Span,
}

/// Database credentials: the server creates them on request and drops them when their lease ends.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct DatabaseEngine {
    /// The server's name for the connection.
    pub connection: String,
    /// How long credentials live unless they are renewed.
    pub default_ttl: Span,
    pub max_ttl: Span,
    pub roles: Vec<DatabaseRole>,
}

/// The rights of one kind of credentials.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct DatabaseRole {
    pub name: String,
    /// The text between `GRANT` and `TO`. Without it the credentials can only log in.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub grants: Option<String>,
}

/// A policy; one per tenant when its name contains `{tenant_id}`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Policy {
    pub name: String,
    /// HCL, in which `{tenant_id}` is replaced.
    pub rules: String,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct AppRole {
    pub mount: String,
    /// One role per tenant when it contains `{tenant_id}`.
    pub role: String,
    pub policies: Vec<String>,
    pub token_ttl: Span,
    pub token_max_ttl: Option<Span>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Deviation {
    pub documented: String,
    pub tested: String,
    pub why: String,
}
