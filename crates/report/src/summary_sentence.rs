//! The run in one sentence, based only on the result. It claims nothing that was not measured.

use crate::notable::length_ms;
use crate::{labels, network, number_format, violations};
use vaultquake_model::{
    Application, CONNECTION_LIMIT_ROW, Excuse, FaultRow, InvariantId, InvariantRow, LastingFailure,
    OVERLOAD_BY_LOAD_ROW, OVERLOAD_BY_OTHERS_ROW, ObjectiveId, Outage, Phase, QUOTA_ROW, RunResult, Unit,
    Verdict, Violation,
};

const NAMED_FAULTS_MAX: usize = 3;
/// The load and the failover probe see the end of one outage this far apart.
const SAME_FIGURE_MS: f64 = 500.0;
/// Clients and balancers need up to this long to notice a heal.
const HEAL_NOTICED_MS: f64 = 10_000.0;
const ROUTES_DIFFER_MS: f64 = 2_000.0;
/// The kinds of request that the sentence names, each with its workloads.
const KINDS: [(&str, &[&str]); 4] = [
    ("writes", &["kv2.write", "kv2.cas", "kv1.write", "request.write"]),
    ("reads", &["kv2.read", "kv1.read", "request.read"]),
    (
        "logins",
        &["approle.login", "userpass.login", "jwt.login", "cert.login", "kubernetes.login", "request.login"],
    ),
    ("token renewals", &["token.renew"]),
];

/// For example `OpenBao 2.7.2, 3 nodes, leader n2 killed: writes stopped for 11.3 s, reads did not stop; none
/// of 1,234 acknowledged writes was lost.` `nodes` is the number of watched nodes, if known.
pub fn sentence(result: &RunResult, nodes: Option<usize>) -> String {
    let mut subject = vec![labels::servers_name(&result.server)];
    if let Some(nodes) = nodes.filter(|nodes| *nodes > 0) {
        subject.push(number_format::counted(nodes as u64, "node"));
    }
    let overload = overload(result);
    if let Some(faults) = faults(&result.faults, overload.is_some()) {
        subject.push(faults);
    } else if !result.actions.is_empty() {
        subject.push(number_format::counted(result.actions.len() as u64, "action"));
    } else if has_operations(result) && overload.is_none() {
        subject.push("undisturbed".to_owned());
    }
    let mut findings = vec![];
    // These fail every run, so they are the most important news.
    findings.extend(failure(result, InvariantId::ServerSound));
    findings.extend(failure(result, InvariantId::ReplicasEqual));
    findings.extend(failure(result, InvariantId::ResponsesGenuine));
    findings.extend(failure(result, InvariantId::ClusterStable));
    findings.extend(failure(result, InvariantId::ErrorsExplained));
    findings.extend(applications(result));
    findings.extend(excused_lapses(result));
    findings.extend(overload);
    findings.extend(violated_beside_the_verdict(result));
    if has_operations(result) {
        findings.push(service(result));
        findings.extend(lasting_failures(result));
    }
    findings.extend(crate::alerts::headline(result));
    findings.extend(limited(result));
    findings.extend(latency(result));
    findings.extend(network::stale_phrase(result));
    findings.extend(overstay(result));
    findings.extend(restored(result));
    findings.extend(lost_writes(result));
    if findings.is_empty() {
        findings.push("nothing was measured".to_owned());
    }
    if result.overrides.iter().any(|text| text == vaultquake_model::TLS_NOT_VERIFIED) {
        findings.push("TLS certificates were NOT verified".to_owned());
    }
    format!("{}: {}.", subject.join(", "), findings.join("; "))
}

fn failure(result: &RunResult, id: InvariantId) -> Option<String> {
    let row = result.invariants.iter().find(|row| row.id == id.name() && row.verdict == Verdict::Fail)?;
    violations::headline(row)
}

