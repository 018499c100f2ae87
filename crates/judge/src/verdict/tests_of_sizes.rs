//! The result must not depend on how the history is cut into blocks and chunks, nor on whether it is read
//! from a folder.

use super::*;
use rand::rngs::ChaCha12Rng;
use rand::{RngExt, SeedableRng};
use vaultquake_model::record::RunFolder;
use vaultquake_model::testing::{Record, Simulation, kill_run, save, without_choice_of_proof};
use vaultquake_model::{ErrorKind, Operation, Outcome};

fn assert_same(found: &RunResult, expected: &RunResult, name: &str) {
    let [found, expected] = [found, expected].map(|result| without_choice_of_proof(result.clone()));
    let rows = found.invariants.iter().zip(&expected.invariants);
    rows.for_each(|(found, expected)| assert_eq!(found, expected, "{name}"));
    assert_eq!(found, expected, "{name}");
}

/// Every hand-built run that a test judges comes here.
pub fn assert_same_in_tiny_pieces(run: &SavedRun, whole: &RunResult) {
    let sizes = Sizes { block: 29, chunk: 2 + run.history.len() / 100, memory_bytes: 0 };
    assert_same(&result(&Facts::in_memory(run, sizes)), whole, "in tiny pieces");
}

fn from_folder(run: &SavedRun, sizes: Sizes) -> (RunResult, ChartData) {
    let directory = tempfile::tempdir().unwrap();
    let folder = RunFolder::make(directory.path()).unwrap();
    save(run, &folder);
    FolderJudge::read(RunSource::open(&folder).unwrap(), sizes, &|_| {}).result_and_picture()
}

fn simulated(seed: u64) -> SavedRun {
    let keys = 1 + (seed % 4) as u32;
    let kv_version = if seed.is_multiple_of(3) { 1 } else { 2 };
    let plan = Simulation {
        operations: 800,
        keys,
        kv_version,
        gap_us: 50_000,
        has_faults: true,
        is_audited: true,
        seed,
    };
    let mut run =
        SavedRun { info: plan.info(), journal: vec![], history: vec![], damage: vec![], logs: vec![] };
    plan.record(|record| match record {
        Record::Entry(entry) => run.journal.push(entry),
        Record::Operation(operation) => run.history.push(operation),
        Record::Log(..) => {}
    });
    run
}

/// Changes one response, often to what another request got, however long before or after.
fn plant(rng: &mut ChaCha12Rng, history: &mut Vec<Operation>) {
    let index = rng.random_range(0..history.len());
    let alike: Vec<_> = history.iter().filter(|op| op.key == history[index].key).cloned().collect();
    let other = &alike[rng.random_range(0..alike.len())];
    let op = &mut history[index];
    match rng.random_range(0..9) {
        0..3 if op.op.reads_a_secret() => {
            op.version = other.version;
            op.digest = other.digest.clone();
        }
        3 if op.op.reads_a_secret() => op.digest.clone_from(&other.digest),
        0..4 => op.version = op.version.and(other.version),
        4 => {
            op.outcome = Outcome::Failed;
            op.error = Some(ErrorKind::NotFound);
            op.version = None;
        }
        5 => op.expected = op.expected.and(other.version),
        6 => {
            op.sent_us = other.sent_us;
            op.done_us = other.done_us;
        }
        7 => op.request.clone_from(&other.request),
        _ => {
            history.remove(index);
        }
    }
}

#[test]
fn random_runs_with_planted_bugs_have_the_same_result_from_a_folder_in_tiny_pieces() {
    let seeds = 48;
    let mut failed = 0;
    for seed in 0..seeds {
        let rng = &mut ChaCha12Rng::seed_from_u64(seed);
        let mut run = simulated(seed);
        let bugs = seed % 5;
        (0..bugs).for_each(|_| plant(rng, &mut run.history));
        let (whole, picture) = judge_and_picture(&run);
        let sizes = Sizes { block: rng.random_range(1..60), chunk: rng.random_range(2..60), memory_bytes: 0 };
        let (found, found_picture) = from_folder(&run, sizes);
        assert_same(&found, &whole, &format!("seed {seed}"));
        assert!(found_picture == picture, "seed {seed}");
        // The simulated load also reads secrets before their first write.
        let is_sound = whole.reasons.iter().all(|reason| reason.contains("(no such secret)"));
        assert!(bugs > 0 || is_sound, "seed {seed}: {:?}", whole.reasons);
        failed += u64::from(whole.verdict == Verdict::Fail);
    }
    assert!(failed > seeds / 4, "{failed}");
}

#[test]
fn a_write_that_was_lost_at_the_start_is_noticed_by_the_read_back() {
    let mut run = simulated(1);
    let first = run.history.iter_mut().find(|op| op.is_ok() && op.op.stores_a_version()).unwrap();
    first.key = Some(77);
    let lost = Event::ReadBack {
        key: 77,
        node: first.node.clone().unwrap(),
        current: None,
        versions: vec![],
        others: vec![],
    };
    run.journal.push(vaultquake_model::Entry { t_ms: run.journal.last().unwrap().t_ms, event: lost });
    let (result, _) = from_folder(&run, Sizes { block: 4, chunk: 4, memory_bytes: 0 });
    assert!(
        result.reasons.iter().any(|it| it.starts_with("no-lost-writes fail: key 77 is gone")),
        "{:?}",
        result.reasons
    );
}

#[test]
fn a_flood_of_violations_is_counted_and_only_the_first_are_listed() {
    let mut run = kill_run().build();
    let write = run.history.iter().find(|op| op.is_ok() && op.op.stores_a_version()).unwrap().clone();
    let lost = |id| Operation { id, version: Some(id), load: None, ..write.clone() };
    run.history.extend((1_000_000..1_020_050).map(lost));
    let result = result(&Facts::in_memory(&run, Sizes::default()));
    let row = result
        .invariants
        .iter()
        .find(|row| row.id == vaultquake_model::InvariantId::NoLostWrites.name())
        .unwrap();
    let unlisted = row.metrics.as_ref().unwrap().unlisted_violations;
    assert_eq!((row.verdict, row.violations.len(), unlisted), (Verdict::Fail, 100, 19_950));
}
