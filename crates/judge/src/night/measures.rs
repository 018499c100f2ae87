//! Availability, failover time and read latency as the benchmark has measured them, whether or not anybody
//! has promised them.

use super::evidence::{Measured, Night};
use super::promises;
use vaultquake_model::{
    Bound, Comparison, NightMeasures, Objective, ObjectiveId, Phase, PromiseStatus, Unit, Workload,
};

pub(super) fn measures(night: &Night) -> NightMeasures {
    let benchmark = night.items.iter().filter(|item| item.is_benchmark);
    let runs = benchmark.flat_map(|item| &item.runs).flat_map(|run| &run.measured);
    let (undisturbed, disturbed): (Vec<&Measured>, Vec<&Measured>) =
        runs.filter(|run| run.is_valid).partition(|run| run.result.faults.is_empty());
    let outages = disturbed.iter().filter(|run| run.cost.is_some()).flat_map(|run| &run.result.outages);
    let is_a_read =
        |operation: &str| [Workload::Kv1Read, Workload::Kv2Read].iter().any(|it| it.name() == operation);
    let loads = undisturbed.iter().flat_map(|run| &run.result.load);
    let reads =
        loads.filter(|row| row.phase == Phase::Steady.name() && is_a_read(&row.operation) && row.ok > 0);
    NightMeasures {
        availability_percent: availability_percent(night),
        failures_per_month: night.evidence.failures_per_month,
        failover_s: outages.map(|outage| (outage.end_ms - outage.start_ms) / 1e3).reduce(f64::max),
        read_p50_us: reads.clone().map(|row| row.latency_us.p50).max(),
        read_p99_us: reads.map(|row| row.latency_us.p99).max(),
    }
}

/// For two shards.
pub(super) fn worst(one: NightMeasures, other: NightMeasures) -> NightMeasures {
    NightMeasures {
        availability_percent: one
            .availability_percent
            .into_iter()
            .chain(other.availability_percent)
            .reduce(f64::min),
        failures_per_month: one.failures_per_month,
        failover_s: one.failover_s.into_iter().chain(other.failover_s).reduce(f64::max),
        read_p50_us: one.read_p50_us.max(other.read_p50_us),
        read_p99_us: one.read_p99_us.max(other.read_p99_us),
    }
}

/// The month is projected as for a promise. `None` if that would be undecided.
fn availability_percent(night: &Night) -> Option<f64> {
    let kept_by_any_month = Objective {
        id: ObjectiveId::Availability.name().into(),
        target: Bound { comparison: Comparison::AtLeast, value: 0.0, unit: Unit::Percent },
        source: String::new(),
        words: None,
    };
    let row = promises::judge(night, &kept_by_any_month).row;
    if row.status == PromiseStatus::Holds { row.measured } else { None }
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

        nights.evidence.runs = edited(runs(BENCHMARK, &[10.0]), invalidate);
        nights.evidence.runs.extend(runs(OTHER, &[10.0]));
        let measures = nights.evidence.judge(&nights.suite).measures;
        assert_eq!((measures.availability_percent, measures.failover_s), (None, None));
    }
}
