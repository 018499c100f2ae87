//! The calendar of a snapshot.

pub const TESTS: &[(&str, fn())] = &[];
pub const WEEKLY: &[&str] = &[];
