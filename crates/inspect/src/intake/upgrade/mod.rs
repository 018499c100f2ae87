//! What an upgrade needs to know of a deployment beside the findings of the rules.

mod hazards;
mod immutable;
mod version_lines;

pub(crate) use hazards::hazards;

pub use immutable::refused_change;
pub use version_lines::{edits_of_version, version_lines};
