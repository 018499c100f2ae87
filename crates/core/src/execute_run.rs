//! One run of one scenario, from its folder to its printed verdict.

use crate::attach::load_the_balancer;
use crate::cpu_throttling::Throttling;
use crate::exit::Exit;
use crate::file_records::FileRecords;
use crate::finish_folder::finish_folder;
use crate::frontend::{errln, outln};
use crate::load_scenarios::LoadedScenario;
use crate::options::{Backend, KubeOptions, RunOptions, command_line};
use crate::parallel_jobs::Job;
use crate::progress_output::{Console, TaskConsole};
use crate::runtime::PendingRun;
use crate::server_under_test::ServerUnderTest;
use crate::shell::shell_quote;
use crate::snapshot_sandbox::SnapshotSandbox;
use crate::tools::Tools;
use crate::write_reports::{JudgedRun, RunDetails, judge_with_details, leak};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Instant;
use vaultquake_cluster::backend::{ClusterError, last_quoted_line};
use vaultquake_cluster::bootstrap::BootstrapError;
use vaultquake_cluster::server::saved_stores_folder;
use vaultquake_cluster::services::find_prometheus;
use vaultquake_model::record::RunFolder;
use vaultquake_model::{FaultKind, RunResult, Scenario};
use vaultquake_run::runner::{BackendChoice, ParallelRuns, RunError, RunRequest, Stop, StopReason};
use vaultquake_scenario::{as_typed, describe_config, overrides, with_faults_drawn};

/// The outcome of one run.
pub enum RunOutcome {
    Judged {
        result: Box<RunResult>,
        details: Box<RunDetails>,
        exit: Exit,
        folder: PathBuf,
        harness_failed: Option<String>,
    },
    /// The harness or the setup failed. The reason is already on the terminal.
    HarnessError(HarnessError),
    /// The keys do not open the snapshot. The reason is already on the terminal.
    WrongKeys(String),
    Unsupported(String),
    /// The setup failed, because a file of the user does not work. The reason is already on the terminal.
    FileFailed(String, Box<FileRecords>),
}

pub struct HarnessError {
    /// As the terminal shows it.
    pub message: String,
    /// Without the folder and the node, so that it is the same for all runs that fail in this way.
    pub cause: String,
    /// Whether only the setup failed, which can be chance.
    pub is_of_setup: bool,
}

impl From<String> for HarnessError {
    fn from(message: String) -> Self {
        Self { cause: message.clone(), message, is_of_setup: false }
    }
}

/// What the runs of one command have in common.
#[derive(Clone, Copy)]
pub struct Invocation<'i> {
    pub options: &'i RunOptions,
    /// With a snapshot, each run is on a copy of it.
    pub snapshot: Option<&'i dyn SnapshotSandbox>,
    pub terminal: &'i Arc<Console>,
    pub tools: &'i dyn Tools,
}

