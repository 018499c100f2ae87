//! Mutants of a mount of KV version 1. Most bugs are those of version 2.

use super::{AUDIT, LEADER, LOST, Mutant, ORDER, SESSION};
use crate::bugs::{kv1, legal, reads};

pub const MUTANTS: &[Mutant] = &[
    mutant!("clean-unversioned", "unversioned", legal::clean, "Nothing.", [], []),
    mutant!(
        "value-dropped",
        "unversioned",
        kv1::dropped,
        "One in five writes without a version is acknowledged but not stored.",
        [ORDER],
        [LOST, SESSION, LEADER, AUDIT]
    ),
    mutant!(
        "value-undone",
        "unversioned",
        kv1::undone,
        "At the end, a secret without versions has an old value again.",
        [LOST],
        []
    ),
    mutant!(
        "value-from-the-past",
        "unversioned",
        reads::from_the_past,
        "One in five reads of the leader is half a second old, and has no version.",
        [ORDER],
        [AUDIT]
    ),
    mutant!(
        "value-stands-still",
        "unversioned",
        reads::long_ago,
        "One standby returns values that are 1.8 s old; 1 s is promised.",
        [SESSION],
        [AUDIT]
    ),
    mutant!(
        "value-applied-late",
        "unversioned",
        legal::applied_late,
        "One in five writes without a version answers 500 and is stored a second later.",
        [],
        []
    ),
];
