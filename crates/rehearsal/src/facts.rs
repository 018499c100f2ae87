//! Puts the facts together, judges them, and writes the upgrade report.

use super::accepted_differences;
use super::sandbox_job::Rehearsal;
use crate::exit::Exit;
use crate::frontend::{outln, wants_colour};
use std::collections::BTreeMap;
use std::time::{Duration, Instant};
use vaultquake_judge::upgrade_check::judge_rehearsal;
use vaultquake_model::record::{RunFolder, RunSource, SavedRun};
use vaultquake_model::{
    Aborted, Cause, CopyLoad, CopyStage, CopyStep, Event, InvariantId, NodeId, RehearsalFacts, Role,
    RunResult, ServerDefect, UpgradeStep, Verdict,
};
use vaultquake_report as report;
use vaultquake_run::runner::{Stop, StopReason};
use vaultquake_run::snapshot_copy::{CopiedCluster, ReadSoFar};

const JSON: &str = "copy.json";
const HTML: &str = "copy.html";
const MARKDOWN: &str = "copy.md";
const ACCEPT: &str = "to-accept.yaml";

/// Writes the upgrade report in all forms and prints it. Only a pass is GO. `zero` is the start of the run's clock.
pub fn write_upgrade_report(
    rehearsal: &Rehearsal,
    folder: &RunFolder,
    copied: &CopiedCluster,
    (seen, result): (&RehearsalFacts, Option<RunResult>),
    zero: Instant,
    stop: &Stop,
) -> Result<Exit, String> {
    let interrupted = match stop.reason() {
        Some(StopReason::Interrupted(signal)) => Some(format!("{signal} interrupted the rehearsal")),
        _ => None,
    };
    if let Some(why) = &interrupted {
        copied.broke_off(CopyStage::Upgrade, Cause::Other, why.clone());
    }
    let saved = without_history(folder);
    let upgrades = result.as_ref().and_then(|result| result.rehearsal.as_ref());
    let steps: Vec<CopyStep> = upgrades
        .into_iter()
        .flat_map(|rehearsal| &rehearsal.steps)
        .map(|step| copy_step(step, saved.as_ref(), copied, zero))
        .collect();
    let read = copied.stop_reading().unwrap_or_default();
    let facts = copied.with_facts(|facts| {
        facts.steps.extend(steps);
        facts.load = result.as_ref().filter(|_| facts.control.is_some()).map(|result| load(result, read));
        let is_of_old_version = result
            .as_ref()
            .zip(saved.as_ref())
            .is_some_and(|(result, run)| fails_by_old_defects(result, run));
        if let Some(load) = facts.load.as_mut().filter(|_| is_of_old_version && read.different == 0) {
            load.verdict = Verdict::Inconclusive;
            load.said = format!("The old version had this defect before the upgrade began: {}", load.said);
        }
        facts.kept.extend(rehearsal.keeps_copy.then(|| kept(folder)));
        copied.blame_kms(facts);
        facts.clone()
    });
    let report = judge_rehearsal(&facts, seen, &rehearsal.accepted, rehearsal.hide_paths);
    let mut json = serde_json::to_vec_pretty(&report).expect("model types serialise");
    json.push(b'\n');
    let written = folder
        .write_whole(JSON, &json)
        .and_then(|_| folder.write_whole(MARKDOWN, report::upgrade_report_markdown(&report).as_bytes()))
        .and_then(|_| folder.write_whole(HTML, report::upgrade_report_html(&report).as_bytes()));
    outln!("{}", report::upgrade_report_terminal(&report, wants_colour()));
    written.map_err(|error| error.to_string())?;
    let shown = rehearsal.out.join(folder.root().file_name().unwrap_or_default());
    outln!("sheet: {}", shown.join(HTML).display());
    if let Some(text) = accepted_differences::proposal(&report) {
        folder.write_whole(ACCEPT, text.as_bytes()).map_err(|error| error.to_string())?;
        outln!("entries for --accept: {}", shown.join(ACCEPT).display());
    }
    Ok(match (interrupted, &facts.broken_off) {
        (Some(_), _) => Exit::Interrupted,
        (None, Some(Aborted { by: Cause::Keys, .. })) => Exit::Usage,
        (None, Some(Aborted { by: Cause::Other, .. })) => Exit::Trouble,
        _ if seen.not_compared.is_some() && report.copy.verdict != Verdict::Fail => Exit::Trouble,
        _ => report.copy.verdict.into(),
    })
}

