//! Builds command lines: those that messages suggest, and those that start this program again.

use tracing::Level;

pub use vaultquake_model::shell_quote;

/// The flag that makes another process of this program as verbose as this one.
pub fn verbosity_flag() -> Option<&'static str> {
    if tracing::enabled!(Level::DEBUG) {
        Some("-vv")
    } else if tracing::enabled!(Level::INFO) {
        Some("-v")
    } else {
        None
    }
}
