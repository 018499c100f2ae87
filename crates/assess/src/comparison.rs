//! Decides whether a metric differs between two variants.
//!
//! A difference must be large enough to matter, and a rank test must find it. With three runs on each side,
//! that means that every run of one side is better than every run of the other, which chance does once in
//! twenty times.

use crate::assessment::{Comparison, Metric, Outcome, Spread};
use crate::variant::Variant;
use crate::words::duration;
use std::cmp::Ordering;
use vaultquake_inspect::intake::Event;
use vaultquake_judge::compare::{CHANCE_MAX, chance};

pub const PAIRS_MIN: usize = 3;
pub const PAIRS_MAX: usize = 5;
/// A time must differ by this share of the longer one, and by this many seconds.
const SHARE_MIN: f64 = 0.25;
const SECONDS_MIN: f64 = 2.0;

pub fn compare(event: Event, metric: Metric, before: &Variant, after: &Variant) -> Comparison {
    let (runs_before, before) = before.values(event, &metric);
    let (runs_after, after) = after.values(event, &metric);
    let outcome = outcome(&metric, &before, &after);
    Comparison { event, metric, before, after, outcome, runs_before, runs_after }
}

impl Metric {
    /// The others count something.
    pub fn is_a_time(&self) -> bool {
        matches!(self, Self::Outage | Self::Failover | Self::BalancerDelay | Self::Staleness(_))
    }
}

fn outcome(metric: &Metric, before: &[f64], after: &[f64]) -> Outcome {
    if before.is_empty() || after.is_empty() {
        return Outcome::Unclear;
    }
    let old = Spread::from_samples(before);
    let new = Spread::from_samples(after);
    let matters = if metric.is_a_time() {
        (new.typical - old.typical).abs() >= (SHARE_MIN * old.typical.max(new.typical)).max(SECONDS_MIN)
    } else {
        // What is counted matters even if only one run has it.
        (old.high == 0.0) != (new.high == 0.0) || (old.low == 0.0) != (new.low == 0.0)
    };
    if !matters {
        return Outcome::Same;
    }
    // The level is one-sided, except where the sides share a value: with so few runs, ties make the test too
    // bold.
    let level = if before.iter().any(|value| after.contains(value)) { CHANCE_MAX } else { 2.0 * CHANCE_MAX };
    let is_clear = before.len().min(after.len()) >= PAIRS_MIN && chance(before, after) < level;
    match new.typical.total_cmp(&old.typical) {
        Ordering::Less if is_clear => Outcome::Better,
        Ordering::Greater if is_clear => Outcome::Worse,
        _ => Outcome::Unclear,
    }
}

impl Comparison {
    pub fn pairs(&self) -> usize {
        self.before.len().min(self.after.len())
    }

    /// Whether the runs so far speak for a change to the worse, clearly or not.
    pub fn looks_worse(&self) -> bool {
        let mean = |values: &[f64]| values.iter().sum::<f64>() / values.len() as f64;
        self.outcome != Outcome::Same && mean(&self.after) > mean(&self.before)
    }

    /// Whether the runs so far are unclear, and speak for a change to the worse.
    pub fn may_be_worse(&self) -> bool {
        self.outcome == Outcome::Unclear && self.looks_worse()
    }

    /// Whether too few runs show that an outage has not grown. Elections have random timers, so one quick run
    /// after the change, or one slow run before it, can hide a regression.
    pub fn needs_repeats(&self) -> bool {
        self.metric.is_a_time()
            && self.pairs() < PAIRS_MIN
            && self.after.iter().any(|time| *time >= SECONDS_MIN)
    }

