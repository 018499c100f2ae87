//! Names the limits at which evaluation stopped.

use super::clusters::Cluster;
use crate::intake::budget::{Budget, Limit};
use vaultquake_input::InputError;

const WAY_OUT: &str = "name only the files of this cluster, or the rendered files in their place";

/// Every cluster gets the remarks, because the part that was not evaluated may be about any of them.
pub fn add_to(clusters: &mut [Cluster]) {
    for (path, limit) in Budget::take_exceeded() {
        for Cluster { deployed, .. } in &mut *clusters {
            if matches!(limit, Limit::Size(..)) {
                deployed.assumptions.push(format!("{}: {limit}, so it is unknown.", path.display()));
            } else {
                deployed.leave(&path, format!("{limit}; {WAY_OUT}"));
            }
        }
    }
}

/// The limit that may be why no cluster was found.
pub fn refusal() -> Option<InputError> {
    let (path, limit) = Budget::take_exceeded().pop_first()?;
    Some(InputError::new(&path, format!("{limit}; {WAY_OUT}")))
}
