//! Tells whether the environment of a server makes it join Raft without a vote.

use std::collections::BTreeMap;

/// Without `VAULT_` or `BAO_`.
pub const NON_VOTER_VARIABLE: &str = "RAFT_RETRY_JOIN_AS_NON_VOTER";

/// The servers only test whether the variable is empty, so `false` and `0` make a non-voter too.
pub fn asks_for_no_vote(environment: &BTreeMap<String, String>) -> bool {
    let mut values = ["BAO", "VAULT"]
        .iter()
        .filter_map(|prefix| environment.get(&format!("{prefix}_{NON_VOTER_VARIABLE}")));
    values.next().is_some_and(|value| !value.is_empty())
}