fn without_history(folder: &RunFolder) -> Option<SavedRun> {
    let (source, mut journal) = (RunSource::open(folder).ok()?, Vec::new());
    let damage = source.journal(|entry| journal.push(entry));
    Some(SavedRun { info: source.info, journal, history: Vec::new(), damage, logs: Vec::new() })
}

fn kept(folder: &RunFolder) -> String {
    let (private, run) = (folder.private(), folder.root());
    format!(
        "{}: the stores of all nodes and a snapshot, encrypted with the keys of your cluster; `vaultquake clean {}` \
         removes them",
        private.display(),
        run.display()
    )
}

fn copy_step(step: &UpgradeStep, run: Option<&SavedRun>, copied: &CopiedCluster, zero: Instant) -> CopyStep {
    let requested_ms = run.and_then(|run| requested_ms(run, &step.fault));
    let end = requested_ms.zip(step.whole_ms.or(step.back_ms)).map(|(from_ms, took_ms)| from_ms + took_ms);
    let end = end.map_or_else(Instant::now, |end_ms| zero + Duration::from_secs_f64(end_ms / 1e3));
    CopyStep {
        stage: CopyStage::Upgrade,
        node: step.node.clone(),
        led: step.led,
        from: step.from.clone(),
        to: step.to.clone().unwrap_or_else(|| copied.with_facts(|facts| facts.to.version.clone())),
        back_ms: step.back_ms,
        active_ms: run.zip(requested_ms).and_then(|(run, from_ms)| active_after(run, from_ms)),
        outage_ms: Some(step.outage_ms),
        outage_of: step.outage_of.clone(),
        memory_bytes: copied.memory_until(&step.node, end),
        last_words: Vec::new(),
    }
}

fn requested_ms(run: &SavedRun, id: &str) -> Option<f64> {
    run.journal.iter().find_map(|entry| match &entry.event {
        Event::FaultRequested { fault, .. } if fault == id => Some(entry.t_ms),
        _ => None,
    })
}

/// How long after `from_ms` the cluster had an active node again; 0 if it had one all the time, `None` if it got none. Counts
/// only the first time without one, because the next step may cause another.
fn active_after(run: &SavedRun, from_ms: f64) -> Option<f64> {
    let mut roles: BTreeMap<&NodeId, Role> = BTreeMap::new();
    let mut was_led = true;
    for entry in &run.journal {
        match &entry.event {
            Event::Role { node, role, .. } => drop(roles.insert(node, *role)),
            Event::FaultRequested { .. } if entry.t_ms > from_ms && was_led => return Some(0.0),
            _ => continue,
        }
        let is_led = roles.values().any(|role| *role == Role::Active);
        if entry.t_ms < from_ms {
            continue;
        }
        if is_led && !was_led {
            return Some(entry.t_ms - from_ms);
        }
        was_led = is_led;
    }
    was_led.then_some(0.0)
}

