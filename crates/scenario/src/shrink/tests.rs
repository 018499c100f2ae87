//! Tests the search with simulated runs, and the schedule of a hand-built run.

use super::search::Run;
use super::*;
use crate::{as_file, scenario_from_text};
use proptest::prelude::*;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use vaultquake_model::record::RunFolder;
use vaultquake_model::{FaultKind, Span, Step, Target, Verdict, When};

fn step(at_s: u64, fault: FaultKind, target: Target) -> Step {
    let heal_after = if fault.is_one_shot() { None } else { Some(Span::from_secs(8)) };
    Step { when: When::Whole, ..Step::plain(Span::from_secs(at_s), fault, target, heal_after) }
}

/// Eight faults. The third pauses a follower and the sixth kills the leader.
fn eight() -> Vec<Step> {
    use FaultKind::*;
    let kinds = [Restart, StepDown, Pause, Restart, Stop, Kill, StepDown, Restart];
    let of = |(index, kind): (usize, FaultKind)| {
        let target = if matches!(kind, Pause | Restart | Stop) { Target::Follower } else { Target::Leader };
        step(10 * index as u64, kind, target)
    };
    kinds.into_iter().enumerate().map(of).collect()
}

/// A bug that needs a pause and then a kill of the leader.
fn pause_then_kill(steps: &[Step]) -> bool {
    let mut paused = false;
    for step in steps {
        paused |= step.fault == FaultKind::Pause;
        if paused && step.fault == FaultKind::Kill && step.target == Target::Leader {
            return true;
        }
    }
    false
}

fn fails_if(fails: impl Fn(&[Step]) -> bool) -> impl FnMut(&[Step]) -> Option<Outcome> {
    move |steps| Some(if fails(steps) { Outcome::Fails } else { Outcome::Holds })
}

fn search(steps: &[Step], tries: u32, run: &mut Run) -> Shrunk {
    shrink(steps, tries, run, &mut |_, _| {})
}

#[test]
fn two_faults_in_order_are_found_among_eight_and_minimised() {
    let shrunk = search(&eight(), 3, &mut fails_if(pause_then_kill));
    let smallest = shrunk.smallest.unwrap();
    let kinds: Vec<_> = smallest.steps.iter().map(|step| step.fault).collect();
    assert_eq!(kinds, [FaultKind::Pause, FaultKind::Kill]);
    assert_eq!(
        smallest.steps.iter().map(|step| step.heal_after).collect::<Vec<_>>(),
        [Some(Span::from_secs(1)); 2]
    );
    assert_eq!(smallest.steps.iter().map(|step| step.at).collect::<Vec<_>>(), [0, 1].map(Span::from_secs));
    assert_eq!(smallest.rate, Rate { fails: 3, runs: 3, unclear: 0 });
    assert!(shrunk.finished && shrunk.runs < 100, "{}", shrunk.runs);
    // In the reverse order the schedule does not fail, and nothing is found.
    let reversed: Vec<Step> = eight().into_iter().rev().collect();
    let none = search(&reversed, 3, &mut fails_if(pause_then_kill));
    assert!(none.smallest.is_none() && none.finished);
    assert_eq!(none.runs, 3);
}

#[test]
fn an_unnecessary_kill_becomes_a_stop_of_a_follower() {
    let shrunk = search(
        &eight(),
        1,
        &mut fails_if(|steps| {
            steps.iter().any(|step| matches!(step.fault, FaultKind::Kill | FaultKind::Stop))
        }),
    );
    let [only] = &shrunk.smallest.unwrap().steps[..] else { panic!("more than one fault is left") };
    assert_eq!((only.fault, &only.target), (FaultKind::Stop, &Target::Follower));
}

#[test]
fn an_occasional_failure_is_found_with_its_rate() {
    let mut turn = 0;
    let mut run = |steps: &[Step]| {
        turn += 1;
        Some(if pause_then_kill(steps) && turn % 2 == 0 { Outcome::Fails } else { Outcome::Holds })
    };
    let smallest = search(&eight(), 6, &mut run).smallest.unwrap();
    assert_eq!(smallest.steps.len(), 2);
    assert_eq!(smallest.rate.runs, 6);
    assert!(smallest.rate.fails == 3, "{:?}", smallest.rate);
    assert_eq!(smallest.rate.words(), "3 of 6");
}

#[test]
fn inconclusive_runs_are_not_failures() {
    let mut unclear = |_: &[Step]| Some(Outcome::Unclear);
    let shrunk = search(&eight(), 2, &mut unclear);
    assert!(shrunk.smallest.is_none() && shrunk.runs == 2);
    let mut turn = 0;
    let mut half = |steps: &[Step]| {
        turn += 1;
        if turn % 3 == 1 {
            return Some(Outcome::Unclear);
        }
        fails_if(pause_then_kill)(steps)
    };
    let smallest = search(&eight(), 3, &mut half).smallest.unwrap();
    assert_eq!(smallest.steps.len(), 2);
    assert!(smallest.rate.words().ends_with("of them inconclusive"), "{:?}", smallest.rate);
}

