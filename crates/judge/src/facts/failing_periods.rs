//! The periods in which the clients' requests of one operation and route fail, whether all of them do or only
//! a share.
//!
//! * A **burst** is a series of failures with no calm between them: no second without one, or five requests
//!   at a low rate.
//! * A **period** is a series of bursts that are at most [`SETTLED_MS`] apart. A fault or a heal between two
//!   bursts begins a new period, because it is a new cause.
//! * Up to four failures that calm parts from the rest, at either end of a period, are **strays**. They count
//!   for the availability, but make no period longer.
//!
//! One more failure never shortens a period. Requests that were aimed at a dead node, that a quota refused,
//! or that found all of Vaultquake's connections in use, say nothing about a fault and are left out.

use super::{Facts, FaultFact, Part};
use crate::history::Request;
use rayon::prelude::*;
use std::ops::Range;
use vaultquake_model::{CutOff, LastingFailure};

const CALM_MS: f64 = 1_000.0;
const CALM_REQUESTS: f64 = 5.0;
const STRAYS_MAX: u64 = 4;
/// Requests have stopped failing when none has failed for this long.
const SETTLED_MS: f64 = 10_000.0;
/// A fault or a heal can hit requests that were due this long before it.
pub(crate) const UNDER_WAY_MS: f64 = 1_000.0;
/// A shorter period is a handful of errors, and no outage.
pub(crate) const LASTING_MS: f64 = 1_000.0;
/// A failure this shortly before a heal leaves too few requests to show that the failures had ended.
const BEFORE_HEAL_MS: f64 = 3_000.0;

/// From when its first failed request was due until its last one was.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct FailingPeriod {
    pub start_ms: f64,
    pub end_ms: f64,
}

impl FailingPeriod {
    pub fn length_ms(&self) -> f64 {
        self.end_ms - self.start_ms
    }

    /// Whether it began before the heal, and had not been seen to end by then.
    pub fn lasts_until(&self, heal_ms: f64) -> bool {
        self.start_ms < heal_ms - UNDER_WAY_MS && self.end_ms >= heal_ms - BEFORE_HEAL_MS
    }
}

struct Burst {
    start_ms: f64,
    end_ms: f64,
    failures: u64,
}

/// For each part, its periods in the order of time.
pub(super) fn failing_periods(facts: &Facts) -> Vec<Vec<FailingPeriod>> {
    facts.parts.par_iter().map(|part| periods_among(facts, part, 0.0..f64::INFINITY, |_| true)).collect()
}

/// The periods that the requests of this time form, if only some of them count.
pub(super) fn periods_among(
    facts: &Facts,
    part: &Part,
    due_ms: Range<f64>,
    counts: impl Fn(&Request) -> bool,
) -> Vec<FailingPeriod> {
    let causes = facts.faults.iter().flat_map(|fault| [Some(fault.requested_ms), fault.heal_requested_ms]);
    let mut causes_ms: Vec<f64> = causes.flatten().collect();
    causes_ms.sort_by(f64::total_cmp);
    let have_one_cause = |earlier: &Burst, later: &Burst| {
        let next_cause_ms = causes_ms.get(causes_ms.partition_point(|t_ms| *t_ms <= earlier.end_ms));
        later.start_ms - earlier.end_ms <= SETTLED_MS
            && next_cause_ms.is_none_or(|t_ms| *t_ms > later.start_ms + UNDER_WAY_MS)
    };
    bursts(facts, part, due_ms, counts).chunk_by(have_one_cause).filter_map(without_strays).collect()
}

fn bursts(facts: &Facts, part: &Part, due_ms: Range<f64>, counts: impl Fn(&Request) -> bool) -> Vec<Burst> {
    let ops = facts.of_part(part);
    let spacing_ms = (facts.load_end_ms - facts.loaded_from_ms()) / ops.count(|_| true).max(1) as f64;
    let calm_ms = (CALM_REQUESTS * spacing_ms).clamp(CALM_MS, SETTLED_MS);
    let mut bursts: Vec<Burst> = Vec::new();
    let unserved = ops.unserved_within(due_ms.start, due_ms.end);
    for op in unserved.filter(|op| is_failure_of_a_client(facts, op) && counts(op)) {
        let due_ms = op.due_ms();
        match bursts.last_mut() {
            Some(burst) if due_ms - burst.end_ms <= calm_ms => {
                burst.end_ms = due_ms;
                burst.failures += 1;
            }
            _ => bursts.push(Burst { start_ms: due_ms, end_ms: due_ms, failures: 1 }),
        }
    }
    bursts
}

