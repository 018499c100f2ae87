//! The whole program: the core of the crate `cli`, and the commands of the tools around it.

#[cfg(test)]
mod args;
mod commands;
#[cfg(test)]
mod reference;
pub mod server;
mod tools;

pub use vaultquake_driver::exit::Exit;
pub use vaultquake_driver::options::DEFAULT_SERVER;
pub use vaultquake_machine_driver::doctor;

use std::process::ExitCode;

pub fn main() -> ExitCode {
    vaultquake_driver::tools::install(&tools::AllTools);
    vaultquake_cli::main(commands::dispatch)
}
