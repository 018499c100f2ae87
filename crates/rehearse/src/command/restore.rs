//! `rehearse --restore`: chooses the snapshot outside the sandbox, drills it inside, and writes the report.

use super::sandbox_launcher::install;
use crate::backups::{Backups, LoggedWrites};
use crate::command::options::RehearseOptions;
use crate::preflight;
use crate::report;
use crate::restore_drill::{DrillFacts, RUNBOOK, judge_restore, restore_drill, runbook};
use crate::sandbox::{Installed, RestoreDrill, Sandbox};
use jiff::Timestamp;
use std::path::PathBuf;
use vaultquake_cluster::machine::{FileLock, process_clock};
use vaultquake_core::error::{CommandError, usage};
use vaultquake_core::exit::Exit;
use vaultquake_core::frontend::{outln, wants_colour};
use vaultquake_core::options::SnapshotOptions;
use vaultquake_core::progress_output::Console;
use vaultquake_core::runtime::{runtime, until_stopped};
use vaultquake_core::writable_folders::check_out;
use vaultquake_model::error::Result;
use vaultquake_model::record::RunFolder;
use vaultquake_model::rehearsal::{PlannedCluster, RESTORE_HTML, RESTORE_JSON};
use vaultquake_model::{Provenance, Span, Verdict};
use vaultquake_run::runner::Stop;

/// In the name of the run folder.
pub(super) const NAME: &str = "restore";

/// Reads everything that needs no server. The team's promises count where no flag has a limit.
pub(super) fn plan_drill(
    options: &RehearseOptions,
    files: &SnapshotOptions,
    [rto, rpo]: [Option<Span>; 2],
    audit_logs: &[PathBuf],
) -> Result<RestoreDrill, CommandError> {
    let began_at = Timestamp::now();
    let terminal = Console::new();
    let progress = |text: &str| terminal.line(text);
    preflight::keys(&files.keys).map_err(usage)?;
    let backups = Backups::read(&files.snapshot, &progress).map_err(usage)?;
    let logged_writes = match audit_logs {
        [] => None,
        logs => LoggedWrites::read(logs, &progress).map_err(usage)?,
    };
    Ok(RestoreDrill {
        previous: backups.previous.as_ref().and_then(|(file, _)| file.path.canonicalize().ok()),
        backups,
        cluster: PlannedCluster::default(),
        has_audit_log: !audit_logs.is_empty(),
        logged_writes,
        rto: options.rto.or(rto),
        rpo: options.rpo.or(rpo),
        began_at,
        fixed_clock: process_clock::unsupported(),
        keeps_copy: options.keep,
        out: options.out.clone(),
    })
}

/// For a snapshot that is not whole, and so needs no sandbox to fail.
pub(super) fn report_broken(
    options: &RehearseOptions,
    server: &str,
    plan: &RestoreDrill,
    seed: u64,
) -> Result<Exit, CommandError> {
    let (server, _) = install(server, options.allow_unpinned, &Console::new())?;
    check_out(&plan.out).map_err(CommandError::setup)?;
    let folder = RunFolder::create(&plan.out, plan.began_at, NAME, seed).map_err(CommandError::setup)?;
    write_report(plan, &DrillFacts::default(), &server, None, &folder)
        .map(Exit::from)
        .map_err(CommandError::setup)
}

/// The part inside the sandbox.
pub(super) fn drill(sandbox: &Sandbox, plan: &RestoreDrill, stop: &Stop) -> Result<Exit> {
    // `clean` removes the copy of a run whose lock is free.
    let _lock = FileLock::try_acquire(&sandbox.folder.lock())?;
    let runtime = runtime()?;
    let lines = Console::new().part(None);
    let facts = runtime.block_on(until_stopped(stop, restore_drill(sandbox, plan, &lines)));
    // After a Ctrl-C, a thread may still be reading the snapshot.
    runtime.shutdown_background();
    lines.finish();
    let facts = match facts {
        None => return Ok(Exit::Interrupted),
        Some(Err(error)) => {
            return Ok(usage(format!("the keys do not open the snapshot: {error}")).report());
        }
        Some(Ok(facts)) => facts,
    };
    let verdict = write_report(plan, &facts, &sandbox.job.run.from, sandbox.provenance(), &sandbox.folder)?;
    sandbox.check_for_leaks()?;
    Ok(if facts.not_restored.is_some() && verdict != Verdict::Fail { Exit::Trouble } else { verdict.into() })
}

fn write_report(
    plan: &RestoreDrill,
    facts: &DrillFacts,
    server: &Installed,
    twin: Option<Provenance>,
    folder: &RunFolder,
) -> Result<Verdict> {
    let mut judged = judge_restore(
        plan,
        facts,
        server.in_words(),
        Timestamp::now().duration_since(plan.began_at).as_millis_f64(),
    );
    judged.twin = twin;
    outln!("{}", report::restore_terminal(&judged, wants_colour()));
    vaultquake_core::frontend::print_json(&judged);
    for (name, text) in [
        (RESTORE_JSON, serde_json::to_string_pretty(&judged)? + "\n"),
        ("summary.md", report::restore_markdown(&judged)),
        ("junit.xml", report::restore_junit(&judged)),
        (RESTORE_HTML, report::restore_html(&judged)),
    ] {
        folder.write_whole(name, text.as_bytes())?;
    }
    let shown = plan.out.join(folder.root().file_name().unwrap_or_default());
    outln!("report: {}", shown.join(RESTORE_HTML).display());
    if let Some(text) = runbook(&judged, facts, &plan.cluster) {
        folder.write_whole(RUNBOOK, text.as_bytes())?;
        outln!("runbook: {}", shown.join(RUNBOOK).display());
    }
    Ok(judged.verdict)
}