pub fn execute_run(
    invocation: Invocation,
    job: &Job,
    target: &ServerUnderTest,
    siblings: &ParallelRuns,
    stop: &Stop,
) -> RunOutcome {
    let Invocation { options, snapshot, terminal, tools } = invocation;
    let Job { planned, seed, .. } = *job;
    let scenario = &planned.scenario.name;
    let name = match (siblings.at_most(), options.repeat) {
        (1, _) => None,
        (_, 1) => Some(scenario.clone()),
        (_, _) => Some(format!("{scenario}-{seed}")),
    };
    let lines = Arc::new(terminal.part(name).hiding_routine(snapshot.is_none() && options.cluster.is_none()));
    let report = |error: HarnessError| {
        lines.last(|| errln!("vaultquake: {scenario}: {}", error.message));
        RunOutcome::HarnessError(error)
    };
    let harness_error = |text: String| report(text.into());
    let started_at = jiff::Timestamp::now();
    let zero = Instant::now();
    let folder = match RunFolder::create(&options.out, started_at, scenario, seed) {
        Ok(folder) => folder,
        Err(error) => return harness_error(error.to_string()),
    };
    let _in_use = folder.mark_in_use();
    terminal.line(&format!("{scenario}: {} (seed {seed})", planned.scenario.summary));
    if !planned.stretched.is_empty() {
        planned.stretched.iter().for_each(|line| lines.line(line));
        let shown = shell_quote(&folder.root().to_string_lossy());
        lines.line(&format!("for a report meanwhile: vaultquake report {shown}"));
    }
    let mut drawn = Scenario { seed: None, ..with_faults_drawn(&planned.scenario, seed) };
    if options.backend == Backend::Attach {
        drawn.keep_documented_nodes();
    }
    planned.twin.place(&mut drawn, matches!(target.backend, BackendChoice::Process { .. }), &target.server);
    describe_config(&drawn).iter().for_each(|line| lines.line(line));
    let has_hosts = drawn.deployment.hosts.are_used() || drawn.deployment.client_path.has_hosts;
    let mut request =
        RunRequest { siblings: siblings.clone(), ..request(options, planned, drawn, seed, target) };
    if let BackendChoice::Attach { file, .. } = &target.backend
        && let Some(added) = load_the_balancer(&mut request.scenario, file)
    {
        terminal.line(&added);
        request.overrides.push(added);
    }
    if let Some(source) = &planned.source
        && let Err(error) = source.keep(&folder, &request.scenario, planned.rules.as_ref())
    {
        return harness_error(error.to_string());
    }
    let throttling = Throttling::of_runner_pod();
    let ended = match snapshot {
        Some(snapshot) => {
            // The sandbox has a progress bar of its own.
            lines.finish();
            snapshot.run_scenario(request, &folder, stop)
        }
        None => run_beside_nodes(
            tools,
            PendingRun { request, folder: &folder, started_at, zero, progress: lines.clone(), stop },
        ),
    };
    let setup_error = match ended {
        Ok(()) => None,
        Err(RunError::Unsupported { backend, what }) => {
            let _ = folder.remove();
            let backend = if options.kube.is_named() { "kubernetes" } else { backend };
            return RunOutcome::Unsupported(format!("unsupported on the {backend} backend: {what}"));
        }
        Err(RunError::Bootstrap(BootstrapError::WrongKeys(reason))) => {
            let _ = folder.remove();
            let reason = format!("the keys do not open the snapshot: {reason}");
            lines.last(|| errln!("vaultquake: {reason}"));
            return RunOutcome::WrongKeys(reason);
        }
        Err(error) => Some(error),
    };
    if let Some((before, now)) = throttling.zip(Throttling::of_runner_pod())
        && let Some(remark) = before.record_until(now, &folder)
    {
        lines.line(&remark);
    }
    let records =
        if has_hosts && setup_error.is_some() { FileRecords::read(&folder) } else { FileRecords::default() };
    if let Some(scenario) = records.fallback(&planned.scenario) {
        let planned = LoadedScenario { scenario, ..planned.clone() };
        lines.finish();
        let _ = folder.remove();
        let job = Job { planned: &planned, ..*job };
        return execute_run(invocation, &job, target, siblings, stop);
    }
    let judged = judge_with_details(&folder);
    let leaked = if setup_error.is_some() { leak(&folder).ok().flatten() } else { None };
    if judged.as_ref().is_ok_and(|(judged, _)| judged.exit() == Exit::Pass) {
        // Raft data and audit files are kept as evidence of a failure. After a pass they would only use up
        // disk space.
        let _ = std::fs::remove_dir_all(folder.private().join("nodes"));
        let _ = std::fs::remove_dir_all(folder.private().join("hosts"));
    }
    let mut unfinished = None;
    lines.last(|| unfinished = finish_folder(&folder).err());
    let with_folder = |text: &str| {
        let left = unfinished.iter().map(|error| format!("\n  {error}")).collect::<String>();
        format!("{text}\n  files of the run: {}{left}", folder.root().display())
    };
    if let Some(error) = setup_error {
        if !error.last_lines().is_empty() {
            lines.last(|| errln!("the last lines of the hook:\n  {}", error.last_lines().join("\n  ")));
        }
        if let Some(leak) = leaked {
            return harness_error(with_folder(&format!("the setup failed, and {leak}")));
        }
        // Nothing was measured. The reports say so, and the terminal shows only the reason.
        let text = with_folder(&error.to_string());
        let outcome =
            report(HarnessError { message: text.clone(), cause: cause_of(&error), is_of_setup: true });
        return if records.failure.is_some() {
            RunOutcome::FileFailed(text, records.into())
        } else {
            outcome
        };
    }
    let (mut judged, details) = match judged {
        Ok(judged) => judged,
        Err(error) => {
            // The first write that failed is the cause. The error of the report only follows from it.
            let cause = match stop.reason() {
                Some(StopReason::Trouble(reason)) => format!("{reason}\n  then {error}"),
                _ => error.to_string(),
            };
            return report(HarnessError { message: with_folder(&cause), cause, is_of_setup: false });
        }
    };
    judged.harness_failed = judged.harness_failed.or(unfinished.map(String::from));
    print_verdict(judged, details, &folder, &lines, stop)
}

/// Containers may need a runner container beside them. All other runs are in this process.
pub(crate) fn run_beside_nodes(tools: &dyn Tools, run: PendingRun<'_>) -> Result<(), RunError> {
    match run.request.backend {
        BackendChoice::Docker { .. } => tools.run_on_containers(run),
        _ => run.run_here(),
    }
}

fn cause_of(error: &RunError) -> String {
    match error {
        RunError::Bootstrap(BootstrapError::Cluster(ClusterError::Ended { said, .. }))
            if !said.is_empty() =>
        {
            format!("a node did not start: {}", last_quoted_line(said))
        }
        other => other.to_string(),
    }
}

