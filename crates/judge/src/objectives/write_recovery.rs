//! `failover.mttr`: the time from a fault on the leader until writes stop failing. The cluster can be back
//! long before a load balancer notices it, so every route that writes is measured, and the worst one counts.
//! The time in which an evicted or stopped leader still acknowledges writes does not count.

use super::early_heal::{Heal, cut_short};
use super::measurement::{Judged, Measurement, ms_in, not_a_time, via};
use super::unended_failures::{Unended, unless_unended};
use super::verdict_of;
use crate::facts::{Facts, FaultFact, LISTED_OUTAGE_MS, RouteRecovery};
use std::collections::BTreeMap;
use vaultquake_model::{Bound, Failover, Route, Verdict};

/// The worst failover and route count. With `route`, only the requests of that route do.
pub fn mttr(facts: &Facts, bound: Bound, route: Option<&Route>) -> Judged {
    let Some(unit) = ms_in(bound.unit, 1.0) else { return not_a_time(&bound) };
    let mut parts = Vec::new();
    let mut has_routes = false;
    let mut by_fault: BTreeMap<&str, Vec<&RouteRecovery>> = BTreeMap::new();
    facts.route_recoveries.iter().for_each(|it| by_fault.entry(&it.fault).or_default().push(it));
    for failover in &facts.failovers {
        if let Some(figure) = without_failover(facts, failover) {
            parts.push((failover.fault.clone(), figure));
            continue;
        }
        let routes = by_fault.get(failover.fault.as_str()).map_or(&[][..], Vec::as_slice);
        let heal = Heal::of(facts, failover);
        // Without a write through a survivor, the cluster's figure stands for no route.
        let is_split =
            failover.phases_ms.first_write.is_none() && routes.iter().any(|it| it.first_write_ms.is_some());
        let of_routes: Vec<_> = routes
            .iter()
            .map(|it| (*it, unended(facts, failover, it)))
            .filter(|(it, unended)| match route {
                Some(route) => *route == it.route,
                None => it.differs || is_split || unended.as_ref().is_some_and(Unended::is_miss),
            })
            .collect();
        has_routes |= !of_routes.is_empty();
        if route.is_none() && !is_split {
            let through = if of_routes.is_empty() { "" } else { ", via a surviving node" };
            let early_heal = heal.filter(Heal::is_early_for_cluster);
            let figure = cut_short(of_cluster(facts, &bound, failover, routes, unit), &bound, early_heal);
            parts.push((format!("{}{through}", failover.fault), figure));
        }
        let by_route = |(it, unended): (&RouteRecovery, Option<Unended>)| {
            let early_heal = heal.filter(|heal| heal.is_early_for_route(it));
            let figure = cut_short(of_route(&bound, it, unit), &bound, early_heal);
            let mut figure = unless_unended(figure, &bound, unended);
            if it.first_write_ms.is_none() {
                figure.note += &other_routes(routes);
            }
            (format!("{}, {}", it.fault, it.load), figure)
        };
        parts.extend(of_routes.into_iter().map(by_route));
    }
    let none = if facts.failovers.is_empty() {
        "no applied fault hit the leader".to_owned()
    } else {
        format!("the scenario has no writes{}", via(route))
    };
    let worst = if has_routes { Judged::worst_route } else { Judged::worst };
    let mut judged = worst(&bound, parts, &none);
    judged.figure.samples = facts.failovers.len() as u64;
    judged
}

fn unended(facts: &Facts, failover: &Failover, recovery: &RouteRecovery) -> Option<Unended> {
    let part = facts.parts_via(Some(&recovery.route)).find(|part| part.name == recovery.load)?;
    Unended::of(facts, facts.fault_of(failover)?, part)
}

/// The end of the note of a route whose writes never worked again.
fn other_routes(routes: &[&RouteRecovery]) -> String {
    let worked = |it: &&RouteRecovery| {
        Some(format!("; {} worked {:.1} s after the fault", it.load, it.first_write_ms? / 1e3))
    };
    routes.iter().filter_map(worked).collect()
}

/// Without a quorum no node can take over. The time until writes work again is then the scenario's
/// `heal_after`, and says nothing about the cluster. A restart ends by itself, so it is measured.
fn without_failover(facts: &Facts, failover: &Failover) -> Option<Measurement> {
    let fault = facts.fault_of(failover)?;
    if fault.kind.heals_itself_after().is_some() {
        return None;
    }
    let lost = facts.lost_quorum(fault)?;
    let then = failover.phases_ms.first_write.map_or("no write was acknowledged again".to_owned(), |ms| {
        format!("writes worked again only after the heal, {:.1} s after the fault", ms / 1e3)
    });
    let reason = format!("{lost}. No node could take over, and {then}");
    Some(Measurement { samples: 1, verdict: Verdict::Fail, ..Measurement::unknown(reason) })
}

