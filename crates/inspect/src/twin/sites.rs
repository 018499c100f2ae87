//! Gives the nodes of a twin the sites that `vaultquake.yaml` states.

use super::hosts::GivenHost;
use vaultquake_model::error::Result;
use vaultquake_model::{StatedSites, bail};

/// Returns the sites with the ids of the twin's nodes, whose first ones have the `hosts`. Sites without nodes
/// get the `zones` of the files, over which the nodes are spread in turn.
pub(super) fn with_node_ids(
    stated: &StatedSites,
    hosts: &[GivenHost],
    nodes: u8,
    zones: Option<u8>,
) -> Result<StatedSites> {
    let mut sites = stated.clone();
    if sites.members.values().all(Vec::is_empty) {
        let Some(zones) = zones.filter(|zones| *zones > 1) else {
            bail!("`sites` lists no nodes, and the files show no zones; list them, or state `zones`");
        };
        for index in 0..nodes {
            let zone = sites.members.entry(format!("zone-{}", index % zones + 1)).or_default();
            zone.push(format!("n{}", index + 1));
        }
    }
    for name in sites.members.values_mut().flatten() {
        let mut named = (1..).zip(hosts).filter(|(_, host)| host.is_called(name));
        if let (Some((number, _)), None) = (named.next(), named.next()) {
            *name = format!("n{number}");
        }
    }
    if let Err(error) = sites.place(nodes, nodes) {
        let names: Vec<String> = (1..)
            .zip(hosts)
            .filter_map(|(number, host)| Some(format!("n{number} is {}", host.names().first()?)))
            .collect();
        if names.is_empty() {
            bail!("{error}");
        }
        bail!("{error} ({})", names.join(", "));
    }
    Ok(sites)
}
