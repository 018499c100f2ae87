//! What the value of a key proves in KV version 1, which keeps only the newest one. The load never uses a value twice,
//! so the value says which write stored it. Nothing else of the key's history is left.

use crate::facts::Values;
use vaultquake_model::{Operation, Outcome};

/// What became of an acknowledged write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WriteStatus {
    Kept,
    /// The key does not exist.
    Gone,
    /// The key holds a value that was already there before the write was sent.
    Undone,
    /// Another write may have replaced it, so nothing can be said.
    Replaced,
}

/// `held` is the digest of the key's value; `None` if the key does not exist.
pub fn fate(values: &Values, write: &Operation, held: Option<&str>) -> WriteStatus {
    let (Some(key), Some(held)) = (write.key, held) else { return WriteStatus::Gone };
    if write.digest.as_deref() == Some(held) {
        return WriteStatus::Kept;
    }
    match values.get(key, held) {
        Some(older) if older.age.until < write.sent_us => WriteStatus::Undone,
        _ => WriteStatus::Replaced,
    }
}

/// Why the load cannot have stored a value.
#[derive(Clone, Copy)]
pub enum Foreign<'v> {
    /// No recorded request sent it.
    Unsent,
    /// The server rejected the write.
    Rejected(&'v Operation),
}

pub fn foreign<'v>(values: &Values<'v>, key: u32, held: &str) -> Option<Foreign<'v>> {
    match values.get(key, held) {
        None => Some(Foreign::Unsent),
        Some(value) if value.write.outcome == Outcome::Failed => Some(Foreign::Rejected(value.write)),
        Some(_) => None,
    }
}
