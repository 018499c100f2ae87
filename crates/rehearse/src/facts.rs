//! Puts the results of all steps together, as the facts that the verdict is made from.

use crate::copy::{CopiedCluster, ReadSoFar};
use crate::inventory::logs::group;
use crate::plan;
use crate::sandbox::{Rehearsal, RunPlan, Sandbox};
use crate::sides::Comparison;
use jiff::Timestamp;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};
use vaultquake_cluster::server_log::read_part;
use vaultquake_model::policy::{Observation, SafetyViolation, decide, safety_violations};
use vaultquake_model::record::{RunFolder, RunSource, SavedRun};
use vaultquake_model::rehearsal::{
    Aborted, Cause, CopyFacts, CopyLoad, CopyStage, CopyStep, PlannedCluster, Proof, RehearsalFacts,
    SnapshotFacts, StageLogs, UpgradePlan,
};
use vaultquake_model::{
    CheckOutcome, ConfigChange, Deployment, Event, InvariantId, NodeId, Role, RunResult, ServerConfig,
    ServerDefect, UpgradeStep, Verdict, exit_reason,
};

/// The judged run that has upgraded the copy under load.
pub struct UpgradeRun {
    pub result: RunResult,
    /// The start of its clock.
    pub zero: Instant,
}

/// `failure` is why the rehearsal ended early through no fault of a server. A cause that a step has found
/// comes first.
pub fn assemble(
    Sandbox { job, folder, copied }: &Sandbox,
    rehearsal: &Rehearsal,
    sides: Comparison,
    upgrade: Option<UpgradeRun>,
    failure: Option<String>,
    took: Duration,
) -> (CopyFacts, RehearsalFacts) {
    let mut facts = copied.observed();
    let mut seen = sides.facts;
    let failure = failure.map(|reason| Aborted { stage: CopyStage::Upgrade, by: Cause::Other, why: reason });
    facts.broken_off = sides.aborted.or(facts.broken_off).or(failure);
    facts.before = facts.before.or(sides.before);
    facts.control = facts.control.or(sides.control);
    facts.after = facts.after.or(sides.after);
    facts.took_ms = took.as_secs_f64() * 1e3;
    if rehearsal.keeps_copy {
        facts.kept.push(kept(folder));
    }
    seen.replaced_seal = job.rewrapped.as_ref().map(|keys| keys.seal.clone());
    seen.kms_opening = copied.kms_opening();
    add_sources(&mut seen, &job.run, rehearsal);
    let read = copied.stop_reading().unwrap_or_default();
    if let Some(upgrade) = upgrade {
        add_run((&mut facts, &mut seen), &upgrade, without_history(folder).as_ref(), read, Some(copied));
    }
    copied.blame_kms(&mut facts);
    (facts, seen)
}

/// The same for an upgrade of a cluster with made-up data.
pub fn without_snapshot(
    (run, rehearsal): (&RunPlan, &Rehearsal),
    folder: &RunFolder,
    upgrade: Option<UpgradeRun>,
    failure: Option<String>,
    began_at: Timestamp,
) -> (CopyFacts, RehearsalFacts) {
    let none = SnapshotFacts { bytes: 0, taken_at: None, restore_ms: None };
    let mut facts = CopyFacts::new(run.from.in_words(), run.last_server().in_words(), began_at, none);
    facts.broken_off =
        failure.map(|reason| Aborted { stage: CopyStage::Upgrade, by: Cause::Other, why: reason });
    facts.took_ms = Timestamp::now().duration_since(began_at).as_secs_f64() * 1e3;
    let mut seen = RehearsalFacts::default();
    seen.lacks_snapshot = true;
    add_sources(&mut seen, run, rehearsal);
    if let Some((upgrade, saved)) = upgrade.zip(without_history(folder)) {
        add_run((&mut facts, &mut seen), &upgrade, Some(&saved), ReadSoFar::default(), None);
        facts.logs = logs_by_version(folder, &saved, &facts.to.version);
    }
    (facts, seen)
}

/// Each log is divided where the new version first names itself.
fn logs_by_version(folder: &RunFolder, run: &SavedRun, new: &str) -> Vec<StageLogs> {
    let of_node = |node: &NodeId| {
        let log = read_part(&folder.logs().join(format!("{node}.log")), 0, None).unwrap_or_default();
        let (before, after) = log.split_once(&format!(" v{new}")).unwrap_or((&log, ""));
        [(CopyStage::Control, before), (CopyStage::Upgrade, after)].map(|(stage, text)| StageLogs {
            stage,
            node: node.clone(),
            groups: group(text),
        })
    };
    run.info.nodes.iter().flat_map(|node| of_node(&node.id)).collect()
}

