//! What the fault `corrupt` did and saw. All of it concerns one test secret, which the fault has written.

use crate::{Corruption, NodeId};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "step", rename_all = "snake_case")]
pub enum DamageEvent {
    /// The file was damaged at `offset`. `digest` is that of the stored value with its flipped bit.
    Injected {
        corruption: Corruption,
        offset: u64,
        digest: Option<String>,
    },
    /// `fail-disk` has made the disk of the store return errors. Only its symptoms follow.
    DiskFailed,
    /// What an operator could see before any client asked for the secret.
    Monitored {
        symptoms: Vec<Symptom>,
    },
    /// The secret was requested from a node that served an undamaged one. `logged` is what its log says about
    /// it.
    Read {
        is_leader: bool,
        outcome: SecretRead,
        logged: Option<String>,
    },
    /// The damaged leader gave a snapshot whose checksums are valid.
    BackedUp {
        is_intact: bool,
    },
    /// The node was wiped, and got the secret from the damaged file of the leader.
    Replicated {
        is_intact: bool,
    },
    /// The node's files were deleted.
    Wiped,
    /// The node is a voter again, and has the secret on its disk.
    Repaired {
        is_intact: bool,
        took_ms: f64,
    },
    RepairFailed {
        error: String,
    },
    /// Something could not be tried.
    Skipped {
        probe: DamageProbe,
        reason: String,
    },
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct DamageRecord {
    pub fault: String,
    pub node: NodeId,
    #[serde(flatten)]
    pub event: DamageEvent,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum DamageProbe {
    Monitoring,
    Read,
    Backup,
    Replication,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Symptom {
    Exited(String),
    HealthCheckFailed(String),
    UnhealthyInAutopilot,
    Logged(String),
    RestoreRefused(String),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum SecretRead {
    Correct,
    WrongValue,
    NotFound,
    Error { status: u16, message: String },
}
