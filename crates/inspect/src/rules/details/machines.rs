//! What takes machines away, and what becomes of their stores and their votes.

use crate::rules::{Located, SourceLocation};
use vaultquake_model::Span;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Membership {
    /// A scaling group whose new machines have new names and empty stores.
    pub group: Option<Located<Replacing>>,
    /// Where autopilot is configured.
    pub autopilot: Option<SourceLocation>,
    pub min_quorum: Option<u8>,
    /// The time after which autopilot removes a silent voter, if it does.
    pub cleans_up_after: Option<Span>,
    pub cleans_up_between_replacements: bool,
    pub cleans_up_during_maintenance: bool,
    /// Whether a program that was not followed may remove dead voters.
    pub may_remove_voters: bool,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Replacing {
    FailedMachines,
    /// Whenever their template changes.
    AllMachines,
}

/// A health check by which a group replaces its machines, and that a sound node fails.
#[derive(Clone, Debug, PartialEq)]
pub struct GroupCheck {
    pub store: StoreFate,
    pub is_on_aws: bool,
    pub locations: Vec<SourceLocation>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum NodeState {
    Standby,
    Sealed,
    WithoutLeader,
}

/// What becomes of a store when its machine is replaced.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum StoreFate {
    Kept,
    LeftOnOldDisk,
    Deleted,
}

/// One change that takes at least half of the machines away.
#[derive(Clone, Debug, PartialEq)]
pub struct MassReplacement {
    pub by: Replacer,
    /// The argument through which it happens.
    pub argument: &'static str,
    pub machines: u32,
    pub store: StoreFate,
    pub location: SourceLocation,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Replacer {
    /// Terraform replaces single machines when this argument changes.
    Terraform {
        changed: &'static str,
        lifts_protection: bool,
    },
    Group,
    AutomaticUpgrade,
    Reimaging,
}
