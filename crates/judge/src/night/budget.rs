//! Charges the error budget of a month with the faults of a night: with the costliest one of the benchmark,
//! and with each event that has a rate of its own.

use super::costs::{cost, mean_cost_s};
use super::evidence::{ItemRuns, Night};
use vaultquake_model::PromiseStatus::{Holds, Missed, Undecided};
use vaultquake_model::{ERROR_BUDGET_ROW, ErrorBudget, FaultKind, PromiseRow, Verdict};

/// One kind of event in a month.
struct Charge<'n> {
    /// The scenarios that show it.
    items: Vec<&'n ItemRuns<'n>>,
    /// The name of the costliest of them.
    scenario: &'n str,
    cost_s: f64,
    per_month: f64,
}

impl<'n> Charge<'n> {
    fn new(night: &'n Night, per_month: f64, shows_it: impl Fn(&ItemRuns) -> bool) -> Option<Self> {
        let items: Vec<_> = night.items.iter().filter(|item| shows_it(item)).collect();
        let costs = items.iter().filter_map(|item| Some((*item, cost(night, item)?.cost_s)));
        let (item, cost_s) = costs.max_by(|(_, a), (_, b)| a.total_cmp(b))?;
        Some(Self { items, scenario: &item.item.scenario, cost_s, per_month })
    }

    /// What the runs with a verdict on a calm machine show.
    fn certain_month_s(&self) -> f64 {
        let calm_s = |item: &&ItemRuns| mean_cost_s(item.decided().filter(|run| !run.is_overloaded));
        self.items.iter().filter_map(calm_s).fold(0.0, f64::max) * self.per_month
    }
}

fn has_only(item: &ItemRuns, kind: FaultKind) -> bool {
    let mut runs = item.runs.iter().flat_map(|run| &run.measured);
    runs.any(|run| run.cost.is_some() && matches!(&run.result.faults[..], [fault] if fault.kind == kind))
}

pub(super) fn spend(night: &Night, budget: ErrorBudget, promise: &mut PromiseRow) {
    let own_rates = &night.evidence.faults_per_month;
    let has_own_rate = |item: &ItemRuns| own_rates.iter().any(|(kind, _)| has_only(item, *kind));
    let failures = night.evidence.failures_per_month;
    let Some(first) = Charge::new(night, failures, |item| item.is_benchmark && !has_own_rate(item)) else {
        return;
    };
    promise.note = format!("on average, {} costs {:.1} s; ", first.scenario, first.cost_s);
    // The figure of a night without this promise has the target 0.
    if budget.target_percent > 0.0 {
        let allowed =
            budget.allows(first.cost_s).map_or("any number".into(), |count| count.floor().to_string());
        promise.note += &format!("{} % allows {allowed} a month, and ", budget.target_percent);
    }
    promise.note += &format!("this figure assumes {failures} a month");
    let mut charges = vec![first];
    let mut unmeasured = Vec::new();
    for &(kind, per_month) in own_rates.iter().filter(|(_, per_month)| *per_month > 0.0) {
        let Some(charge) = Charge::new(night, per_month, |item| has_only(item, kind)) else {
            unmeasured.push(kind.to_string());
            continue;
        };
        promise.note += &format!("; it adds {per_month} of {} at {:.1} s", charge.scenario, charge.cost_s);
        charges.push(charge);
    }

    let month_s: f64 = charges.iter().map(|charge| charge.cost_s * charge.per_month).sum();
    promise.measured = Some(ErrorBudget::availability_percent(month_s));
    let is_spent = month_s > budget.month_s();
    let charged: Vec<_> = charges.iter().flat_map(|charge| charge.items.iter().copied()).collect();
    let uncertainty = if !is_spent && !unmeasured.is_empty() {
        Some(format!("no run has measured the fault {}", unmeasured.join(" or ")))
    } else if !is_spent {
        let is_charged = |item: &ItemRuns| charged.iter().any(|other| other.name == item.name);
        let can_spend = |item: &&ItemRuns| is_charged(item) || has_failed(item) && !has_own_rate(item);
        (charged.iter().copied().find_map(unknown_cost))
            .or_else(|| night.items.iter().filter(can_spend).find_map(|item| unbounded_cost(night, item)))
    } else if charges.iter().map(Charge::certain_month_s).sum::<f64>() > budget.month_s() {
        None
    } else {
        Some("that rests on runs without a verdict, or on an overloaded machine".to_owned())
    };
    promise.status = match uncertainty {
        Some(uncertainty) => {
            promise.note += &format!("; but {uncertainty}");
            Undecided
        }
        None if is_spent => Missed,
        None => Holds,
    };
}

fn has_failed(item: &ItemRuns) -> bool {
    item.decided().any(|run| run.result.verdict == Verdict::Fail)
}

fn unknown_cost(item: &ItemRuns) -> Option<String> {
    let uncertainties =
        item.decided().map(|run| run.result.objectives.iter().find(|row| row.id == ERROR_BUDGET_ROW));
    let uncertainties: Vec<_> = uncertainties.collect::<Option<_>>()?;
    Some(format!(
        "in {}, {}",
        item.item.scenario,
        uncertainties.first().map_or("no run gave a result", |row| &row.note)
    ))
}

/// Such a fault can spend any budget, however rare it is.
fn unbounded_cost(night: &Night, item: &ItemRuns) -> Option<String> {
    if !cost(night, item)?.is_lower_bound {
        return None;
    }
    Some(format!("in {}, requests failed for as long as the fault lasted", item.item.scenario))
}
