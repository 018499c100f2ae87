//! The whole program: the commands of the crate `core`, and those of the tools around it.

mod args;
mod commands;
#[cfg(test)]
mod reference;
mod server;

use std::process::ExitCode;

pub fn main() -> ExitCode {
    vaultquake_core::cli::main(commands::dispatch)
}
