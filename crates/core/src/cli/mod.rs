//! The command line: the terminal, the help, and the commands of the core.

pub mod args;
pub mod commands;
mod logging;
mod signals;
mod terminal;

use args::Cli;
use clap::{FromArgMatches, Subcommand};
// Needed only for its features, as Cargo.toml explains.
use crate::exit::Exit;
use crate::frontend::{self, errln};
use once_cell as _;
use std::panic::AssertUnwindSafe;
use std::process::ExitCode;
use terminal::Terminal;

/// Shown when the program is started without arguments.
const FIRST: &str = "\
Vaultquake tests whether a HashiCorp Vault or OpenBao cluster survives failures. To begin:
  vaultquake assess PATH      finds the risks in the files of your deployment, and tries fixes
  vaultquake doctor           shows what this machine can run, and how to install the rest
  vaultquake run leader-kill  kills the leader of a real cluster under load; takes under a minute
  vaultquake scenarios        lists all included scenarios and their requirements
  vaultquake --help           every command";

/// Reads the command line, and lets `dispatch` carry the command out.
pub fn main<C: Subcommand>(dispatch: fn(C) -> Exit) -> ExitCode {
    let matches = args::help::command::<C>().try_get_matches();
    frontend::install(Box::new(Terminal::detect(
        matches.as_ref().map(args::help::output).unwrap_or_default(),
    )));
    if std::env::args_os().len() <= 1 {
        errln!("{FIRST}");
        return Exit::Usage.into();
    }
    let (cli, matches) =
        match matches.and_then(|matches| Ok((Cli::<C>::from_arg_matches(&matches)?, matches))) {
            Ok(parsed) => parsed,
            Err(error) if error.use_stderr() => {
                let _ = error.print();
                return Exit::Usage.into();
            }
            // `--help` and `--version` are not errors.
            Err(text) => {
                terminal::note_written(text.print());
                return terminal::exit_unless_output_was_lost(Exit::Pass).into();
            }
        };
    logging::init(cli.verbose);
    commands::prepare_machine(&matches);
    // A bug of the harness must not look like a verdict on the server. The message of the panic is already on
    // stderr.
    let exit = std::panic::catch_unwind(AssertUnwindSafe(|| dispatch(cli.command))).unwrap_or_else(|_| {
        errln!("vaultquake: this is a bug in Vaultquake, not a finding about the server");
        Exit::Trouble
    });
    terminal::exit_unless_output_was_lost(exit).into()
}
