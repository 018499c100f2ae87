//! Rehearses inside the sandbox: first the requests of the clients on two single nodes, then the upgrade of three.

use super::sandbox_job::{Job, Rehearsal};
use super::scenario_run::without_keys;
use super::write_report::write_upgrade_report;
use crate::exit::Exit;
use crate::progress_output::Console;
use crate::runtime::{run_blocking, runtime};
use crate::write_reports::judge_and_report;
use std::sync::Arc;
use std::time::Instant;
use vaultquake_cluster::machine::FileLock;
use vaultquake_model::record::RunFolder;
use vaultquake_model::{Cause, CopyStage, RehearsalFacts, Rehearsed, RunResult};
use vaultquake_run::runner::{
    BackendChoice, ParallelRuns, Progress, RunRequest, SidesPlan, Stop, compare_sides,
};
use vaultquake_run::snapshot_copy::CopiedCluster;

/// Rehearses, and writes the upgrade report.
pub fn upgrade(
    job: &Job,
    rehearsal: &Rehearsal,
    folder: &RunFolder,
    copied: &Arc<CopiedCluster>,
    stop: &Stop,
) -> Result<Exit, String> {
    let began = Instant::now();
    let lines = Arc::new(Console::new().part(None));
    let mut seen = compare(job, rehearsal, folder, copied, lines.as_ref(), stop)?;
    // Each node would refuse the user's configuration again, minutes later.
    let has_config = job.scenario.deployment.config.is_some() && seen.rehearsed == Rehearsed::Upgrade;
    if let Some(end) = seen.not_compared.take_if(|end| has_config && end.by == Cause::Server) {
        copied.broke_off(end.stage, end.by, end.why);
    }
    let is_restored = copied.with_facts(|facts| facts.broken_off.is_none());
    let goes_on = seen.rehearsed == Rehearsed::Upgrade && is_restored && !stop.is_asked();
    let zero = Instant::now();
    let result = if goes_on {
        node_by_node(job, rehearsal, folder, copied, (lines.clone(), zero), stop)
    } else {
        copied.kms_close_for_good();
        copied.read_logs();
        None
    };
    lines.finish();
    seen.config_changes = job.scenario.deployment.config.as_ref().map(|config| config.changes_by_reason());
    seen.kms_opening = copied.kms_opening();
    seen.usage = result.as_ref().and_then(|result| result.growth()?.versions.clone());
    copied.with_facts(|facts| facts.took_ms = began.elapsed().as_secs_f64() * 1e3);
    let exit = write_upgrade_report(rehearsal, folder, copied, (&seen, result), zero, stop)?;
    without_keys(copied, folder).map(|()| exit)
}

fn compare(
    job: &Job,
    rehearsal: &Rehearsal,
    folder: &RunFolder,
    copied: &Arc<CopiedCluster>,
    progress: &dyn Progress,
    stop: &Stop,
) -> Result<RehearsalFacts, String> {
    // `clean` removes the copy of a run whose lock is free.
    let _lock = FileLock::try_acquire(&folder.lock()).map_err(|error| error.to_string())?;
    let plan = SidesPlan {
        old: (&job.from.binary, &job.from.server),
        new: (&rehearsal.to.binary, &rehearsal.to.server),
        scenario: &job.scenario,
        change: rehearsal.change.as_deref(),
        checks: &rehearsal.checks,
        audit_logs: &rehearsal.audit_logs_inside(),
    };
    let runtime = runtime()?;
    let seen = runtime.block_on(async {
        tokio::select! {
            seen = compare_sides(copied, &plan, folder, progress) => seen,
            () = stop.asked() => {
                let mut seen = RehearsalFacts::default();
                seen.rehearsed = plan.rehearsed();
                seen
            }
        }
    });
    // After a Ctrl-C, a thread may still be reading a long log.
    runtime.shutdown_background();
    Ok(seen)
}

/// Upgrades the copy under load. `zero` is the start of the run's clock.
fn node_by_node(
    job: &Job,
    rehearsal: &Rehearsal,
    folder: &RunFolder,
    copied: &Arc<CopiedCluster>,
    (progress, zero): (Arc<dyn Progress>, Instant),
    stop: &Stop,
) -> Option<RunResult> {
    let request = RunRequest {
        scenario: job.scenario.clone(),
        overrides: rehearsal.overrides.clone(),
        seed: rehearsal.seed,
        backend: BackendChoice::Copied {
            binary: job.from.binary.clone(),
            upgrade_to: Some(rehearsal.to.binary.clone()),
            copied: copied.clone(),
        },
        server: job.from.server.clone(),
        upgraded_to: Some(rehearsal.to.server.clone()),
        out: job.run.clone(),
        command: rehearsal.command.clone(),
        known_findings: rehearsal.known_findings.clone(),
        saved_states: None,
        siblings: ParallelRuns::at_once(1),
        postgres: None,
        prometheus: None,
    };
    let ended = run_blocking(request, folder, jiff::Timestamp::now(), zero, progress, stop);
    if let Err(error) = &ended {
        copied.broke_off(CopyStage::Upgrade, Cause::Other, error.to_string());
    }
    let judged = judge_and_report(folder).map_err(|error| error.to_string());
    if let Ok(judged) = &judged
        && let Some(why) = &judged.harness_failed
    {
        copied.broke_off(CopyStage::Upgrade, Cause::Other, format!("Vaultquake itself failed: {why}"));
    }
    judged.ok().map(|judged| judged.result)
}
