//! Availability, failover time and read latency as the benchmark has measured them, whether or not anybody
//! has promised them.

use super::evidence::{ItemRuns, Measured, Night};
use super::pooled_latency::pool;
use super::promises;
use vaultquake_model::{
    Bound, Comparison, NightMeasures, Objective, ObjectiveId, ObjectiveRow, PromiseRow, PromiseStatus, Route,
    SlowestFailover, Unit, Verdict,
};

pub(super) fn measures(night: &Night) -> NightMeasures {
    let benchmark = || night.items.iter().filter(|item| item.is_benchmark);
    let failovers = benchmark().flat_map(valid_runs).filter(|run| run.cost.is_some());
    let outages = failovers.flat_map(|run| &run.result.outages);
    let reads = benchmark().flat_map(|item| pool(ObjectiveId::ReadP50.name(), &valid_runs(item)));
    let reads: Vec<_> = reads.map(|sample| sample.measured).filter(|reads| reads.count() > 0).collect();
    let month = availability(night);
    let runs = || night.items.iter().flat_map(|item| &item.runs).flat_map(|run| &run.measured);
    let elections = || runs().flat_map(|run| &run.result.account.elections);
    let nodes_down = runs().flat_map(|run| &run.result.account.nodes_down);
    NightMeasures {
        elections: elections().count() as u64,
        unexplained_elections: elections().filter(|it| it.cause.is_none()).count() as u64,
        unexplained_nodes_down: nodes_down.filter(|it| it.cause.is_none()).count() as u64,
        availability_percent: month.measured,
        is_availability_upper_bound: month.status == PromiseStatus::Undecided,
        availability_note: month.note,
        slowest_failover: slowest_failover(night),
        failures_per_month: night.evidence.failures_per_month,
        failover_s: outages.map(|outage| (outage.end_ms - outage.start_ms) / 1e3).reduce(f64::max),
        read_p50_us: reads.iter().map(|reads| reads.quantile_us(0.5)).max(),
        read_p99_us: reads.iter().map(|reads| reads.quantile_us(0.99)).max(),
    }
}

/// A promised failover time limits these too, so one that is taken from the benchmark alone would fail them.
fn slowest_failover(night: &Night) -> Option<SlowestFailover> {
    let is_an_outage = |row: &&ObjectiveRow| {
        let id = ObjectiveId::from_id(&row.id);
        row.gating && matches!(id, Some(ObjectiveId::FailoverMttr | ObjectiveId::FailoverRto))
    };
    let mut all = Vec::new();
    for item in &night.items {
        let passed = item.decided().filter(|run| run.result.verdict == Verdict::Pass && run.cost.is_some());
        for result in passed.map(|run| &run.result) {
            let limited_ms = result.objectives.iter().filter(is_an_outage);
            let limited_ms =
                limited_ms.filter_map(|row| Some(row.measured? * Unit::from_name(&row.unit)?.as_ms()?));
            let of_balancer = result.outages.iter().filter(|it| it.route == Route::balancer().to_string());
            let outages_ms = limited_ms.chain(of_balancer.map(|outage| outage.end_ms - outage.start_ms));
            all.extend(
                outages_ms
                    .map(|ms| SlowestFailover { scenario: item.item.scenario.clone(), seconds: ms / 1e3 }),
            );
        }
    }
    all.into_iter().reduce(slower)
}

fn slower(one: SlowestFailover, other: SlowestFailover) -> SlowestFailover {
    if other.seconds > one.seconds { other } else { one }
}

fn valid_runs<'n>(item: &ItemRuns<'n>) -> Vec<&'n Measured> {
    item.runs.iter().flat_map(|run| &run.measured).filter(|run| run.is_valid).collect()
}

/// For two shards.
pub(super) fn worst(one: NightMeasures, other: NightMeasures) -> NightMeasures {
    let percent = |measures: &NightMeasures| measures.availability_percent.unwrap_or(f64::INFINITY);
    let less_available = if percent(&other) < percent(&one) { &other } else { &one };
    NightMeasures {
        availability_percent: less_available.availability_percent,
        availability_note: less_available.availability_note.clone(),
        is_availability_upper_bound: one.is_availability_upper_bound || other.is_availability_upper_bound,
        slowest_failover: one.slowest_failover.into_iter().chain(other.slowest_failover).reduce(slower),
        failures_per_month: one.failures_per_month,
        elections: one.elections + other.elections,
        unexplained_elections: one.unexplained_elections + other.unexplained_elections,
        unexplained_nodes_down: one.unexplained_nodes_down + other.unexplained_nodes_down,
        failover_s: one.failover_s.into_iter().chain(other.failover_s).reduce(f64::max),
        read_p50_us: one.read_p50_us.max(other.read_p50_us),
        read_p99_us: one.read_p99_us.max(other.read_p99_us),
    }
}

/// The month is projected as for a promise.
fn availability(night: &Night) -> PromiseRow {
    let kept_by_any_month = Objective {
        id: ObjectiveId::Availability.name().into(),
        target: Bound { comparison: Comparison::AtLeast, value: 0.0, unit: Unit::Percent },
        source: String::new(),
        words: None,
    };
    promises::judge(night, &kept_by_any_month).row
}

#[cfg(test)]
mod tests {
    use crate::night::tests::{BENCHMARK, Nights, OTHER, edited, invalidate, runs};
    use vaultquake_model::{ErrorBudget, Outage};

    #[test]
    fn a_night_without_promises_has_the_figures_of_its_valid_benchmark_runs() {
        let outage = Outage {
            operation: "kv2.write".into(),
            route: "leader".into(),
            start_ms: 1_000.0,
            end_ms: 15_000.0,
            fault: None,
        };
        let mut nights = Nights::new();
        nights.evidence.promises.clear();
        nights.evidence.runs =
            edited(runs(BENCHMARK, &[10.0, 14.0]), |run| run.result.outages = vec![outage.clone()]);
        let measures = nights.evidence.judge(&nights.suite).measures;
        assert_eq!(measures.availability_percent, Some(ErrorBudget::availability_percent(12.0)));
        assert_eq!((measures.failover_s, measures.read_p50_us), (Some(14.0), None));

        nights.evidence.runs.extend(runs(OTHER, &[28.0, 70.0]));
        let slowest = nights.evidence.judge(&nights.suite).measures.slowest_failover.unwrap();
        assert_eq!((slowest.scenario.as_str(), slowest.seconds), (OTHER, 28.0));
        assert!(!measures.is_availability_upper_bound);
        nights.evidence.faults_per_month = vec![(vaultquake_model::FaultKind::Isolate, 1.0)];
        assert!(nights.evidence.judge(&nights.suite).measures.is_availability_upper_bound);

        nights.evidence.runs = edited(runs(BENCHMARK, &[10.0]), invalidate);
        nights.evidence.runs.extend(runs(OTHER, &[10.0]));
        let measures = nights.evidence.judge(&nights.suite).measures;
        assert_eq!((measures.availability_percent, measures.failover_s), (None, None));
    }
}
