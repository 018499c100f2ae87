//! Whether a promised share of requests is still missed if the errors that have an excuse count as served.

use crate::facts::{Facts, Part};
use crate::history::Request;
use crate::objectives::Promise;
use vaultquake_model::{LevelFigure, ObjectiveId, RoutedObjective, ServiceLevel};

/// `None` if the promise is no share of requests. `excusable_share` limits the excused errors of a time, from
/// its start and its end, to a share of all its requests.
pub(super) fn is_missed_without(
    facts: &Facts,
    promise: &Promise,
    is_excused: impl Fn(&Request) -> bool,
    excusable_share: impl Fn(f64, f64) -> f64,
) -> Option<bool> {
    let id = promise.id.as_str();
    let bound = promise.target?;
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
        let counts = ops.counts_within(from_ms, until_ms);
        let aimed_at_dead_nodes = facts.aimed_at_dead_nodes(part, from_ms, until_ms);
        let all = (counts.all - aimed_at_dead_nodes).max(1) as f64;
        let failed = ops.unserved_within(from_ms, until_ms).filter(|op| !facts.was_aimed_at_dead_node(op));
        let excusable = failed.filter(|op| is_excused(op)).count() as f64;
        let errors = (counts.unserved - aimed_at_dead_nodes) as f64
            - excusable.min(all * excusable_share(from_ms, until_ms));
        let percent = errors * 100.0 / all;
        errors > 0.0 && !bound.holds(if of_errors { percent } else { 100.0 - percent })
    }))
}
