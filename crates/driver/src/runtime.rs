//! The runtime of commands that query servers.

use tokio::runtime::{Builder, Runtime};

/// # Errors
/// A sentence for the terminal.
pub fn runtime() -> Result<Runtime, String> {
    let runtime = Builder::new_multi_thread().enable_all().build();
    runtime.map_err(|error| format!("cannot start the runtime: {error}"))
}
