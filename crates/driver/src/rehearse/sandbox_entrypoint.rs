//! The program inside the sandbox.

use super::blueprint::write_blueprint_of;
use super::sandbox_job::{Job, STOP, Task};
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
use vaultquake_run::runner::{Stop, StopReason};
use vaultquake_run::snapshot_copy::{CopiedCluster, CopyPlan, ROOM};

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
    let folder = RunFolder::at(&job.run);
    let at = folder.private().join(ROOM);
    std::fs::create_dir_all(&at).map_err(|error| format!("cannot create {}: {error}", at.display()))?;
    let room = SandboxSpec { at, writable: vec![job.run.clone()], readable: readable(&job) };
    let mut shown = job.files.clone();
    if let Task::Rehearse(rehearsal) = &job.task {
        shown.extend(rehearsal.shown());
    }
    set_up_rootfs_with(&room, &shown).map_err(|error| error.to_string())?;
    let stop = Stop::default();
    listen(stop.clone());
    let seal = job.seal.clone().map(|plan| CopySeal::set_up(plan, &folder.private())).transpose();
    let seal = seal.map_err(|error| format!("cannot set up the seal in the sandbox: {error}"))?;
    let plan = CopyPlan {
        snapshot: job.snapshot.clone(),
        plugins: job.plugins.clone(),
        facts: job.facts.clone(),
        unseal_keys: job.unseal_keys.clone(),
        threshold: job.threshold,
        from: job.from.in_words(),
        to: job.task.to().unwrap_or(&job.from).in_words(),
        began_at: job.started_at,
    };
    let copied = match job.task {
        Task::Run(_) => CopiedCluster::for_scenario(plan, seal),
        _ => CopiedCluster::with_seal(plan, seal),
    };
    copied.prove_isolation("everything else")?;
    match &job.task {
        Task::Rehearse(rehearsal) => upgrade(&job, rehearsal, &folder, &copied, &stop),
        Task::Run(run) => run_inside(&job, run, &folder, &copied, &stop),
        Task::Blueprint { voters } => write_blueprint_of(&job, *voters, &folder, &copied, &stop),
    }
}

fn readable(job: &Job) -> Vec<PathBuf> {
    let servers = [Some(&job.from), job.task.to()].into_iter().flatten();
    let programs = servers.map(|server| server.binary.clone());
    let mut paths: Vec<_> = programs.chain([job.snapshot.clone()]).chain(job.plugins.clone()).collect();
    if let Task::Run(run) = &job.task {
        paths.extend(run.prometheus.clone());
        paths.extend(run.postgres.iter().map(|postgres| match postgres {
            // Its programs look for their other files beside their folder.
            Installation::Folder(programs) => programs.parent().unwrap_or(programs).to_owned(),
            Installation::Wheel(wheel) => wheel.clone(),
        }));
    }
    paths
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
