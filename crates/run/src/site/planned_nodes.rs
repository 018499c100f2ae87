//! The names by which a team knows its nodes, for the commands of a plan.

use super::config::{NodeConfig, Stanza, host_name};
use super::layout::{Layout, NodeLayout};
use super::nodes::{scheme, store_path};
use vaultquake_model::{NodeId, NodeTrust, PlannedNode, Scenario};

/// A name that the twin has made up becomes a placeholder, because a command with it could reach another
/// machine.
///
/// `stated` has the team's texts before their gaps were filled; `None` if the hosts have just those. The
/// scenario must have been placed. `services` are those of Compose.
pub fn planned_nodes(scenario: &Scenario, stated: Option<String>, services: &[String]) -> Vec<PlannedNode> {
    let hosts = &scenario.deployment.hosts.listed;
    let count = scenario.blueprint.nodes.into();
    let of_hosts = || hosts.iter().flat_map(|host| &host.config).map(|file| &*file.text).collect();
    let stated = stated.unwrap_or_else(of_hosts).to_lowercase();
    let is_stated = |name: &String| has_word(&stated, &name.to_lowercase());
    let has_files = hosts.first().is_some_and(|host| !host.config.is_empty());
    let layout = if has_files { Layout::new(hosts, count, |host| &host.config).ok() } else { None };
    let mut nodes: Vec<_> = (1..=count).map(PlannedNode::unnamed).collect();
    for (number, node) in (1..).zip(&mut nodes) {
        node.is_non_voter = !scenario.votes(&NodeId(format!("n{number}")));
    }
    let layouts = layout.map(|layout| layout.nodes).unwrap_or_default();
    let joined: Vec<_> = layouts.iter().flat_map(|node| node.config.peers()).collect();
    for (node, NodeLayout { names, config, .. }) in nodes.iter_mut().zip(layouts) {
        node.trust = trust(&config, joined.iter().find(|host| names.contains(host)))
            .filter(|trust| is_stated(&trust.ca_file) && is_stated(&trust.name));
        node.service = services.iter().find(|service| names.contains(service)).cloned();
        // It can be the balancer's.
        let advertised =
            config.api_addr().and_then(|url| host_name(&url)).filter(|name| names.contains(name));
        if let Some((host, listener)) =
            advertised.into_iter().chain(names).find(is_stated).zip(config.api_listener())
        {
            let port = listener.address().and_then(|at| at.port).unwrap_or(8200);
            let in_url = if host.contains(':') { format!("[{host}]") } else { host.clone() };
            node.address = format!("{}://{in_url}:{port}", scheme(listener.body));
            node.host = host;
        }
        node.local_address = config.api_listener().and_then(|listener| local_address(&listener, is_stated));
        node.raft_id = config.node_id().filter(is_stated);
        node.has_retry_join =
            ["leader_api_addr", "auto_join"].iter().any(|key| !config.joins(key).is_empty());
        if let Some(path) = store_path(&config).filter(|path| path.starts_with('/') && is_stated(path)) {
            node.store = path;
        }
    }
    nodes
}

/// Takes the name under which the other nodes join this one, or else the one that its own commands use.
fn trust(config: &NodeConfig, joined_as: Option<&String>) -> Option<NodeTrust> {
    let of_join = |key: &str| config.joins(key).into_iter().next();
    let of_joins =
        of_join("leader_ca_cert_file").zip(of_join("leader_tls_servername").or(joined_as.cloned()));
    let of_commands = || {
        let address = config.variable("ADDR").filter(|address| address.starts_with("https://"))?;
        let name = config.variable("TLS_SERVER_NAME").or(host_name(&address))?;
        if config.variable("SKIP_VERIFY").is_some() { None } else { Some((config.variable("CACERT")?, name)) }
    };
    of_joins.or_else(of_commands).map(|(ca_file, name)| NodeTrust { ca_file, name })
}

fn local_address(listener: &Stanza, is_stated: impl Fn(&String) -> bool) -> Option<String> {
    let address = listener.address()?;
    let port = address.port.unwrap_or(8200);
    let host = if address.is_unspecified() { "127.0.0.1".to_owned() } else { address.host };
    let is_known = host == "127.0.0.1" || is_stated(&host) && !host.contains(':');
    if is_known { Some(format!("{}://{host}:{port}", scheme(listener.body))) } else { None }
}

/// `10.0.0.1` is no word of `10.0.0.11`.
fn has_word(text: &str, word: &str) -> bool {
    let is_of_name = |c: char| c.is_alphanumeric() || "._-".contains(c);
    text.match_indices(word)
        .any(|(at, _)| !text[..at].ends_with(is_of_name) && !text[at + word.len()..].starts_with(is_of_name))
}
