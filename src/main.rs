//! The program. All code is in the library.

use std::process::ExitCode;

/// musl's own allocator has one lock for all threads. mimalloc's feature `no_thp` must stay off: it turns
/// huge pages off for child processes too, and so changes the servers that we measure.
#[cfg(target_env = "musl")]
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    vaultquake::cli::main()
}
