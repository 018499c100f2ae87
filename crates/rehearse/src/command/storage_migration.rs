//! `rehearse --migrate`: checks the store outside the sandbox, migrates it inside, and writes the sheet.

use super::sandbox_launcher::CheckedSnapshot;
use crate::command::options::RehearseOptions;
use crate::old_store::{OldStore, StoreKind};
use crate::report;
use crate::sandbox::{RunPlan, Sandbox, StorageMigration, Task};
use crate::storage_migration::rehearse_migration;
use std::path::Path;
use vaultquake_cluster::bootstrap::BootstrapError;
use vaultquake_cluster::machine::FileLock;
use vaultquake_cluster::server::ProvisionOptions;
use vaultquake_cluster::services::{fetch_or_find, find_consul};
use vaultquake_core::error::{CommandError, usage};
use vaultquake_core::exit::Exit;
use vaultquake_core::frontend::{outln, wants_colour};
use vaultquake_core::progress_output::Console;
use vaultquake_core::runtime::{runtime, until_stopped};
use vaultquake_model::error::Result;
use vaultquake_model::rehearsal::MIGRATION_JSON;
use vaultquake_run::runner::Stop;

const HTML: &str = "migration.html";

pub(super) fn read_store(options: &RehearseOptions, path: &Path) -> Result<OldStore, CommandError> {
    let store =
        OldStore::read(path).map_err(|error| usage(format!("--snapshot: {}: {error}", path.display())))?;
    let out = std::path::absolute(&options.out).map_err(CommandError::setup)?;
    let out = out.ancestors().find_map(|folder| folder.canonicalize().ok());
    if out.zip(path.canonicalize().ok()).is_some_and(|(out, store)| out.starts_with(store)) {
        return Err(usage("the report would be written into the store; choose another place with --out DIR"));
    }
    Ok(store)
}

/// Finds the program of the old storage, and starts the sandbox.
pub(super) fn launch(
    options: &RehearseOptions,
    kind: StoreKind,
    opened: CheckedSnapshot,
    mut run: RunPlan,
) -> Result<Exit, CommandError> {
    if kind == StoreKind::Postgresql {
        if !rustix::process::geteuid().is_root() {
            return Err(CommandError::setup(
                "only root can start a PostgreSQL in the sandbox; run this as root",
            ));
        }
        let provision = ProvisionOptions::from_env().map_err(CommandError::setup)?;
        let found = fetch_or_find(&provision, &mut |text| opened.terminal.line(text));
        run.postgres = Some(found.map_err(CommandError::setup)?);
    }
    let consul = (kind == StoreKind::Consul).then(|| -> Result<_> { Ok(find_consul()?.canonicalize()?) });
    let consul = consul.transpose().map_err(CommandError::setup)?;
    if options.to.is_none() {
        run.to = None;
    }
    run.scenario.name = "storage-migration".to_owned();
    let plan = StorageMigration { consul, keeps_copy: options.keep, out: options.out.clone() };
    opened.run_in_sandbox(&options.out, run, Task::Migrate(plan)).map(|(exit, _)| exit)
}

/// The part inside the sandbox.
pub(super) fn migrate(sandbox: &Sandbox, plan: &StorageMigration, stop: &Stop) -> Result<Exit> {
    let folder = &sandbox.folder;
    // `clean` removes the copy of a run whose lock is free.
    let _lock = FileLock::try_acquire(&folder.lock())?;
    let lines = Console::new().part(None);
    let sheet = runtime()?.block_on(until_stopped(stop, rehearse_migration(sandbox, plan, &lines)));
    lines.finish();
    sandbox.copied.kms_close_for_good();
    let sheet = match sheet {
        None => return Ok(Exit::Interrupted),
        Some(Err(error)) if matches!(error.find(), Some(BootstrapError::WrongKeys(_))) => {
            return Ok(usage(format!("the keys do not open the store: {error}")).report());
        }
        Some(sheet) => sheet?,
    };
    outln!("{}", report::migration_terminal(&sheet, wants_colour()));
    for (name, text) in [
        (MIGRATION_JSON, serde_json::to_string_pretty(&sheet)? + "\n"),
        ("summary.md", report::migration_markdown(&sheet)),
        ("junit.xml", report::migration_junit(&sheet)),
        (HTML, report::migration_html(&sheet)),
    ] {
        folder.write_whole(name, text.as_bytes())?;
    }
    outln!("report: {}", plan.out.join(folder.root().file_name().unwrap_or_default()).join(HTML).display());
    sandbox.check_for_leaks()?;
    Ok(sheet.verdict.into())
}
