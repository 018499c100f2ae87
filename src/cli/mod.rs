//! The command line: arguments, one file per command, exit codes.
//!
//! **Parallel runs (`--jobs`).** `run` takes a machine-wide lock, because a run beside another disturbs its measurements.
//! The runs of one command can share the machine. Each has its own cluster, ports, folder, runtime and stop flag. A signal
//! stops all of them, and a single thread starts every server. Scenarios that expect latency or throughput come last and run
//! alone, so the others have to finish only once. If runs shared the machine, such objectives keep their figures but get no
//! verdict. The processor time of the other runs' servers is counted separately from that of other programs.

mod args;
mod attach;
mod blueprint;
mod clean;
mod compose;
mod conform;
mod conform_service;
pub mod doctor;
mod exit;
mod folders;
mod image;
mod jobs;
mod kube;
mod one_run;
mod out;
mod past;
mod planned;
mod programs;
mod publish;
mod rehearse;
mod remote_runner;
mod run;
mod runtime;
mod scenarios;
pub mod server;
mod shrink;
mod signals;
mod subject;
mod suite;
mod terminal;
mod unpacked;
mod up;
mod upgrading;

pub use exit::Exit;

use crate::machine;
use crate::record::RunFolder;
use crate::report;
use crate::scenario;
use crate::server::{ProvisionOptions, ServerSpec};
use args::{Cli, Command, ServerCommand, ValidateArgs};
use clap::{CommandFactory, Parser};
use out::{say, tell};
use std::path::Path;
use std::process::ExitCode;
use subject::NoSubject;

/// The default of `--server`.
pub const DEFAULT_SERVER: &str = "openbao@2.7.2";

/// Shown when the program is started without arguments.
const FIRST: &str = "\
Vaultquake tests whether a HashiCorp Vault or OpenBao cluster survives failures. To begin:
  vaultquake doctor           shows what this machine can run, and how to install the rest
  vaultquake run leader-kill  kills the leader of a real cluster under load; takes about a minute
  vaultquake scenarios        lists all included scenarios and their requirements
  vaultquake --help           every command";

pub fn main() -> ExitCode {
    if std::env::args_os().len() <= 1 {
        tell!("{FIRST}");
        return Exit::Usage.into();
    }
    let cli = match Cli::try_parse() {
        Ok(cli) => cli,
        Err(error) => {
            let _ = error.print();
            // `--help` and `--version` are not errors.
            return if error.use_stderr() { Exit::Usage } else { Exit::Pass }.into();
        }
    };
    // A bug of the harness must not look like a verdict on the server. The message of the panic is already on stderr.
    let exit = std::panic::catch_unwind(|| dispatch(cli.command)).unwrap_or_else(|_| {
        tell!("vaultquake: this is a bug in Vaultquake, not a finding about the server");
        Exit::Trouble
    });
    exit.into()
}

fn dispatch(command: Command) -> Exit {
    match command {
        Command::Run(args) => {
            machine::open_files::raise_limit();
            run::run(&args)
        }
        Command::Shrink(args) => {
            machine::open_files::raise_limit();
            shrink::shrink(&args)
        }
        Command::Conform(args) => {
            machine::open_files::raise_limit();
            conform::conform(&args)
        }
        Command::Rehearse(args) => {
            machine::open_files::raise_limit();
            rehearse::rehearse(&args)
        }
        Command::Laboratory { inside } => rehearse::laboratory(inside),
        Command::Validate(args) => validate(&args),
        Command::Scenarios(args) => scenarios::scenarios(&args),
        Command::Recheck { run } => judged(&run, publish::recheck),
        Command::Trend { folder } => past::trend(&folder),
        Command::Compare(args) => past::compare_runs(&args),
        Command::Report { run } => judged(&run, publish::render_again),
        Command::Up(args) => {
            machine::open_files::raise_limit();
            up::up(&args)
        }
        Command::Down { name, named } => up::down(name.or(named).as_deref()),
        Command::Compose(args) => compose::compose(&args),
        Command::Clean { folder, cluster } => clean::clean(&folder, cluster.as_deref()),
        Command::Attach { command } => attach::attach(&command),
        Command::Blueprint { command } => blueprint::blueprint(&command),
        Command::Kube { command } => kube::kube(&command),
        Command::KubeHook(args) => kube::hook(&args),
        Command::KubeRunner => kube::runner(),
        Command::KubeRelay { pod } => kube::relay(&pod),
        Command::RemoteRunner { cluster } => remote_runner::remote_runner(&cluster),
        Command::KubePack { folder } => kube::pack(&folder),
        Command::Watchdog { run } => {
            if crate::watchdog::main(&run) == ExitCode::SUCCESS {
                Exit::Pass
            } else {
                Exit::Trouble
            }
        }
        Command::LinkAgent => {
            if crate::netns::main() == ExitCode::SUCCESS {
                Exit::Pass
            } else {
                Exit::Trouble
            }
        }
        Command::Server { command } => servers(command),
        Command::Doctor => match ProvisionOptions::from_env() {
            Ok(options) => {
                let diagnoses = doctor::examine(&options, Path::new("reports"));
                say!("{}", doctor::render(&diagnoses));
                if doctor::exit_code(&diagnoses) == 0 { Exit::Pass } else { Exit::Trouble }
            }
            Err(error) => trouble(&error),
        },
        Command::Completions { shell } => {
            say!("{}", completions(shell));
            Exit::Pass
        }
        Command::Schema => {
            say!("{:#}", scenario::schema());
            Exit::Pass
        }
    }
}

