//! Mutants of runs with a damaged store.

use super::Mutant;
use crate::bugs::damage;

pub const MUTANTS: &[Mutant] = &[
    mutant!(
        "peer-never-removed",
        "repaired",
        damage::peer_never_removed,
        "The removal of a peer is acknowledged but not done.",
        ["damage-repaired"],
        []
    ),
    mutant!(
        "damage-decrypted",
        "damaged",
        damage::decrypted,
        "A secret with a flipped bit is returned with a wrong value. The server itself keeps and spreads \
         the bit.",
        ["replicas-equal", "damage-noticed", "damage-not-served", "damage-contained"],
        []
    ),
];