fn applications(result: &RunResult) -> Option<String> {
    let invariants = result.invariants.iter().filter(|row| {
        row.gating && Application::INVARIANTS.iter().any(|invariant| invariant.name() == row.id)
    });
    let held = invariants.clone().filter(|row| row.verdict == Verdict::Pass).count();
    Some(invariants.count())
        .filter(|all| *all > 0)
        .map(|all| format!("{held} of {} for applications held", number_format::counted(all as u64, "check")))
}

fn excused_lapses(result: &RunResult) -> Option<String> {
    let row = result.invariants.iter().find(|row| row.id == InvariantId::AppKeepsCredentials.name())?;
    if row.verdict == Verdict::Pass && !row.note.is_empty() { Some(row.note.clone()) } else { None }
}

/// An outage may excuse it, so the row can pass.
fn overstay(result: &RunResult) -> Option<String> {
    const NOTABLE_MS: f64 = 3_000.0;
    let ms = result
        .invariants
        .iter()
        .find_map(|row| row.metrics.as_ref()?.overstay_ms)
        .filter(|ms| *ms > NOTABLE_MS)?;
    Some(format!("a database user outlived its lease by {}", number_format::duration(ms)))
}

/// What a pass would hide: invariants that failed without deciding, and those that known findings excuse.
fn violated_beside_the_verdict(result: &RunResult) -> impl Iterator<Item = String> {
    let named = |is_wanted: fn(&InvariantRow) -> bool, remark: &str| {
        let with_own_phrase = [InvariantId::NoLostWrites.name(), vaultquake_model::ALERTED_ROW];
        let rows = result.invariants.iter().filter(|row| !with_own_phrase.contains(&row.id.as_str()));
        let ids: Vec<&str> = rows.filter(|row| is_wanted(row)).map(|row| row.id.as_str()).collect();
        if ids.is_empty() { None } else { Some(format!("a violation of {} ({remark})", ids.join(", "))) }
    };
    let is_beside = |row: &InvariantRow| !row.gating && row.verdict == Verdict::Fail;
    // Only a result from before the table of excuses has none for such a row.
    let not_deciding =
        named(is_beside, if result.excuses.is_empty() { "not part of the verdict" } else { "excused" });
    let known = named(
        |row| row.verdict == Verdict::Pass && row.violations.iter().any(|it| it.known.is_some()),
        "a known finding",
    );
    fn is_shown(violation: &Violation) -> bool {
        violation.details.excused_by == Some(Excuse::ShownOnPurpose)
    }
    let shown =
        named(|row| row.verdict == Verdict::Pass && row.violations.iter().any(is_shown), "shown on purpose");
    not_deciding.into_iter().chain(known).chain(shown)
}

fn overload(result: &RunResult) -> Option<String> {
    let causes = [(OVERLOAD_BY_OTHERS_ROW, "other processes"), (OVERLOAD_BY_LOAD_ROW, "the run's own load")];
    let cause = |(id, what): (&str, &str)| {
        let percent = result.objectives.iter().find(|row| row.id == id)?.measured?;
        Some(format!("{what} ({percent:.0} % of the CPU)"))
    };
    let causes: Vec<_> = causes.into_iter().filter_map(cause).collect();
    if causes.is_empty() {
        None
    } else {
        Some(format!("the machine was overloaded by {}", causes.join(" and ")))
    }
}

fn has_operations(result: &RunResult) -> bool {
    result.load.iter().any(|row| row.sent > 0)
}

/// On an overloaded machine a fault finds no target, or no evidence in time. That says nothing about its
/// effect.
fn faults(faults: &[FaultRow], is_overloaded: bool) -> Option<String> {
    let first = faults.first()?;
    let without_effect = faults.iter().filter(|fault| fault.applied_ms.is_none()).count();
    let what = match faults.len() {
        1 if without_effect == 1 && is_overloaded => {
            return Some(format!("the fault `{}` could not be applied", labels::fault_label(first)));
        }
        1 if without_effect == 1 => return Some(labels::fault_without_effect(first)),
        1 => labels::fault_phrase(first),
        2..=NAMED_FAULTS_MAX => faults.iter().map(labels::fault_phrase).collect::<Vec<_>>().join(", then "),
        many => format!("{many} faults"),
    };
    match without_effect {
        0 => Some(what),
        n if is_overloaded => Some(format!("{what} ({n} could not be applied)")),
        n => Some(format!("{what} ({n} without effect)")),
    }
}

