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
    /// The keys of a step that only some kinds accept.
    pub options: &'static [&'static str],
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