/// Whether the run fails only by defects, such as a panic, that servers logged before any was upgraded.
fn fails_by_old_defects(result: &RunResult, run: &SavedRun) -> bool {
    let began = run.journal.iter().find(|entry| matches!(entry.event, Event::FaultRequested { .. }));
    let is_old = |defect: &ServerDefect| {
        defect.after_ms.zip(began).is_none_or(|(after_ms, began)| after_ms < began.t_ms)
    };
    let old = run
        .journal
        .iter()
        .filter(|entry| matches!(&entry.event, Event::ServerDefect(defect) if is_old(defect)))
        .count();
    let failed: Vec<_> =
        result.invariants.iter().filter(|row| row.gating && row.verdict == Verdict::Fail).collect();
    matches!(failed[..], [only] if only.id == InvariantId::ServerSound.name() && only.violations.len() == old)
        && !result.objectives.iter().any(|row| row.gating && row.verdict == Verdict::Fail)
}

/// The load on mounts of our own, and the reads of what was there.
fn load(result: &RunResult, read: ReadSoFar) -> CopyLoad {
    let kept = result
        .invariants
        .iter()
        .find(|row| row.id == InvariantId::NoLostWrites.name())
        .map_or(0, |row| row.checked);
    let mut said = match result.verdict {
        Verdict::Pass => format!("Clients were served, and none of {kept} acknowledged writes was lost."),
        _ => format!("{}.", result.reasons.join("; ")),
    };
    let ReadSoFar { secrets, same, different, unanswered } = read;
    if secrets > 0 {
        said += &format!(
            " {secrets} secrets of the cluster were read {} times meanwhile: {same} answers were right, {different} were \
             wrong, and {unanswered} requests got none.",
            same + different + unanswered
        );
    }
    let verdict = if different > 0 { Verdict::Fail } else { result.verdict };
    CopyLoad { verdict, said }
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_judge::verdict::judge as judge_run;
    use vaultquake_model::testing::{RunBuilder, node};
    use vaultquake_model::{DefectKind, FaultKind};

    #[test]
    fn a_wrong_answer_fails_a_load_that_passed() {
        let result = RunResult { verdict: Verdict::Pass, ..judge_run(&RunBuilder::new().build()) };
        let read = ReadSoFar { secrets: 2, same: 9, different: 0, unanswered: 1 };
        assert_eq!(load(&result, read).verdict, Verdict::Pass);
        let wrong = load(&result, ReadSoFar { different: 1, ..read });
        assert_eq!(wrong.verdict, Verdict::Fail);
        assert!(
            wrong.said.contains("read 11 times meanwhile: 9 answers were right, 1 were wrong"),
            "{}",
            wrong.said
        );
    }

    #[test]
    fn a_panic_before_the_upgrade_is_not_the_new_versions() {
        let is_old = |after_ms| {
            let lines = vec!["http: panic serving".to_owned()];
            let defect = ServerDefect {
                node: node("n1"),
                kind: DefectKind::Panic,
                after_ms: Some(after_ms),
                times: 1,
                lines,
            };
            let run = RunBuilder::new().requested(10e3, "f1.1", FaultKind::Upgrade, "each", &["n1"]);
            let run = run.event(20e3, Event::ServerDefect(defect)).build();
            fails_by_old_defects(&judge_run(&run), &run)
        };
        assert!(is_old(5e3) && !is_old(15e3));
    }

    #[test]
    fn the_time_without_an_active_node_belongs_to_the_step_before_it() {
        let role = |name: &str, role| Event::Role { node: node(name), role, previous_ms: 0.0 };
        let run = RunBuilder::new()
            .event(1e3, role("n1", Role::Active))
            .event(1e3, role("n2", Role::Standby))
            .requested(10e3, "f1.1", FaultKind::Upgrade, "each", &["n2"])
            .event(10.1e3, role("n2", Role::Unreachable))
            .requested(20e3, "f1.2", FaultKind::Upgrade, "each", &["n1"])
            .event(20.5e3, role("n1", Role::Unreachable))
            .event(22e3, role("n2", Role::Active))
            .build();
        let after = |id| active_after(&run, requested_ms(&run, id).unwrap());
        assert_eq!(after("f1.1"), Some(0.0));
        assert_eq!(after("f1.2"), Some(2e3));
    }
}
