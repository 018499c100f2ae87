//! The number of nodes, as far as the servers' own files show it.

use super::node::Node;
use crate::intake::{Balancer, Fact, Located};
use std::collections::BTreeSet;
use vaultquake_input::configcheck::Address;

/// It is read only if `retry_join` lists the servers by the addresses that they have, and no other count
/// disagrees.
pub fn count(nodes: &[Node], balancer: Option<&Balancer>) -> Fact<u8> {
    let node = &nodes[0];
    let of_files = Located { value: saturated(nodes.len()), location: node.storage.location.clone() };
    let of_loops = nodes.iter().flat_map(|node| &node.texts).filter_map(|text| text.peers.clone());
    let of_balancer = balancer
        .and_then(|balancer| Some(Located { value: balancer.servers?, location: balancer.location.clone() }));
    let counts = nodes.iter().filter_map(count_of_joins).chain(of_loops).chain([of_files]).chain(of_balancer);
    // One file or one address shows nothing, because it may stand for many.
    let counts = counts.filter(|count| count.value > 1 && node.can_have_peers());
    let Some(most) = counts.min_by_key(|count| std::cmp::Reverse(count.value)) else {
        let (count, reason) = count_by_default(node);
        return Fact::guessed(count, reason);
    };
    let joins = nodes.iter().filter_map(Node::joins).filter(|joins| joins.is_complete);
    let members: BTreeSet<_> = joins.flat_map(|joins| joins.addresses).collect();
    let is_member = |node: &Node| members.iter().any(|address| node.is_at(address));
    // A non-voter never leads, so `retry_join` need not list it.
    let unlisted: Vec<_> = nodes.iter().filter(|node| !is_member(node)).collect();
    let is_non_voter = |node: &&Node| {
        node.storage_option(crate::intake::non_voters::OPTION).is_some_and(|option| option.value == "true")
    };
    if members.len() + unlisted.len() == usize::from(most.value)
        && !members.is_empty()
        && unlisted.iter().all(is_non_voter)
    {
        Fact::Read(most.value, most.location)
    } else {
        Fact::guessed(
            most.value,
            format!("{} and the other files suggest it, and none lists every server", most.location),
        )
    }
}

fn count_of_joins(node: &Node) -> Option<Located<u8>> {
    let joins = node.joins().filter(|joins| joins.addresses.len() > 1)?;
    let listed = joins.addresses.len();
    let without_digits = |text: &str| text.replace(|c: char| c.is_ascii_digit(), "");
    let advertised =
        node.option("api_addr").map(|url| without_digits(url.rsplit("//").next().unwrap_or_default()));
    let is_like_the_others = |host: &String| joins.addresses.iter().any(|peer| without_digits(peer) == *host);
    // A file with a template in the place of its address serves every node, so it lists them all.
    let is_shared = advertised.is_none() && node.storage_option("node_id").is_none();
    let is_listed = is_shared || joins.addresses.iter().any(|address| node.is_at(address));
    // An address of another form may be a second name of a listed node. Then an odd number is more likely.
    let adds_itself =
        !is_listed && (advertised.as_ref().is_some_and(is_like_the_others) || listed.is_multiple_of(2));
    Some(Located { value: saturated(listed + usize::from(adds_itself)), location: joins.location })
}

/// The likeliest number where the files show none, and the reason.
fn count_by_default(node: &Node) -> (u8, &'static str) {
    let advertised = node.option("cluster_addr").and_then(|url| Address::parse(&url));
    if !elects_a_leader(node) {
        (1, "this storage elects no leader")
    } else if advertised.is_some_and(|address| address.is_loopback())
        && node.joins().is_none()
        && !node.is_uncertain()
    {
        (1, "no other machine can reach its `cluster_addr`")
    } else {
        (3, "no file shows it, and three are usual")
    }
}

fn elects_a_leader(node: &Node) -> bool {
    let always_elects = matches!(&*node.storage.value, "raft" | "consul" | "zookeeper");
    let is_enabled = node.storage_option("ha_enabled").is_some_and(|option| option.value == "true");
    always_elects || is_enabled || !node.stanzas("ha_storage").is_empty()
}

fn saturated(count: usize) -> u8 {
    u8::try_from(count).unwrap_or(u8::MAX)
}
