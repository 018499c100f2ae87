//! What an upgrade needs to know of a deployment beside the findings of the rules.

mod hazards;
mod immutable;
mod version_lines;

pub(crate) use hazards::hazards;
pub use hazards::{HazardScope, UpgradeHazard};
pub use immutable::{ImmutableField, refused_change};
pub use version_lines::{edits_of_version, version_lines};
