//! Mutants of revocations, settings, and servers and clients after a fault. Each has its own cluster.

use super::{CLIENTS, LEAK, Mutant, RETIRED, SETTINGS, SOUND, STORM};
use crate::bugs::{legal, operations};

pub const MUTANTS: &[Mutant] = &[
    mutant!("clean-root-revoked", "root-revoked", legal::clean, "Nothing.", [], []),
    mutant!("clean-stormed", "stormed", legal::clean, "Nothing.", [], []),
    mutant!("clean-reconfigured", "reconfigured", legal::clean, "Nothing.", [], []),
    mutant!("clean-paused", "paused", legal::clean, "Nothing.", [], []),
    mutant!(
        "root-token-survives",
        "root-revoked",
        operations::root_token_survives,
        "The revocation of the root token is acknowledged but not done.",
        [RETIRED],
        []
    ),
    mutant!(
        "prefix-too-wide",
        "stormed",
        operations::prefix_too_wide,
        "The revocation of a prefix also ends the leases below another one.",
        [STORM],
        []
    ),
    mutant!(
        "setting-dropped",
        "reconfigured",
        operations::setting_dropped,
        "A password policy is acknowledged but not stored.",
        [SETTINGS],
        []
    ),
    mutant!(
        "program-locked-out",
        "paused",
        operations::program_locked_out,
        "After a fault, a client program is refused for good.",
        [CLIENTS],
        []
    ),
    mutant!(
        "server-aborts",
        "paused",
        operations::server_aborts,
        "A server aborts some seconds after a fault.",
        [SOUND],
        []
    ),
    mutant!(
        "connections-kept",
        "lasting",
        operations::connections_kept,
        "Each read leaves a connection open.",
        [LEAK],
        []
    ),
];
