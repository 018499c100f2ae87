//! Failures whose end the run does not show, because they went on until the heal or until the load ended.
//! Their measured length is only a lower limit.
//!
//! They miss the promise if the cluster had long had a leader, because nothing but the heal was then left to
//! end them. Otherwise the run was too short to tell. Whether a leader was there comes from the polls as well
//! as from writes, so more failed requests cannot turn a miss into a doubt.

use super::early_heal::needs_the_end;
use super::measurement::Measurement;
use crate::facts::{Facts, FailingPeriod, FaultFact, LASTING_MS, Part, UNDER_WAY_MS, seconds};
use vaultquake_model::{Bound, Verdict};

pub const STILL_FAILING: &str = "requests still failed when the load ended; make `recovery.hold` longer";
/// A route has this long to notice which node leads, before failures until the heal count against it.
const NOTICE_MS: f64 = 10_000.0;
/// A standby needs up to this long to find the new leader.
const STANDBY_NOTICE_MS: f64 = 3_000.0;

/// The gravest is the greatest.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Unended {
    /// The run was too short to tell, for this reason.
    Uncertainty(String),
    /// The promise is missed, for this reason.
    Miss(String),
}

impl Unended {
    /// `None` if the failures that the fault caused on this part were seen to end.
    pub fn of(facts: &Facts, fault: &FaultFact, part: &Part) -> Option<Self> {
        let periods = facts.failing_after(fault, part);
        let at_heal = periods.iter().filter_map(|period| at_heal(facts, fault, part, period)).max();
        at_heal.or_else(|| at_end_of_load(facts, part, periods.last()?))
    }

    pub fn is_miss(&self) -> bool {
        matches!(self, Self::Miss(_))
    }
}

/// Takes the pass from a figure that is only a lower limit.
pub fn unless_unended(figure: Measurement, bound: &Bound, unended: Option<Unended>) -> Measurement {
    match unended {
        Some(Unended::Miss(reason)) if !bound.holds(f64::INFINITY) => {
            Measurement { verdict: Verdict::Fail, interval: None, note: reason, ..figure }
        }
        Some(Unended::Uncertainty(reason)) if needs_the_end(&figure, bound) => figure.doubted(reason),
        _ => figure,
    }
}

fn at_heal(facts: &Facts, fault: &FaultFact, part: &Part, period: &FailingPeriod) -> Option<Unended> {
    let heal_ms = fault.heal_requested_ms?;
    let ends_by_itself = fault.kind.heals_itself_after().is_some();
    if ends_by_itself || !period.lasts_until(heal_ms) || !facts.takes_down_only_some(fault) {
        return None;
    }
    let led_ms = led_from_ms(facts, fault)?;
    let held = seconds(heal_ms - fault.applied_ms()?);
    let last_ms = period.end_ms.min(heal_ms);
    if last_ms >= led_ms + NOTICE_MS {
        let other = facts.others_felt_in(fault, last_ms - NOTICE_MS, last_ms - UNDER_WAY_MS).next();
        return Some(match other {
            None => Unended::Miss(format!(
                "requests went on failing until the heal at {held}, although the cluster had a leader"
            )),
            Some(other) => Unended::Uncertainty(format!(
                "requests went on failing until the heal at {held}, and {} may be the reason",
                other.id
            )),
        });
    }
    let could_have_noticed = part.route.is_service() || last_ms >= led_ms + STANDBY_NOTICE_MS;
    if could_have_noticed && period.end_ms >= heal_ms - UNDER_WAY_MS {
        Some(Unended::Uncertainty(format!("requests still failed at the heal at {held}; raise `heal_after`")))
    } else {
        None
    }
}

/// From when on the cluster had a leader during the fault. `None` if none took over.
fn led_from_ms(facts: &Facts, fault: &FaultFact) -> Option<f64> {
    let applied_ms = fault.applied_ms()?;
    let Some(failover) = facts.failovers.iter().find(|failover| failover.fault == fault.id) else {
        return Some(applied_ms);
    };
    let signs_ms = [failover.phases_ms.active, failover.phases_ms.first_write];
    Some(applied_ms + signs_ms.into_iter().flatten().reduce(f64::min)?)
}

fn at_end_of_load(facts: &Facts, part: &Part, period: &FailingPeriod) -> Option<Unended> {
    let last_due_ms = facts.of_part(part).last_ms(|_| true, |total| total.last_due_us)?;
    if period.length_ms() >= LASTING_MS && period.end_ms > last_due_ms - UNDER_WAY_MS {
        Some(Unended::Uncertainty(STILL_FAILING.into()))
    } else {
        None
    }
}
