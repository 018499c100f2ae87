//! Outages: time spans in which at least one request was due and none was served.
//!
//! Take the served requests of one operation and route, and let `s0` and `s1` be two that completed one after
//! the other. A request is *waiting* between them if it is due before `s1` completes, is not over when `s0`
//! completes, and is due later than every request served up to `s0`. (A request that hangs while later ones
//! are served is an error, not an outage.)
//!
//! The outage starts when the first waiting request is due, but not before `s0` completed. It ends when `s1`
//! completes, or with the last request if nothing was served any more. Healthy traffic also has such time
//! spans, as long as a latency. Only longer ones are listed.
//!
//! An outage ends with one success. `failing_periods` measures for how long a share of the requests goes on
//! failing.

use super::{Facts, FaultFact, Part, Spans};
use crate::history::{Request, Requests, Served};
use rayon::prelude::*;
use vaultquake_model::{Outage, Route, Workload};

/// Shorter time spans count as latency. This is also the resolution for "no downtime".
pub const LISTED_OUTAGE_MS: f64 = Served::PAUSE_US as f64 / 1e3;
/// The same limit for client programs that were all served.
const LISTED_OUTAGE_OF_PROGRAMS_MS: f64 = 1_000.0;

pub(super) fn outages(facts: &Facts) -> Vec<Outage> {
    let causes = causes(facts);
    let of_part = |part: &Part| -> Vec<Outage> {
        let ops = &facts.of_part(part);
        let is_logged = facts.run.info.scenario.is_from_audit_log(part.load_index(facts));
        windows(ops)
            .map(|(start_us, end_us)| (start_us as f64 / 1e3, end_us as f64 / 1e3))
            .filter(|(start_ms, end_ms)| end_ms - start_ms >= LISTED_OUTAGE_MS)
            .map(|window| if is_logged { until_last_failure(ops, window) } else { window })
            .filter(|(start_ms, end_ms)| end_ms - start_ms >= LISTED_OUTAGE_MS)
            .filter(|window| !is_our_delay(ops, *window))
            .filter(|window| !is_turn_of_a_dead_node(facts, part, *window))
            .filter(|window| part.op != Workload::Program || is_outage_of_a_program(ops, *window))
            .map(|(start_ms, end_ms)| Outage {
                operation: part.operation(facts),
                route: part.route.to_string(),
                start_ms,
                end_ms,
                fault: cause(&causes, start_ms, end_ms),
            })
            .collect()
    };
    let mut outages: Vec<Outage> = facts.parts.par_iter().flat_map_iter(of_part).collect();
    outages.sort_by(|a, b| {
        a.start_ms
            .total_cmp(&b.start_ms)
            .then_with(|| (&a.operation, &a.route).cmp(&(&b.operation, &b.route)))
    });
    outages
}

/// The requests of a log can be minutes apart, and the silence after a failed one is no outage.
fn until_last_failure(ops: &Requests, (start_ms, end_ms): (f64, f64)) -> (f64, f64) {
    let due = ops.within(start_ms, end_ms);
    let waiting = due.filter(|op| !op.is_served || op.done_ms() - op.due_ms() >= LISTED_OUTAGE_MS);
    (start_ms, waiting.map(|op| op.done_ms()).reduce(f64::max).map_or(end_ms, |last_ms| last_ms.min(end_ms)))
}

/// Starting a program takes longer than the limit for requests. So it is an outage if one run of the program
/// failed, or if none completed for a long time.
fn is_outage_of_a_program(ops: &Requests, (start_ms, end_ms): (f64, f64)) -> bool {
    let in_vain = ops.within(start_ms, end_ms).any(|op| !op.is_served);
    in_vain || end_ms - start_ms >= LISTED_OUTAGE_OF_PROGRAMS_MS
}

/// Whether the harness caused the outage: it sent late, and everything that it sent was served at once.
fn is_our_delay(ops: &Requests, (start_ms, end_ms): (f64, f64)) -> bool {
    let due = || ops.within(start_ms, end_ms);
    due().all(|op| op.is_served && op.done_ms() - op.sent_ms() < LISTED_OUTAGE_MS)
        && due().any(|op| op.sent_ms() - op.due_ms() >= LISTED_OUTAGE_MS)
}

/// Whether a route that goes round the nodes only had a gap because it was the turn of a dead one.
fn is_turn_of_a_dead_node(facts: &Facts, part: &Part, (start_ms, end_ms): (f64, f64)) -> bool {
    let due = || facts.of_part(part).within(start_ms, end_ms);
    let was_served_at_once = |op: &Request| op.is_served && op.done_ms() - op.due_ms() < LISTED_OUTAGE_MS;
    matches!(part.route, Route::Any | Route::Standby)
        && due().all(|op| was_served_at_once(&op) || facts.was_aimed_at_dead_node(&op))
        && due().any(|op| facts.was_aimed_at_dead_node(&op))
}

