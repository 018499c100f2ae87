//! Operations: what a client requested, by which route, and what it may conclude from the answer.

use super::NodeId;
use serde::{Deserialize, Serialize};
use std::fmt;

/// What one request of the load does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Workload {
    #[serde(rename = "kv2.read")]
    Kv2Read,
    #[serde(rename = "kv2.write")]
    Kv2Write,
    /// A write with `cas` set to the newest version that this client knows.
    #[serde(rename = "kv2.cas")]
    Kv2Cas,
    /// Soft-deletes the newest version, whichever it is.
    #[serde(rename = "kv2.delete")]
    Kv2Delete,
    /// Restores a soft-deleted version; the history's `version` says which.
    #[serde(rename = "kv2.undelete")]
    Kv2Undelete,
    /// Permanently removes a version; the history's `version` says which.
    #[serde(rename = "kv2.destroy")]
    Kv2Destroy,
    /// Reads a secret in a mount of KV version 1, which has no version numbers.
    #[serde(rename = "kv1.read")]
    Kv1Read,
    /// Replaces the value of a secret in a mount of KV version 1.
    #[serde(rename = "kv1.write")]
    Kv1Write,
    #[serde(rename = "approle.login")]
    ApproleLogin,
    /// A tenant asks for its own or another tenant's secrets. The history's `subject` says who asked whom for
    /// what.
    #[serde(rename = "isolation.probe")]
    IsolationProbe,
    /// Requests new database credentials; the history's `subject` names the role and the user.
    #[serde(rename = "database.creds")]
    DatabaseCreds,
    /// Renews the lease of credentials.
    #[serde(rename = "database.renew")]
    DatabaseRenew,
    /// Revokes the lease of credentials.
    #[serde(rename = "database.revoke")]
    DatabaseRevoke,
    /// Revokes every lease of one database role; the history's `subject` names the role.
    #[serde(rename = "database.revoke-prefix")]
    DatabaseRevokePrefix,
    /// In the history, `subject` is the number of the ciphertext that was returned, `digest` the digest of
    /// its plaintext and `version` the version of the key.
    #[serde(rename = "transit.encrypt")]
    TransitEncrypt,
    /// In the history, `subject` is the number of the ciphertext that was sent, and `digest` the digest of
    /// the plaintext that was returned.
    #[serde(rename = "transit.decrypt")]
    TransitDecrypt,
    /// The history's fields are those of an encryption. `digest` belongs to the plaintext of the ciphertext
    /// that was sent.
    #[serde(rename = "transit.rewrap")]
    TransitRewrap,
    /// In the history, `version` is the newest version of the key.
    #[serde(rename = "transit.rotate")]
    TransitRotate,
    /// In the history, `subject` is the serial number of the certificate.
    #[serde(rename = "pki.issue")]
    PkiIssue,
    /// In the history, `subject` is the serial number of the certificate.
    #[serde(rename = "pki.revoke")]
    PkiRevoke,
    /// Runs an external client program once; the history's `subject` names the secret that it gets.
    #[serde(rename = "program")]
    Program,
}

impl Workload {
    pub const ALL: [Workload; 21] = [
        Workload::Kv2Read,
        Workload::Kv2Write,
        Workload::Kv2Cas,
        Workload::Kv2Delete,
        Workload::Kv2Undelete,
        Workload::Kv2Destroy,
        Workload::Kv1Read,
        Workload::Kv1Write,
        Workload::ApproleLogin,
        Workload::IsolationProbe,
        Workload::DatabaseCreds,
        Workload::DatabaseRenew,
        Workload::DatabaseRevoke,
        Workload::DatabaseRevokePrefix,
        Workload::TransitEncrypt,
        Workload::TransitDecrypt,
        Workload::TransitRewrap,
        Workload::TransitRotate,
        Workload::PkiIssue,
        Workload::PkiRevoke,
        Workload::Program,
    ];

