//! `vaultquake traffic`: prints the mix of audit logs as a scenario.

mod entities;
mod lifetimes;
mod log_account;
mod mix_scenario;
mod rates;

pub use entities::EntityGrowth;
pub use rates::{Rates, rates};

use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use vaultquake_auditlog as auditlog;
use vaultquake_core::error::{CommandError, usage};
use vaultquake_core::exit::Exit;
use vaultquake_core::frontend::{errln, outln};
use vaultquake_core::progress_output::Console;

const PROGRESS_EVERY: Duration = Duration::from_secs(5);

pub fn read_logs(logs: &[PathBuf], terminal: &Console) -> Result<auditlog::Traffic, CommandError> {
    let files = auditlog::check(logs).map_err(usage)?;
    let mut shown = Instant::now();
    let mut progress = |done: u64, total: u64| {
        if shown.elapsed() >= PROGRESS_EVERY {
            shown = Instant::now();
            terminal.line(&format!("read {} of {} MB", done >> 20, total >> 20));
        }
    };
    auditlog::read(&files, &HashMap::new(), &mut progress).map_err(usage)
}

pub fn print_mix(logs: &[PathBuf], speed: f64) -> Result<Exit, CommandError> {
    let traffic = read_logs(logs, &Console::new())?;
    // The scenario goes to a file, where nobody may read its comments.
    log_account::unread(&traffic).iter().for_each(|loss| errln!("warning: {loss}"));
    let text = mix_scenario::scenario(&traffic, speed).map_err(usage)?;
    if let Err(errors) = vaultquake_scenario::scenario_from_text(Path::new("the mix"), &text) {
        return Err(usage(format!("this mix is beyond the limits of a scenario; lower --speed\n{errors}")));
    }
    outln!("{}", text.trim_end());
    Ok(Exit::Pass)
}