#[test]
fn a_stopped_search_keeps_the_smallest_schedule_so_far() {
    let mut sizes = Vec::new();
    let mut left = 12;
    let mut run = |steps: &[Step]| {
        left -= 1;
        if left > 0 { fails_if(pause_then_kill)(steps) } else { None }
    };
    let shrunk = shrink(&eight(), 1, &mut run, &mut |smallest, _| sizes.push(smallest.steps.len()));
    let smallest = shrunk.smallest.unwrap();
    assert!(!shrunk.finished && pause_then_kill(&smallest.steps));
    assert_eq!(sizes.last(), Some(&smallest.steps.len()));
    assert!(sizes.is_sorted_by(|before, after| before > after), "{sizes:?}");
    assert!(smallest.steps.len() < 8);
}

proptest! {
    /// Only the needed faults remain. If the bug always shows, each schedule is run at most once.
    #[test]
    fn exactly_what_is_needed_is_left(needed in prop::collection::btree_set(0usize..12, 1..4)) {
        let all: Vec<Step> = (0..12).map(|index| step(10 * index, FaultKind::Seal, Target::Follower)).collect();
        let marks: Vec<u16> = (0..12).collect();
        let all: Vec<Step> = all.into_iter().zip(&marks).map(|(step, mark)| Step { times: mark + 1, ..step }).collect();
        let mut tried = Vec::new();
        let mut run = |steps: &[Step]| {
            assert!(!tried.contains(&steps.to_vec()));
            tried.push(steps.to_vec());
            let has = |index: &usize| steps.iter().any(|step| usize::from(step.times) == index + 1);
            Some(if needed.iter().all(has) { Outcome::Fails } else { Outcome::Holds })
        };
        let smallest = search(&all, 1, &mut run).smallest.unwrap();
        let left: Vec<usize> = smallest.steps.iter().map(|step| usize::from(step.times) - 1).collect();
        prop_assert_eq!(left, needed.into_iter().collect::<Vec<_>>());
    }
}

fn rows() -> BTreeSet<String> {
    BTreeSet::from(["no-lost-writes".to_owned()])
}

/// A run in which the second of three faults did not take effect.
fn run() -> vaultquake_model::record::SavedRun {
    use vaultquake_model::testing::RunBuilder;
    let builder = RunBuilder::new().load("kv2.write", "leader", 20.0).expect(&["no-lost-writes"]);
    let mut run = builder
        .phases(1_000.0, 10_000.0, 60_000.0, 70_000.0)
        .requested(12_340.0, "f1", FaultKind::Pause, "follower", &["n3"])
        .applied(12_345.0, "f1")
        .healed(20_400.0, "f1")
        .requested(30_000.0, "f2", FaultKind::StepDown, "leader", &["n1"])
        .requested(41_000.0, "f3", FaultKind::Kill, "leader", &["n1"])
        .applied(41_010.0, "f3")
        .build();
    run.info.scenario.summary = "Two faults, one after the other.".into();
    for step in &mut run.info.scenario.timeline {
        step.when = When::Whole;
    }
    run
}

#[test]
fn the_written_schedule_is_a_valid_scenario() {
    let run = run();
    let Schedule { scenario, notes } = happened(&run).unwrap();
    let text = as_file(&scenario, "./blueprint.yaml", &notes).unwrap();
    assert!(text.contains("pause: follower"), "{text}");
    assert!(text.lines().any(|line| line.contains("at: 2s400ms") && line.ends_with("# n3")), "{text}");
    assert!(
        text.lines().any(|line| line.contains("at: 31s, kill: leader") && line.ends_with("# n1, which led")),
        "{text}"
    );
    assert!(!text.contains("step-down: leader") && text.contains("# Left out: 1"), "{text}");
    assert!(scenario.seed == Some(run.info.seed) && scenario.name.ends_with("-seed-42"), "{text}");
    // The blueprint of a hand-built run is not a file.
    let text = text.replace("./blueprint.yaml", "alphapulse");
    let read = scenario_from_text(Path::new("schedule.yaml"), &text)
        .unwrap_or_else(|errors| panic!("{errors}\n{text}"));
    assert_eq!(read.timeline, scenario.timeline);
    // The name stays the same when the run is repeated.
    assert_eq!(recorded_schedule::named(&scenario.name, "seed-42"), scenario.name);
    assert_eq!(recorded_schedule::named(&"x".repeat(64), "smallest").len(), 64);
}

#[test]
fn a_run_whose_faults_have_fixed_times_has_no_schedule() {
    let mut run = run();
    run.info.scenario.timeline[0].when = When::Due;
    assert!(happened(&run).is_none());
}

