//! The rehearsal of an upgrade, for the person who decides about the real one. For every medium, without
//! markup.

use crate::document::Shape::{self, Number, Short};
use crate::number_format;
use vaultquake_model::{
    Account, ConfigurationChange, Rehearsal, RunResult, SnapshotFirst, UpgradeStep, Verdict,
};

pub const COLUMNS: [(&str, Shape); 7] = [
    ("Step", Short),
    ("Node", Short),
    ("Version", Short),
    ("Back after", Number),
    ("Every voter healthy after", Number),
    ("Longest outage", Number),
    ("Served in the pause after", Number),
];

/// How the new version compares with the old one.
pub fn usage(result: &RunResult) -> Option<String> {
    let cost = result.version_cost().map(|cost| format!("{}.", cost.in_words()));
    let memory = result.growth().and_then(|growth| Some(growth.versions.as_ref()?.summary.clone()));
    [cost, memory].into_iter().flatten().reduce(|cost, memory| format!("{cost} {memory}"))
}

fn word(rehearsal: &Rehearsal) -> &'static str {
    if rehearsal.go { "GO for the servers only" } else { "NO-GO" }
}

/// What a GO leaves open, such as `1 of 9 invariants is undecided: no-leak`. Empty for a NO-GO.
fn reservations(result: &RunResult) -> Vec<String> {
    let Some(rehearsal) = result.rehearsal.as_ref().filter(|rehearsal| rehearsal.go) else {
        return Vec::new();
    };
    let applicable = || result.invariants.iter().filter(|row| !row.does_not_apply());
    let ids = |verdict: Verdict| {
        let rows = applicable().filter(|row| row.verdict == verdict);
        rows.map(|row| row.id.as_str()).collect::<Vec<_>>().join(", ")
    };
    let account: Account = applicable().map(|row| row.verdict).collect();
    let violated = if account.harmful > 0 { Some(format!("{} violated", ids(Verdict::Fail))) } else { None };
    let undecided = account
        .undecided_clause("invariant")
        .map(|clause| format!("{clause}: {}", ids(Verdict::Inconclusive)));
    let unled = if rehearsal.steps.iter().all(|step| !step.led) {
        Some("no step replaced the leader".to_owned())
    } else {
        None
    };
    violated.into_iter().chain(undecided).chain(unled).collect()
}

/// GO or NO-GO, with the reservations.
pub fn headline(result: &RunResult, rehearsal: &Rehearsal) -> String {
    match &reservations(result)[..] {
        [] => word(rehearsal).to_owned(),
        all => format!("{}, but {}", word(rehearsal), all.join("; ")),
    }
}

pub fn meaning(rehearsal: &Rehearsal) -> &'static str {
    if rehearsal.go {
        "All required checks passed. This run covers only the servers, and not the commands, mounts, sidecars \
         and balancers of your platform. `vaultquake rehearse` tests those."
    } else {
        "This rehearsal does not show that the upgrade is safe: see the reasons above."
    }
}

/// One row for each step, matching the columns.
pub fn rows(rehearsal: &Rehearsal) -> Vec<Vec<String>> {
    rehearsal.steps.iter().map(row).collect()
}

/// For example `Snapshot before the upgrade, through n1: 412,345 bytes in 0.2 s, complete, SHA-256
/// 0123456789ab…`, or why there is no snapshot.
pub fn snapshot(rehearsal: &Rehearsal) -> Option<String> {
    let SnapshotFirst { node, bytes, sha256, took_ms, trouble } = rehearsal.snapshot.as_ref()?;
    let through = node.as_ref().map(|node| format!(", through {node}")).unwrap_or_default();
    let outcome = match trouble {
        Some(reason) => format!("none: {reason}"),
        None => {
            let digest = sha256.get(..12).unwrap_or(sha256);
            let took = number_format::duration(*took_ms);
            format!("{} bytes in {took}, complete, SHA-256 {digest}…", number_format::count(*bytes))
        }
    };
    Some(format!("Snapshot before the upgrade{through}: {outcome}"))
}

fn row(step: &UpgradeStep) -> Vec<String> {
    let time = |ms: Option<f64>| ms.map_or_else(|| "not seen".to_owned(), number_format::duration);
    let led = if step.led { ", leader" } else { "" };
    let to = step.to.as_deref().unwrap_or("not back");
    let outage = match (&step.outage_of, step.outage_ms) {
        (Some(what), ms) => format!("{} ({what})", number_format::duration(ms)),
        (None, _) => "none".to_owned(),
    };
    let served = match &step.rest {
        None => "not seen".to_owned(),
        Some(rest) => {
            let served = number_format::count(rest.asked - rest.unserved.min(rest.asked));
            format!(
                "{served} of {} in {}",
                number_format::count(rest.asked),
                number_format::duration(rest.lasted_ms)
            )
        }
    };
    vec![
        step.fault.clone(),
        format!("{}{led}", step.node),
        format!("{} → {to}", step.from),
        time(step.back_ms),
        time(step.whole_ms),
        outage,
        served,
    ]
}

/// Longer lists of changes are cut. `result.json` has all of them.
const CHANGES_MAX: usize = 40;

/// What changed in the server's configuration: a heading, and one line for each change.
pub fn changes(rehearsal: &Rehearsal) -> Option<(String, Vec<String>)> {
    let compared = number_format::count(rehearsal.compared?.into());
    let heading = match rehearsal.changes.len() {
        0 => format!("Configuration: all {compared} answers are the same before and after."),
        many => format!("Configuration: {} of {compared} answers differ after the upgrade.", many),
    };
    let line = |change: &ConfigurationChange| {
        let ConfigurationChange { path, before, after, fields } = change;
        match (before, after) {
            (None, _) => format!("{path}: new"),
            (Some(before), after) if before != after => {
                format!("{path}: status {before} before, {after} after")
            }
            _ => format!("{path}: {}", fields.join(", ")),
        }
    };
    let mut lines: Vec<_> = rehearsal.changes.iter().take(CHANGES_MAX).map(line).collect();
    let more = rehearsal.changes.len().saturating_sub(CHANGES_MAX);
    if more > 0 {
        lines.push(format!("… {more} more in result.json"));
    }
    Some((heading, lines))
}

/// One sentence for each step in which requests failed.
pub fn errors(rehearsal: &Rehearsal) -> Vec<String> {
    let sentence = |step: &UpgradeStep| {
        let kinds =
            step.unserved.iter().map(|kind| format!("{} {}", number_format::count(kind.count), kind.error));
        let kinds: Vec<_> = kinds.collect();
        if kinds.is_empty() {
            None
        } else {
            Some(format!("Requests without success while {} was upgraded: {}.", step.node, kinds.join(", ")))
        }
    };
    rehearsal.steps.iter().filter_map(sentence).collect()
}