fn is_failure_of_a_client(facts: &Facts, op: &Request) -> bool {
    !op.is_served
        && !op.is_refused_by_quota()
        && op.cut_off != Some(CutOff::AllInUse)
        && !facts.was_aimed_at_dead_node(op)
}

fn without_strays(bursts: &[Burst]) -> Option<FailingPeriod> {
    let start_ms = first_after_strays(bursts.iter())?.start_ms;
    let end_ms = first_after_strays(bursts.iter().rev())?.end_ms;
    if start_ms <= end_ms { Some(FailingPeriod { start_ms, end_ms }) } else { None }
}

fn first_after_strays<'b>(mut bursts: impl Iterator<Item = &'b Burst>) -> Option<&'b Burst> {
    let mut failures = 0;
    bursts.find(|burst| {
        failures += burst.failures;
        failures > STRAYS_MAX
    })
}

impl Facts<'_> {
    /// The periods of a part that touch `[from_ms, until_ms)`.
    pub(crate) fn failing_periods(&self, part: &Part, from_ms: f64, until_ms: f64) -> &[FailingPeriod] {
        let index = self.parts.iter().position(|other| std::ptr::eq(other, part));
        let periods = &self.failing_periods[index.expect("the part is one of these facts")];
        let later = &periods[periods.partition_point(|period| period.end_ms < from_ms)..];
        &later[..later.partition_point(|period| period.start_ms < until_ms)]
    }

    /// The periods of a part that a fault explains, from its effect on: those that begin before the next
    /// fault, and before the cluster had to have recovered. A period that goes on through the next fault
    /// counts for both, and in full.
    pub(crate) fn failing_after(&self, fault: &FaultFact, part: &Part) -> Vec<FailingPeriod> {
        let Some(applied_ms) = fault.applied_ms() else { return Vec::new() };
        let within_ms = self.run.info.scenario.recovery.within.as_ms();
        let recovered_ms = match fault.over_ms() {
            Some(over_ms) if !fault.stays_down() => over_ms + within_ms,
            _ => f64::INFINITY,
        };
        let later =
            &self.faults[self.faults.partition_point(|it| it.requested_ms <= applied_ms + UNDER_WAY_MS)..];
        let next = later.iter().find(|other| other.disturbs() && !other.kind.is_of_members());
        let until_ms = next.map_or(recovered_ms, |next| recovered_ms.min(next.requested_ms - UNDER_WAY_MS));
        let periods = self.failing_periods(part, applied_ms, until_ms).iter();
        periods.map(|period| FailingPeriod { start_ms: period.start_ms.max(applied_ms), ..*period }).collect()
    }

    /// What the clients still suffered after the first outage of each fault.
    pub(crate) fn lasting_failures(&self) -> Vec<LastingFailure> {
        let mut found = Vec::new();
        for part in &self.parts {
            let mut listed_until_ms = f64::NEG_INFINITY;
            for fault in self.disturbing_faults() {
                for (index, mut period) in self.failing_after(fault, part).into_iter().enumerate() {
                    if period.end_ms <= listed_until_ms {
                        continue;
                    }
                    listed_until_ms = period.end_ms;
                    if index == 0 {
                        period.start_ms = self.first_success_ms(part, period.start_ms);
                    }
                    if period.length_ms() >= LASTING_MS {
                        found.push(self.lasting_failure(fault, part, period));
                    }
                }
            }
        }
        found.retain(|lasting| lasting.failed > STRAYS_MAX);
        found
    }

    /// When the first request from `from_ms` on was due that was served.
    fn first_success_ms(&self, part: &Part, from_ms: f64) -> f64 {
        let first = self.of_part(part).within(from_ms, f64::INFINITY).find(|op| op.is_served);
        first.map_or(f64::INFINITY, |op| op.due_ms())
    }

    fn lasting_failure(&self, fault: &FaultFact, part: &Part, period: FailingPeriod) -> LastingFailure {
        let FailingPeriod { start_ms, end_ms } = period;
        let ops = self.of_part(part);
        let failed = ops.unserved_within(start_ms, end_ms.next_up());
        LastingFailure {
            operation: part.operation(self),
            route: part.route.to_string(),
            fault: fault.id.clone(),
            start_ms,
            end_ms,
            requests: ops.counts_within(start_ms, end_ms.next_up()).all
                - self.aimed_at_dead_nodes(part, start_ms, end_ms.next_up()),
            failed: failed.filter(|op| is_failure_of_a_client(self, op)).count() as u64,
            until_heal: fault.heal_requested_ms.is_some_and(|heal_ms| period.lasts_until(heal_ms)),
        }
    }
}