fn completions(shell: clap_complete::Shell) -> String {
    let all = Cli::command();
    // Hidden commands are started by the program itself, but clap would complete them too.
    let shown = all.get_subcommands().filter(|command| !command.is_hide_set()).cloned();
    let mut command = clap::Command::new("vaultquake").version(env!("CARGO_PKG_VERSION")).subcommands(shown);
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut command, "vaultquake", &mut script);
    String::from_utf8_lossy(&script).trim_end().to_owned()
}

fn trouble(error: &dyn std::error::Error) -> Exit {
    tell!("vaultquake: {error}");
    Exit::Trouble
}

fn validate(args: &ValidateArgs) -> Exit {
    let found = scenario::find_named(&args.paths).and_then(|paths| scenario::find_scenarios(&paths));
    let files = match found {
        Ok(files) => files,
        Err(errors) => {
            tell!("{errors}");
            return Exit::Usage;
        }
    };
    let mut exit = Exit::Pass;
    for path in files {
        if scenario::is_suite(&path) {
            exit = Exit::worst([exit, suite::validate(&path, args)]);
            continue;
        }
        match scenario::load_scenario(&path) {
            Ok(scenario) => say!("{}\n", scenario::plan::describe(&scenario)),
            Err(errors) => {
                tell!("{errors}");
                exit = Exit::Usage;
            }
        }
    }
    exit
}

type Judge = fn(&RunFolder) -> Result<publish::Published, publish::PublishError>;

fn judged(run: &Path, judge: Judge) -> Exit {
    let folder = RunFolder::at(run);
    match judge(&folder) {
        Ok(published) => {
            say!("{}", report::terminal(&published.result, terminal::wants_colour()));
            if let Some(why) = &published.harness_failed {
                tell!("vaultquake: Vaultquake itself failed in this run: {why}");
            }
            if let Some(why) = &published.unsaved {
                tell!("vaultquake: this verdict was not saved: {why}");
            }
            published.exit()
        }
        Err(error @ publish::PublishError::Read(_)) => {
            tell!("vaultquake: {error}");
            Exit::Usage
        }
        Err(error) => trouble(&error),
    }
}

fn servers(command: ServerCommand) -> Exit {
    let options = match ProvisionOptions::from_env() {
        Ok(options) => options,
        Err(error) => return trouble(&error),
    };
    let say = &mut |text: &str| tell!("{text}");
    let (servers, allow_unpinned, is_image) = match command {
        ServerCommand::List => {
            say!("{}", server::list_table(&options).trim_end());
            return Exit::Pass;
        }
        ServerCommand::Install { servers, allow_unpinned } => (servers, allow_unpinned, false),
        ServerCommand::Image { servers, allow_unpinned } => (servers, allow_unpinned, true),
    };
    let specs: Result<Vec<ServerSpec>, _> = servers.iter().map(|text| text.parse()).collect();
    let specs = match specs {
        Ok(specs) => specs,
        Err(error) => {
            tell!("vaultquake: {error}");
            return Exit::Usage;
        }
    };
    let options = ProvisionOptions { allow_unpinned, ..options };
    let done = match is_image {
        true => server::make_images(&specs, &options, say),
        false => server::install(&specs, &options, say).map_err(NoSubject::from),
    };
    match done {
        Ok(said) => {
            say!("{}", said.trim_end());
            Exit::Pass
        }
        Err(none) => {
            tell!("vaultquake: {}", none.why);
            none.exit
        }
    }
}