    pub fn name(self) -> &'static str {
        match self {
            Workload::Kv2Read => "kv2.read",
            Workload::Kv2Write => "kv2.write",
            Workload::Kv2Cas => "kv2.cas",
            Workload::Kv2Delete => "kv2.delete",
            Workload::Kv2Undelete => "kv2.undelete",
            Workload::Kv2Destroy => "kv2.destroy",
            Workload::Kv1Read => "kv1.read",
            Workload::Kv1Write => "kv1.write",
            Workload::ApproleLogin => "approle.login",
            Workload::IsolationProbe => "isolation.probe",
            Workload::DatabaseCreds => "database.creds",
            Workload::DatabaseRenew => "database.renew",
            Workload::DatabaseRevoke => "database.revoke",
            Workload::DatabaseRevokePrefix => "database.revoke-prefix",
            Workload::TransitEncrypt => "transit.encrypt",
            Workload::TransitDecrypt => "transit.decrypt",
            Workload::TransitRewrap => "transit.rewrap",
            Workload::TransitRotate => "transit.rotate",
            Workload::PkiIssue => "pki.issue",
            Workload::PkiRevoke => "pki.revoke",
            Workload::Program => "program",
        }
    }

    /// Whether it concerns a secret of the KV engine, which has a number.
    pub fn has_key(self) -> bool {
        self.engine() == Some("kv")
    }

    /// The version of the KV engine that it needs; `None` if any will do.
    pub fn kv_version(self) -> Option<u8> {
        match self {
            Workload::Kv1Read | Workload::Kv1Write => Some(1),
            Workload::Kv2Read | Workload::Kv2Write | Workload::Kv2Cas => Some(2),
            Workload::Kv2Delete | Workload::Kv2Undelete | Workload::Kv2Destroy => Some(2),
            // Most of its requests are for metadata and old versions.
            Workload::IsolationProbe => Some(2),
            _ => None,
        }
    }

    /// The request that does the same in a mount of this KV version; `None` if the version has none.
    pub fn in_kv_version(self, version: u8) -> Option<Workload> {
        match (self, version) {
            (Workload::Kv2Read, 1) => Some(Workload::Kv1Read),
            (Workload::Kv2Write, 1) => Some(Workload::Kv1Write),
            (Workload::Kv1Read, 2) => Some(Workload::Kv2Read),
            (Workload::Kv1Write, 2) => Some(Workload::Kv2Write),
            _ => self.kv_version().is_none_or(|needed| needed == version).then_some(self),
        }
    }

    /// Whether it reads the value of a secret of the KV engine.
    pub fn reads_a_secret(self) -> bool {
        matches!(self, Workload::Kv1Read | Workload::Kv2Read)
    }

    /// Whether an acknowledged request returns a ciphertext.
    pub fn makes_a_ciphertext(self) -> bool {
        matches!(self, Workload::TransitEncrypt | Workload::TransitRewrap)
    }

    /// The secret engine that it needs, as a blueprint names it; `None` where every blueprint has what it
    /// needs.
    pub fn engine(self) -> Option<&'static str> {
        match self.name().split('.').next() {
            Some("kv1" | "kv2") => Some("kv"),
            Some("approle" | "isolation" | "program") => None,
            engine => engine,
        }
    }

    /// Whether it needs a database in which the server creates roles.
    pub fn is_of_the_database(self) -> bool {
        matches!(
            self,
            Workload::DatabaseCreds
                | Workload::DatabaseRenew
                | Workload::DatabaseRevoke
                | Workload::DatabaseRevokePrefix
        )
    }

    /// Whether an acknowledged request has stored a value in the KV engine: a new version, or in KV version 1 the
    /// only one.
    pub fn stores_a_version(self) -> bool {
        matches!(self, Workload::Kv1Write | Workload::Kv2Write | Workload::Kv2Cas)
    }

    /// Whether an acknowledged request may have removed a KV version.
    pub fn removes_a_version(self) -> bool {
        matches!(self, Workload::Kv2Delete | Workload::Kv2Destroy)
    }
}

impl fmt::Display for Workload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

/// How a client chooses the node for a request.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Route {
    /// The node last seen active; the last known leader while none is seen.
    Leader,
    /// Each node in turn, whether it runs or not, like a load balancer without health checks.
    Any,
    /// The nodes that were last seen as standbys, in turn.
    Standby,
    /// The nodes that a Kubernetes service would route to by its readiness probe, in turn.
    Healthy,
    Node(NodeId),
    /// A Kubernetes service in front of the nodes, by its name in the attach file. Nobody knows which node answers.
    Service(String),
}

/// Before the name of a service, as in `service:active`.
const SERVICE: &str = "service:";

impl Route {
    /// Whether all requests go to one node at a time.
    pub fn is_one_node(&self) -> bool {
        matches!(self, Route::Leader | Route::Node(_))
    }

    pub fn is_service(&self) -> bool {
        matches!(self, Route::Service(_))
    }
}

impl fmt::Display for Route {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Route::Service(name) = self {
            return f.pad(&format!("{SERVICE}{name}"));
        }
        f.pad(match self {
            Route::Leader => "leader",
            Route::Any => "any",
            Route::Standby => "standby",
            Route::Healthy => "healthy",
            Route::Node(id) => id.as_str(),
            Route::Service(name) => name.as_str(),
        })
    }
}

impl From<&str> for Route {
    fn from(text: &str) -> Self {
        match text {
            "leader" => Route::Leader,
            "any" => Route::Any,
            "standby" => Route::Standby,
            "healthy" => Route::Healthy,
            other => match other.strip_prefix(SERVICE) {
                Some(name) => Route::Service(name.to_owned()),
                None => Route::Node(NodeId::new(other)),
            },
        }
    }
}

impl Serialize for Route {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Route {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(Route::from(String::deserialize(deserializer)?.as_str()))
    }
}