impl Facts<'_> {
    pub(crate) fn outages_of(&self, part: &Part) -> impl Iterator<Item = &Outage> {
        let operation = part.operation(self);
        let route = part.route.to_string();
        self.outages.iter().filter(move |outage| outage.operation == operation && outage.route == route)
    }
}

/// The longest outage of one operation and route, or 0 if none was long enough to be listed.
pub fn longest_outage_ms<'o>(outages: impl IntoIterator<Item = &'o Outage>) -> f64 {
    outages.into_iter().map(|outage| outage.end_ms - outage.start_ms).fold(0.0, f64::max)
}

/// The disturbing faults until the cluster had to recover from them, each with its place.
fn causes<'f>(facts: &'f Facts) -> Spans<(usize, &'f FaultFact)> {
    let within_ms = facts.run.info.scenario.recovery.within.as_ms();
    let span = |(index, fault): (usize, &'f FaultFact)| {
        (fault.requested_ms, fault.over_ms().unwrap_or(f64::INFINITY) + within_ms, (index, fault))
    };
    facts.disturbing_faults().enumerate().map(span).collect()
}

/// The fault that overlaps the outage. Of several, the nearest one.
fn cause(causes: &Spans<(usize, &FaultFact)>, start_ms: f64, end_ms: f64) -> Option<String> {
    let distance_ms = |fault: &FaultFact| (fault.applied_ms().unwrap_or(f64::INFINITY) - start_ms).abs();
    let overlapping = causes.touching(start_ms, end_ms);
    let nearest =
        overlapping.min_by(|a, b| distance_ms(a.1).total_cmp(&distance_ms(b.1)).then(a.0.cmp(&b.0)));
    nearest.map(|(_, fault)| fault.id.clone())
}

/// The time spans of one operation and route that may be long enough, in µs.
fn windows(ops: &Requests) -> impl Iterator<Item = (u64, u64)> {
    let load_start_us = ops.iter().next().map_or(0, |first| first.due_us);
    let mut s0_done_us = None::<u64>;
    let mut served_due_us = None::<u64>;
    let load_end_us = ops.totals().map(|(_, total)| total.last_done_us).max();
    let load_end = load_end_us.map(|us| Served { first_done_us: us, last_done_us: us, last_due_us: 0 });
    let mut waiting = ops.iter();
    let mut first_waiting: Option<Request> = None;
    ops.served().chain(load_end).filter_map(move |s1| {
        let from_us = s0_done_us.unwrap_or(load_start_us);
        let served_us = served_due_us;
        s0_done_us = s0_done_us.max(Some(s1.last_done_us));
        served_due_us = served_due_us.max(Some(s1.last_due_us));
        if s1.first_done_us.saturating_sub(from_us) < Served::PAUSE_US {
            return None;
        }
        // Before the first served request, everything is waiting.
        let is_waiting = |op: &Request| served_us.is_none_or(|us| op.due_us > us && op.done_us > from_us);
        if !first_waiting.as_ref().is_some_and(is_waiting) {
            waiting.skip_to(served_us.unwrap_or(0));
            first_waiting = waiting.find(is_waiting);
        }
        let start_us = first_waiting?.due_us.max(from_us);
        if start_us < s1.first_done_us { Some((start_us, s1.first_done_us)) } else { None }
    })
}

#[cfg(test)]
mod tests {
    use super::super::{Facts, Sizes};
    use rand::rngs::ChaCha12Rng;
    use rand::{RngExt, SeedableRng};
    use vaultquake_model::Operation;
    use vaultquake_model::testing::*;

    fn listed(run: &vaultquake_model::record::SavedRun) -> Vec<(String, f64, f64, Option<String>)> {
        let facts = Facts::of(run);
        facts
            .outages
            .iter()
            .map(|o| (format!("{} {}", o.operation, o.route), o.start_ms, o.end_ms, o.fault.clone()))
            .collect()
    }

    /// Follows the definition at the top of this file, request by request.
    fn by_definition(history: &[Operation]) -> Vec<(u64, u64)> {
        let mut served: Vec<_> =
            history.iter().filter(|op| op.is_ok()).map(|op| (op.done_us, op.due_us)).collect();
        served.sort_unstable();
        served.extend(history.iter().map(|op| (op.done_us, 0)).max());
        let window = |s1: usize| {
            let is_waiting =
                |op: &&Operation| served[..s1].iter().all(|it| op.done_us > it.0 && op.due_us > it.1);
            let due_us = history.iter().filter(is_waiting).map(|op| op.due_us).min()?;
            Some((due_us.max(served[..s1].last().map_or(0, |s0| s0.0)), served[s1].0))
        };
        (0..served.len())
            .filter_map(window)
            .filter(|(start_us, end_us)| start_us + 100_000 <= *end_us)
            .collect()
    }

