//! The seconds of service that the fault of a scenario costs, from all its runs of a night.

use super::evidence::{ItemRuns, Measured, Night};
use vaultquake_model::{ErrorBudget, FaultCost, Objective, ObjectiveId, Unit, Verdict};

pub(super) fn budget_of(promise: &Objective) -> Option<ErrorBudget> {
    let is_budget = promise.id == ObjectiveId::Availability.name() && promise.target.unit == Unit::Percent;
    if is_budget { Some(ErrorBudget { target_percent: promise.target.value }) } else { None }
}

pub(super) fn mean_cost_s<'n>(runs: impl Iterator<Item = &'n Measured>) -> Option<f64> {
    let costs: Vec<f64> = runs.filter_map(|run| Some(run.cost.as_ref()?.1.seconds)).collect();
    if costs.is_empty() { None } else { Some(costs.iter().sum::<f64>() / costs.len() as f64) }
}

/// A run without a verdict counts if it costs more than the others or its outage did not end. A cheap one may
/// have had no fault.
fn charged<'n>(item: &ItemRuns<'n>) -> Vec<&'n Measured> {
    let usual_s = mean_cost_s(item.decided()).unwrap_or(f64::INFINITY);
    let is_charged = |run: &&Measured| {
        run.cost.as_ref().is_some_and(|(_, cost)| {
            run.result.verdict != Verdict::Inconclusive || cost.lasting_share > 0.0 || cost.seconds > usual_s
        })
    };
    item.runs.iter().flat_map(|run| &run.measured).filter(is_charged).collect()
}

/// A month loses the sum of its outages, so a rare long one counts: this is the mean.
pub(super) fn cost(night: &Night, item: &ItemRuns) -> Option<FaultCost> {
    let runs = charged(item);
    let costs: Vec<_> = runs.iter().filter_map(|run| run.cost.as_ref()).collect();
    let cost_s = mean_cost_s(runs.iter().copied())?;
    Some(FaultCost {
        item: item.name.clone(),
        route: costs.first()?.0.clone(),
        cost_s,
        is_lower_bound: costs.iter().any(|(_, cost)| cost.lasting_share > 0.0),
        allowed_per_month: night
            .evidence
            .promises
            .iter()
            .find_map(budget_of)
            .and_then(|budget| budget.allows(cost_s)),
    })
}
