//! How much time the server has to end a lease after it expired.
//!
//! Normally this is one second. Without a leader no lease can end, so the second starts when a node leads
//! again. A leader that works off the leases that ended meanwhile gets a tenth of a second more for each one
//! that it has removed by then. A lease that ends just after the takeover waits behind them, so it gets that
//! time too. While the database is down, the server cannot drop the role and tries again. Its delay doubles
//! with each attempt (20 s, 40 s, …) and varies by up to half. After the database is back, the server may
//! finish the current delay.
//!
//! A role can also be late only because other requests kept the database busy, or because the machine was
//! busy. Its violation says so, and the policy decides whether an exemption covers it.

use super::database_roles::Watch;
use crate::facts::{Clocks, Contamination, ControlWindow, DEFAULT_CONTAMINATION_MS, Facts, Spans};
use std::ops::RangeInclusive;
use vaultquake_model::{Operation, Role, Span, Workload};

const GRACE_MS: f64 = 1_000.0;
const BACKLOG_GRACE_MS: f64 = 100.0;
/// A leader that removes nothing for so long is not working off a backlog.
const STALL_MS: f64 = 3_000.0;
/// The first delay of the server between two attempts to revoke.
const RETRY_BASE_MS: f64 = 10_000.0;

/// A role that exists longer than this is late, however busy the machine was.
const BUSY_MS_MAX: f64 = 10_000.0;

pub(super) struct Grace<'f> {
    control: &'f [ControlWindow],
    clocks: &'f Clocks,
    /// Start, end, and the time that the server has after the end. Sorted by time.
    disruptions: Vec<(f64, f64, f64)>,
    /// From each takeover until the leader must have caught up.
    backlogs: Vec<RangeInclusive<f64>>,
    /// How long each acknowledged request that used the database took.
    requests: Spans<f64>,
    without_leader_ms: f64,
    without_database_ms: f64,
}

impl<'f> Grace<'f> {
    /// `ends_ms` has the end of each lease.
    pub fn new(facts: &'f Facts, watch: &Watch, operations: &[&Operation], ends_ms: &[f64]) -> Self {
        let leaderless = leaderless(facts);
        let mut removals_ms: Vec<_> =
            watch.tracks.values().filter_map(|track| Some(track.gone.as_ref()?.t_ms)).collect();
        removals_ms.sort_by(f64::total_cmp);
        let with_backlog = |&(from_ms, to_ms): &(f64, f64)| {
            let backlog = ends_ms.iter().filter(|end_ms| (from_ms..to_ms).contains(*end_ms)).count();
            let later_ms =
                removals_ms[removals_ms.partition_point(|t_ms| *t_ms < to_ms)..].iter().take(backlog);
            (from_ms, to_ms, granted_for_backlog_ms(later_ms.map(|t_ms| t_ms - to_ms)))
        };
        let mut disruptions: Vec<_> = leaderless.iter().map(with_backlog).collect();
        let backlogs = disruptions.iter().map(|(_, to_ms, granted_ms)| *to_ms..=to_ms + granted_ms).collect();
        let retry = |(from_ms, to_ms): (f64, f64)| {
            (from_ms, to_ms, GRACE_MS + next_attempt_within_ms(to_ms - from_ms))
        };
        disruptions.extend(watch.away.iter().copied().map(retry));
        disruptions.sort_by(|a, b| a.0.total_cmp(&b.0));
        let length = |spans: &[(f64, f64)]| {
            spans.iter().map(|(from_ms, to_ms)| to_ms.min(facts.end_ms) - from_ms).sum::<f64>()
        };
        Self {
            control: &facts.control,
            clocks: &facts.clocks,
            without_leader_ms: length(&leaderless),
            without_database_ms: length(&watch.away),
            requests: requests(operations),
            disruptions,
            backlogs,
        }
    }

    /// The duration of the longest request that was under way in the second after `t_ms`.
    fn queue_ms(&self, t_ms: f64) -> f64 {
        self.requests.touching(t_ms, t_ms + GRACE_MS).copied().fold(0.0, f64::max)
    }

    /// The time until which a role may exist if its lease ended at `end_ms`.
    pub fn until_ms(&self, end_ms: f64) -> f64 {
        let backlogs = self.backlogs.iter().filter(|backlog| backlog.contains(&end_ms));
        let mut until_ms = backlogs.map(|backlog| *backlog.end()).fold(end_ms + GRACE_MS, f64::max);
        for (from_ms, to_ms, granted_ms) in &self.disruptions {
            if *from_ms > until_ms {
                break;
            }
            if *to_ms >= end_ms {
                until_ms = until_ms.max(to_ms + granted_ms);
            }
        }
        until_ms
    }

    /// The same, plus two times that may explain a delay: the duration of other requests at that moment, and
    /// the time for which the machine held up the control probe between the end and `alive_ms`, when the role
    /// was last seen. The control probe uses no server.
    pub fn until_uncertain_ms(&self, end_ms: f64, alive_ms: f64) -> f64 {
        let busy = Contamination::of(self.control, end_ms, alive_ms, DEFAULT_CONTAMINATION_MS);
        let until_ms = self.until_ms(end_ms);
        until_ms + self.queue_ms(until_ms - GRACE_MS) + busy.bad_ms.min(BUSY_MS_MAX)
    }

    /// How far wrong clocks can delay an end at `end_ms`. A clock that goes wrong when the role is overdue
    /// does not count.
    pub fn delay_by_clock_ms(&self, stamped_ms: RangeInclusive<f64>, end_ms: f64) -> f64 {
        let mut delay_ms = 0.0;
        loop {
            let late_ms =
                self.clocks.skew(stamped_ms.clone(), None, self.until_ms(end_ms + delay_ms)).late_ms;
            if late_ms <= delay_ms {
                return delay_ms;
            }
            delay_ms = late_ms;
        }
    }

