//! The program inside the sandbox.

use super::blueprint::write_blueprint_of;
use super::calendar::write_calendar;
use super::platform_copy::add_token;
use super::restore::drill;
use super::scenario_run::run_inside;
use super::storage_migration::migrate;
use super::upgrade::upgrade;
use crate::sandbox::{Job, STOP, Sandbox, Task};
use std::io;
use std::path::Path;
use std::process::Command;
use vaultquake_cluster::sandbox::enter;
use vaultquake_cluster::sandbox::leftovers::remove_copy;
use vaultquake_core::error::CommandError;
use vaultquake_core::exit::Exit;
use vaultquake_core::finish_folder::finish_folder;
use vaultquake_core::shell::verbosity_flag;
use vaultquake_model::error::{Context, Result};
use vaultquake_model::record::RunFolder;
use vaultquake_run::runner::{Stop, StopReason};
use vaultquake_run::watchdog::wait_for_other_cleaners;

/// The exit code of the process inside when the command outside is gone.
const ABANDONED: i32 = 129;
const NO_JOB: &str = "`sandbox` is started by `vaultquake rehearse` and `run --snapshot`, not by people";

/// The hidden subcommand `sandbox`. Without `inside` it only leaves the machine's namespaces and starts
/// itself again.
pub fn sandbox(inside: bool, sweep: Option<&Path>) -> Exit {
    let ended = if inside { run_job() } else { enter_and_wait(sweep) };
    ended.unwrap_or_else(|reason| CommandError::setup(reason).report())
}

/// `sweep` is the run folder whose copy nobody else would remove, if the command outside is killed.
fn enter_and_wait(sweep: Option<&Path>) -> Result<Exit> {
    let exe = vaultquake_cluster::machine::own_program().context("cannot find this program")?;
    let mut command = Command::new(exe);
    command.args(["sandbox", "--inside"]).args(verbosity_flag());
    let status = enter(command)?;
    if let Some(folder) = sweep
        && status.code() == Some(ABANDONED)
    {
        let folder = RunFolder::at(folder);
        let _turn = wait_for_other_cleaners(&folder);
        remove_copy(&folder).context("parts of the copied cluster are left; run `vaultquake clean`")?;
        finish_folder(&folder)?;
        return Ok(Exit::Interrupted);
    }
    let exit = status.code().and_then(Exit::of_code);
    exit.ok_or_else(|| format!("the sandbox broke down: {status}").into())
}

fn run_job() -> Result<Exit> {
    let mut line = String::new();
    let read = io::stdin().read_line(&mut line);
    read.context("the sandbox got no job")?;
    // The parser's message may quote the keys.
    let job: Job = serde_json::from_slice(line.as_bytes()).map_err(|_| NO_JOB)?;
    drop(line);
    let sandbox = Sandbox::set_up(job)?;
    let stop = Stop::default();
    listen(stop.clone());
    match &sandbox.job.task {
        Task::Rehearse(rehearsal) => upgrade(&sandbox, rehearsal, &stop),
        Task::Calendar(plan) => write_calendar(&sandbox, plan, &stop),
        Task::Restore(plan) => drill(&sandbox, plan, &stop),
        Task::Migrate(plan) => migrate(&sandbox, plan, &stop),
        Task::AddToken(token) => add_token(&sandbox, token, &stop),
        Task::Run => run_inside(&sandbox, &stop),
        Task::Blueprint { voters } => write_blueprint_of(&sandbox, *voters, &stop),
    }
}

/// Waits for the command outside. When it is gone, everything in the sandbox ends with this process.
fn listen(stop: Stop) {
    std::thread::spawn(move || {
        for line in io::stdin().lines().map_while(Result::ok) {
            if line == STOP {
                stop.ask(StopReason::Interrupted("a signal".to_owned()));
            }
        }
        std::process::exit(ABANDONED);
    });
}
