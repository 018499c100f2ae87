//! Which nodes of a twin or of a drill do not vote.

use super::hosts::GivenHost;
use crate::intake::Deployment;
use crate::intake::running::Record;
use vaultquake_model::counted;

/// The indexes of the non-voters among the first `living` nodes. They are those whose files or whose record
/// say so, and then the last ones.
pub fn places(deployment: &Deployment, hosts: &[GivenHost], living: usize) -> Vec<usize> {
    let is_recorded = |host: &GivenHost| {
        deployment.running.iter().flat_map(Record::non_voters).any(|member| host.is_member(&member.id))
    };
    let is_known = |index: usize| match hosts.get(index) {
        Some(host) => host.joins_without_vote() || is_recorded(host),
        None => hosts.first().is_some_and(GivenHost::joins_without_vote),
    };
    let mut places: Vec<_> = (1..living).rev().collect();
    places.sort_by_key(|index| !is_known(*index));
    places.truncate(deployment.facts.non_voter_count().into());
    places.sort_unstable();
    places
}

/// What stands in for non-voters on a server that has none. As voters they would change the quorum.
pub fn left_out(count: u8) -> String {
    format!(
        "no node for your {}, which only Vault Enterprise and OpenBao 2.2 or newer can run",
        counted(count.into(), "non-voter")
    )
}
