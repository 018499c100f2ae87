//! The balancer, the Agents and the alerts.

use crate::rules::uncertain::Uncertain;
use crate::rules::{BalancerProgram, Located, SourceLocation};
use std::collections::BTreeSet;
use vaultquake_model::Span;

#[derive(Clone, Debug, PartialEq)]
pub struct Balancer {
    pub kind: BalancerKind,
    pub check: CheckKind,
    /// Why even the leader fails its check.
    pub failure: Option<CheckFailure>,
    /// Whether all nodes then get requests.
    pub fails_open: bool,
    /// Whether it sends requests with TLS, and whether the listener has TLS.
    pub tls: Option<(bool, bool)>,
    /// The listener on the port of its servers, if that is only on loopback and it connects elsewhere.
    pub loopback_listener: Option<Uncertain<SourceLocation>>,
    /// `None` if it finds them itself.
    pub listed_nodes: Option<usize>,
    pub drops_after: Span,
    pub returns_after: Span,
    pub check_location: Option<SourceLocation>,
    pub servers_location: Option<SourceLocation>,
}

#[derive(Clone, Debug, PartialEq)]
pub enum BalancerKind {
    Program(BalancerProgram),
    /// With a noun phrase, such as `an AWS network load balancer`.
    Other(String),
}

/// How a balancer tells which nodes serve.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CheckKind {
    None,
    /// It only connects.
    Tcp,
    PassesSealed,
    /// Also a check whose result the file does not show.
    DropsSealed,
}

#[derive(Clone, Debug, PartialEq)]
pub enum CheckFailure {
    PlainToTls,
    TlsToPlain,
    RefusedStatuses(Vec<u16>),
}

#[derive(Clone, Debug, PartialEq)]
pub struct ClientOptions {
    /// Such as "The Agent `shop`".
    pub name: String,
    /// Its address, if that is one node's.
    pub pinned_address: Option<SourceLocation>,
    /// The length of an outage after which it exits.
    pub exits_after: Option<Located<Span>>,
    /// The time for which it repeats failed reads, if it exits then.
    pub gives_up_after: Option<Span>,
    pub removes_secret_id: Option<SourceLocation>,
    pub needs_secret_id_at_start: bool,
    pub min_backoff: Option<Located<Span>>,
    pub max_backoff: Option<Located<Span>>,
    /// `None` also if it gets a wrapped secret id for each login.
    pub role: Option<Role>,
}

/// A role of AppRole.
#[derive(Clone, Debug, PartialEq)]
pub struct Role {
    pub name: String,
    pub location: SourceLocation,
    pub token_ttl: Option<Span>,
    pub token_max_ttl: Option<Span>,
    pub secret_id_ttl: Option<Span>,
    pub secret_id_num_uses: Option<u32>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Alert {
    pub name: String,
    pub wait: Span,
    pub location: SourceLocation,
    /// The metrics whose present values it reads.
    pub watches: BTreeSet<String>,
    pub needs_server_metrics: bool,
    pub needs_gauges: bool,
    /// Whether it can fire because a series is missing.
    pub sees_absence: bool,
    /// Whether any series of `vault_core_unsealed` that is 0 makes it fire.
    pub fires_for_any_sealed_series: bool,
}
