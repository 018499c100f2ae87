//! The commands of the core, with one file for each that has more to do than one call.

mod recheck;
mod run;
pub mod scenarios;

use crate::cli::args::CoreCommand;
use crate::error::CommandError;
use crate::exit::Exit;
use crate::tools::Tools;
use crate::{remote_runner, shrink, unfinished_run, write_reports};
use clap::ArgMatches;
use std::path::PathBuf;
use std::process::ExitCode;
use vaultquake_cluster::{machine, netns};
use vaultquake_run::watchdog;

/// Does what the commands that start servers need first.
pub(crate) fn prepare_machine(matches: &ArgMatches) {
    let Some((name, arguments)) = matches.subcommand() else { return };
    let scenarios = if name == "run" { arguments.get_many::<PathBuf>("paths") } else { None };
    let scenarios: String =
        scenarios.into_iter().flatten().map(|path| format!(" {}", path.display())).collect();
    machine::describe_this_process(format!("vaultquake {name}{scenarios}"));
    if ["assess", "run", "shrink", "conform", "rehearse", "up"].contains(&name) {
        machine::open_files::raise_limit();
        // The locks are in /tmp, which an empty container lacks.
        let _ = std::fs::create_dir("/tmp");
    }
}

pub fn dispatch(command: CoreCommand, tools: &'static dyn Tools) -> Exit {
    match command {
        CoreCommand::Run(args) => run::run(*args, tools),
        CoreCommand::Shrink(args) => shrink::shrink(&args, tools).unwrap_or_else(CommandError::report),
        CoreCommand::Scenarios(args) => scenarios::scenarios(&args),
        CoreCommand::Recheck { run } => recheck::print_verdict(&run, write_reports::recheck),
        CoreCommand::Report { run } => recheck::print_verdict(&run, unfinished_run::report),
        CoreCommand::RemoteRunner { cluster } => remote_runner::remote_runner(&cluster),
        CoreCommand::Watchdog { run } => exit_of(watchdog::main(&run)),
        CoreCommand::LinkAgent => exit_of(netns::main()),
    }
}

fn exit_of(code: ExitCode) -> Exit {
    if code == ExitCode::SUCCESS { Exit::Pass } else { Exit::Trouble }
}