/// Whether a fault left no node that could take over, or the writes of a route failed until its heal. Such a
/// failover has no length, so no speed of the machine changes it.
pub fn had_no_failover(facts: &Facts) -> bool {
    let never_ended = |failover: &Failover| {
        let mut routes = facts.route_recoveries.iter().filter(|it| it.fault == failover.fault);
        routes.any(|it| unended(facts, failover, it).is_some_and(|unended| unended.is_miss()))
    };
    facts
        .failovers
        .iter()
        .any(|failover| without_failover(facts, failover).is_some() || never_ended(failover))
}

/// The first acknowledged write through any surviving node, which the failover probe finds.
fn of_cluster(
    facts: &Facts,
    bound: &Bound,
    failover: &Failover,
    routes: &[&RouteRecovery],
    unit: f64,
) -> Measurement {
    let served_ms = served_by_the_old_leader_ms(routes);
    let Some(first_ms) = failover.phases_ms.first_write.map(|ms| ms - served_ms) else {
        return never_again(facts, bound, failover, served_ms, unit);
    };
    let ends = [first_ms - failover.resolution_ms, first_ms + failover.resolution_ms];
    let uncertainty = format!("known only to ± {:.0} ms", failover.resolution_ms);
    without_served(between(bound, first_ms, ends, unit, uncertainty), served_ms)
}

/// The cluster's figure stands for every route to nodes, so the least of theirs counts. Without one, any
/// service shows that the leader served.
fn served_by_the_old_leader_ms(routes: &[&RouteRecovery]) -> f64 {
    let to_nodes = routes.iter().filter(|it| !it.route.is_service()).map(|it| it.served_ms).reduce(f64::min);
    to_nodes.unwrap_or_else(|| routes.iter().map(|it| it.served_ms).fold(0.0, f64::max))
}

/// Says what the figure leaves out.
fn without_served(figure: Measurement, served_ms: f64) -> Measurement {
    if served_ms < LISTED_OUTAGE_MS {
        return figure;
    }
    figure
        .noted(&format!("without {:.1} s in which the old leader still acknowledged writes", served_ms / 1e3))
}

fn of_route(bound: &Bound, recovery: &RouteRecovery, unit: f64) -> Measurement {
    let RouteRecovery { last_failure_ms, first_write_ms, served_ms, interlude_ms, .. } = *recovery;
    let last_failure_ms = (last_failure_ms - served_ms - interlude_ms).max(0.0);
    let Some(first_ms) = first_write_ms.map(|ms| ms - served_ms - interlude_ms) else {
        let verdict = if bound.holds(last_failure_ms * unit) { Verdict::Inconclusive } else { Verdict::Fail };
        let reason = format!(
            "no write was acknowledged in the end: they still failed after {:.1} s",
            last_failure_ms / 1e3
        );
        return Measurement { samples: 1, verdict, ..Measurement::unknown(reason) };
    };
    let uncertainty = format!("known only to {:.0} ms; write at a higher rate", first_ms - last_failure_ms);
    let figure =
        without_served(between(bound, first_ms, [last_failure_ms, first_ms], unit, uncertainty), served_ms);
    if interlude_ms < LISTED_OUTAGE_MS {
        return figure;
    }
    figure.noted(&format!(
        "writes failed again after the heal; without the {:.1} s in which they worked",
        interlude_ms / 1e3
    ))
}

/// `uncertainty` is the note if the bound lies between the ends.
fn between(
    bound: &Bound,
    measured_ms: f64,
    ends_ms: [f64; 2],
    unit: f64,
    uncertainty: String,
) -> Measurement {
    let interval = ends_ms.map(|end_ms| end_ms.max(0.0) * unit);
    let verdict = verdict_of(bound, interval);
    let note = if verdict == Verdict::Inconclusive { uncertainty } else { String::new() };
    Measurement { measured: Some(measured_ms * unit), interval: Some(interval), samples: 1, verdict, note }
}

/// If no write was acknowledged after the fault, the row fails only if the run waited longer than the
/// promised time.
fn never_again(facts: &Facts, bound: &Bound, failover: &Failover, served_ms: f64, unit: f64) -> Measurement {
    let applied_ms = facts.fault_of(failover).and_then(FaultFact::applied_ms).unwrap_or(facts.load_end_ms);
    let waited_ms = (facts.load_end_ms - applied_ms - served_ms).max(0.0);
    let reason = format!("no survivor acknowledged a write in the {:.1} s that followed", waited_ms / 1e3);
    let writes = facts.history().writes().within(applied_ms.next_up(), f64::INFINITY).next().is_some();
    let verdict =
        if writes && !bound.holds(waited_ms * unit) { Verdict::Fail } else { Verdict::Inconclusive };
    Measurement { samples: 1, verdict, ..Measurement::unknown(reason) }
}
