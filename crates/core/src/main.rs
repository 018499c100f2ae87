//! The core alone, which builds much sooner than the whole program. `cargo quake` starts it.

use std::process::ExitCode;

fn main() -> ExitCode {
    vaultquake_core::cli::main(vaultquake_core::cli::commands::dispatch)
}
