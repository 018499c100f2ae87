//! What a scenario replaces in its blueprint: the number of nodes, and objectives.

use crate::Objective;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// What the blueprint says where the scenario says something else. `Scenario::blueprint` has the scenario's
/// values.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Replaced {
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub nodes: Option<u8>,
    /// The ids of the scenario's own objectives, each with the objective that it replaces. `None` if the
    /// blueprint has none with this id.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub objectives: BTreeMap<String, Option<Objective>>,
}

impl Replaced {
    pub fn is_nothing(&self) -> bool {
        *self == Self::default()
    }
}
