//! Properties of the verdict on the saved real runs, whatever a scenario expects and however busy its machine
//! was: a violation fails it, a longer outage never improves it, and less evidence never makes it a pass.

use crate::catalogue::{Mutant, mutants};
use crate::saved;
use libtest_mimic::{Failed, Trial};
use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::{Config, TestCaseResult, TestRunner};
use vaultquake_judge::verdict::judge;
use vaultquake_model::record::SavedRun;
use vaultquake_model::{ErrorKind, Event, NodeEnded, Operation, Outcome, Phase, Verdict, Workload};

const CASES: u32 = 48;

pub fn trials() -> Vec<Trial> {
    vec![
        Trial::test("monotonic::a_violation_fails_any_run", a_violation_fails_any_run),
        Trial::test("monotonic::a_longer_outage_never_improves_a_run", a_longer_outage_never_improves_a_run),
        Trial::test("monotonic::less_evidence_never_makes_a_pass", less_evidence_never_makes_a_pass),
    ]
}

pub fn check<S: Strategy>(cases: S, property: impl Fn(S::Value) -> TestCaseResult) -> Result<(), Failed> {
    let config =
        Config { cases: CASES, max_shrink_iters: 20, failure_persistence: None, ..Config::default() };
    TestRunner::new(config).run(&cases, property).map_err(|error| error.to_string().into())
}

fn run_names(is_wanted: impl Fn(&Mutant) -> bool) -> impl Strategy<Value = &'static str> {
    select(mutants().filter(|mutant| is_wanted(mutant)).map(|mutant| mutant.name).collect::<Vec<_>>())
}

/// What must not matter to these properties.
#[derive(Clone, Debug)]
struct Circumstances {
    expect: Vec<&'static str>,
    /// How many of two cores other processes take.
    other_cores: f64,
}

fn circumstances() -> impl Strategy<Value = Circumstances> {
    let rows = vec!["single-leader", "availability", "failover.rto", "failover.mttr", "no-lost-writes"];
    (proptest::sample::subsequence(rows, 1..=2), select(vec![0.0, 1.1, 1.9]))
        .prop_map(|(expect, other_cores)| Circumstances { expect, other_cores })
}

fn read(name: &str, circumstances: &Circumstances) -> SavedRun {
    let mut run = saved::read(name).expect("the saved run can be read");
    run.info.scenario.expect = circumstances.expect.iter().map(ToString::to_string).collect();
    run.info.machine.cores = 2;
    for entry in &mut run.journal {
        if let Event::Cpu { other, window_ms, .. } = &mut entry.event {
            *other = circumstances.other_cores * *window_ms / 1e3;
        }
    }
    run
}

#[derive(Clone, Copy, Debug)]
enum Misbehaviour {
    /// The final read-back finds no secret.
    LosesWrites,
    /// Every read returns a value that nobody wrote.
    InventsValues,
    Crashes,
}

/// Returns whether the run has anything to plant it in.
fn plant(run: &mut SavedRun, misbehaviour: Misbehaviour) -> bool {
    let mut is_planted = false;
    match misbehaviour {
        // Versions that are missing prove nothing where the load deletes.
        Misbehaviour::LosesWrites if run.history.iter().any(|op| op.op.removes_a_version()) => {}
        Misbehaviour::LosesWrites => {
            for entry in &mut run.journal {
                if let Event::ReadBack { current, versions, .. } = &mut entry.event {
                    *current = None;
                    versions.clear();
                    is_planted = true;
                }
            }
        }
        Misbehaviour::InventsValues => {
            for op in run.history.iter_mut().filter(|op| op.op == Workload::Kv2Read && op.digest.is_some()) {
                op.digest = Some("0123456789abcdef".to_owned());
                is_planted = true;
            }
        }
        Misbehaviour::Crashes => {
            let node = run.info.nodes[0].id.clone();
            let how = "process 77 ended with exit code 2".to_owned();
            let mut entry = run.journal[0].clone();
            entry.event = Event::NodeEnded(NodeEnded { node, how, killed: false, said: Vec::new() });
            run.journal.insert(0, entry);
            is_planted = true;
        }
    }
    is_planted
}

