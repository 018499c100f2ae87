//! The checkers that look at every secret, in one pass. Reading the history by secret takes longer than any of them.

use super::no_lost_writes::{self, Compared};
use super::{Checked, cas_exclusive, linearizable, why_incomplete};
use crate::facts::Facts;
use vaultquake_model::InvariantId;

/// The same as each checker finds by itself.
pub(crate) fn check_together<'a>(facts: &Facts<'a>) -> Vec<(InvariantId, Checked)> {
    type Found<'a> = (linearizable::Found, cas_exclusive::Found, Compared<'a>);
    let (is_incomplete, reads) = (why_incomplete(facts).is_some(), no_lost_writes::read_back(facts));
    let found = facts.history().by_secret(|(orders, winners, compared): &mut Found<'a>, secret| {
        orders.add(facts, secret, is_incomplete);
        winners.add(secret);
        compared.add(facts, secret, &reads);
    });
    let (orders, winners, compared) = found.into_iter().collect();
    let writes = no_lost_writes::sum_up(facts, &reads, compared);
    vec![
        (InvariantId::Linearizable, linearizable::conclude(facts, orders)),
        (InvariantId::CasExclusive, cas_exclusive::conclude(facts, winners)),
        (InvariantId::NoLostWrites, no_lost_writes::conclude(facts, writes)),
    ]
}