    pub fn is_undisturbed(&self, end_ms: f64) -> bool {
        let until_ms = end_ms + GRACE_MS;
        self.disruptions.iter().all(|(from_ms, to_ms, _)| *from_ms > until_ms || *to_ms < end_ms)
    }

    pub fn note(&self) -> String {
        let span = |ms: f64| Span::from_ms(ms.max(0.0).round() as u64);
        let mut note = format!("allowed: {}", span(GRACE_MS));
        if self.without_leader_ms > 0.0 {
            note += &format!(
                ", counted from when a new leader is active (no node led for {} in total), plus {BACKLOG_GRACE_MS}ms for each lease that it catches up on",
                span(self.without_leader_ms)
            );
        }
        if self.without_database_ms > 0.0 {
            note += &format!(
                ", plus the server's own delay between attempts once the database is back (it was down for \
                 {})",
                span(self.without_database_ms)
            );
        }
        note
    }
}

/// `removals_ms` count from the takeover. The revocations run side by side, so the first can end almost as
/// late as the last.
fn granted_for_backlog_ms(removals_ms: impl Iterator<Item = f64>) -> f64 {
    let limits_ms = (0..).map(|earlier| GRACE_MS + f64::from(earlier) * BACKLOG_GRACE_MS);
    let until_stall_ms = removals_ms
        .scan(0.0, |last_ms, t_ms| (t_ms - std::mem::replace(last_ms, t_ms) <= STALL_MS).then_some(t_ms));
    let last_in_time = until_stall_ms.zip(limits_ms).filter(|(t_ms, limit_ms)| t_ms <= limit_ms).last();
    last_in_time.map_or(GRACE_MS, |(_, limit_ms)| limit_ms + BACKLOG_GRACE_MS)
}

/// Leaves out revocations by prefix, which take long because they cover many leases.
fn requests(operations: &[&Operation]) -> Spans<f64> {
    let counted = operations.iter().filter(|op| op.is_ok() && op.op != Workload::DatabaseRevokePrefix);
    counted.map(|op| (op.sent_ms(), op.done_ms(), op.done_ms() - op.sent_ms())).collect()
}

/// The longest delay that the server can have reached when the database comes back after this time. The n-th
/// failure comes after at least the sum of the shortest delays before it.
fn next_attempt_within_ms(away_ms: f64) -> f64 {
    let mut failed_ms = 0.0;
    let mut delay_ms = 2.0 * RETRY_BASE_MS;
    while failed_ms + 0.5 * delay_ms <= away_ms && away_ms.is_finite() {
        failed_ms += 0.5 * delay_ms;
        delay_ms *= 2.0;
    }
    1.5 * delay_ms
}

/// The times without a leader that other nodes could follow, as polled. A node that a fault had disabled does
/// not count as a leader.
fn leaderless(facts: &Facts) -> Vec<(f64, f64)> {
    let mut led: Vec<(f64, f64)> = Vec::new();
    for track in &facts.roles {
        let mut spans: Vec<_> = track.seen_as(Role::Active).collect();
        for fault in facts.faults.iter().filter(|fault| fault.down().contains(&track.node)) {
            let from_ms = fault.requested_ms;
            let to_ms = fault.healed_ms().unwrap_or(f64::INFINITY);
            let cut = |(start_ms, end_ms): (f64, f64)| {
                [(start_ms, end_ms.min(from_ms)), (start_ms.max(to_ms), end_ms)]
            };
            spans = spans.into_iter().flat_map(cut).filter(|(start_ms, end_ms)| start_ms < end_ms).collect();
        }
        led.extend(spans);
    }
    led.sort_by(|a, b| a.0.total_cmp(&b.0));
    let mut gaps = Vec::new();
    let mut until_ms = None::<f64>;
    for (from_ms, to_ms) in led {
        if let Some(until_ms) = until_ms.filter(|until_ms| from_ms > *until_ms) {
            gaps.push((until_ms, from_ms));
        }
        until_ms = Some(until_ms.map_or(to_ms, |until_ms| until_ms.max(to_ms)));
    }
    gaps
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lease_that_ends_after_the_takeover_waits_only_for_the_backlog() {
        let run = vaultquake_model::testing::RunBuilder::new().build();
        let facts = Facts::of(&run);
        let grace =
            Grace { backlogs: vec![10e3..=13e3], ..Grace::new(&facts, &Watch::from_facts(&facts), &[], &[]) };
        assert_eq!([5e3, 10.5e3, 12.5e3].map(|end_ms| grace.until_ms(end_ms)), [6e3, 13e3, 13.5e3]);
    }

    #[test]
    fn the_delay_doubles_with_each_attempt_that_must_have_failed() {
        for (away_s, longest_s) in [(0.0, 30.0), (9.9, 30.0), (10.0, 60.0), (29.9, 60.0), (30.0, 120.0)] {
            assert_eq!(next_attempt_within_ms(away_s * 1e3), longest_s * 1e3, "{away_s} s");
        }
    }

    #[test]
    fn a_backlog_may_end_at_once_but_not_slowly() {
        let granted_ms = |first_ms, every_ms: f64| {
            granted_for_backlog_ms((0..50).map(|n| first_ms + f64::from(n) * every_ms))
        };
        assert_eq!(
            [granted_ms(1_100.0, 35.0), granted_ms(1_100.0, 200.0), granted_ms(4e3, 0.0)],
            [6e3, 1e3, 1e3]
        );
    }
}
