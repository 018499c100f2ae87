//! Damaged stores, and the comparison of replicas.

pub const TESTS: &[(&str, fn())] = &[];
pub const WEEKLY: &[&str] = &[];
