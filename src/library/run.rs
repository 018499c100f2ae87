//! Runs one scenario, in the same way as `vaultquake run`.

use super::{Error, Report, blocking};
use std::path::PathBuf;
use vaultquake_cluster::machine::{lock, open_files};
use vaultquake_core::client_programs::{SearchPath, find_programs};
use vaultquake_core::error::CommandError;
use vaultquake_core::execute_run::{HarnessError, Invocation, RunOutcome, execute_run};
use vaultquake_core::load_scenarios::{LoadedScenario, load_scenarios};
use vaultquake_core::options::RunOptions;
use vaultquake_core::parallel_jobs::Job;
use vaultquake_core::progress_output::Console;
use vaultquake_core::resolve_server::resolve_server;
use vaultquake_core::server_under_test::ServerUnderTest;
use vaultquake_core::storage::{check_consul, needs_postgres};
use vaultquake_core::tools::NoTools;
use vaultquake_core::upgrade_versions::resolve_versions;
use vaultquake_model::record::RunFolder;
use vaultquake_model::{Scenario, Server};
use vaultquake_run::runner::{BackendChoice, ParallelRuns, Stop, StopReason};
use vaultquake_scenario::find_named;

/// One run of a scenario, on three child processes unless the scenario or [`Run::backend`] says otherwise.
///
/// Runs on one machine take turns, because they would disturb each other's measurements.
#[must_use = "nothing runs until `execute` is awaited"]
pub struct Run {
    scenario: Source,
    options: RunOptions,
    backend: Option<(BackendChoice, Server)>,
}

enum Source {
    Named(PathBuf),
    Loaded(Box<Scenario>),
}

impl Run {
    /// Takes the name of a built-in scenario, such as `leader-kill`, or the path of a scenario file.
    pub fn new(scenario: impl Into<PathBuf>) -> Self {
        Self { scenario: Source::Named(scenario.into()), options: RunOptions::default(), backend: None }
    }

    /// Takes a scenario that you have read or changed yourself. No file of known findings applies to it.
    pub fn of(scenario: Scenario) -> Self {
        Self { scenario: Source::Loaded(scenario.into()), options: RunOptions::default(), backend: None }
    }

    /// The server, written as for `--server`. The default is that of `vaultquake run`.
    pub fn server(mut self, server: &str) -> Self {
        self.options.server.server = server.to_owned();
        self
    }

    /// The two versions of an upgrade scenario, written as for `--from` and `--to`.
    pub fn upgrade(mut self, from: &str, to: &str) -> Self {
        self.options.from = Some(from.to_owned());
        self.options.to = Some(to.to_owned());
        self
    }

    /// Repeats the load and the random faults of an earlier run.
    pub fn seed(mut self, seed: u64) -> Self {
        self.options.seed = Some(seed);
        self
    }

    /// The folder below which the run folder is created. The default is `reports`.
    pub fn out(mut self, folder: impl Into<PathBuf>) -> Self {
        self.options.out = folder.into();
        self
    }

    /// Runs on these nodes, whose product and version `server` names. It replaces [`Run::server`].
    ///
    /// Network faults in containers start the `vaultquake` binary. Set `VAULTQUAKE_PROGRAM` to its path.
    pub fn backend(self, backend: BackendChoice, server: Server) -> Self {
        Self { backend: Some((backend, server)), ..self }
    }

    /// Runs the scenario, judges it, and writes its reports. A failed verdict is no error.
    ///
    /// If the future is dropped, the run heals its faults and ends its servers in the background.
    pub async fn execute(self) -> Result<Report, Error> {
        let stop = Stop::default();
        let _stops_on_drop = StopOnDrop(stop.clone());
        blocking(move || self.execute_here(&stop)).await
    }

    fn execute_here(self, stop: &Stop) -> Result<Report, Error> {
        let Self { scenario, options, backend } = self;
        let mut planned = scenario.load()?;
        let upgrades = planned.scenario.replaces_versions();
        if options.to.is_some() && !upgrades {
            let name = &planned.scenario.name;
            return Err(Error::new(format!("{name} is no upgrade scenario; remove the call of `upgrade`")));
        }
        let failed = |error: CommandError| Error::new(error.why);
        let mut target = match backend {
            Some((backend, server)) => ServerUnderTest::new(backend, server, Vec::new(), None),
            None if upgrades => resolve_versions(&options, &NoTools, &mut |_| {}).map_err(failed)?,
            None => resolve_server(&options, &NoTools, &mut |_| {}).map_err(failed)?,
        };
        if needs_postgres(&planned.scenario, &options) {
            target.find_postgres(&mut |_| {}).map_err(failed)?;
        }
        check_consul(&planned.scenario, &target).map_err(Error::new)?;
        find_programs(&mut planned.scenario, target.program.as_deref(), &SearchPath::of_this_machine())
            .map_err(Error::new)?;

        open_files::raise_limit();
        let _machine = lock::exclusive(&mut |_| {}).map_err(Error::new)?;
        let seed = options.seed.or(planned.scenario.seed).unwrap_or_else(|| rand::random_range(1..1_000_000));
        let job = Job { position: 0, planned: &planned, seed };
        let invocation =
            Invocation { options: &options, snapshot: None, terminal: &Console::silent(), tools: &NoTools };
        match execute_run(invocation, &job, &target, &ParallelRuns::none(), stop) {
            RunOutcome::Judged { harness_failed: None, folder, result, details, .. } => {
                Ok(Report::new(RunFolder::at(folder), *result, details.charts))
            }
            RunOutcome::Judged { harness_failed: Some(reason), folder, .. } => {
                Err(Error::of_harness(&folder, &reason))
            }
            RunOutcome::HarnessError(HarnessError { message: reason, .. })
            | RunOutcome::WrongKeys(reason)
            | RunOutcome::Unsupported(reason)
            | RunOutcome::FileFailed(reason, _) => Err(Error::new(reason)),
        }
    }
}

impl Source {
    fn load(self) -> Result<LoadedScenario, Error> {
        let name = match self {
            Self::Named(name) => name,
            Self::Loaded(scenario) => return Ok(LoadedScenario::without_file(*scenario)),
        };
        let paths = find_named(std::slice::from_ref(&name)).map_err(Error::new)?;
        match <[_; 1]>::try_from(load_scenarios(&paths, None).map_err(Error::new)?) {
            Ok([planned]) => Ok(planned),
            Err(all) => Err(Error::new(format!("{} has {} scenarios; name one", name.display(), all.len()))),
        }
    }
}

struct StopOnDrop(Stop);

impl Drop for StopOnDrop {
    fn drop(&mut self) {
        self.0.ask(StopReason::Interrupted("the calling program".into()));
    }
}
