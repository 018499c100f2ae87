//! One file for each command that has more to do than to call the driver.

mod blueprint;
mod clean;
mod compare;
mod completions;
mod compose;
mod doctor;
mod kube;
mod manual;
mod recheck;
mod run;
pub(super) mod scenarios;
mod server;
mod trend;
mod up;
mod validate;

use crate::cli::args::{AttachCommand, Command, SchemaFile};
use std::process::ExitCode;
use vaultquake_cluster::machine;
use vaultquake_driver::error::CommandError;
use vaultquake_driver::exit::Exit;
use vaultquake_driver::frontend::outln;
use vaultquake_driver::{attach, check_config, conform, rehearse, remote_runner, shrink, write_reports};
use vaultquake_scenario as scenario;

pub fn dispatch(command: Command) -> Exit {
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
    match command {
        Command::Assess(args) => vaultquake_assess::assess(&args).unwrap_or_else(CommandError::report),
        Command::Run(args) => run::run(*args),
        Command::Shrink(args) => shrink::shrink(&args).unwrap_or_else(CommandError::report),
        Command::Conform(args) => conform::conform(&args),
        Command::Rehearse(args) => rehearse::rehearse(&args),
        Command::Sandbox { container: true, .. } => vaultquake_driver::runner_container::serve(),
        Command::Sandbox { inside, sweep, .. } => rehearse::sandbox(inside, sweep.as_deref()),
        Command::Check(args) => check_config::check(&args).unwrap_or_else(CommandError::report),
        Command::CheckSandbox { inside } => check_config::sandbox(inside),
        Command::Validate(args) => validate::validate(&args),
        Command::Scenarios(args) => scenarios::scenarios(&args),
        Command::Traffic(args) => {
            vaultquake_driver::traffic::print_mix(&args.logs, args.speed).unwrap_or_else(CommandError::report)
        }
        Command::Recheck { run } => recheck::print_verdict(&run, write_reports::recheck),
        Command::Report { run } => recheck::print_verdict(&run, vaultquake_driver::unfinished_run::report),
        Command::Trend { folder } => trend::trend(&folder),
        Command::Compare(args) => compare::compare_runs(&args),
        Command::Up(args) => up::up(&args),
        Command::Down { name, named } => up::down(name.or(named).as_deref()),
        Command::Compose(args) => compose::compose(&args),
        Command::Clean { stores: true, .. } => clean::clean_stores(),
        Command::Clean { folder, cluster, .. } => clean::clean(&folder, cluster.as_deref()),
        Command::Attach { command: AttachCommand::Init(args) } => attach::init(&args),
        Command::Attach { command: AttachCommand::Policy } => print(attach::POLICY.trim_end()),
        Command::Blueprint { command } => blueprint::blueprint(command),
        Command::Kube { .. }
        | Command::KubeHook(_)
        | Command::KubeRunner
        | Command::KubePreflight
        | Command::KubeRelay { .. }
        | Command::KubePack { .. } => kube::kube(command),
        Command::RemoteRunner { cluster } => remote_runner::remote_runner(&cluster),
        Command::Watchdog { run } => exit_of(vaultquake_run::watchdog::main(&run)),
        Command::LinkAgent => exit_of(vaultquake_cluster::netns::main()),
        Command::Server { command } => server::server(&command).unwrap_or_else(CommandError::report),
        Command::Doctor => doctor::doctor().unwrap_or_else(CommandError::report),
        Command::Completions { shell } => print(&completions::completions(shell)),
        Command::Manual { folder } => manual::manual(&folder).unwrap_or_else(CommandError::report),
        Command::Schema { file } => {
            let schema = match file {
                None => scenario::schema(),
                Some(SchemaFile::Deployment) => vaultquake_assess::promises_schema(),
                Some(SchemaFile::Assessment) => vaultquake_assess::schema(),
            };
            print(&format!("{schema:#}"))
        }
    }
}

fn print(text: &str) -> Exit {
    outln!("{text}");
    Exit::Pass
}

fn exit_of(code: ExitCode) -> Exit {
    if code == ExitCode::SUCCESS { Exit::Pass } else { Exit::Trouble }
}
