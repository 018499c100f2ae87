//! Runs scenario files side by side and without output, for a command that reads their results itself.

use crate::client_programs::{SearchPath, find_programs};
use crate::cluster_description::ClusterDescription;
use crate::error::CommandError;
use crate::execute_run::{HarnessError, Invocation, RunOutcome, execute_run};
use crate::file_records::FileRecords;
use crate::load_scenarios::load_scenarios;
use crate::options::{RunOptions, ServerChoice};
use crate::parallel_jobs::Job;
use crate::progress_output::Console;
use crate::resolve_server::resolve_server;
use crate::server_under_test::ServerUnderTest;
use crate::tools::NoTools;
use crate::write_reports::RunDetails;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use vaultquake_cluster::services::{OpeningAttempt, lose_seal_key};
use vaultquake_judge::invariants::{ClientFindings, client_findings};
use vaultquake_judge::objectives::TakeoverTimes;
use vaultquake_judge::verdict::{Reason, Validity};
use vaultquake_model::error::Result;
use vaultquake_model::record::RunFolder;
use vaultquake_model::{ChartData, RunResult, Server, bail};
use vaultquake_run::runner::{ParallelRuns, Stop};

pub struct Laboratory {
    options: RunOptions,
    target: ServerUnderTest,
}

/// A run with all that the judge knows of it.
pub struct LaboratoryRun {
    pub folder: PathBuf,
    pub result: RunResult,
    pub charts: ChartData,
    /// Why the run itself cannot pass.
    pub uncertainties: Vec<Reason>,
    pub overload: Option<String>,
    pub files: FileRecords,
    pub takeovers: Vec<TakeoverTimes>,
    pub clients: Vec<ClientFindings>,
}

pub enum LaboratoryOutcome {
    Judged(Box<LaboratoryRun>),
    /// The setup failed, because a file of the user does not work.
    FileFailed(Box<FileRecords>),
}

impl Laboratory {
    /// Finds or downloads the server, and PostgreSQL if it is needed. The run folders go below `out`.
    pub fn open(
        server: ServerChoice,
        needs_postgres: bool,
        out: PathBuf,
        console: &Console,
    ) -> Result<Self, CommandError> {
        let options = RunOptions { server, out, reuse: true, ..RunOptions::default() };
        let mut target = resolve_server(&options, &NoTools, &mut |text| console.line(text))?;
        if needs_postgres {
            target.find_postgres(&mut |text| console.line(text))?;
        }
        Ok(Self { options, target })
    }

    pub fn server(&self) -> &Server {
        &self.target.server
    }

    /// Starts a separate server, removes the key of its seal, and tries to open it with the recovery keys.
    pub fn lose_seal_key(&self) -> Result<Vec<OpeningAttempt>> {
        let program = self.target.program.as_deref().ok_or("the server is no program on this machine")?;
        let folder = tempfile::tempdir_in(std::path::absolute(&self.options.out)?)?;
        crate::runtime::runtime()?.block_on(lose_seal_key(program, folder.path()))
    }

    /// # Errors
    /// Why the scenario could not be run or judged. That says nothing about the server.
    pub fn run(
        &self,
        file: &Path,
        twin: Arc<dyn ClusterDescription>,
        seed: u64,
        siblings: &ParallelRuns,
        stop: &Stop,
    ) -> Result<LaboratoryOutcome> {
        let Some(mut planned) = load_scenarios(&[file.to_owned()], None)?.pop() else {
            bail!("{} is no scenario", file.display());
        };
        planned.use_twin(twin)?;
        crate::storage::check_consul(&planned.scenario, &self.target)?;
        find_programs(&mut planned.scenario, self.target.program.as_deref(), &SearchPath::of_this_machine())?;
        let job = Job { position: 0, planned: &planned, seed };
        let invocation = Invocation {
            options: &self.options,
            snapshot: None,
            terminal: &Console::silent(),
            tools: &NoTools,
        };
        match execute_run(invocation, &job, &self.target, siblings, stop) {
            // A run in which the harness failed is still reported if it found a violation.
            RunOutcome::Judged { harness_failed: Some(reason), result, .. }
                if result.invariants.iter().all(|row| row.violations.is_empty()) =>
            {
                Err(reason.into())
            }
            RunOutcome::HarnessError(HarnessError { cause: reason, .. })
            | RunOutcome::WrongKeys(reason)
            | RunOutcome::Unsupported(reason) => Err(reason.into()),
            RunOutcome::FileFailed(_, records) => Ok(LaboratoryOutcome::FileFailed(records)),
            RunOutcome::Judged { result, details, folder, .. } => {
                let RunDetails { judge, charts } = *details;
                let Validity { reasons: uncertainties, overload } = judge.validity();
                let files = FileRecords::read(&RunFolder::at(&folder));
                let run = LaboratoryRun {
                    folder,
                    result: *result,
                    charts,
                    uncertainties,
                    overload,
                    files,
                    takeovers: judge.takeovers(),
                    clients: client_findings(judge.run()),
                };
                Ok(LaboratoryOutcome::Judged(run.into()))
            }
        }
    }
}
