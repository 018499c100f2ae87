//! Mutants in which only standbys return wrong data.

use super::{AUDIT, ERRORS, GENUINE, Mutant, SESSION, STABLE};
use crate::bugs::{legal, nodes, standbys};

pub const MUTANTS: &[Mutant] = &[
    mutant!("clean-read-only", "read-only", legal::clean, "Nothing.", [], []),
    mutant!(
        "standbys-return-foreign-secret",
        "contended",
        standbys::other_tenants_secret,
        "Standbys return another tenant's secret.",
        [GENUINE],
        []
    ),
    mutant!(
        "standbys-relabel-old-value",
        "contended",
        standbys::old_value_as_new,
        "Standbys keep the first value that they returned, and give it the newest version number.",
        [GENUINE],
        []
    ),
    mutant!(
        "standbys-miss-secret",
        "read-only",
        standbys::secret_missing,
        "Nothing is written, and one in ten reads of a standby says that the secret does not exist.",
        [GENUINE],
        [SESSION, AUDIT]
    ),
    mutant!(
        "standby-denies-reads",
        "read-only",
        nodes::denies_reads,
        "One standby answers every read with 403.",
        [ERRORS],
        []
    ),
    mutant!(
        "leader-steps-down",
        "read-only",
        nodes::steps_down,
        "The leader steps down, although nothing was done to it.",
        [STABLE],
        []
    ),
];
