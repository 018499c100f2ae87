//! The seconds of service that a fault costs the clients of one route. Runs, nights and assessments all
//! charge them to the error budget.

use vaultquake_model::{ChartData, Outage, RunResult, Second, Workload};

/// The seconds before the heal, or before the end of the run, in which failures show that the service had not
/// returned.
const LAST_SECONDS: usize = 4;
/// A pause without errors that no fault or heal began is the machine's disk, unless it is this long.
const STALL_MAX_MS: f64 = 8_000.0;
/// A pause begins this soon after what caused it.
const ONSET_MS: f64 = 2_000.0;
pub const PAUSE_MIN_MS: f64 = 500.0;

#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Disruption {
    /// A second in which a third of the requests fail counts as a third.
    pub seconds: f64,
    /// The share of requests that still failed when the fault was healed, or when the run ended. It is 0 if
    /// the service had returned, or could not while the fault lasted.
    pub lasting_share: f64,
}

/// Measures the routes of one run from its requests.
pub struct Meter<'r> {
    pub result: &'r RunResult,
    pub charts: &'r ChartData,
    pub fault_ms: f64,
    /// When the heal began; `None` where requests must fail until then, or where several faults follow each
    /// other.
    pub heal_ms: Option<f64>,
    /// Whether only errors count, because the fault itself makes requests wait, or cannot cause a pause.
    pub expects_pauses: bool,
}

impl Meter<'_> {
    /// The worse of reads and writes. `None` if no load has this route.
    pub fn route(&self, route: &str) -> Option<Disruption> {
        let probes =
            [Workload::Kv2Read, Workload::Kv2Write].map(|workload| self.load(workload.name(), route));
        probes.into_iter().flatten().reduce(|a, b| Disruption {
            seconds: a.seconds.max(b.seconds),
            lasting_share: a.lasting_share.max(b.lasting_share),
        })
    }

    fn load(&self, operation: &str, route: &str) -> Option<Disruption> {
        let Self { result, charts, .. } = self;
        let row = result.load.iter().find(|row| row.operation == operation && row.route == route)?;
        let series = charts.series.iter().find(|series| series.name == row.name)?;
        let pauses = result.outages.iter().filter(|it| it.operation == operation && it.route == route);
        let pauses: Vec<_> = if self.expects_pauses { Vec::new() } else { pauses.collect() };
        let causes_ms = result.faults.iter().flat_map(|it| [Some(it.requested_ms), it.healed_ms]).flatten();
        let causes_ms: Vec<_> = causes_ms.chain(self.heal_ms).collect();
        let seconds: Vec<_> = series.seconds.iter().filter(|it| it.start_ms + 1e3 > self.fault_ms).collect();
        Some(disruption(&seconds, &pauses, &causes_ms, self.heal_ms))
    }
}

