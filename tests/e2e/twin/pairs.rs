//! Runs a set of twins that has every pair of source, storage, seal, backend and kind of scenario that can
//! work together.

use super::team::Team;
use crate::harness::{RUN_WITHIN, find_runs, result};
use crate::live::copied::TO;
use libtest_mimic::Failed;
use std::collections::BTreeSet;
use vaultquake_model::Verdict;

const PARTS: [&[&str]; 5] = [
    &["folder", "record", "blueprint", "snapshot"],
    &["raft", "postgresql", "consul"],
    &["shamir", "transit", "awskms", "static"],
    &["process", "docker"],
    &["follower-kill", "leader-isolated", "expiry/lease", "upgrade/rolling"],
];

type Case = [&'static str; 5];

/// The quick tier shows that a plan refuses the others, except those that need a second Vault or the KMS of a
/// snapshot.
fn can_work(&[source, storage, seal, backend, scenario]: &Case) -> bool {
    let needs_raft = matches!(scenario, "leader-isolated" | "upgrade/rolling");
    (storage == "raft" || backend == "process" && source != "snapshot" && !needs_raft)
        && (source != "snapshot" || backend == "process" && matches!(seal, "shamir" | "static"))
        && (storage != "consul" || seal != "static")
}

fn pairs(case: Case) -> impl Iterator<Item = (&'static str, &'static str)> {
    (0..case.len()).flat_map(move |second| (0..second).map(move |first| (case[first], case[second])))
}

/// Each case is the one that has most of the pairs that are left.
fn covering_set() -> Vec<Case> {
    let nth = |mut number: usize| {
        PARTS.map(|values| {
            let value = values[number % values.len()];
            number /= values.len();
            value
        })
    };
    let all: Vec<_> =
        (0..PARTS.iter().map(|values| values.len()).product()).map(nth).filter(can_work).collect();
    let mut left: BTreeSet<_> = all.iter().copied().flat_map(pairs).collect();
    let mut chosen = Vec::new();
    while !left.is_empty() {
        let best = *all
            .iter()
            .rev()
            .max_by_key(|case| pairs(**case).filter(|pair| left.contains(pair)).count())
            .unwrap();
        left = &left - &pairs(best).collect();
        chosen.push(best);
    }
    chosen
}

pub fn run() -> Result<(), Failed> {
    let failures = covering_set().into_iter().filter_map(|case| {
        let failure = run_case(case).err();
        eprintln!("{case:?}: {}", if failure.is_some() { "no verdict" } else { "judged" });
        Some(format!("{case:?}: {}", failure?.message()?))
    });
    let failures: Vec<_> = failures.collect();
    if failures.is_empty() { Ok(()) } else { Err(failures.join("\n").into()) }
}

/// Whether the server keeps every promise is not the subject. The faults must have been applied, and the
/// writes read back.
fn run_case(case @ [source, storage, seal, backend, scenario]: Case) -> Result<(), Failed> {
    let team = Team::new(&case.join("-").replace('/', "-"), storage, seal);
    let _original = if source == "snapshot" { Some(team.add_snapshot(seal == "static")) } else { None };
    if source == "record" {
        team.add_record(None, 1_000);
    } else if source == "blueprint" {
        team.write("ours.yaml", include_str!("../../../scenarios/blueprints/alphapulse.yaml"));
        team.state("blueprint: ../ours.yaml\n");
    }
    if backend == "process" {
        team.add_haproxy("inter 500ms fall 2 rise 1");
    }
    let mut words = vec!["run", scenario, "--backend", backend];
    let vault = format!("vault={}", std::env::var("VAULTQUAKE_VAULT").unwrap_or_default());
    if storage == "consul" {
        words.extend(["--server", &vault]);
    } else if scenario == "upgrade/rolling" {
        words.extend(["--to", TO]);
    }
    let output = team.start(&words).end(2 * RUN_WITHIN).all();
    let judged = find_runs(&team.place)
        .pop()
        .filter(|folder| folder.result_json().exists())
        .map(|folder| result(&folder));
    let has_run = judged.is_some_and(|judged| {
        let has_writes =
            judged.invariants.iter().any(|row| row.id == "no-lost-writes" && row.verdict == Verdict::Pass);
        let is_on_hosts = judged.twin.is_some_and(|twin| twin.yours.concat().contains("on hosts"));
        has_writes
            && judged.faults.iter().any(|fault| fault.applied_ms.is_some())
            && is_on_hosts == (backend == "process")
    });
    if has_run { Ok(()) } else { Err(output.into()) }
}
