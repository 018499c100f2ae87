//! The commands of the core, with one file for each that has more to do than to call the driver.

mod recheck;
mod run;
pub mod scenarios;

use crate::cli::args::Command;
use crate::error::CommandError;
use crate::exit::Exit;
use crate::{remote_runner, shrink, tools, unfinished_run, write_reports};
use std::process::ExitCode;
use vaultquake_cluster::{machine, netns};
use vaultquake_run::watchdog;

/// Does what the commands that start servers need first. `name` is that of the subcommand.
pub(crate) fn prepare_machine(name: &str, command: &Command) {
    let scenarios = if let Command::Run(options) = command { &options.paths[..] } else { &[] };
    let scenarios: String = scenarios.iter().map(|path| format!(" {}", path.display())).collect();
    machine::describe_this_process(format!("vaultquake {name}{scenarios}"));
    if let Command::Assess(_)
    | Command::Run(_)
    | Command::Shrink(_)
    | Command::Conform(_)
    | Command::Rehearse(_)
    | Command::Up(_) = command
    {
        machine::open_files::raise_limit();
        // The locks are in /tmp, which an empty container lacks.
        let _ = std::fs::create_dir("/tmp");
    }
}

/// Carries out a command of the core, and refuses all others.
pub fn dispatch(command: Command) -> Exit {
    match command {
        Command::Run(args) => run::run(*args),
        Command::Shrink(args) => shrink::shrink(&args).unwrap_or_else(CommandError::report),
        Command::Scenarios(args) => scenarios::scenarios(&args),
        Command::Recheck { run } => recheck::print_verdict(&run, write_reports::recheck),
        Command::Report { run } => recheck::print_verdict(&run, unfinished_run::report),
        Command::RemoteRunner { cluster } => remote_runner::remote_runner(&cluster),
        Command::Watchdog { run } => exit_of(watchdog::main(&run)),
        Command::LinkAgent => exit_of(netns::main()),
        _ => tools::not_in_the_core("this command").report(),
    }
}

fn exit_of(code: ExitCode) -> Exit {
    if code == ExitCode::SUCCESS { Exit::Pass } else { Exit::Trouble }
}
