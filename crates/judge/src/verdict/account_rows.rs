//! The account of a run for its result, with the exemptions that the policy has applied.

use crate::facts::{ErrorGroup, Facts};
use vaultquake_model::{ErrorRate, Excuse, InvariantId, InvariantRow, Operation, RunAccount, Violation};

pub(super) fn account(facts: &Facts, invariants: &[InvariantRow]) -> RunAccount {
    let explanations = facts.account();
    let row = invariants.iter().find(|row| row.id == InvariantId::ErrorsExplained.name());
    let violations = row.map_or(&[][..], |row| &row.violations);
    let mut requests = Vec::new();
    let mut rates = Vec::new();
    for load in &explanations.loads {
        let mut nodes = load.nodes.clone();
        let mut charged = 0;
        for group in &load.unexplained {
            let violation = violations.iter().find(|it| is_about(facts, it, group));
            if violation.is_some_and(Violation::is_excused)
                && let Some(account) = nodes.iter_mut().find(|account| account.node == group.node)
            {
                account.unexplained -= group.count;
                account.exempt += group.count;
            }
            charged += if violation.is_none_or(would_hit_clients) { group.count } else { 0 };
        }
        if charged > 0 {
            let percent = charged as f64 * 100.0 / load.undisturbed as f64;
            rates.extend(nodes.first().map(|account| ErrorRate { load: account.load.clone(), percent }));
        }
        requests.extend(nodes);
    }
    RunAccount {
        requests,
        elections: explanations.elections.clone(),
        nodes_down: explanations.nodes_down.clone(),
        unexplained_errors: rates.into_iter().max_by(|a, b| a.percent.total_cmp(&b.percent)),
    }
}

/// The first request of the evidence.
pub(super) fn first_request(violation: &Violation) -> Option<Operation> {
    serde_json::from_slice(violation.evidence.first()?.as_bytes()).ok()
}

fn is_about(facts: &Facts, violation: &Violation, group: &ErrorGroup) -> bool {
    first_request(violation).is_some_and(|op| op == *facts.operation(group.first))
}

/// A known or accepted problem of the server costs clients their requests all the same. A problem of the test
/// machine, or one that the scenario provokes, does not.
fn would_hit_clients(violation: &Violation) -> bool {
    matches!(violation.details.excused_by, None | Some(Excuse::KnownFinding | Excuse::Accepted))
}
