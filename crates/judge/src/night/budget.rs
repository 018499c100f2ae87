//! Charges the error budget of a month with the faults of a night: with the costliest one of the benchmark,
//! and with each event that has a rate of its own. Requests that fail without a fault are charged for the
//! whole month.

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

/// Errors that no fault explains.
struct StandingErrors<'n> {
    scenario: &'n str,
    load: &'n str,
    percent: f64,
}

impl<'n> StandingErrors<'n> {
    /// The highest mean rate of one scenario. Outside the benchmark, every run with a verdict must show
    /// errors, because a repeat without them shows that they do not last.
    fn highest(night: &'n Night) -> Option<Self> {
        let of_item = |item: &'n ItemRuns<'n>| {
            let rates: Vec<_> =
                item.decided().map(|run| run.result.account.unexplained_errors.as_ref()).collect();
            let load = &rates.iter().flatten().next()?.load;
            let percent = rates.iter().flatten().map(|rate| rate.percent).sum::<f64>() / rates.len() as f64;
            let is_lasting = item.is_benchmark || rates.iter().all(Option::is_some);
            is_lasting.then_some(Self { scenario: &item.item.scenario, load, percent })
        };
        night.items.iter().filter_map(of_item).max_by(|a, b| a.percent.total_cmp(&b.percent))
    }

    fn month_s(&self) -> f64 {
        ErrorBudget::MONTH_S * self.percent / 100.0
    }
}

pub(super) fn spend(night: &Night, budget: ErrorBudget, promise: &mut PromiseRow) {
    let own_rates = &night.evidence.faults_per_month;
    let has_own_rate = |item: &ItemRuns| own_rates.iter().any(|(kind, _)| has_only(item, *kind));
    let failures = night.evidence.failures_per_month;
    let first = Charge::new(night, failures, |item| item.is_benchmark && !has_own_rate(item));
    let standing = StandingErrors::highest(night);
    if first.is_none() && standing.is_none() {
        return;
    }
    let mut unmeasured = if first.is_none() { vec!["of the benchmark".to_owned()] } else { Vec::new() };
    let mut charges: Vec<_> = first.into_iter().collect();
    for &(kind, per_month) in own_rates.iter().filter(|(_, per_month)| *per_month > 0.0) {
        match Charge::new(night, per_month, |item| has_only(item, kind)) {
            Some(charge) => charges.push(charge),
            None => unmeasured.push(kind.to_string()),
        }
    }

    let standing_s = standing.as_ref().map_or(0.0, StandingErrors::month_s);
    let events_s: f64 = charges.iter().map(|charge| charge.cost_s * charge.per_month).sum();
    let month_s = (standing_s + events_s).min(ErrorBudget::MONTH_S);
    promise.measured = Some(ErrorBudget::availability_percent(month_s));
    promise.note = describe(budget, month_s, standing.as_ref(), &charges);
    let is_spent = month_s > budget.month_s();
    let charged: Vec<_> = charges.iter().flat_map(|charge| charge.items.iter().copied()).collect();
    let uncertainty = if !is_spent && !unmeasured.is_empty() {
        Some(format!("no run has measured the fault {}", unmeasured.join(" or ")))
    } else if !is_spent {
        let is_charged = |item: &ItemRuns| charged.iter().any(|other| other.name == item.name);
        let can_spend = |item: &&ItemRuns| is_charged(item) || has_failed(item) && !has_own_rate(item);
        (charged.iter().copied().find_map(unknown_cost))
            .or_else(|| night.items.iter().filter(can_spend).find_map(|item| unbounded_cost(night, item)))
    } else if standing_s + charges.iter().map(Charge::certain_month_s).sum::<f64>() > budget.month_s() {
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

/// Says how much of the budget is used, by which events, and at which assumed rates.
fn describe(
    budget: ErrorBudget,
    month_s: f64,
    standing: Option<&StandingErrors>,
    charges: &[Charge],
) -> String {
    // Without an SLO, the figure is computed for the target 0.
    let total = if budget.target_percent > 0.0 {
        format!(
            "the measured events use {month_s:.1} s of a monthly error budget of {:.0} s",
            budget.month_s()
        )
    } else {
        format!("the measured events cost {month_s:.1} s a month")
    };
    let standing = standing.map(|StandingErrors { scenario, load, percent }| {
        format!("in {scenario}, {percent:.2} % of the requests of {load} failed without a fault, which counts for the whole month")
    });
    let events = charges.iter().map(|Charge { scenario, cost_s, per_month, .. }| {
        format!("{scenario} costs {cost_s:.1} s on average, and we assume {per_month} a month")
    });
    format!("{total}: {}", standing.into_iter().chain(events).collect::<Vec<_>>().join("; "))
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