fn add_sources(seen: &mut RehearsalFacts, run: &RunPlan, rehearsal: &Rehearsal) {
    seen.config_changes = config_changes(&run.scenario.deployment);
    if seen.lacks_snapshot && run.scenario.deployment.hosts.are_used() {
        seen.config_changes = Some(Vec::new());
    }
    seen.obstacles.clone_from(&rehearsal.obstacles);
    let settings = std::mem::take(&mut seen.settings);
    let cluster = rehearsal.cluster.clone().map(|cluster| PlannedCluster { settings, ..cluster });
    let proof = rehearsal.proof.clone();
    if let Some(Proof::Platform(_)) = proof {
        // The copy of the platform ran the files as they are.
        seen.config_changes = Some(Vec::new());
    }
    seen.plan = cluster.map(|cluster| UpgradePlan { cluster, proof, ..UpgradePlan::default() });
}

fn add_run(
    (facts, seen): (&mut CopyFacts, &mut RehearsalFacts),
    UpgradeRun { result, zero }: &UpgradeRun,
    saved: Option<&SavedRun>,
    read: ReadSoFar,
    copied: Option<&CopiedCluster>,
) {
    let (undone, _) = plan::split_at_undo(&result.faults);
    let steps = result.rehearsal.iter().flat_map(|rehearsal| &rehearsal.steps);
    let lasting = steps.filter(|step| undone.iter().all(|fault| fault.id != step.fault));
    facts.steps.extend(lasting.map(|step| copy_step(step, &facts.to.version, saved, copied, *zero)));
    let is_unsafe = read.different > 0 || gravest_violation(result).is_some();
    facts.load = if facts.control.is_some() || copied.is_none() || is_unsafe {
        Some(load(result, read))
    } else {
        None
    };
    seen.excuses_of_run.clone_from(&result.excuses);
    let is_of_old_version = saved.is_some_and(|run| fails_by_old_defects(result, run));
    if is_of_old_version
        && read.different == 0
        && let Some(load) = &mut facts.load
    {
        load.verdict = Verdict::Inconclusive;
        load.said = format!("The old version had this defect before the upgrade began: {}", load.said);
    }
    seen.usage = result.growth().and_then(|growth| growth.versions.clone());
    seen.cost = result.version_cost();
    if let Some((plan, saved)) = seen.plan.as_mut().zip(saved) {
        plan::add_what_ran(plan, result, saved);
    }
}

fn config_changes(deployment: &Deployment) -> Option<Vec<ConfigChange>> {
    let mut changes = deployment.config.as_ref()?.changes_by_reason();
    if deployment.hosts.are_used() {
        for change in &mut changes {
            change.why = "only where responses were compared; the upgrade ran your files".into();
        }
        changes = ServerConfig { changes, ..ServerConfig::default() }.changes_by_reason();
    }
    Some(changes)
}

fn without_history(folder: &RunFolder) -> Option<SavedRun> {
    let source = RunSource::open(folder).ok()?;
    let mut journal = Vec::new();
    let damage = source.journal(|entry| journal.push(entry));
    Some(SavedRun { info: source.info, journal, history: Vec::new(), damage, logs: Vec::new() })
}

fn kept(folder: &RunFolder) -> String {
    format!(
        "The stores of all nodes and a snapshot, encrypted with the keys of your cluster, are in the run's state \
         folder. `vaultquake clean {}` removes them.",
        folder.root().display()
    )
}

fn copy_step(
    step: &UpgradeStep,
    to: &str,
    run: Option<&SavedRun>,
    copied: Option<&CopiedCluster>,
    zero: Instant,
) -> CopyStep {
    let requested_ms = run.and_then(|run| requested_ms(run, &step.fault));
    let end = requested_ms.zip(step.whole_ms.or(step.back_ms)).map(|(from_ms, took_ms)| from_ms + took_ms);
    let end = end.map_or_else(Instant::now, |end_ms| zero + Duration::from_secs_f64(end_ms / 1e3));
    CopyStep {
        stage: CopyStage::Upgrade,
        node: step.node.clone(),
        led: step.led,
        from: step.from.clone(),
        to: step.to.clone().unwrap_or_else(|| to.to_owned()),
        back_ms: step.back_ms,
        active_ms: run.zip(requested_ms).and_then(|(run, from_ms)| active_after(run, from_ms)),
        outage_ms: Some(step.outage_ms),
        outage_of: step.outage_of.clone(),
        memory_bytes: copied.and_then(|copied| copied.memory_until(&step.node, end)),
        last_words: match run {
            Some(run) if step.back_ms.is_none() => last_words(run, &step.node).into_iter().collect(),
            _ => Vec::new(),
        },
    }
}

