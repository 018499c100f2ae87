//! The core alone, which builds much sooner than the whole program. `cargo quake` starts it.

use std::process::ExitCode;

fn main() -> ExitCode {
    vaultquake_cli::main(vaultquake_cli::commands::dispatch)
}
