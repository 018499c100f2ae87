//! What the value of a key proves in KV version 1, which keeps only the newest one. The load never uses a
//! value twice, so the value says which write stored it. Nothing else of the key's history is left.

use crate::facts::{Facts, KeyOp};
use crate::history::{KeyHistory, SentValue, value_of};
use vaultquake_model::Outcome;

/// What became of an acknowledged write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WriteStatus {
    Kept,
    /// The key does not exist.
    Gone,
    /// The key holds a value that was already there before the write was sent.
    Undone,
    /// Another write may have replaced it, so nothing can be concluded.
    Replaced,
}

/// The value that a key holds.
#[derive(Clone, Copy)]
pub struct HeldValue {
    value: u64,
    pub sent: SentValue,
}

impl HeldValue {
    pub fn find(secret: &KeyHistory, digest: &str) -> Self {
        Self { value: value_of(digest), sent: secret.value(value_of(digest)) }
    }
}

/// `held` is `None` if the key does not exist.
pub fn fate(write: &KeyOp, held: Option<&HeldValue>) -> WriteStatus {
    match held {
        None => WriteStatus::Gone,
        Some(held) if write.value() == Some(held.value) => WriteStatus::Kept,
        Some(held) if held.sent.write.is_some() && held.sent.shown_us < write.sent_us => WriteStatus::Undone,
        Some(_) => WriteStatus::Replaced,
    }
}

/// Why the load cannot have stored a value.
#[derive(Clone, Copy)]
pub enum Foreign {
    /// No recorded request sent it.
    Unsent,
    /// The server rejected the write at this place of the history.
    Rejected(u32),
}

/// `write` is the request that sent the value. If it was repeated, only its last attempt was rejected.
pub fn foreign(facts: &Facts, write: Option<KeyOp>) -> Option<Foreign> {
    match write {
        None => Some(Foreign::Unsent),
        Some(write) if write.outcome == Outcome::Failed && facts.repeater(&write).is_none() => {
            Some(Foreign::Rejected(write.at))
        }
        Some(_) => None,
    }
}
