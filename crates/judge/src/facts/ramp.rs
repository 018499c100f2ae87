//! The stages of a ramp, and which of them held.

use super::confidence_interval::quantile_ranks;
use super::cpu_contention::{OTHERS_CORES_MAX, others_cores, shared_cores, stolen_share};
use super::{CONTAMINATED_SHARE_MAX, Contamination, Facts, Latencies};
use std::collections::BTreeSet;
use vaultquake_model::{Bound, Event, Phase};

/// A stage with a higher share of errors fails.
pub const STAGE_ERROR_PERCENT_MAX: f64 = 1.0;
/// A stage fails if less than this share of its rate was acknowledged in time.
pub const MIN_ACHIEVED_SHARE: f64 = 0.95;
const HARNESS_LATE: &str = "Vaultquake itself sent requests late";
const BUSY_WITH_OTHERS: &str = "other processes kept the machine busy";
const STOLEN: &str = "the hypervisor stalled the machine";
/// If the cores stand still for this share of the time, that alone can decide a 99th percentile.
const STOLEN_SHARE_MAX: f64 = 0.01;
const TOO_FEW: &str = "there were too few samples for a verdict";

/// Whether the harness caused a percentile above `bound_us`. Latency counts from the planned send time, so it
/// includes the delay of requests that were sent late. If the latency from the real send time would have kept
/// the bound, the result says nothing about the server. A bound that was kept in spite of the delay is kept.
///
/// `ops` gives the latency of each request, and how much later than planned it was sent.
pub fn harness_delay<I: Iterator<Item = (u64, u64)>>(
    percent: f64,
    ops: impl Fn() -> I,
    bound_us: f64,
    kept: bool,
) -> Option<String> {
    if kept {
        return None;
    }
    let lag_us = Latencies::of(ops().map(|(_, lag_us)| lag_us)).quantile_us(percent / 100.0);
    let served_us =
        || Latencies::of(ops().map(|(us, lag_us)| us.saturating_sub(lag_us))).quantile_us(percent / 100.0);
    let allowed_us = (bound_us * 0.2).max(1_000.0);
    let is_ours = lag_us as f64 > allowed_us && served_us() as f64 <= bound_us;
    if !is_ours {
        return None;
    }
    Some(format!(
        "{HARNESS_LATE}: {percent}th percentile {:.1} ms, {:.1} ms allowed",
        lag_us as f64 / 1e3,
        allowed_us / 1e3
    ))
}

#[derive(Clone, Debug, PartialEq)]
pub struct StageFact {
    /// The index of the load in the scenario.
    pub load: usize,
    pub rate: f64,
    pub start_ms: f64,
    pub end_ms: f64,
    /// Acknowledged operations per second within the stage.
    pub achieved: f64,
    pub p99_us: u64,
    pub error_percent: f64,
    pub send_lag_p99_us: u64,
    pub samples: u64,
    /// The number of nodes that shared the rate.
    pub nodes: usize,
    pub holds: bool,
    /// Why a failed stage says nothing about the server.
    pub doubt: Option<&'static str>,
}

pub(super) fn stages(facts: &Facts) -> Vec<StageFact> {
    let ramp_end_ms = facts.phase(Phase::Steady).map_or(facts.end_ms, |span| span.end_ms);
    let mut stages = Vec::new();
    for index in 0..facts.loads.len() {
        // Start and rate. The end of the ramp is a start without a rate.
        let mut bounds: Vec<(f64, Option<f64>)> = facts
            .events()
            .filter_map(|(t_ms, event)| match *event {
                Event::Stage { load, rate } if usize::from(load) == index => Some((t_ms, Some(rate))),
                Event::RampEnded { load, .. } if usize::from(load) == index => Some((t_ms, None)),
                _ => None,
            })
            .collect();
        bounds.push((ramp_end_ms, None));
        bounds.sort_by(|a, b| a.0.total_cmp(&b.0));
        for pair in bounds.windows(2) {
            if let ((start_ms, Some(rate)), (stop_ms, _)) = (pair[0], pair[1]) {
                stages.extend(stage(facts, index, rate, start_ms, stop_ms));
            }
        }
    }
    stages
}

fn stage(facts: &Facts, index: usize, rate: f64, start_ms: f64, end_ms: f64) -> Option<StageFact> {
    let run = facts.run;
    let load = &facts.loads[index];
    let control = &facts.control;
    let requests = facts.of_load(load);
    let ops = || requests.within(start_ms, end_ms);
    let counts = requests.counts_within(start_ms, end_ms);
    if counts.all == 0 {
        return None;
    }
    let in_time = ops().filter(|op| op.is_ok() && op.done_ms() <= end_ms).count();
    let achieved = in_time as f64 / ((end_ms - start_ms) / 1e3);
    let error_percent = counts.unserved as f64 * 100.0 / counts.all as f64;
    let latencies = Latencies::of(ops().map(|op| op.latency_us()));
    let p99_us = latencies.quantile_us(0.99);
    let send_lag_p99_us = Latencies::of(ops().map(|op| op.lag_us())).quantile_us(0.99);
    let mut nodes = BTreeSet::new();
    nodes.extend(ops().filter_map(|op| op.shape.node.as_ref()));

    let bound = run.info.scenario.blueprint.promised_p99_us(load.load.workload);
    let fast = bound.is_none_or(|bound| bound.holds(p99_us as f64));
    let complete = achieved >= MIN_ACHIEVED_SHARE * rate;
    let holds = fast && complete && error_percent <= STAGE_ERROR_PERCENT_MAX;
    let uncertainty = if holds {
        None
    } else {
        bound.and_then(|bound| {
            let Contamination { bad_ms, covered_ms } =
                Contamination::of(control, start_ms, end_ms, bound.value / 1e3);
            let was_slow = bad_ms > covered_ms * CONTAMINATED_SHARE_MAX;
            if harness_delay(99.0, || ops().map(|op| (op.latency_us(), op.lag_us())), bound.value, holds)
                .is_some()
            {
                Some(HARNESS_LATE)
            } else if (was_slow || shared_cores(run).is_some())
                && others_cores(run, start_ms, end_ms) > OTHERS_CORES_MAX
            {
                // The control probe has priority, so it does not notice every process that delays the
                // servers.
                Some(BUSY_WITH_OTHERS)
            } else if complete && was_slow && stolen_share(run, start_ms, end_ms) > STOLEN_SHARE_MAX {
                Some(STOLEN)
            } else if complete && error_percent <= STAGE_ERROR_PERCENT_MAX && may_hold(&latencies, bound) {
                Some(TOO_FEW)
            } else {
                None
            }
        })
    };
    Some(StageFact {
        load: index,
        rate,
        start_ms,
        end_ms,
        achieved,
        p99_us,
        error_percent,
        send_lag_p99_us,
        samples: counts.all,
        nodes: nodes.len(),
        holds,
        doubt: uncertainty,
    })
}

/// Whether the true 99th percentile may be within the bound although the measured one is not.
fn may_hold(latencies: &Latencies, bound: Bound) -> bool {
    let [low, _] = quantile_ranks(0.99, latencies.count());
    low.is_none_or(|rank| bound.holds(latencies.at_rank_us(rank) as f64))
}