/// How long each kind of request had no success. If there was no such gap, the share that failed after the
/// warm-up.
fn service(result: &RunResult) -> String {
    let outages: Vec<&Outage> = outages_of_clients(result).collect();
    let up_to = if result.faults.len() > NAMED_FAULTS_MAX { "up to " } else { "" };
    let mut phrases = vec![];
    let mut any_failed = false;
    for (noun, operations) in KINDS {
        let is_wanted = |operation: &str| operations.contains(&labels::workload_of(operation));
        if !result.load.iter().any(|row| is_wanted(&row.operation) && row.sent > 0) {
            continue;
        }
        let worst = outages
            .iter()
            .filter(|outage| is_wanted(&outage.operation))
            .max_by(|a, b| length_ms(a).total_cmp(&length_ms(b)));
        let failed_of_attempted = |phase: &str| {
            let rows = result.load.iter().filter(|row| is_wanted(&row.operation) && row.phase == phase);
            rows.fold((0, 0), |(failed, attempted), row| {
                let refused = row.failed.saturating_sub(row.conflicts);
                (failed + refused + row.unknown, attempted + row.ok + row.failed + row.unknown)
            })
        };
        let (failed, attempted) = failed_of_attempted("all");
        // In the warm-up, standbys still learn of the mounts that the setup has made.
        let (failed_early, attempted_early) = failed_of_attempted(Phase::WarmUp.name());
        let aimed = result.client_failures.aimed_at_dead_nodes.iter().filter(|it| is_wanted(&it.operation));
        let aimed: u64 = aimed.map(|it| it.count).sum();
        let failed = failed.saturating_sub(aimed + failed_early);
        let attempted = attempted.saturating_sub(aimed + attempted_early);
        any_failed |= failed > 0;
        phrases.push(match worst {
            Some(outage) => {
                let gap_ms = length_ms(outage);
                let routes = by_route(result, outage, is_wanted);
                let shown_ms = write_recovery_ms(result, outage)
                    .filter(|ms| {
                        noun == "writes" && (routes.is_empty() || (ms - gap_ms).abs() <= SAME_FIGURE_MS)
                    })
                    .unwrap_or(gap_ms);
                let length = number_format::duration(shown_ms);
                let rest = number_format::duration((gap_ms - shown_ms).abs());
                if gap_ms > shown_ms + SAME_FIGURE_MS {
                    format!("{noun} stopped for {up_to}{length} and {rest} more via {}", outage.route)
                } else if shown_ms > gap_ms + SAME_FIGURE_MS {
                    format!("{noun} were disrupted for {up_to}{length}")
                } else {
                    format!("{noun} stopped for {up_to}{length}{routes}")
                }
            }
            None if failed > 0 => {
                let share = number_format::percent(failed as f64 * 100.0 / attempted as f64);
                format!("{share} of {noun} failed (no gap of 100 ms or more)")
            }
            None => format!("{noun} did not stop"),
        });
    }
    let is_other = |operation: &str| kind_of(operation).is_none();
    let others = outages.iter().filter(|outage| is_other(&outage.operation));
    // The other kinds stand for those that stopped no longer.
    let named_ms =
        outages.iter().filter(|it| !is_other(&it.operation)).map(|it| length_ms(it)).fold(0.0, f64::max);
    let longest = others.max_by(|a, b| length_ms(a).total_cmp(&length_ms(b)));
    if let Some(outage) = longest.filter(|outage| length_ms(outage) > named_ms) {
        phrases.push(format!(
            "{} stopped for {up_to}{}",
            outage.operation,
            number_format::duration(length_ms(outage))
        ));
    }
    match phrases.len() {
        0 => "no outage could be measured".to_owned(),
        _ if outages.is_empty() && !any_failed => "no outage was seen".to_owned(),
        _ => phrases.join(", "),
    }
}

