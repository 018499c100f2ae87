//! A value for a part of a twin, with the source that gives it.

use std::fmt::Display;

/// What one source says of a part.
#[derive(Clone)]
pub struct Claim<T> {
    pub value: T,
    /// Such as `the snapshot` or `vault.hcl:3`.
    pub source: String,
}

impl<T> Claim<T> {
    pub fn new(value: T, source: impl Display) -> Self {
        Self { value, source: source.to_string() }
    }
}
