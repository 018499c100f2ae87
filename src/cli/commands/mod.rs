//! The commands that the core lacks, with one file for each that has more to do than to call its crate.

mod blueprint;
mod clean;
mod compare;
mod completions;
mod compose;
mod doctor;
mod kube;
mod manual;
mod server;
mod tools;
mod trend;
mod up;
mod validate;

use crate::cli::args::{AttachCommand, Command, SchemaFile};
use vaultquake_core::attach;
use vaultquake_core::cli::args::CoreCommand;
use vaultquake_core::error::CommandError;
use vaultquake_core::exit::Exit;
use vaultquake_core::frontend::outln;
use vaultquake_docker::runner_container;
use vaultquake_inspect::check::check_config;
use vaultquake_scenario as scenario;

pub fn dispatch(command: Command) -> Exit {
    match command {
        Command::Assess(args) => vaultquake_assess::assess(&args).unwrap_or_else(CommandError::report),
        Command::Conform(args) => vaultquake_conform::command::conform(&args),
        Command::Rehearse(args) => vaultquake_rehearse::command::rehearse(&args),
        Command::Clean { stores: true, .. } => clean::clean_stores(),
        Command::Clean { folder, cluster, .. } => clean::clean(&folder, cluster.as_deref()),
        Command::Core(CoreCommand::Watchdog { run }) => clean::after_a_kill(&run),
        Command::Doctor => doctor::doctor().unwrap_or_else(CommandError::report),
        Command::Sandbox { container: true, .. } => runner_container::serve(),
        Command::Sandbox { gateway, kms_gateway, .. } if gateway || kms_gateway => {
            let served = vaultquake_rehearse::platform::gateway::serve(kms_gateway);
            served.map_or_else(|error| CommandError::setup(error).report(), |()| Exit::Pass)
        }
        Command::Sandbox { inside, sweep, .. } => {
            vaultquake_rehearse::command::sandbox(inside, sweep.as_deref())
        }
        Command::Check(args) => check_config::check(&args).unwrap_or_else(CommandError::report),
        Command::CheckSandbox { inside } => check_config::sandbox(inside),
        Command::Validate(args) => validate::validate(&args),
        Command::Traffic(args) => vaultquake_inspect::traffic::print_mix(&args.logs, args.speed)
            .unwrap_or_else(CommandError::report),
        Command::Trend { folder } => trend::trend(&folder),
        Command::Compare(args) => compare::compare_runs(&args),
        Command::Up(args) => up::up(&args),
        Command::Down { name, named } => up::down(name.or(named).as_deref()),
        Command::Compose(args) => compose::compose(&args),
        Command::Attach { command: AttachCommand::Init(args) } => attach::init(&args),
        Command::Attach { command: AttachCommand::Policy } => print(attach::POLICY.trim_end()),
        Command::Blueprint { command } => blueprint::blueprint(command),
        Command::Kube { .. }
        | Command::KubeHook(_)
        | Command::KubeRunner
        | Command::KubePreflight
        | Command::KubeRelay { .. }
        | Command::KubePack { .. } => kube::kube(command),
        Command::Server { command } => server::server(&command).unwrap_or_else(CommandError::report),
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
        Command::Core(command) => vaultquake_core::cli::commands::dispatch(command, &tools::AllTools),
    }
}

fn print(text: &str) -> Exit {
    outln!("{text}");
    Exit::Pass
}
