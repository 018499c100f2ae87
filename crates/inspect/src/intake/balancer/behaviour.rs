//! What a balancer does, whichever program it is.

use crate::intake::address::Address;
pub(crate) use crate::rules::details::CheckKind;
use vaultquake_model::Span;

pub(crate) struct Behaviour {
    pub servers: Vec<Address>,
    /// Whether one of its servers stands for several nodes.
    pub finds_servers: bool,
    pub check: CheckKind,
    /// `None` unless all servers get the same HTTP check.
    pub probe: Option<Probe>,
    /// Whether it sends requests with TLS. `None` if it may only copy what clients send.
    pub forwards_with_tls: Option<bool>,
    /// How long its checks need to drop a node that refuses connections.
    pub drops_after: Span,
    /// How long it may go on avoiding a node that is back.
    pub returns_after: Span,
    pub switch_time: Span,
    pub check_timeout: Option<Span>,
    /// The line of its health check, or else of its first server.
    pub line: usize,
    pub first_server_line: usize,
}

/// What decides whether an HTTP check can pass at all.
#[derive(PartialEq, Eq)]
pub(crate) struct Probe {
    pub has_tls: bool,
    /// `None` stands for that of the API.
    pub port: Option<u16>,
    /// The statuses that the active node may return, if the check accepts none of them.
    pub refused: Option<Vec<u16>>,
    pub passes_plain_to_tls: bool,
}

/// What a reader gives: the behaviour, and the `section` for a scenario.
pub(super) type Read = (Behaviour, Option<String>);

impl Behaviour {
    pub fn count(&self) -> Option<usize> {
        if self.finds_servers { None } else { Some(self.servers.len()) }
    }
}

/// A bare number has the given unit: `ms` for HAProxy, `s` for nginx.
pub(crate) fn duration(text: &str, unit: &str) -> Option<Span> {
    text.parse().or_else(|_| format!("{text}{unit}").parse()).ok()
}
