//! Whether a promised share of requests is still missed if the errors that have an excuse count as served.

use crate::facts::{Facts, Part};
use crate::history::Request;
use crate::objectives::Promise;
use vaultquake_model::{LevelFigure, ObjectiveId, RoutedObjective, ServiceLevel};

/// `None` if the promise is no share of requests.
pub(super) fn is_missed_without(
    facts: &Facts,
    promise: &Promise,
    is_excused: impl Fn(&Request) -> bool,
) -> Option<bool> {
    let (id, bound) = (promise.id.as_str(), promise.target?);
    let level = ServiceLevel::of(id).filter(|level| !level.is_latency());
    let of_logins = ObjectiveId::from_id(id) == Some(ObjectiveId::AuthSuccess);
    if level.is_none() && !of_logins && ObjectiveId::from_id(id) != Some(ObjectiveId::Availability) {
        return None;
    }
    let is_included = |part: &&Part| match &level {
        Some(level) => level.includes(part.op, &part.route),
        None => !of_logins || part.op.is_login(),
    };
    let span = level.as_ref().and_then(|level| facts.phase(level.phase?));
    let (from_ms, until_ms) =
        span.map_or((facts.judged_from_ms(), f64::INFINITY), |span| (span.start_ms, span.end_ms));
    let of_errors = level.as_ref().is_some_and(|level| matches!(level.figure, LevelFigure::Errors));
    let route = RoutedObjective::from_id(id).map(|routed| routed.route);
    Some(facts.parts_via(route.as_ref()).filter(is_included).any(|part| {
        let ops = facts.of_part(part);
        let errors = ops.within(from_ms, until_ms).filter(|op| !op.is_served && !is_excused(op)).count();
        let percent = errors as f64 * 100.0 / ops.counts_within(from_ms, until_ms).all.max(1) as f64;
        errors > 0 && !bound.holds(if of_errors { percent } else { 100.0 - percent })
    }))
}