fn last_words(run: &SavedRun, node: &NodeId) -> Option<String> {
    run.journal.iter().find_map(|entry| match &entry.event {
        Event::NotBack(failure) | Event::StaysDown(failure) if failure.node == *node => {
            // The first line of an error often only says where it is.
            let first = exit_reason(&failure.said)?;
            let lines = failure.said.iter().map(String::as_str).skip_while(|line| *line != first);
            let continued =
                lines.skip(1).take_while(|line| *line != first && !line.contains(" [INFO]")).take(2);
            Some(continued.fold(first.to_owned(), |message, line| format!("{message} {line}")))
        }
        _ => None,
    })
}

fn requested_ms(run: &SavedRun, id: &str) -> Option<f64> {
    run.journal.iter().find_map(|entry| match &entry.event {
        Event::FaultRequested { fault, .. } if fault == id => Some(entry.t_ms),
        _ => None,
    })
}

/// How long after `from_ms` the cluster had an active node again; 0 if it had one all the time, `None` if it
/// got none. Counts only the first time without one, because the next step may cause another.
fn active_after(run: &SavedRun, from_ms: f64) -> Option<f64> {
    let mut roles: BTreeMap<&NodeId, Role> = BTreeMap::new();
    let mut was_led = true;
    for entry in &run.journal {
        match &entry.event {
            Event::Role { node, role, .. } => {
                roles.insert(node, *role);
            }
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
    if was_led { Some(0.0) } else { None }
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
    let violation = gravest_violation(result);
    let mut summary = match &violation {
        Some(seen) if seen.observation.verdict() > result.verdict => {
            format!("{}: {}.", seen.row, seen.violation.summary)
        }
        _ if result.verdict == Verdict::Pass => {
            format!("Clients were served, and none of {kept} acknowledged writes was lost.")
        }
        _ => format!("{}.", result.reasons.join("; ")),
    };
    let ReadSoFar { secrets, same, different, unanswered } = read;
    if secrets > 0 {
        summary += &format!(
            " {secrets} secrets of the cluster were read {} times meanwhile: {same} answers were right, \
             {different} were wrong, and {unanswered} requests got none.",
            same + different + unanswered
        );
    }
    let mut observations = vec![Observation::judged("the run", result.verdict)];
    observations.extend(violation.map(|seen| seen.observation));
    if different > 0 {
        observations.push(Observation::new("the secrets of the cluster", CheckOutcome::Violated));
    }
    CopyLoad { verdict: decide(&observations).verdict, said: summary }
}

/// The gravest of the safety violations that nothing excuses.
fn gravest_violation(result: &RunResult) -> Option<SafetyViolation> {
    let open =
        safety_violations(result).into_iter().filter(|seen| seen.observation.verdict() != Verdict::Pass);
    open.max_by_key(|seen| seen.observation.verdict())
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
    fn a_safety_violation_fails_the_load_whatever_the_run_says() {
        let lines = vec!["http: panic serving".to_owned()];
        let defect =
            ServerDefect { node: node("n1"), kind: DefectKind::Panic, after_ms: None, times: 1, lines };
        let mut result = judge_run(&RunBuilder::new().event(20e3, Event::ServerDefect(defect)).build());
        result.invariants.iter_mut().for_each(|row| row.gating = false);
        for verdict in [Verdict::Pass, Verdict::Inconclusive] {
            result.verdict = verdict;
            let load = load(&result, ReadSoFar::default());
            assert_eq!(load.verdict, Verdict::Fail);
            assert!(load.said.starts_with("server-sound: n1"), "{}", load.said);
        }
        result.verdict = Verdict::Pass;
        for violation in result.invariants.iter_mut().flat_map(|row| &mut row.violations) {
            violation.known = Some("a-panic".into());
        }
        assert_eq!(load(&result, ReadSoFar::default()).verdict, Verdict::Pass);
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