/// What the client may conclude from the answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Outcome {
    /// Acknowledged.
    Ok,
    /// Certainly without effect: the request was never sent, or was rejected.
    Failed,
    /// The request may take effect, or may have done so already: a timeout, a reset after sending, any 5xx.
    Unknown,
}

/// Why an operation was not acknowledged. For `Status`, the operation also has the HTTP status.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ErrorKind {
    ConnectRefused,
    ConnectTimeout,
    /// Any other failure before the request was sent: a reset in the TLS handshake, no route.
    Connect,
    /// The client or the server rejected the TLS handshake, for example because of an expired certificate.
    Tls,
    /// This machine had no socket or port left. This says nothing about the server.
    Exhausted,
    /// The connection broke after the request was sent.
    Reset,
    /// No answer before the deadline.
    Timeout,
    /// An answer with an unexpected status.
    Status,
    /// A standby could not forward the request and answered with a redirect.
    Redirect,
    /// The policy rejected a request that it may reject, such as one for another tenant's secrets. That is
    /// the correct answer.
    Denied,
    /// The secret does not exist.
    NotFound,
    /// The current version is not the expected one.
    CasConflict,
    /// No node fits the route at this moment.
    NoNode,
    /// The answer does not have the documented format.
    Malformed,
    /// The program exited with another code than 0, which is in `status`.
    Exit,
    /// A signal that the harness had not sent ended the program. Its number is in `status`.
    Signal,
    /// The program could not be started. This says nothing about the server.
    Spawn,
}

impl ErrorKind {
    pub fn name(self) -> &'static str {
        match self {
            ErrorKind::ConnectRefused => "connection refused",
            ErrorKind::ConnectTimeout => "connect timeout",
            ErrorKind::Connect => "connect failed",
            ErrorKind::Tls => "TLS handshake refused",
            ErrorKind::Exhausted => "no socket left on this machine",
            ErrorKind::Reset => "connection reset",
            ErrorKind::Timeout => "timeout",
            ErrorKind::Status => "status",
            ErrorKind::Redirect => "redirect to the old leader",
            ErrorKind::Denied => "denied, as it should be",
            ErrorKind::NotFound => "no such secret",
            ErrorKind::CasConflict => "version conflict",
            ErrorKind::NoNode => "no node for the route",
            ErrorKind::Malformed => "malformed answer",
            ErrorKind::Exit => "exit code of the program",
            ErrorKind::Signal => "the program ended by a signal",
            ErrorKind::Spawn => "the program could not be started",
        }
    }
}

/// One line of the history. Times are microseconds on the run's clock.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Operation {
    /// Numbers the operations of a run. Within a load they are in the order of the intended start.
    pub id: u64,
    /// Index into [`super::Scenario::load`]; `None` for the harness's own failover probe.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub load: Option<u16>,
    /// The logical client that sent it. Each client takes part in every load.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub client: Option<u16>,
    pub op: Workload,
    pub route: Route,
    /// The node that it was sent to; `None` when no node fitted the route.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<NodeId>,
    /// When it should have been sent.
    pub due_us: u64,
    /// When it was passed to the HTTP client.
    pub sent_us: u64,
    /// When the answer was complete, or the deadline passed.
    pub done_us: u64,
    pub outcome: Outcome,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<ErrorKind>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub status: Option<u16>,
    /// The number of the secret. No shareable file contains its path.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<u32>,
    /// The version of the secret that was written, read, undeleted or destroyed. KV version 1 has none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<u64>,
    /// The first 16 hex digits of the keyed SHA-256 of the value that was sent or read.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub digest: Option<String>,
    /// For a check-and-set: the version that must be the current one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expected: Option<u64>,
    /// The raft index in the `X-Vault-Index` header of the answer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub index: Option<u64>,
    /// What the operation concerns, where that is not a key: a name or a number that is not secret.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub subject: Option<Box<str>>,
    /// The server's id of the request. Its audit entries have the same id.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub request: Option<Box<str>>,
    /// The time to live of what the server issued, according to the answer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ttl_s: Option<u64>,
    /// The remote runner that sent it, counted from 2. Its times were taken on another clock, so they prove nothing
    /// about the order of events. That is why it has no key, version or digest.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub runner: Option<u8>,
}

impl Operation {
    /// When it should have been sent, on the run's clock.
    pub fn due_ms(&self) -> f64 {
        self.due_us as f64 / 1e3
    }

    /// When it was sent, on the run's clock.
    pub fn sent_ms(&self) -> f64 {
        self.sent_us as f64 / 1e3
    }

    /// When it was answered or given up, on the run's clock.
    pub fn done_ms(&self) -> f64 {
        self.done_us as f64 / 1e3
    }

    /// Counted from the intended start to the answer or the deadline.
    pub fn latency_us(&self) -> u64 {
        self.done_us.saturating_sub(self.due_us)
    }

    pub fn is_ok(&self) -> bool {
        self.outcome == Outcome::Ok
    }
}
