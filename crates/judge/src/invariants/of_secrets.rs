//! The checkers that look at every secret, in one pass. Reading the history by secret takes longer than any
//! of them.

use super::no_lost_writes::{self, Compared};
use super::{Checked, cas_exclusive, incomplete_history_reason, linearizable, responses_genuine};
use crate::facts::Facts;
use vaultquake_model::InvariantId::{self, CasExclusive, Linearizable, NoLostWrites, ResponsesGenuine};

/// The same as each of the wanted checkers finds by itself.
pub(crate) fn check_together<'a>(
    facts: &Facts<'a>,
    is_wanted: impl Fn(InvariantId) -> bool,
) -> Vec<(InvariantId, Checked)> {
    type Found<'a> = (
        linearizable::KeyFindings,
        cas_exclusive::CasFindings,
        Compared<'a>,
        responses_genuine::ResponseFindings,
    );
    let wants_orders = is_wanted(Linearizable);
    let wants_winners = is_wanted(CasExclusive);
    let wants_writes = is_wanted(NoLostWrites);
    let wants_responses = is_wanted(ResponsesGenuine);
    let is_incomplete = incomplete_history_reason(facts).is_some();
    let reads = no_lost_writes::read_back(facts);
    let found =
        facts.survey_with(|(orders, winners, compared, responses): &mut Found<'a>, secret, reused| {
            wants_orders.then(|| orders.add(facts, secret, is_incomplete));
            wants_winners.then(|| winners.add(facts, secret));
            wants_writes.then(|| compared.add(facts, secret, &reads, reused));
            wants_responses.then(|| responses.add(facts, secret));
        });
    let (orders, winners, compared, responses) = found.into_iter().collect();
    let writes = || no_lost_writes::conclude(facts, no_lost_writes::sum_up(facts, &reads, compared));
    let checked = [
        wants_orders.then(|| (Linearizable, linearizable::conclude(facts, orders))),
        wants_winners.then(|| (CasExclusive, cas_exclusive::conclude(facts, winners))),
        wants_writes.then(|| (NoLostWrites, writes())),
        wants_responses.then(|| (ResponsesGenuine, responses_genuine::conclude(facts, responses))),
    ];
    checked.into_iter().flatten().collect()
}
