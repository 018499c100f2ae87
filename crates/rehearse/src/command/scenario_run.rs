//! `vaultquake run --snapshot`: one run in the sandbox. Its folder is judged outside, like that of any other
//! run.

use super::sandbox_launcher::CheckedSnapshot;
use crate::preflight::other_version;
use crate::sandbox::{Installed, RunPlan, Sandbox, Task};
use std::fs;
use std::sync::Arc;
use vaultquake_core::exit::Exit;
use vaultquake_core::progress_output::Console;
use vaultquake_core::run_end::End;
use vaultquake_core::runtime::PendingRun;
use vaultquake_core::snapshot_sandbox::SnapshotSandbox;
use vaultquake_model::error::Result;
use vaultquake_model::record::RunFolder;
use vaultquake_run::runner::{BackendChoice, ParallelRuns, RunError, RunRequest, Stop};

/// The file in the private folder in which the sandbox leaves its [`End`].
const END: &str = "end.json";

impl CheckedSnapshot {
    /// Adds what reports must say about the copy.
    fn describe(&self, request: &mut RunRequest) {
        let scenario = &request.scenario;
        let seen = &self.seen;
        let taken = seen.taken_at.map(|at| format!(" from {}", at.strftime("%F %R UTC"))).unwrap_or_default();
        let opening = if self.has_relay() { " but the key of --seal" } else { "" };
        request.overrides.push(format!(
            "the cluster is the copy of a snapshot of {:.1} MiB{taken}, with its seal, audit devices and \
             quotas; it could reach nothing{opening}, so databases, clouds and identity providers were not \
             tested",
            seen.bytes as f64 / 1_048_576.0
        ));
        let speed = scenario.deployment.traffic.as_ref().map(|traffic| traffic.speed);
        request.overrides.extend(
            speed.map(|it| format!("the requests of an audit log are added to the load, at speed {it}")),
        );
        let nodes = scenario.voter_count();
        let other_size = seen
            .voters
            .filter(|voters| *voters != nodes && scenario.deployment.twin.is_none())
            .map(|voters| {
                format!(
                    "the copy has {nodes} voters, and the cluster of the snapshot has {voters}; `nodes` in a \
                 scenario sets the number"
                )
            });
        let option = if request.upgraded_to.is_some() { "--from" } else { "--server" };
        for remark in other_version(seen, &request.server.version, option).into_iter().chain(other_size) {
            self.terminal.line(&remark);
            request.overrides.push(remark);
        }
    }
}

impl SnapshotSandbox for CheckedSnapshot {
    fn run_scenario(&self, mut request: RunRequest, folder: &RunFolder, stop: &Stop) -> Result<(), RunError> {
        self.describe(&mut request);
        let RunRequest {
            scenario,
            overrides,
            seed,
            server,
            command,
            known_findings,
            postgres,
            prometheus,
            ..
        } = request;
        let BackendChoice::Process { binary, upgrade_to } = request.backend else {
            return Err(RunError::SetUp("the sandbox runs servers as processes only".to_owned()));
        };
        let to = request.upgraded_to.zip(upgrade_to).map(|(server, binary)| Installed { server, binary });
        let postgres = if scenario.uses_a_database() { postgres } else { None };
        let prometheus = if scenario.alerts.is_some() { prometheus } else { None };
        let from = Installed { server, binary };
        let run =
            RunPlan { from, scenario, to, known_findings, seed, overrides, command, postgres, prometheus };
        let done = self.do_task(folder, run, Task::Run, stop);
        let path = folder.private().join(END);
        let end = fs::read(&path).ok().and_then(|text| serde_json::from_slice(&text).ok());
        let _ = fs::remove_file(path);
        done.map_err(|error| RunError::SetUp(error.why))?;
        end.unwrap_or_else(|| End::Failed("the sandbox ended with the error above".into()))
            .into_result("process", stop)
    }
}

/// The run of the job, on its copy.
pub(super) fn request(Sandbox { job, copied, folder }: &Sandbox) -> RunRequest {
    let run = &job.run;
    let backend = BackendChoice::Copied {
        binary: run.from.binary.clone(),
        upgrade_to: run.to.as_ref().map(|to| to.binary.clone()),
        copied: copied.clone(),
    };
    request_on(backend, run, folder)
}

pub(super) fn request_on(backend: BackendChoice, run: &RunPlan, folder: &RunFolder) -> RunRequest {
    RunRequest {
        scenario: run.scenario.clone(),
        overrides: run.overrides.clone(),
        seed: run.seed,
        backend,
        server: run.from.server.clone(),
        upgraded_to: run.to.as_ref().map(|to| to.server.clone()),
        out: folder.root().to_owned(),
        command: run.command.clone(),
        known_findings: run.known_findings.clone(),
        saved_states: None,
        siblings: ParallelRuns::at_once(1),
        postgres: run.postgres.clone(),
        prometheus: run.prometheus.clone(),
    }
}

/// The part inside the sandbox.
pub(super) fn run_inside(sandbox: &Sandbox, stop: &Stop) -> Result<Exit> {
    let Sandbox { folder, copied, .. } = sandbox;
    let lines = Arc::new(Console::new().part(None));
    let ended = PendingRun::new(request(sandbox), folder, lines.clone(), stop).run_here();
    lines.finish();
    copied.kms_close_for_good();
    sandbox.check_for_leaks()?;
    let text = serde_json::to_vec(&End::of(ended, stop)).expect("it is plain text");
    folder.write_secret(END, &text)?;
    Ok(Exit::Pass)
}
