//! Operations: what a client requested, and what it may conclude from the response.

use crate::{NodeId, Route, Workload};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// What the client may conclude from the response.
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
    /// No response before the deadline.
    Timeout,
    /// A response with an unexpected status.
    Status,
    /// A standby could not forward the request and responded with a redirect.
    Redirect,
    /// The policy rejected a request that it may reject, such as one for another tenant's secrets. That is
    /// the correct response.
    Denied,
    /// The secret does not exist.
    NotFound,
    /// The current version is not the expected one.
    CasConflict,
    /// No node fits the route at this moment.
    NoNode,
    /// The response does not have the documented format.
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
            ErrorKind::Exhausted => "no socket left on this machine, or its proxy failed",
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

/// Why a request waited for a connection until its deadline, and was never sent. Its error is
/// `ConnectTimeout`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CutOff {
    /// The node responded to none of the requests that it had.
    NodeSilent,
    /// The node responded, but too slowly for the connections that the load may use.
    AllInUse,
}

impl CutOff {
    /// The `subject` of the operation.
    pub fn name(self) -> &'static str {
        match self {
            CutOff::NodeSilent => "connection limit: node silent",
            CutOff::AllInUse => "connection limit: all in use",
        }
    }

    /// The time between the requests to a node that is silent. The end of an outage can be noticed that much
    /// too late.
    pub fn trial_gap(silence: Duration) -> Duration {
        (silence / 50).clamp(Duration::from_millis(100), Duration::from_secs(1))
    }
}

/// One line of the history. Times are microseconds on the run's clock.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Operation {
    /// Numbers the operations of a run. Within a load they are in the order of the intended start.
    pub id: u64,
    /// Index into [`crate::Scenario::load`]; `None` for the harness's own failover probe.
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
    /// When the response was complete, or the deadline passed.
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
    /// The raft index in the `X-Vault-Index` header of the response.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub index: Option<u64>,
    /// What the operation concerns, where that is not a key: a name or a number that is not secret.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub subject: Option<Box<str>>,
    /// The server's id of the request. Its audit entries have the same id.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub request: Option<Box<str>>,
    /// The time to live of what the server issued, according to the response.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ttl_s: Option<u64>,
    /// The remote runner that sent it, counted from 2. Its times were taken on another clock, so they prove
    /// nothing about the order of events.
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

    /// Counted from the intended start to the response or the deadline.
    pub fn latency_us(&self) -> u64 {
        self.done_us.saturating_sub(self.due_us)
    }

    pub fn is_ok(&self) -> bool {
        self.outcome == Outcome::Ok
    }

    pub fn is_refused_by_quota(&self) -> bool {
        self.status == Some(429)
    }

    pub fn cut_off(&self) -> Option<CutOff> {
        let subject = self.subject.as_deref()?;
        [CutOff::NodeSilent, CutOff::AllInUse].into_iter().find(|cut_off| cut_off.name() == subject)
    }
}
