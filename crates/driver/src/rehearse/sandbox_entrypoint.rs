//! The program inside the sandbox.

use super::blueprint::write_blueprint_of;
use super::scenario_run::run_inside;
use super::upgrade::upgrade;
use crate::exit::Exit;
use crate::frontend::errln;
use crate::shell::verbosity_flag;
use std::io;
use std::path::PathBuf;
use std::process::Command;
use vaultquake_cluster::sandbox::{CopySeal, SandboxSpec, enter, set_up_rootfs_with};
use vaultquake_cluster::services::Installation;
use vaultquake_model::record::RunFolder;
use vaultquake_rehearsal::sandbox::{Job, STOP, Sandbox, Task};
use vaultquake_run::runner::{Stop, StopReason};

const NO_JOB: &str = "`sandbox` is started by `vaultquake rehearse` and `run --snapshot`, not by people";

/// The hidden subcommand `sandbox`. Without `inside` it only leaves the machine's namespaces and starts itself again.
pub fn sandbox(inside: bool) -> Exit {
    let ended = if inside { run_job() } else { enter_and_wait() };
    ended.unwrap_or_else(|why| {
        errln!("vaultquake: {why}");
        Exit::Trouble
    })
}

fn enter_and_wait() -> Result<Exit, String> {
    let exe = std::env::current_exe().map_err(|error| format!("cannot find this program: {error}"))?;
    let mut command = Command::new(exe);
    command.args(["sandbox", "--inside"]).args(verbosity_flag());
    let status = enter(command).map_err(|error| error.to_string())?;
    let exit = status.code().and_then(Exit::of_code);
    exit.ok_or_else(|| format!("the sandbox broke down: {status}"))
}

fn run_job() -> Result<Exit, String> {
    let mut line = String::new();
    let read = io::stdin().read_line(&mut line);
    read.map_err(|error| format!("the sandbox got no job: {error}"))?;
    // The parser's message may quote the keys.
    let job: Job = serde_json::from_str(&line).map_err(|_| NO_JOB)?;
    drop(line);
    let (sandbox, stop) = (Sandbox::set_up(job)?, Stop::default());
    listen(stop.clone());
    match &sandbox.job.task {
        Task::Rehearse(rehearsal) => upgrade(&sandbox, rehearsal, &stop),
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
        std::process::exit(i32::from(Exit::Interrupted.code()));
    });
}
