//! What goes into a rewritten configuration and what comes out, for every program alike.

/// The CAs of the nodes and of the balancers.
pub const CA_FILE: &str = "ca.pem";
/// A balancer's certificate with its key.
pub const CERTIFICATE_FILE: &str = "balancer.pem";

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConfigError {
    /// 0 if the error concerns the whole file.
    pub line: usize,
    pub why: String,
    pub help: String,
}

impl ConfigError {
    pub(super) fn new(line: usize, why: impl Into<String>, help: impl Into<String>) -> Self {
        Self { line, why: why.into(), help: help.into() }
    }
}

/// Addresses as `host:port`.
#[derive(Default)]
pub struct BalancerAddresses<'a> {
    pub listen: &'a str,
    /// Where HAProxy reports the results of its health checks.
    pub stats: &'a str,
    pub nodes: &'a [String],
    pub nodes_have_tls: bool,
}

#[derive(Debug)]
pub struct BalancerConfig {
    pub text: String,
    /// Whether clients speak TLS to it.
    pub has_tls: bool,
    /// How it differs from the user's file.
    pub changes: Vec<String>,
}

/// `left out: a, b`, with each name once; `None` if there is none.
pub(super) fn left_out(names: &[String]) -> Option<String> {
    let is_first = |(index, name): &(usize, &String)| !names[..*index].contains(name);
    let names: Vec<_> =
        names.iter().enumerate().filter(is_first).map(|(_, name)| format!("`{name}`")).collect();
    (!names.is_empty()).then(|| format!("left out: {}", names.join(", ")))
}
