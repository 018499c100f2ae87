//! Power loss, and disks that return errors.

pub const TESTS: &[(&str, fn())] = &[];
pub const WEEKLY: &[&str] = &[];
