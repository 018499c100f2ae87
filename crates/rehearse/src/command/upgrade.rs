//! Rehearses inside the sandbox: the requests of the clients on two single nodes, the upgrade of all, and the
//! sheet.

use super::accepted_differences::{self, ACCEPT};
use super::changed_settings::write_policy;
use super::scenario_run::request;
use crate::facts::{self, UpgradeRun};
use crate::plan::write_instructions;
use crate::report;
use crate::sandbox::{Rehearsal, Sandbox};
use crate::sides::{self, Comparison};
use crate::verdict::judge_rehearsal;
use std::path::Path;
use std::sync::Arc;
use std::time::Instant;
use vaultquake_cluster::machine::FileLock;
use vaultquake_core::exit::Exit;
use vaultquake_core::file_records::FileRecords;
use vaultquake_core::frontend::{outln, wants_colour};
use vaultquake_core::progress_output::Console;
use vaultquake_core::runtime::{PendingRun, runtime, until_stopped};
use vaultquake_core::write_reports::{REHEARSAL_JSON, judge_and_report};
use vaultquake_model::error::Result;
use vaultquake_model::record::RunFolder;
use vaultquake_model::rehearsal::{Cause, CopyFacts, RehearsalFacts, RehearsalReport};
use vaultquake_model::{Scenario, Verdict};
use vaultquake_run::runner::{Progress, RunRequest, Stop, StopReason};

const HTML: &str = "copy.html";
const MARKDOWN: &str = "copy.md";
const TICKET_HTML: &str = "ticket.html";
const TICKET_MARKDOWN: &str = "ticket.md";

/// Only a pass is GO.
pub fn upgrade(sandbox: &Sandbox, rehearsal: &Rehearsal, stop: &Stop) -> Result<Exit> {
    let began = Instant::now();
    let lines = Arc::new(Console::new().part(None));
    let sides = compare_sides(sandbox, rehearsal, lines.as_ref(), stop)?;
    let (run, failure) =
        if sides.leads_to_upgrade() && !rehearsal.has_failed_on_platform() && !stop.is_asked() {
            upgrade_under_load(request(sandbox), &sandbox.folder, lines.clone(), stop)
        } else {
            sandbox.copied.kms_close_for_good();
            sandbox.copied.read_logs();
            (None, None)
        };
    lines.finish();
    let scenario = &sandbox.job.run.scenario;
    if failure.is_some() && begins_again(scenario, &sandbox.folder) {
        return Ok(Exit::Trouble);
    }
    let assemble = |failure| facts::assemble(sandbox, rehearsal, sides, run, failure, began.elapsed());
    let (_, exit) = conclude((scenario, rehearsal), &sandbox.folder, failure, stop, assemble)?;
    sandbox.check_for_leaks().map(|()| exit)
}

/// Whether the command repeats a failed run with rewritten files.
pub(super) fn begins_again(scenario: &Scenario, folder: &RunFolder) -> bool {
    scenario.deployment.hosts.are_used() && FileRecords::read(folder).fallback(scenario).is_some()
}

/// Judges the facts, and writes the sheet. `assemble` gets the reason for an early end that is no server's
/// fault.
pub(super) fn conclude(
    (scenario, rehearsal): (&Scenario, &Rehearsal),
    folder: &RunFolder,
    failure: Option<String>,
    stop: &Stop,
    assemble: impl FnOnce(Option<String>) -> (CopyFacts, RehearsalFacts),
) -> Result<(RehearsalReport, Exit)> {
    let interrupted = match stop.reason() {
        Some(StopReason::Interrupted(signal)) => Some(format!("{signal} interrupted the rehearsal")),
        _ => None,
    };
    let failure = failure.or_else(|| interrupted.clone());
    let (facts, seen) = assemble(failure);
    let mut sheet = judge_rehearsal(&facts, &seen, &rehearsal.accepted, rehearsal.hide_paths);
    sheet.plan.iter_mut().for_each(|plan| write_instructions(plan, &sheet.copy));
    sheet.twin = if rehearsal.hide_paths { None } else { scenario.deployment.provenance.clone() };
    write_sheet(&sheet, folder, &rehearsal.out)?;
    if folder.result_json().exists() {
        // Its reports take the verdict of the sheet.
        judge_and_report(folder)?;
    }
    let exit = match facts.broken_off.map(|end| end.by) {
        _ if interrupted.is_some() => Exit::Interrupted,
        Some(Cause::Keys) => Exit::Usage,
        Some(Cause::Other) => Exit::Trouble,
        _ if seen.not_compared.is_some() && sheet.copy.verdict != Verdict::Fail => Exit::Trouble,
        _ => sheet.copy.verdict.into(),
    };
    Ok((sheet, exit))
}