#[test]
fn only_a_failure_in_the_same_row_counts() {
    let mut result = vaultquake_judge::verdict::judge(&run());
    let verdict = |result: &mut vaultquake_model::RunResult, id: &str, verdict| {
        result.invariants.iter_mut().filter(|row| row.id == id).for_each(|row| row.verdict = verdict);
    };
    // A row that passes proves nothing in a run that could not be judged.
    result.verdict = Verdict::Inconclusive;
    verdict(&mut result, "no-lost-writes", Verdict::Pass);
    assert_eq!(outcome(&result, &rows()), Outcome::Unclear);
    result.verdict = Verdict::Pass;
    for (is, becomes) in [
        (Verdict::Fail, Outcome::Fails),
        (Verdict::Pass, Outcome::Holds),
        (Verdict::Inconclusive, Outcome::Unclear),
    ] {
        verdict(&mut result, "no-lost-writes", is);
        assert_eq!(outcome(&result, &rows()), becomes);
    }
    // Other rows fail for other reasons, and rows that do not decide the verdict do not count.
    verdict(&mut result, "no-lost-writes", Verdict::Pass);
    result
        .invariants
        .iter_mut()
        .filter(|row| row.id != "no-lost-writes")
        .for_each(|row| row.verdict = Verdict::Fail);
    assert!(failed_rows(&result).is_empty());
    assert_eq!(outcome(&result, &rows()), Outcome::Holds);
    verdict(&mut result, "no-lost-writes", Verdict::Fail);
    assert_eq!(failed_rows(&result), rows());
}

/// Records a run of the file, and reads its smallest schedule. That must be the same scenario, but for the
/// faults.
fn shrunk_from(path: &Path, rules: Option<&crate::RuleSet>, folder: &RunFolder) -> PathBuf {
    let mut run = run();
    let mut planned = crate::load_scenario_given(path, None, rules).unwrap();
    planned.timeline = run.info.scenario.timeline.clone();
    ScenarioSource::read(path).unwrap().keep(folder, &planned, rules).unwrap();
    planned.blueprint_file.iter().for_each(|file| folder.keep_blueprint(file).unwrap());
    run.info.scenario = planned.clone();
    let loads = run.info.scenario.load.iter_mut();
    loads.flat_map(|load| &mut load.options.request).for_each(|request| request.redact());
    assert_eq!(save_schedule(folder, &run).unwrap(), Some(schedule_path(folder)));
    let schedule = crate::load_scenario(&schedule_path(folder)).unwrap();
    let smallest = search(&schedule.timeline, 1, &mut |_| Some(Outcome::Fails)).smallest.unwrap();
    let path = save_smallest(folder, &schedule, &smallest, &rows(), None).unwrap();
    let read = crate::load_scenario(&path).unwrap();
    planned.name = read.name.clone();
    planned.blueprint_file = read.blueprint_file.clone();
    planned.timeline = smallest.steps;
    planned.seed = Some(42);
    planned.random = None;
    assert_eq!(read, planned);
    path
}

#[test]
fn a_schedule_keeps_everything_of_its_source_and_shares_no_secret() {
    let directory = tempfile::tempdir().unwrap();
    let write = |name: &str, text: &str| {
        std::fs::write(directory.path().join(name), text).unwrap();
        directory.path().join(name)
    };
    let rules = write("a.yml", "groups: [{ name: g, rules: [{ alert: A, expr: up == 0 }] }]");
    let rules = crate::load_rules(&[rules]).unwrap();
    let blueprint = include_str!("../../shipped/blueprints/alphapulse.yaml");
    write("own.yaml", blueprint);
    write("watched.yaml", &format!("{blueprint}rule_files: [a.yml]\n"));
    let program =
        "  - { workload: program, route: *to, rate: 1/s, command: [sleep, 1.10, '007', 'a, b: #'] }";
    let request = "  - { workload: request, name: a, route: any, rate: 1/s, method: POST, path: a, \
                   body: { word: hunter2, text: '1', number: 1, none: ~ } }";
    for (blueprint, more, rules) in [
        ("alphapulse", "seal: transit\nserver: { open_metrics: true }", None),
        ("alphapulse", "alerts: { rule_files: [a.yml] }", None),
        ("alphapulse", "", Some(&rules)),
        ("./watched.yaml", "alerts: { scale: 0.5 }", Some(&rules)),
        ("./own.yaml", program, None),
        ("./own.yaml", request, None),
    ] {
        let text = format!(
            "name: x # hunter2\nsummary: One, two.\n\"blueprint\": {blueprint}\nexpect: [no-lost-writes]\n\
             random: {{ for: 60s, every: 9s to 12s, lasts: 3s to 5s, faults: {{ kill: 1 }} }}\n\
             load:\n  - {{ workload: kv2.write, route: &to leader, rate: 20/s }}\n{more}\n"
        );
        let out = tempfile::tempdir().unwrap();
        let folder = RunFolder::make(out.path()).unwrap();
        let smallest = shrunk_from(&write("x.yaml", &text), rules, &folder);
        assert_eq!(smallest.starts_with(out.path()), more != request);
        for shared in [out.path(), &folder.private()].into_iter().flat_map(std::fs::read_dir).flatten() {
            assert!(!std::fs::read_to_string(shared.unwrap().path()).unwrap_or_default().contains("hunter2"));
        }
        folder.remove().unwrap();
    }
}
