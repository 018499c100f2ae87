//! Mutants of an operator's actions.

use super::{ACTIONS, Mutant};
use crate::bugs::{changes, legal};

pub const MUTANTS: &[Mutant] = &[
    mutant!("clean-acted", "acted", legal::clean, "Nothing.", [], []),
    mutant!(
        "deletion-forgotten",
        "acted",
        changes::deletion_forgotten,
        "The deletion of a secret is acknowledged but not done.",
        [ACTIONS],
        []
    ),
    mutant!(
        "secret-sometimes-busy",
        "acted",
        changes::sometimes_busy,
        "One in three reads is answered with 503, and may be repeated.",
        [],
        []
    ),
];