fn print_verdict(
    judged: JudgedRun,
    details: RunDetails,
    folder: &RunFolder,
    lines: &TaskConsole,
    stop: &Stop,
) -> RunOutcome {
    // The journal may lack the reason for the stop, for example if the disk was full.
    let error = match stop.reason() {
        Some(StopReason::Trouble(reason)) => Some(reason),
        _ => judged.harness_failed.clone(),
    };
    let exit = if error.is_some() { Exit::Trouble } else { judged.exit() };
    lines.last(|| {
        crate::frontend::print_run(&judged.result);
        outln!("report: {}", folder.root().join("report.html").display());
        if let Some(reason) = &error {
            errln!("vaultquake: Vaultquake itself failed in this run: {reason}");
        }
    });
    let folder = folder.root().to_path_buf();
    RunOutcome::Judged {
        result: Box::new(judged.result),
        details: Box::new(details),
        exit,
        folder,
        harness_failed: error,
    }
}

/// The request for a run that has the machine to itself. `scenario` is the planned one with the faults of
/// this run.
pub fn request(
    options: &RunOptions,
    planned: &LoadedScenario,
    scenario: Scenario,
    seed: u64,
    target: &ServerUnderTest,
) -> RunRequest {
    // A copy of a store has no holes, so its server could write for long on a full disk.
    let fills_disk = scenario.timeline.iter().any(|step| step.fault == FaultKind::FillData);
    RunRequest {
        overrides: [overrides(&scenario), planned.stretched.clone(), target.overrides.clone()].concat(),
        scenario,
        seed,
        backend: target.backend.clone(),
        server: target.server.clone(),
        upgraded_to: target.upgraded_to.clone(),
        out: options.out.clone(),
        command: repeat_command(options, &planned.path, seed),
        known_findings: planned.known_findings.clone(),
        saved_states: if options.reuse && !fills_disk { saved_stores_folder().ok() } else { None },
        siblings: ParallelRuns::none(),
        postgres: target.postgres.clone(),
        prometheus: find_prometheus(&std::env::var_os("PATH").unwrap_or_default()).ok(),
    }
}

/// The command for this run alone, wherever its folder goes.
fn repeat_command(options: &RunOptions, path: &Path, seed: u64) -> String {
    let RunOptions { out, repeat, deny_skips, kube, .. } = RunOptions::default();
    let paths = vec![as_typed(path)];
    let seed = Some(seed);
    let mut alone = RunOptions { paths, seed, out, repeat, deny_skips, kube, ..options.clone() };
    if options.kube.is_named() {
        // The attach file and the remarks were made for this run.
        alone.backend = Backend::Kubernetes;
        alone.cluster = None;
        alone.kube = KubeOptions { remarks: Vec::new(), ..options.kube.clone() };
    }
    command_line::for_shell("run", &alone)
}
#[cfg(test)]
mod tests {
    use super::*;
    use crate::options::ServerChoice;
    use vaultquake_scenario::find_named;

    #[test]
    fn a_run_in_a_pod_is_repeated_as_it_was_started() {
        let backend = Backend::Attach;
        let cluster = Some("cluster.yaml".into());
        let mut options =
            RunOptions { backend, cluster, repeat: 3, out: "/pod".into(), ..RunOptions::default() };
        options.kube.place.context = Some("test".into());
        options.kube.remarks = vec!["a remark".into()];
        options.kube.lose_node = Some("ipmitool -P hush power off".into());
        let command = repeat_command(&options, Path::new("a.yaml"), 7);
        assert_eq!(
            command,
            "vaultquake run a.yaml --seed 7 --backend kubernetes --context test --lose-node COMMAND"
        );
    }

    #[test]
    fn the_command_that_repeats_a_run_parses_to_the_same_arguments() {
        let server = ServerChoice { server: "openbao=/opt/my bao".into(), allow_unpinned: true };
        let options = RunOptions { server, ..RunOptions::default() };
        let command = repeat_command(&options, Path::new("my runs/it's.yaml"), 7);
        let shown = std::process::Command::new("sh")
            .args(["-c", &format!("vaultquake() {{ printf '%s\\n' \"$@\"; }}; {command}")])
            .output()
            .unwrap();
        let arguments = String::from_utf8(shown.stdout).unwrap();
        let expected = [
            "run",
            "my runs/it's.yaml",
            "--seed",
            "7",
            "--server",
            "openbao=/opt/my bao",
            "--allow-unpinned",
        ];
        assert_eq!(arguments.lines().collect::<Vec<_>>(), expected, "{command}");
        assert_eq!(shell_quote("scenarios/a.yaml"), "scenarios/a.yaml");
        let shipped = find_named(&["leader-kill".into()]).unwrap().remove(0);
        let command = repeat_command(&options, &shipped, 7);
        assert!(command.starts_with("vaultquake run failover/leader-kill --seed 7 "), "{command}");
    }
}
