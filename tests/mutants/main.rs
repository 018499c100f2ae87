//! Planted bugs. Each checker must report its bugs and nothing else. Every `cargo test` judges the saved runs
//! again. VQ_MUTANTS=live plants all bugs on a real cluster, VQ_MUTANTS=save also saves these runs, and
//! VQ_MUTANTS=soak searches for one bug with random faults.

mod accounted;
mod audit;
mod bugs;
mod catalogue;
mod certificates;
mod codes;
mod fixture;
mod front;
mod live;
mod machine_lock;
mod matrix;
mod monotonic;
mod proxy;
mod request;
mod saved;
mod soak;
mod state;
mod unexpected;

use catalogue::{Mutant, mutants};
use fixture::Testbed;
use libtest_mimic::{Arguments, Failed, Trial};
use machine_lock::Turn;
use matrix::Verdicts;
use std::collections::BTreeMap;
use std::path::Path;
use std::process::ExitCode;
use std::sync::{Arc, Mutex};
use tempfile::TempDir;
use vaultquake_cluster::server::{ProvisionOptions, ServerBinary, ServerSpec, provision};
use vaultquake_cluster::services::Installation;
use vaultquake_model::error::Result;
use vaultquake_model::record::{RunFolder, SavedRun};
use vaultquake_run::watchdog;
use vaultquake_test_support::{Unmet, default_postgres, default_server};

/// The table of bugs and checkers, written whenever the saved runs are judged.
const TABLE: &str = concat!(env!("CARGO_TARGET_TMPDIR"), "/planted-bugs.md");

#[derive(Clone, Copy, PartialEq)]
enum Mode {
    Judge,
    Live,
    Save,
    Soak,
}

fn main() -> ExitCode {
    let words: Vec<String> = std::env::args().skip(1).collect();
    if let [word, folder] = &words[..]
        && word == "watchdog"
    {
        return watchdog::main(Path::new(folder));
    }
    let mode = match std::env::var("VQ_MUTANTS").as_deref() {
        Ok("live") => Mode::Live,
        Ok("save") => Mode::Save,
        Ok("soak") => Mode::Soak,
        _ => Mode::Judge,
    };
    let mut arguments = Arguments::from_args();
    if mode == Mode::Judge {
        let judged = Judged::default();
        let conclusion = libtest_mimic::run(&arguments, judging(&judged));
        if !arguments.list {
            let judged = judged.lock().unwrap_or_else(|poisoned| poisoned.into_inner());
            std::fs::write(TABLE, matrix::table(&judged)).unwrap_or_else(|error| panic!("{TABLE}: {error}"));
        }
        return conclusion.exit_code();
    }
    if mode == Mode::Soak {
        let trial = vaultquake_test_support::trial(
            "a_bug_that_needs_two_faults_in_order",
            default_server,
            |server| soak::found_shrunk_and_repeated(&server),
        );
        return libtest_mimic::run(&arguments, vec![trial]).exit_code();
    }
    // The tests share one cluster and would disturb each other.
    arguments.test_threads = Some(1);
    let shared: Shared = Arc::default();
    let conclusion = libtest_mimic::run(&arguments, live(&shared, mode));
    let bench = std::mem::take(&mut *shared.lock().unwrap_or_else(|poisoned| poisoned.into_inner()));
    if let Some(mut testbed) = bench.testbed {
        testbed.down();
    }
    conclusion.exit_code()
}

/// Requirements of all live runs: the server, the previous version for upgrades, and the database.
#[derive(Clone)]
struct Means {
    server: ServerBinary,
    before: ServerBinary,
    postgres: Installation,
}

/// The version before an upgrade.
const BEFORE: &str = "openbao@2.7.1";

fn means() -> Result<Means, Unmet> {
    let before: ServerSpec = BEFORE.parse().expect("our own");
    let before = provision(&before, &ProvisionOptions::from_env()?, &mut |text| eprintln!("{text}"))?;
    Ok(Means { server: default_server()?, before, postgres: default_postgres()? })
}

/// State that is passed from one run to the next.
#[derive(Default)]
struct Bench {
    /// The first test that needs the cluster starts it.
    testbed: Option<Testbed>,
    turn: Option<Turn>,
}

type Shared = Arc<Mutex<Bench>>;

