//! The core alone, which builds much sooner than the whole binary. `cargo quake` starts it.

use clap::Subcommand;
use std::process::ExitCode;
use vaultquake_core::cli::{self, args::CoreCommand};
use vaultquake_core::tools::{NoTools, not_in_the_core};

#[derive(Subcommand)]
enum Command {
    #[command(flatten)]
    Core(CoreCommand),
    #[command(external_subcommand)]
    Other(Vec<String>),
}

fn main() -> ExitCode {
    cli::main(|command| match command {
        Command::Core(command) => cli::commands::dispatch(command, &NoTools),
        Command::Other(words) => not_in_the_core(&format!("the command `{}`", words[0])).report(),
    })
}
