//! The fault `corrupt`: which file is damaged, and how.

use super::allowed_targets;
use super::descriptor::{Breakage, Descriptor, Effect, End};
use crate::Span;
use crate::names::names;
use serde::{Deserialize, Serialize};
use std::fmt;

pub static CORRUPT: Descriptor = Descriptor {
    name: "corrupt",
    description: "\
        Stops the node, damages a test secret in its store (see `file` and `damage`) and starts it again. \
                  Healed after `heal_after`, by default 5s: the node is removed from Raft, wiped, and joins \
                  again.",
    example: "corrupt: follower",
    done: "with a damaged file",
    targets: &allowed_targets::ONE_NODE,
    effect: Effect::Disturbs,
    end: End::Itself(Span::from_secs(5)),
    breaks: &[Breakage::Freshness, Breakage::Visibility],
    options: &["file", "damage", "repair"],
};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Corruption {
    pub file: StoreFile,
    pub damage: Damage,
    pub repair: Repair,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum StoreFile {
    /// The node's replica of the data.
    #[default]
    #[serde(rename = "vault.db")]
    Data,
    #[serde(rename = "raft.db")]
    Log,
    /// A backup, which is then restored.
    #[serde(rename = "snapshot")]
    Snapshot,
}

impl StoreFile {
    names!(Data = "vault.db", Log = "raft.db", Snapshot = "snapshot");
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Damage {
    #[default]
    FlipBit,
    Truncate,
}

impl Damage {
    names!(FlipBit = "flip-bit", Truncate = "truncate");
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Repair {
    /// The node is removed from Raft, wiped, and joins again.
    #[default]
    Rejoin,
    Never,
}

impl Repair {
    names!(Rejoin = "rejoin", Never = "never");
}

impl fmt::Display for Corruption {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.damage, self.file) {
            (Damage::FlipBit, StoreFile::Snapshot) => f.write_str("a flipped bit in a snapshot"),
            (Damage::FlipBit, file) => write!(f, "a flipped bit in {}", file.name()),
            (Damage::Truncate, file) => write!(f, "a truncated {}", file.name()),
        }
    }
}
