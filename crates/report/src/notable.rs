//! Which rows of a long list a report shows: the worst ones, in their own order. `result.json` has all rows.

use crate::number_format;
use crate::result_rows::Part;
use std::collections::HashMap;
use vaultquake_model::{Failover, FaultRow, Outage, RunResult};

/// At most `most` items, those with the highest rank. Of equal ones the earliest.
pub fn highest<T>(items: &[T], most: usize, rank: impl Fn(&T) -> f64) -> Vec<&T> {
    let mut ranked: Vec<(usize, f64)> = items.iter().map(rank).enumerate().collect();
    ranked.sort_by(|(_, a), (_, b)| b.total_cmp(a));
    ranked.truncate(most);
    ranked.sort_by_key(|(index, _)| *index);
    ranked.into_iter().map(|(index, _)| &items[index]).collect()
}

/// The first and the last reasons. A long run can have one for each fault, and the judge puts those in the
/// middle.
pub fn reasons(reasons: &[String], most: usize) -> impl Iterator<Item = &String> {
    let first = most / 4;
    let left_out = reasons.len().saturating_sub(most);
    reasons.iter().take(first).chain(reasons.iter().skip(first + left_out))
}

/// Whether a fault had no effect, or was not healed.
pub fn went_wrong(fault: &FaultRow) -> bool {
    fault.applied_ms.is_none() || (fault.healed_ms.is_none() && !fault.kind.is_one_shot())
}

/// The faults that went wrong, then those with the longest outages.
pub fn faults(result: &RunResult, most: usize) -> Vec<&FaultRow> {
    let mut longest_ms: HashMap<Option<&str>, f64> = HashMap::new();
    for outage in &result.outages {
        let longest = longest_ms.entry(outage.fault.as_deref()).or_default();
        *longest = longest.max(length_ms(outage));
    }
    highest(&result.faults, most, |fault| {
        if went_wrong(fault) {
            f64::INFINITY
        } else {
            longest_ms.get(&Some(fault.id.as_str())).copied().unwrap_or(0.0)
        }
    })
}

pub fn length_ms(outage: &Outage) -> f64 {
    outage.end_ms - outage.start_ms
}

pub fn outages(result: &RunResult, most: usize) -> Vec<&Outage> {
    highest(&result.outages, most, length_ms)
}

/// The failovers without a write, then the slowest.
pub fn failovers(result: &RunResult, most: usize) -> Vec<&Failover> {
    highest(&result.failovers, most, |failover| failover.phases_ms.first_write.unwrap_or(f64::INFINITY))
}

/// The parts that fail, then the undecided ones.
pub fn parts(parts: &[Part], most: usize) -> Vec<&Part> {
    highest(parts, most, |part| f64::from(part.verdict as u8))
}

/// All failovers in one sentence, if only `shown` of them are listed.
pub fn all_failovers(result: &RunResult, shown: usize) -> Option<String> {
    let total = result.failovers.len();
    if total <= shown {
        return None;
    }
    let mut times_ms: Vec<f64> = result.failovers.iter().filter_map(|it| it.phases_ms.first_write).collect();
    times_ms.sort_by(f64::total_cmp);
    let mut text =
        format!("The slowest {shown} of {} are shown.", number_format::counted(total as u64, "failover"));
    if let Some((fastest, slowest)) = times_ms.first().zip(times_ms.last()) {
        let fastest = number_format::elapsed(*fastest);
        let median = number_format::elapsed(times_ms[times_ms.len() / 2]);
        let slowest = number_format::elapsed(*slowest);
        text += &format!(" The first write came after {fastest} to {slowest}, with a median of {median}.");
    }
    if times_ms.len() < total {
        text += &format!(
            " After {} of them no write was seen.",
            number_format::count((total - times_ms.len()) as u64)
        );
    }
    Some(text)
}