fn a_violation_fails_any_run() -> Result<(), Failed> {
    let misbehaviours =
        select(vec![Misbehaviour::LosesWrites, Misbehaviour::InventsValues, Misbehaviour::Crashes]);
    check(
        (run_names(Mutant::is_legal), circumstances(), misbehaviours),
        |(name, circumstances, misbehaviour)| {
            let mut run = read(name, &circumstances);
            prop_assume!(plant(&mut run, misbehaviour));
            prop_assert_eq!(judge(&run).verdict, Verdict::Fail);
            Ok(())
        },
    )
}

pub fn phase_start_ms(run: &SavedRun, wanted: Phase) -> f64 {
    let is_start = |event: &Event| matches!(event, Event::Phase { phase } if *phase == wanted);
    run.journal.iter().find(|entry| is_start(&entry.event)).map_or(0.0, |entry| entry.t_ms)
}

/// Lets every request of the load get a 503 that is due in this part of the time from the steady phase on.
fn add_outage(run: &mut SavedRun, from: f64, until: f64) {
    let start_ms = phase_start_ms(run, Phase::Steady);
    let length_ms = phase_start_ms(run, Phase::Collect) - start_ms;
    let is_hit = |op: &Operation| (from..until).contains(&((op.due_ms() - start_ms) / length_ms));
    for op in run.history.iter_mut().filter(|op| op.outcome == Outcome::Ok && is_hit(op)) {
        op.outcome = Outcome::Unknown;
        op.error = Some(ErrorKind::Status);
        op.status = Some(503);
        op.version = None;
        if op.op.reads_a_secret() {
            op.digest = None;
        }
    }
}

fn a_longer_outage_never_improves_a_run() -> Result<(), Failed> {
    let outages = (0.0..1.0, 0.0..0.5, 0.0..1.0);
    check(
        (run_names(Mutant::is_legal), circumstances(), outages),
        |(name, circumstances, (from, length, more))| {
            let mut run = read(name, &circumstances);
            let mut verdicts = vec![judge(&run).verdict];
            for until in [from + length, from + length + more] {
                add_outage(&mut run, from, until);
                verdicts.push(judge(&run).verdict);
            }
            prop_assert!(verdicts.is_sorted(), "{verdicts:?}");
            Ok(())
        },
    )
}

#[derive(Clone, Copy, Debug)]
enum Loss {
    /// The journal ends after this part of its lines.
    JournalCutOff(f64),
    ReadBacks,
    History,
    /// What shows how busy the machine was.
    MachineEvents,
}

/// Returns whether anything was removed.
fn remove(run: &mut SavedRun, loss: Loss) -> bool {
    let lines = run.journal.len() + run.history.len();
    match loss {
        Loss::JournalCutOff(part) => run.journal.truncate((run.journal.len() as f64 * part) as usize),
        Loss::ReadBacks => {
            run.journal
                .retain(|entry| !matches!(entry.event, Event::ReadBack { .. } | Event::ValueReadBack { .. }));
        }
        Loss::History => run.history.clear(),
        Loss::MachineEvents => {
            run.journal.retain(|entry| !matches!(entry.event, Event::Cpu { .. } | Event::Control { .. }));
        }
    }
    run.journal.len() + run.history.len() < lines
}

/// A failure whose proof is removed can only become inconclusive.
fn less_evidence_never_makes_a_pass() -> Result<(), Failed> {
    let losses = prop_oneof![
        (0.0..1.0).prop_map(Loss::JournalCutOff),
        Just(Loss::ReadBacks),
        Just(Loss::History),
        Just(Loss::MachineEvents),
    ];
    check((run_names(|_| true), circumstances(), losses), |(name, circumstances, loss)| {
        let mut run = read(name, &circumstances);
        let before = judge(&run).verdict;
        prop_assume!(remove(&mut run, loss));
        let after = judge(&run).verdict;
        match loss {
            Loss::MachineEvents => prop_assert!(after >= before, "{before} became {after}"),
            _ => prop_assert_ne!(after, Verdict::Pass),
        }
        Ok(())
    })
}