fn compare_sides(
    sandbox: &Sandbox,
    rehearsal: &Rehearsal,
    progress: &dyn Progress,
    stop: &Stop,
) -> Result<Comparison> {
    // `clean` removes the copy of a run whose lock is free.
    let _lock = FileLock::try_acquire(&sandbox.folder.lock())?;
    let runtime = runtime()?;
    let note = |line: &str| progress.note(line);
    let seen = runtime.block_on(until_stopped(stop, sides::compare(sandbox, rehearsal, progress, &note)));
    // After a Ctrl-C, a thread may still be reading a long log.
    runtime.shutdown_background();
    Ok(seen.unwrap_or_else(|| Comparison::empty(sandbox, rehearsal)))
}

/// Also returns why the setup or Vaultquake itself failed. Such a run may still have been judged.
pub(super) fn upgrade_under_load(
    request: RunRequest,
    folder: &RunFolder,
    progress: Arc<dyn Progress>,
    stop: &Stop,
) -> (Option<UpgradeRun>, Option<String>) {
    let zero = Instant::now();
    let ended = PendingRun { zero, ..PendingRun::new(request, folder, progress, stop) }.run_here();
    let failure = ended.err().map(|error| error.to_string());
    let Ok(judged) = judge_and_report(folder) else { return (None, failure) };
    let failure =
        failure.or(judged.harness_failed.map(|reason| format!("Vaultquake itself failed: {reason}")));
    (Some(UpgradeRun { result: judged.result, zero }), failure)
}

/// Writes it in all forms, and prints it even if that fails.
fn write_sheet(sheet: &RehearsalReport, folder: &RunFolder, out: &Path) -> Result<()> {
    let json = serde_json::to_string_pretty(sheet)? + "\n";
    let written = folder
        .write_whole(REHEARSAL_JSON, json.as_bytes())
        .and_then(|_| folder.write_whole(MARKDOWN, report::rehearsal_markdown(sheet).as_bytes()))
        .and_then(|_| folder.write_whole(HTML, report::rehearsal_html(sheet).as_bytes()));
    outln!("{}", report::rehearsal_terminal(sheet, wants_colour()));
    written?;
    let shown = out.join(folder.root().file_name().unwrap_or_default());
    match report::ticket_html(sheet, HTML).zip(report::ticket_markdown(sheet, MARKDOWN)) {
        Some((html, markdown)) => {
            folder.write_whole(TICKET_HTML, html.as_bytes())?;
            folder.write_whole(TICKET_MARKDOWN, markdown.as_bytes())?;
            outln!("ticket: {}", shown.join(TICKET_HTML).display());
            outln!("runbook: {}", shown.join(HTML).display());
        }
        None => outln!("report: {}", shown.join(HTML).display()),
    }
    if let Some(plan) = &sheet.plan
        && !sheet.copy.paths_hidden
    {
        write_policy(folder, &plan.cluster.settings)?;
    }
    if let Some(text) = accepted_differences::proposal(sheet) {
        folder.write_whole(ACCEPT, text.as_bytes())?;
        outln!("entries for --accept: {}", shown.join(ACCEPT).display());
    }
    Ok(())
}