/// A request can fail, or wait and then succeed. So each second counts with its errors or its pauses,
/// whichever is more. Both are in the order of time.
pub(crate) fn disruption(
    seconds: &[&Second],
    pauses: &[&Outage],
    causes_ms: &[f64],
    heal_ms: Option<f64>,
) -> Disruption {
    let requests = |it: &Second| (it.served + it.failed + it.unknown).max(1) as f64;
    let errors = |it: &Second| (it.failed + it.unknown) as f64 / requests(it);
    let overlap = |it: &Second, pause: &Outage| {
        (pause.end_ms.min(it.start_ms + 1e3) - pause.start_ms.max(it.start_ms)).max(0.0) / 1e3
    };
    let counts = |pause: &&&Outage| {
        let length_ms = pause.end_ms - pause.start_ms;
        let has_cause = causes_ms.iter().any(|t_ms| (pause.start_ms - t_ms).abs() <= ONSET_MS);
        let later = &seconds[seconds.partition_point(|it| it.start_ms + 1e3 <= pause.start_ms)..];
        let has_errors = later.iter().take_while(|it| it.start_ms < pause.end_ms).any(|it| errors(it) > 0.0);
        length_ms >= PAUSE_MIN_MS && (has_cause || has_errors || length_ms >= STALL_MAX_MS)
    };
    let pauses: Vec<_> = pauses.iter().filter(counts).collect();
    let paused = |it: &Second| -> f64 {
        let later = &pauses[pauses.partition_point(|pause| pause.end_ms <= it.start_ms)..];
        later
            .iter()
            .take_while(|pause| pause.start_ms < it.start_ms + 1e3)
            .map(|pause| overlap(it, pause))
            .sum()
    };
    // Where a pause begins or ends, the errors are the same time, rounded to whole requests.
    let lost = |it: &&Second| match paused(it).min(1.0) {
        paused if paused > 0.0 && errors(it) < paused + 1.0 / requests(it) => paused,
        _ => errors(it),
    };
    let lasting = |until_ms: f64| {
        let before = seconds.iter().rev().filter(|it| it.start_ms + 1e3 <= until_ms).take(LAST_SECONDS);
        // A request that hangs until the heal succeeds in the end.
        let hangs = |it: &Second| it.max_us as f64 / 1e3 >= (until_ms - it.start_ms - 1e3).max(1e3);
        let shares =
            before.map(|it| lost(it).max(if hangs(it) { 1.0 / it.served.max(1) as f64 } else { 0.0 }));
        let shares: Vec<_> = shares.collect();
        // A run can end so soon after its heal that these seconds still have the outage itself.
        let recently = until_ms - 2.0 * ONSET_MS..until_ms;
        let has_just_healed =
            Some(until_ms) != heal_ms && causes_ms.iter().any(|t_ms| recently.contains(t_ms));
        let is_lasting = shares.iter().filter(|share| **share > 0.0).count() >= LAST_SECONDS - 1
            && (shares[0] > 0.0 || shares[1] > 0.0 && !has_just_healed);
        if is_lasting { shares.iter().sum::<f64>() / shares.len() as f64 } else { 0.0 }
    };
    // The load ends within its last second.
    let end_ms =
        seconds.iter().rfind(|it| it.served + it.failed + it.unknown > 0).map_or(0.0, |it| it.start_ms);
    let lasting_share = heal_ms.into_iter().chain([end_ms]).map(lasting).fold(0.0, f64::max);
    // A thin load has seconds without a request.
    let from_ms = seconds.first().map_or(f64::INFINITY, |it| it.start_ms);
    let paused_s: f64 =
        pauses.iter().map(|pause| (pause.end_ms - pause.start_ms.max(from_ms)).max(0.0) / 1e3).sum();
    Disruption {
        seconds: seconds.iter().fold(paused_s, |sum, it| sum + (lost(it) - paused(it))),
        lasting_share,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Forty seconds of four requests each. The fault lasts from 0 to 30 s.
    fn measure(failed: impl Fn(u32) -> u64, pauses: &[(f64, f64)]) -> Disruption {
        let second = |at: u32| {
            let start_ms = f64::from(at) * 1e3;
            let failed = failed(at);
            Second { start_ms, served: 4 - failed, failed, unknown: 0, p50_us: 900, p99_us: 900, max_us: 900 }
        };
        let pause = |&(start_ms, end_ms): &(f64, f64)| Outage {
            operation: String::new(),
            route: String::new(),
            start_ms,
            end_ms,
            fault: None,
        };
        let seconds: Vec<_> = (0..40).map(second).collect();
        let pauses: Vec<_> = pauses.iter().map(pause).collect();
        disruption(
            &seconds.iter().collect::<Vec<_>>(),
            &pauses.iter().collect::<Vec<_>>(),
            &[0.0, 30e3],
            Some(30e3),
        )
    }

    #[test]
    fn a_failover_counts_once_and_does_not_last() {
        let measured = measure(|at| if at < 10 { 4 } else { 0 }, &[(0.0, 10_500.0)]);
        assert_eq!(measured, Disruption { seconds: 10.5, lasting_share: 0.0 });
    }

    #[test]
    fn an_outage_that_ends_shortly_before_the_run_does_not_last() {
        for (failing, lasts) in [(11, false), (13, true)] {
            let seconds: Vec<_> = (0..13)
                .map(|at| {
                    let start_ms = f64::from(at) * 1e3;
                    let failed = u64::from(at < failing);
                    Second {
                        start_ms,
                        served: 1 - failed,
                        failed,
                        unknown: 0,
                        p50_us: 9,
                        p99_us: 9,
                        max_us: 9,
                    }
                })
                .collect();
            assert_eq!(
                disruption(&seconds.iter().collect::<Vec<_>>(), &[], &[0.0, 10_800.0], None).lasting_share
                    > 0.0,
                lasts
            );
        }
    }

    #[test]
    fn a_share_of_failures_until_the_heal_lasts() {
        let measured = measure(|at| u64::from(at < 30), &[]);
        assert_eq!(measured, Disruption { seconds: 7.5, lasting_share: 0.25 });
    }

    #[test]
    fn a_route_that_does_not_return_after_the_heal_lasts() {
        assert_eq!(measure(|at| if at > 30 { 4 } else { 0 }, &[]).lasting_share, 1.0);
    }

    #[test]
    fn requests_that_hang_count_and_a_stall_of_the_disk_does_not() {
        assert_eq!(measure(|_| 0, &[(100.0, 6_100.0)]).seconds.round(), 6.0);
        assert_eq!(measure(|_| 0, &[(15_000.0, 20_000.0)]), Disruption::default());
        assert_eq!(measure(|_| 0, &[(15_000.0, 30_000.0)]).lasting_share, 1.0);
    }

    #[test]
    fn one_outage_costs_its_length_and_further_errors_cost_more() {
        for (last_errors, seconds) in [(1, 2.125), (2, 2.5)] {
            let failed = |at: u32| [4, 4, last_errors].get(at as usize).copied().unwrap_or(0);
            assert_eq!(measure(failed, &[(0.0, 2_125.0)]).seconds, seconds);
        }
    }
}
