//! What only the configurations of all nodes together show.

use super::node::Node;
use crate::intake::{Located, SourceLocation};
use crate::rules::details::{NodeOptions, ServerOptions};
use std::collections::{BTreeMap, BTreeSet};
use vaultquake_model::{ConfigOption, ConfigValue};

pub fn describe_nodes(nodes: &[Node], options: &mut ServerOptions, assumptions: &mut Vec<String>) {
    options.nodes = nodes
        .iter()
        .map(|node| NodeOptions {
            id: node.storage_option("node_id"),
            seal: Located {
                value: node.config.seal.clone(),
                location: node.seal_location().unwrap_or(node.storage.location.clone()),
            },
            storage_location: node.storage.location.clone(),
            single_join: single_join(node),
        })
        .collect::<Vec<_>>();
    let values: Vec<_> = nodes.iter().map(|node| plain_values(&node.config.options)).collect();
    let names: BTreeSet<_> = values.iter().flat_map(|values| values.keys().copied()).collect();
    for name in
        names.into_iter().filter(|name| values.iter().any(|other| other.get(name) != values[0].get(name)))
    {
        let first = nodes[0].storage.location.file.display();
        assumptions.push(format!("`{name}` differs between the nodes; the drills use that of {first}."));
        options
            .differing
            .push((name.to_owned(), nodes.iter().filter_map(|node| node.location_of(name)).collect()));
    }
}

fn single_join(node: &Node) -> Option<SourceLocation> {
    let joins = node.joins().filter(|joins| joins.is_complete)?;
    // An address without a number is usually that of a balancer or a service, which leads to every node.
    let is_of_one_node = |address: &str| {
        address.rsplit_once(':').is_some_and(|(host, _)| {
            host.split('.').next().is_some_and(|label| label.contains(|c: char| c.is_ascii_digit()))
        })
    };
    let others: Vec<_> = joins.addresses.iter().filter(|address| !node.is_at(address)).collect();
    if matches!(others[..], [only] if is_of_one_node(only)) { Some(joins.location) } else { None }
}

/// `1`, `true` and `"true"` count as the same value, and `false` as none.
fn plain_values(options: &[ConfigOption]) -> BTreeMap<&str, String> {
    let mut values = BTreeMap::new();
    for option in options {
        values.extend(plain_values(option.options()));
        if let ConfigValue::Plain(value) = &option.value {
            match value.to_string().trim_matches('"') {
                "false" | "0" => None,
                text => values.insert(&option.name, if text == "true" { "1" } else { text }.to_owned()),
            };
        }
    }
    values
}
