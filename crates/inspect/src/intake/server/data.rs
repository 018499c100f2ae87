//! A server's configuration that is given as data, as in Bank-Vaults, Salt and Hiera, or that is made from
//! the facts.

use super::text::{ServerText, shape};
use crate::intake::running::options::Section;
use crate::intake::{CheckProtocol, Facts, Route, Source, SourceLocation};
use serde_json::Value;

/// The JSON that the server gets. `None` if the data is no part of a configuration.
pub fn of_data(data: &Value, location: &SourceLocation) -> Option<ServerText> {
    let text = format!("{data:#}\n");
    shape(&text)?;
    Some(ServerText::plain(Source::implied(location, text)))
}

/// The least with which a server starts on this storage. All other options are the reported ones, or have
/// their defaults.
pub fn of_facts(facts: &Facts, location: &SourceLocation) -> ServerText {
    ServerText::plain(Source::implied(location, text(facts, "node", &["peers".to_owned()])))
}

/// The least configuration for the first node of the drills, once the number of nodes is known.
pub fn runnable_of_facts(facts: &Facts, location: &SourceLocation) -> Source {
    let peers: Vec<_> = (1..=facts.node_count()).map(|number| format!("node-{number}")).collect();
    Source::implied(location, text(facts, "node-1", &peers) + "disable_mlock = true\n")
}

fn text(facts: &Facts, node: &str, peers: &[String]) -> String {
    let mut reported = facts.reported_options.clone().unwrap_or_default();
    // A stated health check is taken to fit the listener.
    let has_plain_check = matches!(facts.route.value(), Some(Route::Balanced { check: Some(check), .. }) if check.protocol == CheckProtocol::Http);
    let (scheme, tls) = if reported.remove("tls_disable").is_some() || has_plain_check {
        ("http", "tls_disable = true")
    } else {
        ("https", "tls_cert_file = \"node.pem\"\ntls_key_file = \"node.key\"")
    };
    let [of_top, of_raft, of_listener] = Section::ALL.map(|section| section.lines(&reported));
    let joins =
        peers.iter().map(|peer| format!("\nretry_join {{ leader_api_addr = \"{scheme}://{peer}:8200\" }}"));
    let raft = format!("{of_raft}path = \"data\"{}", joins.collect::<String>());
    let storage = facts.storage_type();
    let options = match storage {
        "raft" => &raft,
        "file" | "pebbledb" | "consul" => "path = \"data\"",
        "postgresql" => "connection_url = \"postgres://database\"\nha_enabled = \"true\"",
        _ => "ha_enabled = \"true\"",
    };
    format!(
        "storage \"{storage}\" {{\n{options}\n}}\n\
         listener \"tcp\" {{\naddress = \"0.0.0.0:8200\"\n{of_listener}{tls}\n}}\n{of_top}\
         api_addr = \"{scheme}://{node}:8200\"\ncluster_addr = \"https://{node}:8201\"\n"
    )
}
