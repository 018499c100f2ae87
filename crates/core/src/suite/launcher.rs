//! Runs one entry of a suite on one twin: finds its server and programs, and reads what the night needs of
//! its folder.

use super::plan::SuiteEntry;
use crate::client_programs::{SearchPath, find_programs};
use crate::cluster_description::ClusterDescription;
use crate::error::CommandError;
use crate::execute_run::{HarnessError, Invocation, RunOutcome, execute_run};
use crate::options::{Backend, RunOptions};
use crate::parallel_jobs::Job;
use crate::progress_output::Console;
use crate::resolve_server::resolve_server;
use crate::server_under_test::ServerUnderTest;
use crate::storage;
use crate::tools::Tools;
use crate::twin_of_run::TwinOfRun;
use crate::upgrade_versions::{resolve_versions, version_before};
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Instant;
use vaultquake_judge::night::{Measured, NightRun};
use vaultquake_model::error::{Error, Result};
use vaultquake_model::{LeftOutFor, SuiteBackend, SuiteRun, UpgradePair, Version, bail};
use vaultquake_report as report;
use vaultquake_run::runner::{ParallelRuns, Stop};
use vaultquake_scenario::estimated_duration;

const NO_NEWER_RELEASE: &str = "no newer release was found; name your next version with --to";

/// What an entry runs against: the backend, the version, or the pair of versions, and whether the scenario
/// needs a pair.
type ServerKey = (SuiteBackend, Option<String>, Option<UpgradePair>, bool);
/// Found once for all entries that share it, or the reason why it is missing.
type Servers = BTreeMap<ServerKey, Result<ServerUnderTest, SkipReason>>;

/// Why an entry does not run.
#[derive(Clone)]
struct SkipReason {
    /// This machine lacks something. The entry is skipped and is not an error.
    missing: bool,
    message: String,
}

impl From<CommandError> for SkipReason {
    fn from(error: CommandError) -> Self {
        Self { missing: error.missing, message: error.why }
    }
}

/// A run, or why it is left out.
pub type Launched = Result<NightRun, (LeftOutFor, String)>;

pub struct Launcher {
    pub cluster: TwinOfRun,
    tools: &'static dyn Tools,
    has_wrong_keys: AtomicBool,
    terminal: Arc<Console>,
    search_path: SearchPath,
    servers: Mutex<Servers>,
}

impl Launcher {
    pub fn new(cluster: TwinOfRun, tools: &'static dyn Tools, terminal: Arc<Console>) -> Self {
        Self {
            cluster,
            tools,
            has_wrong_keys: AtomicBool::default(),
            terminal,
            search_path: SearchPath::of_this_machine(),
            servers: Mutex::default(),
        }
    }

    pub fn has_wrong_keys(&self) -> bool {
        self.has_wrong_keys.load(Ordering::Relaxed)
    }

    /// Why the server under test can be neither found nor downloaded. The runs reuse one that is there.
    pub fn lacks_server(&self) -> Option<String> {
        let options = RunOptions { from: None, to: None, ..self.cluster.options.clone() };
        let mut progress = |text: &str| self.terminal.line(text);
        let mut servers = self.servers.lock().unwrap();
        let found = servers
            .entry((SuiteBackend::Process, None, None, false))
            .or_insert_with(|| resolve_server(&options, self.tools, &mut progress).map_err(SkipReason::from));
        found.as_ref().err().filter(|reason| reason.missing).map(|reason| reason.message.clone())
    }

    /// The entry must be on this twin already.
    pub fn run(&self, mut entry: SuiteEntry, siblings: &ParallelRuns, stop: &Stop) -> Launched {
        let began = Instant::now();
        let options = self.options_for(&entry);
        let prepared = prepare(
            &mut self.servers.lock().unwrap(),
            &mut entry,
            &options,
            self.tools,
            &self.search_path,
            &self.terminal,
        )
        .cloned();
        // The lines of parallel runs would be mixed.
        let console = if siblings.at_most() > 1 { Console::silent() } else { self.terminal.clone() };
        let outcome = match prepared {
            // A cluster on the newest release has no upgrade, and --deny-skips must not fail for that.
            Err(reason) if reason.missing && entry.has_guessed_upgrade => {
                return Err((LeftOutFor::Unsupported, reason.message));
            }
            Err(reason) if reason.missing => return Err((LeftOutFor::Skipped, reason.message)),
            Err(reason) => {
                console.line(&format!("{}: {}", entry.item, reason.message));
                RunOutcome::HarnessError(HarnessError { is_of_setup: true, ..reason.message.into() })
            }
            Ok(target) => {
                let job = Job { position: 0, planned: &entry.planned, seed: entry.seed };
                let snapshot = self.cluster.snapshot.as_deref();
                let invocation =
                    Invocation { options: &options, snapshot, terminal: &console, tools: self.tools };
                execute_run(invocation, &job, &target, siblings, stop)
            }
        };
        self.has_wrong_keys.fetch_or(matches!(outcome, RunOutcome::WrongKeys(_)), Ordering::Relaxed);
        let has_harness_failed = matches!(
            outcome,
            RunOutcome::HarnessError(HarnessError { is_of_setup: false, .. })
                | RunOutcome::Judged { harness_failed: Some(_), .. }
        );
        let (measured, folder) = match outcome {
            RunOutcome::Unsupported(reason) => return Err((LeftOutFor::Unsupported, reason)),
            RunOutcome::HarnessError(HarnessError { message: reason, .. })
            | RunOutcome::FileFailed(reason, _)
            | RunOutcome::WrongKeys(reason) => (Err(reason), None),
            RunOutcome::Judged { harness_failed: Some(reason), folder, .. } => (Err(reason), Some(folder)),
            RunOutcome::Judged { result, details, folder, .. } => {
                let scenario = &entry.planned.scenario;
                let judge = &details.judge;
                let mut measured =
                    Measured::new(scenario, judge.run(), *result, &details.charts, &judge.validity());
                measured.latencies = judge.latency_samples();
                (Ok(measured), Some(folder))
            }
        };
        let listed = SuiteRun {
            item: entry.item,
            seed: entry.seed,
            verdict: measured.as_ref().ok().map(|run| run.result.verdict),
            said: measured.as_ref().map_or_else(String::clone, |run| report::said(&run.result)),
            folder: folder.and_then(|folder| Some(folder.file_name()?.to_string_lossy().into_owned())),
            took_ms: began.elapsed().as_secs_f64() * 1e3,
        };
        Ok(NightRun { listed, measured: measured.ok(), has_harness_failed })
    }