fn live(shared: &Shared, mode: Mode) -> Vec<Trial> {
    let trial = |mutant: &'static Mutant| {
        let shared = shared.clone();
        vaultquake_test_support::trial(mutant.name, means, move |means| shake(&shared, &means, mutant, mode))
    };
    mutants().map(trial).collect()
}

fn shake(shared: &Shared, means: &Means, mutant: &'static Mutant, mode: Mode) -> Result<(), Failed> {
    let mut bench = shared.lock().unwrap_or_else(|poisoned| poisoned.into_inner());
    bench.turn = Some(Turn::again(bench.turn.take())?);
    let directory = tempfile::tempdir()?;
    let slot = &mut bench.testbed;
    let (folder, mut run) = match run_on(slot, means, mutant, &directory) {
        Ok(ran) => ran,
        // On a busy machine, a node once hung forever.
        Err(error) => {
            eprintln!("{}: {error}; trying again on a new cluster", mutant.name);
            if let Some(mut testbed) = slot.take() {
                testbed.down();
            }
            run_on(slot, means, mutant, &directory)?
        }
    };
    // As in a saved run, so that a busy machine does not excuse the bug.
    run.info.machine.cores = 0;
    let (verdicts, result) = matrix::verdicts(&run);
    if let Some(wrong) = matrix::wrong(mutant, &verdicts, &result) {
        // Printed at once, because all runs together take minutes.
        eprintln!("{}: {wrong}\n  the run is kept in {}", mutant.name, directory.keep().display());
        return Err(wrong.into());
    }
    if mode == Mode::Save {
        saved::keep(mutant.name, &folder)?;
    }
    Ok(())
}

fn run_on(
    slot: &mut Option<Testbed>,
    Means { server, before, postgres }: &Means,
    mutant: &'static Mutant,
    directory: &TempDir,
) -> Result<(RunFolder, SavedRun)> {
    if live::takes_its_own(mutant)? {
        return live::run_alone(server, before, postgres, mutant, directory.path());
    }
    if slot.is_none() {
        *slot = Some(Testbed::up(&server.path, postgres)?);
    }
    slot.as_ref().map_or(Err("there is no cluster".into()), |testbed| live::run(testbed, mutant))
}

/// The verdicts on each saved run, for the table.
type Judged = Arc<Mutex<BTreeMap<&'static str, Verdicts>>>;

fn judging(judged: &Judged) -> Vec<Trial> {
    let saved = mutants().map(|mutant| {
        let judged = judged.clone();
        Trial::test(format!("saved::{}", mutant.name), move || {
            let run = saved::read(mutant.name)?;
            let (verdicts, result) = matrix::verdicts(&run);
            saved::check_in_tiny_pieces(&run, &result)?;
            let wrong = matrix::wrong(mutant, &verdicts, &result);
            judged.lock().unwrap_or_else(|poisoned| poisoned.into_inner()).insert(mutant.name, verdicts);
            codes::check_codes(&result)?;
            if !mutant.is_legal() {
                unexpected::check(run, &result)?;
            }
            wrong.map_or(Ok(()), |wrong| Err(wrong.into()))
        })
    });
    let upgrade = Trial::test("an_upgrade_is_no_go_if_one_node_forwards_nothing", || {
        for (name, go) in [("upgraded-forwards-nothing", false), ("clean-upgraded", true)] {
            let (_, result) = matrix::verdicts(&saved::read(name)?);
            let actual = result.rehearsal.map(|upgrade| upgrade.go);
            if actual != Some(go) {
                return Err(format!("{name}: go is {actual:?}").into());
            }
        }
        Ok(())
    });
    let plan = Trial::test("validate_lists_the_rows_that_a_run_judges", || {
        let mut wrong = Vec::new();
        for Mutant { name, .. } in mutants().filter(|mutant| mutant.name.starts_with("clean-")) {
            let differences = matrix::differences_from_plan(&saved::read(name)?);
            wrong.extend(differences.into_iter().map(|difference| format!("{name}: {difference}")));
        }
        if wrong.is_empty() { Ok(()) } else { Err(wrong.join("\n").into()) }
    });
    let complete =
        Trial::test("every_checker_has_a_planted_bug", || match &matrix::without_a_planted_bug()[..] {
            [] => Ok(()),
            checkers => Err(format!("no planted bug for {}", checkers.join(", ")).into()),
        });
    saved.chain([upgrade, plan, complete]).chain(monotonic::trials()).chain(accounted::trials()).collect()
}
