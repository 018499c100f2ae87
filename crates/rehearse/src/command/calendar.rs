//! `rehearse --ahead` inside the sandbox: makes the calendar, and writes its sheet.

use super::accepted_differences::{ACCEPT, calendar_proposal};
use crate::calendar::{judge_calendar, look_ahead};
use crate::report;
use crate::sandbox::{LookAhead, Sandbox};
use vaultquake_cluster::bootstrap::BootstrapError;
use vaultquake_cluster::machine::FileLock;
use vaultquake_core::error::usage;
use vaultquake_core::exit::Exit;
use vaultquake_core::frontend::{outln, wants_colour};
use vaultquake_core::progress_output::Console;
use vaultquake_core::runtime::{runtime, until_stopped};
use vaultquake_model::error::Result;
use vaultquake_run::runner::Stop;

const HTML: &str = "calendar.html";
const ICS: &str = "calendar.ics";

pub(super) fn write_calendar(sandbox: &Sandbox, plan: &LookAhead, stop: &Stop) -> Result<Exit> {
    let folder = &sandbox.folder;
    // `clean` removes the copy of a run whose lock is free.
    let _lock = FileLock::try_acquire(&folder.lock())?;
    let runtime = runtime()?;
    let lines = Console::new().part(None);
    let facts = runtime.block_on(until_stopped(stop, look_ahead(sandbox, plan, &lines)));
    // After a Ctrl-C, a thread may still be reading a long log.
    runtime.shutdown_background();
    lines.finish();
    let mut calendar = match facts {
        None => return Ok(Exit::Interrupted),
        Some(Err(error)) if matches!(error.find(), Some(BootstrapError::WrongKeys(_))) => {
            return Ok(usage(format!("the keys do not open the snapshot: {error}")).report());
        }
        Some(facts) => judge_calendar(facts?, &plan.accepted),
    };
    calendar.twin = sandbox.provenance();
    outln!("{}", report::calendar_terminal(&calendar, wants_colour()));
    for (name, text) in [
        ("calendar.json", serde_json::to_string_pretty(&calendar)? + "\n"),
        ("calendar.md", report::calendar_markdown(&calendar)),
        ("junit.xml", report::calendar_junit(&calendar)),
        (HTML, report::calendar_html(&calendar)),
        (ICS, report::calendar_ics(&calendar)),
    ] {
        folder.write_whole(name, text.as_bytes())?;
    }
    let shown = plan.out.join(folder.root().file_name().unwrap_or_default());
    outln!("report: {}", shown.join(HTML).display());
    outln!("for your calendar: {}", shown.join(ICS).display());
    if let Some(text) = calendar_proposal(&calendar) {
        folder.write_whole(ACCEPT, text.as_bytes())?;
        outln!("entries for --accept: {}", shown.join(ACCEPT).display());
    }
    sandbox.check_for_leaks()?;
    Ok(calendar.verdict.into())
}