    /// Such as `the failover took 2.1 s (1.8 to 2.4 s) instead of 11 s (9 to 12 s)`.
    pub fn describe(&self) -> String {
        let happened = match &self.metric {
            Metric::Outage => "the outage lasted".to_owned(),
            Metric::Failover => "the failover took".to_owned(),
            Metric::BalancerDelay => "the balancer added".to_owned(),
            Metric::Staleness(id) => format!("{id} was stale for"),
            Metric::NeedsPerson => "the service came back by itself".to_owned(),
            Metric::ClientDown(id) => format!("{id} came back"),
            Metric::Unpaged => "an alert fired".to_owned(),
            Metric::LostWrites => "every write survived".to_owned(),
        };
        if self.metric.is_a_time() {
            return format!("{happened} {} instead of {}", self.side(&self.after), self.side(&self.before));
        }
        let good = |values: &[f64]| {
            format!("{} of {}", values.iter().filter(|value| **value == 0.0).count(), values.len())
        };
        format!("{happened} in {} runs, and in {} before", good(&self.after), good(&self.before))
    }

    pub fn metric_name(&self) -> String {
        match &self.metric {
            Metric::Outage => "outage".to_owned(),
            Metric::Failover => "failover".to_owned(),
            Metric::BalancerDelay => "the balancer adds".to_owned(),
            Metric::NeedsPerson => "needs a person".to_owned(),
            Metric::ClientDown(id) => format!("{id} stays down"),
            Metric::Staleness(id) => format!("{id} is stale for"),
            Metric::Unpaged => "goes unnoticed".to_owned(),
            Metric::LostWrites => "writes are lost".to_owned(),
        }
    }

    pub fn side(&self, values: &[f64]) -> String {
        let spread = Spread::from_samples(values);
        match values.len() {
            0 => "not measured".to_owned(),
            runs if !self.metric.is_a_time() => {
                format!(
                    "in {} of {}",
                    values.iter().filter(|value| **value > 0.0).count(),
                    vaultquake_model::counted(runs as u64, "run")
                )
            }
            _ => spread.as_duration(),
        }
    }
}

impl Spread {
    pub fn as_duration(&self) -> String {
        let low = duration(self.low);
        let typical = duration(self.typical);
        let high = duration(self.high);
        let unit = high.split(' ').nth(1).map(|unit| format!(" {unit}")).unwrap_or_default();
        if low == high {
            typical
        } else {
            format!("{typical} ({} to {high})", low.strip_suffix(&unit).unwrap_or(&low))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use Outcome::{Better, Same, Unclear, Worse};

    #[test]
    fn a_time_differs_only_if_it_matters_and_the_runs_agree() {
        let of = |before: &[f64], after: &[f64]| outcome(&Metric::Outage, before, after);
        assert_eq!(of(&[9.0, 12.0, 11.0], &[2.0, 2.4, 1.8]), Better);
        assert_eq!(of(&[2.0, 2.4, 1.8], &[9.0, 12.0, 11.0]), Worse);
        assert_eq!(of(&[9.0, 12.0], &[2.0, 2.4]), Unclear, "too few runs");
        assert_eq!(of(&[9.0, 12.0, 11.0], &[2.0, 9.5, 1.8]), Unclear, "they overlap");
        assert_eq!(of(&[9.0, 12.0, 11.0, 10.0, 13.0], &[2.0, 9.5, 1.8, 2.0, 2.2]), Better);
        assert_eq!(of(&[11.0, 11.1, 11.2], &[10.0, 10.1, 10.2]), Same, "too small to matter");
        assert_eq!(of(&[11.0], &[]), Unclear);
    }

    #[test]
    fn a_loss_in_one_run_is_never_the_same_as_none() {
        assert_eq!(outcome(&Metric::LostWrites, &[0.0; 3], &[0.0, 0.0, 2.0]), Unclear);
        assert_eq!(outcome(&Metric::LostWrites, &[3.0, 1.0, 8.0], &[0.0; 3]), Better);
        assert_eq!(outcome(&Metric::LostWrites, &[0.0], &[0.0]), Same);
        for (runs, losses, expected) in
            [(3, 2, Unclear), (3, 3, Worse), (4, 3, Unclear), (5, 3, Unclear), (5, 4, Worse)]
        {
            let after: Vec<_> = (0..runs).map(|run| f64::from(run < losses)).collect();
            assert_eq!(
                outcome(&Metric::LostWrites, &vec![0.0; runs], &after),
                expected,
                "{losses} of {runs}"
            );
        }
    }
}
