//! Makes the files of a node that has none of its own from those of the first node.

use super::config::{NodeConfig, host_name};
use std::net::IpAddr;
use std::ops::Range;
use vaultquake_model::FileDifference;
use vaultquake_model::error::Result;

pub fn is_address(name: &str) -> bool {
    name.parse::<IpAddr>().is_ok()
}

/// `vault-1` of `vault-1.example.com`. An address stays whole.
pub fn first_label(name: &str) -> &str {
    if is_address(name) { name } else { name.split('.').next().unwrap_or(name) }
}

/// The name or address that is `steps` further in a series.
pub fn following(name: &str, steps: usize) -> String {
    match name.parse() {
        Ok(IpAddr::V4(address)) => {
            IpAddr::V4(address.to_bits().wrapping_add(steps as u32).into()).to_string()
        }
        Ok(IpAddr::V6(address)) => {
            IpAddr::V6(address.to_bits().wrapping_add(steps as u128).into()).to_string()
        }
        Err(_) => {
            let (label, domain) = name.split_at(first_label(name).len());
            let (stem, digits) = label.split_at(label.trim_end_matches(|c: char| c.is_ascii_digit()).len());
            match digits.parse::<u32>() {
                Ok(number) => {
                    format!("{stem}{:0width$}{domain}", number as usize + steps, width = digits.len())
                }
                Err(_) => format!("{label}-{}{domain}", steps + 1),
            }
        }
    }
}

/// The two names of each pair change places, which also suits a `retry_join` that lists only the other nodes.
pub fn copy(first: &NodeConfig, pairs: &[(String, String)], node_id: &str) -> Result<NodeConfig> {
    let mut config = first.clone();
    let reason = FileDifference::minor(
        "The other nodes got a copy with their own names, addresses and ids.",
        "the files that those nodes really have",
    );
    config.edit(|file, _| {
        let both_ways = pairs.iter().flat_map(|(one, other)| [(one, other), (other, one)]);
        let swapped = words(&file.text).filter_map(|span| {
            let (_, new) =
                both_ways.clone().find(|(old, _)| old.eq_ignore_ascii_case(&file.text[span.clone()]))?;
            Some((span, new.clone()))
        });
        let swapped = swapped.collect();
        file.replace_in_copy(swapped, reason.clone());
    })?;
    config.edit(|file, hcl| {
        let ids = hcl.descendants().into_iter().filter(|option| option.key == "node_id");
        let quoted = serde_json::Value::from(node_id).to_string();
        file.replace_in_copy(
            ids.map(|option| (option.value_span.clone(), quoted.clone())).collect(),
            reason.clone(),
        );
    })?;
    Ok(config)
}

/// The same for variables that were those of the first node.
pub fn copy_variables(config: &mut NodeConfig, pairs: &[(String, String)], node_id: &str) {
    for (name, value) in config.environment.iter_mut().filter(|(_, value)| !value.contains("{name}")) {
        if name.ends_with("RAFT_NODE_ID") {
            *value = node_id.to_owned();
        } else if let Some((old, new)) = pairs.iter().find(|(old, _)| host_name(value).as_ref() == Some(old))
        {
            *value = value.to_lowercase().replacen(old, new, 1);
        }
    }
}

/// The hosts of the addresses in a text: what follows `//` or precedes a port.
fn words(text: &str) -> impl Iterator<Item = Range<usize>> {
    let starts = text.match_indices(['"', '/']).map(|(at, _)| at + 1);
    starts.filter_map(|start| {
        let is_bracketed = text[start..].starts_with('[');
        let start = start + usize::from(is_bracketed);
        let is_part = |c: char| c.is_ascii_alphanumeric() || "-_.".contains(c) || is_bracketed && c == ':';
        let end = start + text[start..].find(|c| !is_part(c))?;
        let is_server_name =
            text[..start].trim_end_matches(['"', ' ', '\t', '=', ':']).ends_with("servername");
        if is_bracketed || is_server_name || text[..start].ends_with("//") || text[end..].starts_with(':') {
            Some(start..end)
        } else {
            None
        }
    })
}
