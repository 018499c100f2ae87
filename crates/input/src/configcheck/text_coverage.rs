//! Which values the rules verify without a server. A value that no rule knows completely is left in doubt.

use crate::Hcl;
use crate::configcheck::checked::Uncertainty;
use crate::configcheck::options::{self, Section, ValueKind};
use crate::configcheck::rules::Address;
use crate::configcheck::stanza::{Config, Setting, Stanza};
use crate::configcheck::syntax;
use serde_json::Value;

/// Any string will do.
const FREE_TEXT: [&str; 3] = ["cluster_name", "node_id", "leader_tls_servername"];

/// The server has limits for them, or needs something else beside them.
const MORE_THAN_SYNTAX: [&str; 6] = [
    "tls_max_version",
    "tls_require_and_verify_client_cert",
    "default_max_request_duration",
    "disable_clustering",
    "num_lease_metrics_buckets",
    "stackdriver_debug_logs",
];

pub fn uncertainty_of(config: &Config, stanza: &Stanza, setting: Setting) -> Option<Uncertainty> {
    if setting.has_template() {
        return Some(Uncertainty::Placeholder);
    }
    let Some(known) = options::find(stanza.section, setting.key, config.release) else {
        return Some(Uncertainty::NeedsServer);
    };
    let string = if let Hcl::Scalar(Value::String(text)) = setting.value { text.as_str() } else { "" };
    let is_small = |number: f64| (0.0..2e9).contains(&number);
    let is_verified = match (known.kind, known.name) {
        (_, name) if MORE_THAN_SYNTAX.contains(&name) => false,
        (_, "disable_mlock") if setting.flag() != Some(true) => return Some(Uncertainty::Machine),
        (_, "performance_multiplier") => matches!(setting.number(), Some(1..=10)),
        (_, name) if FREE_TEXT.contains(&name) => !string.is_empty(),
        (_, "api_addr" | "cluster_addr" | "leader_api_addr") => syntax::is_plain_url(string),
        (ValueKind::Text, "address" | "cluster_address") => {
            stanza.is("tcp") && is_free_and_local(config, string)
        }
        _ if stanza.section == Section::Raft => false,
        (ValueKind::Flag | ValueKind::BareFlag, _) => setting.flag().is_some(),
        (ValueKind::Word(choices), _) => choices.contains(&string),
        (ValueKind::Number, _) => setting.number().is_some_and(|number| is_small(number as f64)),
        (ValueKind::Duration, _) => !string.contains('-') && setting.value.seconds().is_some_and(is_small),
        (ValueKind::Networks, _) => {
            let items = syntax::items(setting);
            !items.is_empty() && items.iter().all(|item| syntax::is_network(item))
        }
        (ValueKind::Text | ValueKind::Ciphers | ValueKind::Any, _) => false,
    };
    if is_verified { None } else { Some(Uncertainty::NeedsServer) }
}

/// Whether every machine has this address, and nothing else in the files has its port.
fn is_free_and_local(config: &Config, text: &str) -> bool {
    let Some((host, Ok(port))) = syntax::host_and_port(text).map(|(host, port)| (host, port.parse::<u16>()))
    else {
        return false;
    };
    let ports = config.all("listener").flat_map(|listener| {
        let api = Address::of_listener(listener).and_then(|address| address.port);
        let next = api.map(|port| port.wrapping_add(1));
        [api, listener.get("cluster_address").map_or(next, |it| Address::from_setting(it)?.port)]
    });
    matches!(host, "127.0.0.1" | "0.0.0.0" | "[::]" | "localhost")
        && port < u16::MAX
        && ports.filter(|other| *other == Some(port)).count() == 1
}