fn kind_of(operation: &str) -> Option<&'static str> {
    let workload = labels::workload_of(operation);
    KINDS.iter().find(|(_, workloads)| workloads.contains(&workload)).map(|(noun, _)| *noun)
}

/// Without the outages of a load that was aimed at a dead node.
fn outages_of_clients(result: &RunResult) -> impl Iterator<Item = &Outage> {
    result.outages.iter().filter(|outage| {
        !result.client_failures.aimed_at_dead_nodes.iter().any(|aimed| {
            aimed.operation == outage.operation
                && aimed.route == outage.route
                && aimed.outages_ms.contains(&outage.start_ms)
        })
    })
}

/// Without those that are the longest outage of their route, which has a phrase of its own.
fn shares_that_failed(result: &RunResult) -> impl Iterator<Item = &LastingFailure> {
    result.client_failures.lasting.iter().filter(|lasting| {
        let of_route =
            result.outages.iter().filter(|it| it.operation == lasting.operation && it.route == lasting.route);
        let longest = of_route.max_by(|a, b| length_ms(a).total_cmp(&length_ms(b)));
        longest.is_none_or(|outage| {
            lasting.start_ms < outage.start_ms - SAME_FIGURE_MS || lasting.end_ms > outage.end_ms
        })
    })
}

/// For each kind of request, the worst time in which a share went on failing. Other operations count as one
/// kind.
fn lasting_failures(result: &RunResult) -> Option<String> {
    let cost = |it: &LastingFailure| it.failed_percent() * it.length_ms();
    let kinds = KINDS.iter().map(|(noun, _)| Some(*noun)).chain([None]);
    let phrases: Vec<String> = kinds
        .filter_map(|kind| {
            let of_kind = shares_that_failed(result).filter(|it| kind_of(&it.operation) == kind);
            let worst =
                of_kind.max_by(|a, b| a.until_heal.cmp(&b.until_heal).then(cost(a).total_cmp(&cost(b))))?;
            Some(format!(
                "{} of {} via {} went on failing for {}{}",
                number_format::percent(worst.failed_percent()),
                kind.unwrap_or(&worst.operation),
                worst.route,
                number_format::duration(worst.length_ms()),
                relation_to_heal(result, worst)
            ))
        })
        .collect();
    if phrases.is_empty() { None } else { Some(phrases.join("; ")) }
}

fn relation_to_heal(result: &RunResult, failure: &LastingFailure) -> &'static str {
    let healed_ms = result.faults.iter().find(|fault| fault.id == failure.fault).and_then(|it| it.healed_ms);
    match healed_ms {
        _ if !failure.until_heal => "",
        Some(healed_ms) if failure.end_ms > healed_ms + HEAL_NOTICED_MS => ", even after the heal",
        _ => ", until the heal",
    }
}

/// The figure of `failover.mttr` if the outage is that of a failover, so that the sentence agrees with the
/// table below it. That figure includes the time in which only a share of the writes failed, which has its
/// own phrase.
fn write_recovery_ms(result: &RunResult, outage: &Outage) -> Option<f64> {
    if shares_that_failed(result).any(|it| kind_of(&it.operation) == kind_of(&outage.operation)) {
        return None;
    }
    result.failovers.iter().find(|failover| outage.fault.as_ref() == Some(&failover.fault))?;
    let row = result.objectives.iter().find(|row| row.id == ObjectiveId::FailoverMttr.name())?;
    Some(row.measured? * Unit::from_name(&row.unit)?.as_ms()?)
}

