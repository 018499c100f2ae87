//! Compares the verdicts of the checkers with the catalogue, and writes them as a table.

use crate::catalogue::{Mutant, mutants};
use std::collections::BTreeMap;
use std::fmt::Write;
use vaultquake_judge::verdict::judge;
use vaultquake_model::record::SavedRun;
use vaultquake_model::{ACTIONS_ROW, InvariantId, RunResult, Verdict};
use vaultquake_scenario::plan;

/// The verdict of each checker. Checkers that had nothing to judge are missing.
pub type Verdicts = BTreeMap<String, Verdict>;

pub fn verdicts(run: &SavedRun) -> (Verdicts, RunResult) {
    let result = judge(run);
    let verdicts = result.invariants.iter().map(|row| (row.id.clone(), row.verdict)).collect();
    (verdicts, result)
}

/// The errors of the checkers for one mutant.
pub fn wrong(mutant: &Mutant, verdicts: &Verdicts, result: &RunResult) -> Option<String> {
    let mut wrong = Vec::new();
    for id in mutant.caught_by {
        if verdicts.get(*id) != Some(&Verdict::Fail) {
            wrong.push(format!("{id} does not report it"));
        }
    }
    // Most proxies make requests or polls fail without a fault. That tests whether the other checkers cope.
    let is_of_account = |id: &str| {
        matches!(InvariantId::from_name(id), Some(InvariantId::ErrorsExplained | InvariantId::ClusterStable))
    };
    let is_clean = mutant.name.starts_with("clean-");
    let failed = verdicts.iter().filter(|(_, verdict)| **verdict == Verdict::Fail);
    for (id, _) in failed.filter(|(id, _)| is_clean || !is_of_account(id)) {
        if !mutant.caught_by.contains(&id.as_str()) && !mutant.maybe_by.contains(&id.as_str()) {
            wrong.push(format!("{id} reports it, and must not"));
        }
    }
    if is_clean {
        // Not the verdict of the whole run, which also depends on whether this machine was busy.
        let unsure = result.invariants.iter().filter(|row| row.gating && row.verdict != Verdict::Pass);
        wrong.extend(unsure.map(|row| format!("{} is {} of a clean run", row.id, row.verdict)));
    }
    if wrong.is_empty() {
        return None;
    }
    for row in &result.invariants {
        let summary = row.violations.first().map(|violation| violation.summary.as_str());
        let id = &row.id;
        let note = summary.unwrap_or(&row.note);
        wrong.push(format!("  {id} {} after {}: {note}", row.verdict, row.checked));
    }
    wrong.extend(result.reasons.iter().map(|reason| format!("  {reason}")));
    Some(wrong.join("\n"))
}

/// The rows that only the plan of `validate` lists, or only the report of the run.
pub fn differences_from_plan(run: &SavedRun) -> Vec<String> {
    use InvariantId::*;
    let scenario = &run.info.scenario;
    let result = judge(run);
    let objectives = result.objectives.iter().filter(|row| row.exercised && !row.gating).map(|row| &row.id);
    let invariants = result.invariants.iter().filter(|row| !row.gating).map(|row| &row.id);
    let judged: Vec<&String> = objectives.chain(invariants).collect();
    let planned = plan::also_judged(scenario);
    // Many saved runs are older than the evidence for these.
    let is_too_new = |id: &str| {
        matches!(InvariantId::from_name(id), Some(ServerSound | AuditComplete | NoPlaintext | ReplicasEqual))
    };
    // Timing decides whether a read may have missed the leader, how long a restarted node is sealed, and
    // whether a short run has a sample of what the servers use.
    let is_chance = |id: &str| {
        matches!(InvariantId::from_name(id), Some(Session | SealedSilent | SealedUnhealthy | NoLeak))
    };
    // Without a write load, these judge only the writes that create the secrets.
    let only_reads = !scenario.load.iter().any(|load| load.workload.stores_a_version());
    let is_of_setup = |id: &str| {
        only_reads && matches!(InvariantId::from_name(id), Some(NoLostWrites | Linearizable | SingleLeader))
    };
    let unjudged = planned
        .iter()
        .filter(|id| !judged.contains(id) && !is_too_new(id))
        .map(|id| format!("{id} is not judged"));
    let unplanned = judged
        .iter()
        .filter(|id| !planned.contains(id) && !is_chance(id) && !is_of_setup(id))
        .map(|id| format!("{id} is not planned"));
    unjudged.chain(unplanned).collect()
}

/// All checkers of servers, in their usual order. The bugs of applications are planted in
/// `tests/e2e/applications.rs`.
fn columns() -> Vec<&'static str> {
    let of_servers =
        InvariantId::ALL.into_iter().filter(|id| !vaultquake_model::Application::INVARIANTS.contains(id));
    of_servers.map(InvariantId::name).chain([ACTIONS_ROW]).collect()
}

/// Nothing shows that these checkers can fail on a real cluster.
pub fn without_a_planted_bug() -> Vec<&'static str> {
    columns().into_iter().filter(|id| !mutants().any(|mutant| mutant.caught_by.contains(id))).collect()
}

/// The table of mutants and verdicts.
pub fn table(matrix: &BTreeMap<&'static str, Verdicts>) -> String {
    let mut page = "# Planted bugs\n\n**FAIL**: reported. pass: checked, nothing found. ?: inconclusive. \
                    Empty: nothing in this run to check. `*`: the verdict that this mutant is for; the \
                    others follow from the same bug.\n"
        .to_owned();
    section(&mut page, "Bugs", matrix, |mutant| !mutant.is_legal());
    section(&mut page, "Legal behaviour", matrix, Mutant::is_legal);
    page
}

fn section(
    page: &mut String,
    title: &str,
    matrix: &BTreeMap<&'static str, Verdicts>,
    is_in: fn(&Mutant) -> bool,
) {
    let columns = columns();
    let _ = write!(page, "\n## {title}\n\n| mutant | run | what it does | {} |\n", columns.join(" | "));
    let _ = writeln!(page, "|---|---|---|{}", "---|".repeat(columns.len()));
    for mutant in mutants().filter(|mutant| is_in(mutant)) {
        let cells: Vec<_> = columns
            .iter()
            .map(|id| {
                let verdict = matrix.get(mutant.name).and_then(|verdicts| verdicts.get(*id));
                let word = match verdict {
                    None => "",
                    Some(Verdict::Pass) => "pass",
                    Some(Verdict::Inconclusive) => "?",
                    Some(Verdict::Fail) => "**FAIL**",
                };
                let mark = if mutant.caught_by.contains(id) { "*" } else { "" };
                format!("{word}{mark}")
            })
            .collect();
        let Mutant { name, scenario, does, .. } = mutant;
        let _ = writeln!(page, "| {name} | {scenario} | {does} | {} |", cells.join(" | "));
    }
}
