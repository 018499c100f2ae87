//! What the readers note for an upgrade.

use crate::intake::SourceLocation;

/// A field that its platform does not change in place.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ImmutableField {
    /// With its name in the `spec`.
    OfStatefulSet(&'static str),
    NameOfGroup,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HazardScope {
    NewNodes,
    WayBack,
    /// The rollback too, but a copy with a substitute for the seal cannot show it.
    Seal,
    /// What the cluster holds, which a snapshot shows for certain.
    Data,
}

#[derive(Clone, Debug)]
pub struct UpgradeHazard {
    /// The name by which `--accept` knows it.
    pub name: &'static str,
    pub is_certain: bool,
    pub scope: HazardScope,
    pub what: &'static str,
    pub advice: &'static str,
    pub location: SourceLocation,
}
