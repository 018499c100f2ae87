//! The whole program: the core of the crate `cli`, and the commands of the tools around it.

#[cfg(test)]
mod args;
mod commands;
#[cfg(test)]
mod reference;
mod server;
mod tools;

use std::process::ExitCode;

pub fn main() -> ExitCode {
    vaultquake_core::tools::install(&tools::AllTools);
    vaultquake_core::cli::main(commands::dispatch)
}
