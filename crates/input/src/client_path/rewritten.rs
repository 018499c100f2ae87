//! What goes into a rewritten configuration and what comes out, for every program alike.

/// The CAs of the nodes and of the balancers.
pub const CA_FILE: &str = "ca.pem";
/// A balancer's certificate with its key.
pub const CERTIFICATE_FILE: &str = "balancer.pem";

/// The first line of a haproxy.cfg that Vaultquake has written.
pub const STAND_IN_MARK: &str = "# This stands in for what leads clients to the nodes.";
/// With this line in a stand-in, its check has TLS only if it says `check-ssl`.
pub const FIXED_CHECK_MARK: &str = "# The protocol of the check does not follow the nodes.";

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConfigError {
    /// 0 if the error concerns the whole file.
    pub line: usize,
    pub reason: String,
    pub help: String,
}

impl ConfigError {
    pub(super) fn new(line: usize, reason: impl Into<String>, help: impl Into<String>) -> Self {
        Self { line, reason: reason.into(), help: help.into() }
    }
}

/// Addresses as `host:port`.
#[derive(Default)]
pub struct BalancerAddresses<'a> {
    pub listen: &'a str,
    /// Where HAProxy reports the results of its health checks.
    pub stats: &'a str,
    pub nodes: &'a [String],
    /// HAProxy gets a line for each of these, like that of its first server.
    pub joining: &'a [String],
    pub nodes_have_tls: bool,
    pub nodes_need_certificate: bool,
    pub nodes_need_forwarded_for: bool,
    /// Whether to leave out surplus servers, and the rules that may turn the clients of a run away.
    pub is_lenient: bool,
}

#[derive(Debug)]
pub struct BalancerConfig {
    pub text: String,
    /// Whether clients speak TLS to it.
    pub has_tls: bool,
    /// Whether it has nginx's block `stream`.
    pub needs_stream_module: bool,
    /// How it differs from the user's file.
    pub changes: Vec<String>,
}

/// `left out: a, b`, with each name once; `None` if there is none.
pub(super) fn left_out(names: &[String]) -> Option<String> {
    let mut seen = std::collections::BTreeSet::new();
    let names: Vec<_> =
        names.iter().filter(|name| seen.insert(*name)).map(|name| format!("`{name}`")).collect();
    if names.is_empty() { None } else { Some(format!("left out: {}", names.join(", "))) }
}

/// The change to list if a file has fewer servers than there are nodes. More are usually an error.
pub(super) fn fewer_servers(
    line: usize,
    servers: usize,
    at: &BalancerAddresses,
) -> Result<Option<String>, ConfigError> {
    let nodes = at.nodes.len();
    if servers > nodes && at.is_lenient {
        return Ok(Some(format!("only the first {nodes} of its {servers} servers are used")));
    }
    if servers > nodes {
        let reason = format!("the number of servers is {servers}, but that of the nodes is {nodes}");
        let help = "set `nodes` in the scenario, or use a copy with one `server` line for each node";
        return Err(ConfigError::new(line, reason, help));
    }
    Ok((servers < nodes).then(|| format!("it leads to only {servers} of {nodes} nodes, beginning with n1")))
}

/// Whether the word is one of those that white space separates in `words`.
pub fn is_in(words: &str, word: &str) -> bool {
    words.split_whitespace().any(|known| known == word)
}

pub(super) fn is_of_a_keyword(character: char) -> bool {
    character.is_ascii_lowercase() || character.is_ascii_digit() || "-_.".contains(character)
}

/// The beginning of a word, as far as it can be a keyword.
pub(super) fn name(word: &str) -> String {
    word.chars().take_while(|character| is_of_a_keyword(*character)).take(40).collect()
}

pub(super) fn unsupported(line: usize, what: &str) -> ConfigError {
    let help = "it may decide where requests go, or reach another machine; use a copy of the file without it";
    let what = if what.is_empty() { "this line".to_owned() } else { format!("`{what}`") };
    ConfigError::new(line, format!("{what} is not supported"), help)
}
