//! The path of this program, for the processes that it starts as itself.

use std::io;
use std::path::PathBuf;

/// Set where the kernel knows this program by another name: started through a loader of its own, it would
/// take the loader for itself.
pub const OWN_PROGRAM: &str = "VAULTQUAKE_PROGRAM";

pub fn own_program() -> io::Result<PathBuf> {
    match std::env::var_os(OWN_PROGRAM) {
        Some(path) => Ok(path.into()),
        // The file may have been replaced since the start. The kernel still has the old one.
        None => std::env::current_exe().map(|path| {
            if path.exists() { path } else { format!("/proc/{}/exe", std::process::id()).into() }
        }),
    }
}
