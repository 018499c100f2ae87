//! What a kind of fault says about itself. Everything that is no behaviour reads it from here.

use super::allowed_targets::AllowedTargets;
use crate::Span;

pub struct Descriptor {
    /// The key in scenario files, and the name in run folders and results. It never changes.
    pub name: &'static str,
    /// For authors of scenarios, in the JSON Schema: what the fault does, and how it is healed.
    pub description: &'static str,
    /// How a scenario uses it. Error messages show this.
    pub example: &'static str,
    /// What it did, to follow the name of its target in reports: `leader n2 killed`.
    pub done: &'static str,
    pub targets: &'static AllowedTargets,
    pub effect: Effect,
    pub end: End,
    /// What no server can keep under this fault.
    pub breaks: &'static [Breakage],
    /// The keys of a step that only some kinds accept.
    pub options: &'static [&'static str],
}

/// What a fault breaks by its nature. It fails only a run that expects the row.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Breakage {
    /// While it is felt, nodes fall behind, and return old data for longer than usual.
    Freshness,
    /// If it leaves no majority, the survivors may lack the newest changes. `lost-only-newest` judges how
    /// many.
    NewestChanges,
    /// Every change after the snapshot is taken back.
    LaterChanges,
    /// What an audit file has not synced is gone.
    UnsyncedAuditEntries,
    /// Its damage need not show until something reads the damaged data.
    Visibility,
}

impl Breakage {
    /// To follow "By its nature it".
    pub fn description(self) -> &'static str {
        match self {
            Self::Freshness => "lets nodes return old data",
            Self::NewestChanges => "loses the newest changes if no majority is left",
            Self::LaterChanges => "takes back the changes after the snapshot",
            Self::UnsyncedAuditEntries => "loses the audit entries that were not synced",
            Self::Visibility => "can go unnoticed",
        }
    }
}

/// What the fault does to the cluster. Judges expect a recovery, an outage or nothing at all.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Effect {
    /// Its nodes end, and the heal starts and unseals them.
    Restarts,
    /// Its nodes stop serving in another way.
    Disturbs,
    /// Its nodes only become slow or refuse requests, so that no other node has to take over.
    Hampers,
    /// It concerns the network and leaves every process alone.
    Links,
    /// It only creates credentials and watches them end.
    Credentials,
    /// It replaces keys or the root token, and the load goes on undisturbed.
    Keys,
    /// The load goes on undisturbed.
    Unnoticed,
    /// It adds a member or removes one, and takes no node down.
    Members,
}

/// How the fault ends.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum End {
    /// There is nothing to heal.
    OneShot,
    /// A scenario must say after which time it is healed.
    Healed,
    /// A scenario says after which time it is healed, or its nodes stay down.
    HealedOrNever,
    /// It is healed after this time, unless a scenario sets another one.
    Itself(Span),
}