    fn options_for(&self, SuiteEntry { item, .. }: &SuiteEntry) -> RunOptions {
        let mut options = self.cluster.options.clone();
        options.backend = match item.backend {
            _ if options.backend == Backend::Attach => Backend::Attach,
            SuiteBackend::Process => Backend::Process,
            SuiteBackend::Docker => Backend::Docker,
        };
        (options.from, options.to) = item.upgrade.clone().map(|pair| (pair.from, pair.to)).unzip();
        if let Some(server) = &item.server {
            options.server.server = server.clone();
        }
        options
    }
}

pub fn put_on_twin(
    SuiteEntry { item, planned, estimate, has_guessed_upgrade, .. }: &mut SuiteEntry,
    twin: &Arc<dyn ClusterDescription>,
) -> Result<()> {
    let version = |server: &str| Version::parse(server.split_once('@')?.1);
    if *has_guessed_upgrade
        && let Some((from, to)) = item.upgrade.as_ref().and_then(|it| version(&it.from).zip(version(&it.to)))
        && to <= from
    {
        bail!("{NO_NEWER_RELEASE}");
    }
    if twin.is_whole()
        && let Some(cluster_server) = &twin.spec().server
    {
        let named = item.upgrade.as_ref().map(|pair| &pair.from).or(item.server.as_ref());
        if let Some(named) = named.filter(|named| *named != cluster_server) {
            bail!("the suite runs it on {named}, and your cluster runs {cluster_server}");
        }
        if planned.scenario.replaces_versions() && item.upgrade.is_none() {
            bail!("it upgrades your cluster; name the next version with --to");
        }
    }
    planned.use_twin(twin.clone())?;
    // Behind a balancer, faults last longer.
    *estimate = estimated_duration(&planned.scenario, item.backend).0;
    twin.fit(&mut planned.scenario, item.backend)
}

/// Finds the server for the entry and everything else that its scenario needs.
fn prepare<'s>(
    servers: &'s mut Servers,
    entry: &mut SuiteEntry,
    options: &RunOptions,
    tools: &dyn Tools,
    search_path: &SearchPath,
    terminal: &Console,
) -> Result<&'s ServerUnderTest, SkipReason> {
    let mut progress = |text: &str| terminal.line(text);
    let missing = |error: Error| SkipReason { missing: true, message: error.into() };
    let SuiteEntry { item, planned, has_guessed_upgrade, .. } = entry;
    let scenario = &mut planned.scenario;
    let server = &options.server.server;
    let replaces = scenario.replaces_versions();
    // A server given by its path has no known version before it, and only the suite can name one.
    if replaces && options.from.is_none() && version_before(server).is_err() {
        return Err(missing(
            format!("no version before {server} is known; the group can name one in `upgrades`").into(),
        ));
    }
    let found = servers
        .entry((item.backend, item.server.clone(), item.upgrade.clone(), replaces))
        .or_insert_with(|| {
            let resolve = if replaces { resolve_versions } else { resolve_server };
            resolve(options, tools, &mut progress).map_err(SkipReason::from)
        });
    let is_upgrade = |target: &ServerUnderTest| {
        target
            .upgraded_to
            .as_ref()
            .is_some_and(|to| Version::parse(&to.version) > Version::parse(&target.server.version))
    };
    if *has_guessed_upgrade && !found.as_ref().is_ok_and(is_upgrade) {
        return Err(missing(NO_NEWER_RELEASE.into()));
    }
    let target = found.as_mut().map_err(|reason| reason.clone())?;
    storage::apply(options, scenario, &mut progress)
        .map_err(|error| SkipReason { missing: false, message: error.into() })?;
    storage::check_consul(scenario, target).map_err(missing)?;
    if storage::needs_postgres(scenario, options) && target.postgres.is_none() {
        target.find_postgres(&mut progress)?;
    }
    find_programs(scenario, target.program.as_deref(), search_path).map_err(missing)?;
    Ok(target)
}
