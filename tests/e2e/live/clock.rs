//! Nodes with a wrong clock.

pub const TESTS: &[(&str, fn())] = &[];
pub const WEEKLY: &[&str] = &[];
