//! Requests of the load that a quota refused, or that the limit of connections cut off. Each gets a row that
//! does not decide the verdict, and only if there were any.

use super::missed_shares::is_missed_without;
use crate::facts::Facts;
use crate::history::Request;
use crate::objectives::{Measurement, Promise, informative_row, ms_in};
use std::time::Duration;
use vaultquake_model::{CONNECTION_LIMIT_ROW, CutOff, ObjectiveId, ObjectiveRow, QUOTA_ROW, Unit};

/// A quota has shut a load out if it refused this many requests and admitted fewer than that many afterwards.
const REFUSED_MIN: u64 = 10;
const ADMITTED_MIN: usize = 3;

pub(super) fn rows(facts: &Facts) -> Vec<ObjectiveRow> {
    let requests = facts.of_loads(|_| true);
    let refused = requests.count(|op| op.is_refused_by_quota() && !op.is_served);
    let cut_off = |reason| requests.count(|op| op.cut_off == Some(reason) && !op.is_served);
    let silent = cut_off(CutOff::NodeSilent);
    let in_use = cut_off(CutOff::AllInUse);
    let causes = [(silent, "their node responded to nothing"), (in_use, "every connection was in use")];
    let causes = causes
        .iter()
        .filter(|(count, _)| *count > 0)
        .map(|(count, reason)| format!("{count} while {reason}"));
    let waited = format!(
        "Vaultquake limits its connections, so requests waited until their deadline and were never sent: {}",
        causes.collect::<Vec<_>>().join(", ")
    );
    let rows = [
        (
            QUOTA_ROW,
            refused,
            "a quota refused these requests with status 429; they count as errors".to_owned(),
        ),
        (CONNECTION_LIMIT_ROW, silent + in_use, waited),
    ];
    let row = |(id, count, note): (&str, u64, String)| {
        let measured = Some(count as f64);
        let samples = requests.count(|_| true);
        let figure = Measurement { measured, samples, ..Measurement::unknown(note) };
        informative_row(id, "scenario", Unit::Count, figure)
    };
    rows.into_iter().filter(|(_, count, _)| *count > 0).map(row).collect()
}

/// A load that a quota shuts out tests nothing from then on.
pub(super) fn shut_out(facts: &Facts) -> Vec<String> {
    let reasons = facts.loads.iter().filter_map(|load| {
        let requests = facts.of_load(load);
        let refused =
            Some(requests.count(|op| op.is_refused_by_quota())).filter(|count| *count >= REFUSED_MIN)?;
        let mut later = requests.iter().skip_while(|op| !op.is_refused_by_quota());
        let first = later.next()?;
        let admitted = later.filter(|op| (op.status.is_some() || op.is_ok()) && !op.is_refused_by_quota());
        let admitted = admitted.take(ADMITTED_MIN).count();
        if admitted < ADMITTED_MIN {
            Some(format!(
                "from {:.1} s on, a quota refused {refused} requests of {} and admitted {admitted}: raise \
                 the quota, or lower the rate of the load",
                first.due_ms() / 1e3,
                load.name
            ))
        } else {
            None
        }
    });
    reasons.collect()
}

/// The evidence, if the limit of connections can explain a miss. A silent node would not have served the
/// requests that were cut off, but its return may be noticed late.
pub(super) fn explains_miss(facts: &Facts, promise: &Promise, row: &ObjectiveRow) -> Option<String> {
    let requests = facts.of_loads(|_| true);
    let bound = promise.target?;
    if !requests.has(|op| op.cut_off.is_some() && !op.is_served) {
        return None;
    }
    let is_an_outage =
        matches!(ObjectiveId::from_id(&row.id), Some(ObjectiveId::FailoverRto | ObjectiveId::UpgradeRolling));
    let is_explained = if is_an_outage {
        let measured = row.measured?;
        let second = ms_in(bound.unit, 1e3)?;
        let outage = Duration::try_from_secs_f64(measured / second).unwrap_or_default();
        !bound.holds(measured) && bound.holds(measured - CutOff::trial_gap(outage).as_secs_f64() * second)
    } else {
        let is_ours = |op: &Request| op.cut_off == Some(CutOff::AllInUse);
        requests.has(|op| op.cut_off == Some(CutOff::AllInUse) && !op.is_served)
            && is_missed_without(facts, promise, is_ours, |_, _| 1.0) == Some(false)
    };
    if is_explained { Some("Vaultquake's limit of connections may be the reason".to_owned()) } else { None }
}
