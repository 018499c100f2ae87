//! The error budget of a month: what the faults cost, and whether that cost is known. It is known only if
//! every route and every client came back.

use super::measurement::Measurement;
use crate::disruption::disruption;
use crate::facts::{Facts, Part, by_second};
use vaultquake_model::{
    Account, Bound, Budget, ERROR_BUDGET_ROW, ErrorBudget, InvariantId, InvariantRow, ObjectiveId,
    ObjectiveRow, Unit, Verdict,
};

/// A route is back if none of its requests failed for this long before its last one.
const BACK_FOR_MS: f64 = 2_000.0;

/// What the faults of this run cost, and what that means for the promised month. `None` without a fault,
/// because an undisturbed run says nothing about failures.
pub fn budget(facts: &Facts) -> Option<Budget> {
    let blueprint = &facts.run.info.scenario.blueprint;
    let objective = blueprint.objective(ObjectiveId::Availability)?;
    let is_unpromised = facts.run.info.scenario.is_unpromised(&objective.id);
    if is_unpromised || objective.target.unit != Unit::Percent || facts.parts.is_empty() {
        return None;
    }
    let target_percent = objective.target.value;
    let month_budget_ms = ErrorBudget { target_percent }.month_s() * 1e3;
    let faults = facts.disturbing_faults().count();
    if faults == 0 {
        return None;
    }
    let burned_ms = facts.parts.iter().map(|part| burned_ms(facts, part)).fold(0.0, f64::max);
    let assumed_failures_per_month = blueprint.assumed_failures_per_month;
    let burned_share_percent = match burned_ms {
        0.0 => 0.0,
        // A promise of 100 % has no budget, so any failure uses all of it.
        _ if month_budget_ms <= 0.0 => 100.0,
        _ => burned_ms * 100.0 / month_budget_ms,
    };
    let lost_s = burned_ms / 1e3 / faults as f64 * assumed_failures_per_month;
    Some(Budget {
        target_percent,
        month_budget_ms,
        burned_ms,
        burned_share_percent,
        assumed_failures_per_month,
        projected_month_percent: ErrorBudget::availability_percent(lost_s),
    })
}

/// The time without service that one operation and route lost from the first fault on.
fn burned_ms(facts: &Facts, part: &Part) -> f64 {
    let causes_ms = facts
        .disturbing_faults()
        .flat_map(|it| [Some(it.requested_ms), it.heal_requested_ms, it.healed_ms()]);
    let causes_ms: Vec<_> = causes_ms.flatten().collect();
    let from_ms = (causes_ms.iter().copied().fold(f64::INFINITY, f64::min) / 1e3).floor() * 1e3;
    let ops = facts.of_part(part).within(from_ms, facts.watched_until_ms());
    let seconds = by_second(ops.filter(|op| !facts.was_aimed_at_dead_node(op)), |_| None);
    let pauses: Vec<_> =
        facts.outages_of(part).filter(|outage| !facts.is_outage_of_dead_node(outage)).collect();
    disruption(&seconds.iter().collect::<Vec<_>>(), &pauses, &causes_ms, None).seconds * 1e3
}

/// Why the projected month of [`budget`] does not show that the promise is kept; `None` if nothing speaks
/// against it. `is_valid` says whether the run can have a verdict.
pub(crate) fn error_budget_row(
    facts: &Facts,
    invariants: &[InvariantRow],
    is_valid: bool,
) -> Option<ObjectiveRow> {
    let budget = budget(facts)?;
    let scenario = &facts.run.info.scenario;
    let objective = scenario.blueprint.objective(ObjectiveId::Availability)?;
    let routes = facts.parts.iter().map(|part| (part.name.as_str(), route(facts, part, &objective.target)));
    let clients = invariants.iter().find(|row| row.id == InvariantId::ClientsRecover.name());
    let run = if is_valid { decided(Verdict::Pass, "") } else { Measurement::unknown("it is not valid") };
    let scope: Vec<_> = clients
        .map(|row| ("clients", recovery(row)))
        .into_iter()
        .chain(routes)
        .chain([("the run", run)])
        .collect();
    let account: Account = scope.iter().map(|(_, item)| item.verdict).collect();
    if account.verdict() == Verdict::Pass {
        return None;
    }
    // The cost that was seen can only grow.
    let is_spent = budget.projected_month_percent < budget.target_percent;
    let open = scope.iter().filter(|(_, item)| item.verdict != Verdict::Pass);
    Some(ObjectiveRow {
        id: ERROR_BUDGET_ROW.into(),
        gating: false,
        source: scenario.source_of_limit(objective).to_owned(),
        target: objective.target.to_string(),
        measured: None,
        unit: Unit::Percent.name().into(),
        interval: None,
        samples: account.total(),
        verdict: if is_spent { Verdict::Fail } else { account.verdict() },
        note: open.map(|(name, item)| format!("{name}: {}", item.note)).collect::<Vec<_>>().join("; "),
        breakdown: scope.iter().map(|(name, item)| item.breakdown(name)).collect(),
        exercised: true,
    })
}

fn decided(verdict: Verdict, note: &str) -> Measurement {
    Measurement { verdict, samples: 1, ..Measurement::unknown(note) }
}

/// A known finding excuses the server, but does not bring the client back.
fn recovery(clients: &InvariantRow) -> Measurement {
    match clients.violations.first() {
        Some(violation) if clients.verdict != Verdict::Inconclusive => {
            decided(Verdict::Fail, &violation.summary)
        }
        Some(violation) => Measurement::unknown(&violation.summary),
        None => decided(clients.verdict, &clients.note),
    }
}

fn route(facts: &Facts, part: &Part, promised: &Bound) -> Measurement {
    let ops = facts.of_part(part);
    let faults_ms = || facts.disturbing_faults().map(|fault| fault.requested_ms);
    let last_sent_ms = ops.last_ms(|_| true, |total| total.last_sent_us);
    let Some(last_ms) = last_sent_ms.filter(|last_ms| faults_ms().all(|fault_ms| fault_ms < *last_ms)) else {
        return Measurement::unknown("no request was sent after the last fault");
    };
    let mut last_requests = ops.sent_within(last_ms - BACK_FOR_MS, f64::INFINITY);
    if last_requests.any(|op| !op.is_served && !facts.was_aimed_at_dead_node(&op)) {
        return Measurement::unknown(format!(
            "a request failed in the last {} s of the run",
            BACK_FOR_MS / 1e3
        ));
    }
    let first_ms = faults_ms().fold(f64::INFINITY, f64::min);
    // The fault itself can hit a request that was under way.
    let failed = ops
        .within(facts.judged_from_ms(), first_ms)
        .filter(|op| !op.is_served && op.done_ms() < first_ms)
        .count();
    let all = ops.counts_within(facts.judged_from_ms(), first_ms).all;
    if failed > 0 && !promised.holds(100.0 - failed as f64 * 100.0 / all as f64) {
        return Measurement::unknown(format!("{failed} of {all} requests failed before the first fault"));
    }
    decided(Verdict::Pass, "")
}
