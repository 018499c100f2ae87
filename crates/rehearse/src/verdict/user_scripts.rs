//! What the operator's own commands showed, and what kept the clients from being compared.

use super::findings::{Findings, listed};
use super::redact::Names;
use vaultquake_model::Verdict::{Fail, Inconclusive, Pass};
use vaultquake_model::rehearsal::{Aborted, Cause, CheckRun, CopyFacts, RehearsalFacts, Rehearsed};

pub(super) fn judge(facts: &CopyFacts, seen: &RehearsalFacts, names: &Names, found: &mut Findings) {
    for (number, run) in (1..).zip(&seen.checks) {
        check(
            if seen.checks.len() == 1 { "Your check".to_owned() } else { format!("Your check {number}") },
            *run,
            found,
        );
    }
    match &seen.not_compared {
        Some(Aborted { by: Cause::Server, why: reason, .. }) => {
            found.add(
                Fail,
                format!("The server failed afterwards: {}.", names.text(reason)),
                "Do not go on before this is explained.",
            );
        }
        Some(Aborted { why: reason, .. }) => {
            let what = format!("The responses to the clients were not compared: {}.", names.text(reason));
            found.add(Inconclusive, what, "Remove the reason and rehearse again.");
        }
        None if seen.clients.is_none() && facts.broken_off.is_none() && !seen.lacks_snapshot => {
            found.add(Inconclusive, "The responses to the clients were not compared.", "Rehearse again.");
        }
        None => {}
    }
    if !seen.quotas_lifted.is_empty() && seen.rehearsed == Rehearsed::Upgrade {
        let quotas: Vec<String> = seen.quotas_lifted.iter().map(|path| names.path(path)).collect();
        let what = format!(
            "These rate limits were lifted in the copy, so their effect was not tested: {}.",
            listed(&quotas)
        );
        found.add(Pass, what, "");
    }
}

fn check(name: String, run: CheckRun, found: &mut Findings) {
    const OUTPUT: &str = "The terminal shows the end of its standard error.";
    let ended = |code: Option<i32>| {
        code.map_or("did not end in time".to_owned(), |code| format!("exited with {code}"))
    };
    match (run.before, run.after) {
        (Some(0), Some(0)) => {}
        (Some(0), Some(code)) => {
            found.add(Fail, format!("{name} passes before and exits with {code} after."), OUTPUT)
        }
        (Some(0), None) => {
            found.add(Inconclusive, format!("{name} passes before and does not end in time after."), OUTPUT)
        }
        (before, _) => found.add(
            Inconclusive,
            format!("{name} {} on the unchanged copy already, so it shows nothing.", ended(before)),
            format!("{OUTPUT} It has no network, and sees the current folder as its own."),
        ),
    }
}