/// Names the route of the worst outage and the best route, if that did much better.
fn by_route(result: &RunResult, worst: &Outage, is_of_kind: impl Fn(&str) -> bool) -> String {
    let longest_ms = |route: &str| {
        let outages = result.outages.iter().filter(|it| is_of_kind(&it.operation) && it.route == route);
        outages.map(length_ms).fold(0.0, f64::max)
    };
    let served = result.load.iter().filter(|row| is_of_kind(&row.operation) && row.ok > 0);
    let best = served.map(|row| (&row.route, longest_ms(&row.route))).min_by(|a, b| a.1.total_cmp(&b.1));
    match best.filter(|(_, best_ms)| length_ms(worst) - best_ms >= ROUTES_DIFFER_MS) {
        Some((route, 0.0)) => format!(" via {} but not via {route}", worst.route),
        Some((route, ms)) => format!(" via {} and {} via {route}", worst.route, number_format::duration(ms)),
        None => String::new(),
    }
}

/// What a quota or the limit of connections kept from the server.
fn limited(result: &RunResult) -> impl Iterator<Item = String> {
    let limits = [
        (QUOTA_ROW, "a quota refused"),
        (CONNECTION_LIMIT_ROW, "Vaultquake's limit of connections held back"),
    ];
    limits.into_iter().filter_map(|(id, did)| {
        let row = result.objectives.iter().find(|row| row.id == id)?;
        let count = number_format::count(row.measured? as u64);
        Some(format!("{did} {count} of {}", number_format::counted(row.samples, "request")))
    })
}

/// Without faults, the latency is the main result.
fn latency(result: &RunResult) -> Option<String> {
    if !result.faults.is_empty() {
        return None;
    }
    let shown = [
        (ObjectiveId::ReadP99, "read p99"),
        (ObjectiveId::WriteP99, "write p99"),
        (ObjectiveId::ThroughputNode, "highest sustained rate"),
    ];
    let figures: Vec<String> = shown
        .into_iter()
        .filter_map(|(id, name)| {
            let row = result.objectives.iter().find(|row| row.id == id.name() && row.measured.is_some())?;
            Some(format!("{name} {}", crate::result_rows::objective(row).measured))
        })
        .collect();
    if figures.is_empty() { None } else { Some(figures.join(", ")) }
}

/// Says that a snapshot was restored completely. If it was not, the reasons say so.
fn restored(result: &RunResult) -> Option<String> {
    let is_whole =
        |row: &&InvariantRow| row.id == InvariantId::SnapshotEqual.name() && row.verdict == Verdict::Pass;
    let row = result.invariants.iter().find(is_whole)?;
    let after = match &row.metrics {
        Some(metrics) => {
            metrics.restore_ms.map(|ms| format!("served requests {:.1} s after the upload", ms / 1e3))
        }
        // Older results have the number only in the note.
        None => row.note.split("; ").find(|part| part.starts_with("served")).map(str::to_owned),
    };
    let after = after.map(|served| format!("; the cluster restored from it {served}")).unwrap_or_default();
    Some(format!("a snapshot contained all {} versions{after}", number_format::count(row.checked)))
}

fn lost_writes(result: &RunResult) -> Option<String> {
    let row =
        result.invariants.iter().find(|row| row.id == InvariantId::NoLostWrites.name() && row.checked > 0)?;
    let of = number_format::counted(row.checked, "acknowledged write");
    if row.violations.is_empty() {
        return Some(match row.verdict {
            Verdict::Pass => match row.metrics.as_ref().and_then(|metrics| metrics.unchecked) {
                Some(more) => format!(
                    "none of {of} was lost, and {} more could not be checked",
                    number_format::count(more)
                ),
                None => format!("none of {of} was lost"),
            },
            _ => format!("{of} checked, without a clear answer"),
        });
    }
    let counted = result
        .objectives
        .iter()
        .find(|row| row.id == ObjectiveId::FailoverRpo.name())
        .and_then(|row| row.measured);
    let new = violations::count(row, false);
    let known = violations::count(row, true);
    let (lost, remark) = match counted {
        Some(lost) if lost >= 1.0 => (lost as u64, ""),
        _ if new == 0 => (known, " (a known finding)"),
        _ => (new, ""),
    };
    let verb = if lost == 1 { "was" } else { "were" };
    Some(format!("{} of {of} {verb} lost{remark}", number_format::count(lost)))
}
