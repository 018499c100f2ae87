//! Builds command lines: those that messages suggest, and those that start this program again.

use tracing::Level;

/// Quoted for a shell if it contains special characters.
pub fn shell_quote(word: &str) -> String {
    let plain = |c: char| c.is_ascii_alphanumeric() || "/._-+=:@%,".contains(c);
    if !word.is_empty() && word.chars().all(plain) {
        return word.to_owned();
    }
    format!("'{}'", word.replace('\'', r"'\''"))
}

/// The flag that makes another process of this program as verbose as this one.
pub fn verbosity_flag() -> Option<&'static str> {
    if tracing::enabled!(Level::DEBUG) { Some("-vv") } else { tracing::enabled!(Level::INFO).then_some("-v") }
}