    #[test]
    fn random_responses_have_the_outages_of_the_definition_in_blocks_of_any_size() {
        let mut count = 0;
        for seed in 0..100 {
            let response =
                |t_ms: f64| match ChaCha12Rng::seed_from_u64(seed << 32 | t_ms as u64).random_range(0..40) {
                    0..10 => Response::refused(1.0),
                    10..20 => Response::ok(10.0),
                    tens => Response::ok(f64::from(tens - 19) * 10.0),
                };
            let run = RunBuilder::new()
                .load("kv2.read", "any", 20.0)
                .load("kv2.read", "any", 12.5)
                .phases(0.0, 10e3, 20e3, 30e3)
                .traffic(0, 0.0, 3e3, response)
                .traffic(1, 0.0, 3e3, response)
                .build();
            let facts = Facts::in_memory(&run, Sizes { block: 1 + seed as usize % 20, ..Sizes::default() });
            let mut found: Vec<_> = super::windows(&facts.history().all()).collect();
            found.retain(|(start_us, end_us)| end_us - start_us >= 100_000);
            assert_eq!(found, by_definition(&run.history), "seed {seed}");
            count += found.len();
        }
        assert!(count > 100, "{count}");
    }

    #[test]
    fn healthy_traffic_has_no_outage() {
        assert_eq!(listed(&steady_run().build()), vec![]);
    }

    #[test]
    fn a_program_is_out_when_it_ran_in_vain_or_not_at_all() {
        let run = |response: fn(f64) -> Response| {
            let builder = RunBuilder::new().load("program", "any", 2.0).phases(0.0, 10e3, 20e3, 30e3);
            listed(&builder.traffic(0, 0.0, 20e3, response).build())
        };
        assert_eq!(run(|_| Response::ok(300.0)), vec![], "that is how long a process takes");
        let in_vain = run(|t_ms| if t_ms == 5e3 { Response::refused(300.0) } else { Response::ok(300.0) });
        assert_eq!(in_vain, vec![("program any".into(), 5_000.0, 5_800.0, None)]);
        let late =
            run(|t_ms| if (5e3..6e3).contains(&t_ms) { Response::ok(4_000.0) } else { Response::ok(100.0) });
        assert_eq!(late, vec![("program any".into(), 5_000.0, 6_100.0, None)]);
    }

    #[test]
    fn an_outage_runs_from_the_first_unanswered_request_to_the_next_success() {
        let run = kill_run().build();
        assert_eq!(listed(&run), vec![("kv2.write leader".into(), 12_000.0, 23_002.0, Some("f1".into()))]);
    }

    #[test]
    fn without_another_success_it_lasts_to_the_end_of_the_load() {
        let run = RunBuilder::new()
            .load("kv2.write", "leader", 20.0)
            .phases(0.0, 10_000.0, 20_000.0, 30_000.0)
            .traffic(0, 0.0, 5_000.0, |_| Response::ok(2.0))
            .traffic(0, 5_000.0, 8_000.0, |_| Response::refused(1.0))
            .build();
        assert_eq!(listed(&run), vec![("kv2.write leader".into(), 5_000.0, 7_951.0, None)]);
    }

    #[test]
    fn without_another_success_it_does_not_last_as_long_as_another_load() {
        let run = RunBuilder::new()
            .load("kv2.write", "leader", 20.0)
            .load("kv2.read", "any", 20.0)
            .phases(0.0, 10_000.0, 20_000.0, 30_000.0)
            .traffic(0, 0.0, 5_000.0, |_| Response::ok(2.0))
            .traffic(0, 5_000.0, 8_000.0, |_| Response::refused(1.0))
            .traffic(1, 0.0, 30_000.0, |_| Response::ok(1.0))
            .build();
        assert_eq!(listed(&run), vec![("kv2.write leader".into(), 5_000.0, 7_951.0, None)]);
    }

    #[test]
    fn a_request_that_hangs_is_an_outage_only_until_a_later_one_is_served() {
        let run = RunBuilder::new()
            .load("kv2.write", "leader", 5.0)
            .phases(0.0, 10_000.0, 20_000.0, 30_000.0)
            .traffic(0, 0.0, 20_000.0, |t| if t == 4_000.0 { Response::timeout() } else { Response::ok(2.0) })
            .build();
        assert_eq!(listed(&run), vec![("kv2.write leader".into(), 4_000.0, 4_202.0, None)]);
    }

    #[test]
    fn a_stall_without_any_error_is_an_outage_too() {
        let run = RunBuilder::new()
            .load("kv2.read", "leader", 100.0)
            .phases(0.0, 10_000.0, 20_000.0, 30_000.0)
            .traffic(0, 0.0, 20_000.0, |t| {
                Response::ok(if (5e3..7e3).contains(&t) { 7_001.0 - t } else { 1.0 })
            })
            .build();
        assert_eq!(listed(&run), vec![("kv2.read leader".into(), 5_000.0, 7_001.0, None)]);
        // This is no outage if it was the harness: it sent nothing for a while, and everything was served as
        // soon as it was sent.
        let mut ours = run;
        for op in &mut ours.history {
            op.sent_us = op.sent_us.max(op.done_us - 1_000);
        }
        assert_eq!(listed(&ours), vec![]);
    }
}
