//! Runs every conformance case as a test with its id, against one cluster of child processes. With
//! `cargo nextest run`, where each test is a process and would need its own cluster, there is one test for
//! each engine.

use crate::group::Group;
use libtest_mimic::Failed;
use std::path::Path;
use std::sync::{Arc, Mutex, RwLock};
use tokio::runtime::Runtime;
use vaultquake_cluster::bootstrap::Quiet;
use vaultquake_cluster::server::{ProvisionOptions, ServerBinary};
use vaultquake_cluster::{machine, services};
use vaultquake_conform as conformance;
use vaultquake_conform::{Case, Concurrency, Divergences, Limits, ServerUnderTest, SubjectChoice};
use vaultquake_model::record::RunFolder;
use vaultquake_model::{CaseOutcome, CaseResult, CaseStatus, Server};
use vaultquake_scenario as scenario;
use vaultquake_test_support::{Unmet, default_server};

/// One cluster for all tests.
struct Bench {
    runtime: Runtime,
    subject: Arc<ServerUnderTest>,
    divergences: Divergences,
    /// A case that disturbs all users waits until no other case is active.
    company: RwLock<()>,
    _lock: machine::lock::MachineLock,
}

pub fn run_all(group: &mut Group) {
    // Cases use separate names, so they can run in parallel. Those that disturb all users run alone, after
    // all others.
    group.prefer_threads(8);
    let shared: Arc<Mutex<Option<Arc<Bench>>>> = Arc::default();
    let nextest = std::env::var_os("NEXTEST").is_some();
    let mut groups: Vec<(String, Vec<Case>)> = Vec::new();
    for case in conformance::all() {
        let engine = case.id.split('/').next().unwrap_or_default().to_owned();
        match groups.last_mut() {
            Some((name, cases)) if nextest && *name == engine => cases.push(case),
            _ => groups.push((if nextest { engine } else { case.id.to_owned() }, vec![case])),
        }
    }
    // A case that waits to run alone keeps others from starting, so these cases come last.
    groups.sort_by_key(|(_, cases)| cases.iter().any(|case| case.company == Concurrency::Alone));
    let trials = groups.into_iter().map(|(name, cases)| {
        let shared = shared.clone();
        // Only an attempt shows what a case lacks.
        let tried = move || {
            let server = default_server()?;
            let mut shared = shared.lock().unwrap_or_else(|poisoned| poisoned.into_inner());
            let bench = match &*shared {
                Some(bench) => bench.clone(),
                None => match Bench::bring_up(server) {
                    Ok(bench) => shared.insert(Arc::new(bench)).clone(),
                    Err(error) => return Ok(Err(error)),
                },
            };
            drop(shared);
            bench.judge(&cases)
        };
        group.trial(name, tried, |judged| judged)
    });
    group.run(trials.collect());
    if let Some(bench) = shared.lock().unwrap_or_else(|poisoned| poisoned.into_inner()).take() {
        let torn_down = bench.runtime.block_on(bench.subject.tear_down());
        torn_down.unwrap_or_else(|error| panic!("{error}"));
    }
}

impl Bench {
    fn judge(&self, cases: &[Case]) -> Result<Result<(), Failed>, Unmet> {
        let run = |cases: &[Case]| {
            let run = conformance::run(&self.subject, cases, &self.divergences, Limits::default(), &|_| {});
            self.runtime.block_on(run)
        };
        let results = if cases.iter().any(|case| case.company == Concurrency::Alone) {
            let _alone = self.company.write().unwrap_or_else(|poisoned| poisoned.into_inner());
            run(cases)
        } else {
            let _beside = self.company.read().unwrap_or_else(|poisoned| poisoned.into_inner());
            run(cases)
        };
        let problems: Vec<_> = results.iter().filter_map(problem).collect();
        if !problems.is_empty() {
            return Ok(Err(problems.join("\n").into()));
        }
        let missing: Vec<_> = results.iter().filter_map(missing).collect();
        if missing.is_empty() { Ok(Ok(())) } else { Err(Unmet::Missing(missing.join("; "))) }
    }

    fn bring_up(server: ServerBinary) -> Result<Self, Failed> {
        let lock = machine::lock::exclusive(&mut |_| {})?;
        let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build()?;
        // Longer than the address of a Unix socket can be.
        let out = Path::new(env!("CARGO_TARGET_TMPDIR")).join("conformance").join("long-".repeat(22));
        let folder = RunFolder::create(&out, jiff::Timestamp::now(), "conform", 0)?;
        let blueprint = scenario::find_blueprint("alphapulse")?;
        let options = ProvisionOptions::from_env()?;
        let postgres = services::fetch_or_find(&options, &mut |_| {}).map_err(|error| error.to_string());
        let about = Server { product: server.product.to_string(), version: server.version };
        let choice = SubjectChoice::Process { binary: server.path };
        let never = std::future::pending();
        let subject = ServerUnderTest::prepare(choice, about, &blueprint, postgres, &folder, &Quiet, never);
        let subject = Arc::new(runtime.block_on(subject)?);
        let divergences = Divergences::committed()?;
        Ok(Self { runtime, subject, divergences, company: RwLock::default(), _lock: lock })
    }
}

/// Why a case failed, if it did.
fn problem(case: &CaseResult) -> Option<String> {
    let label = case.standing().words();
    match (case.standing(), &case.outcome) {
        (
            CaseStatus::Conforms
            | CaseStatus::KnownDivergence
            | CaseStatus::NotApplicable
            | CaseStatus::NotJudged,
            _,
        ) => None,
        (_, CaseOutcome::Differs { documented, observed }) => {
            Some(format!("{}: {label}: documented {documented}; observed {observed}", case.id))
        }
        (_, CaseOutcome::Broken { why: reason }) => Some(format!("{}: {label}: {reason}", case.id)),
        _ => Some(format!("{}: {label}", case.id)),
    }
}

fn missing(case: &CaseResult) -> Option<String> {
    match &case.outcome {
        CaseOutcome::NotJudged { missing } => Some(format!("{}: missing: {missing}", case.id)),
        _ => None,
    }
}
