//! What a scenario replaces in its blueprint: the number of nodes, and objectives.

use crate::{Blueprint, Objective, Scenario};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// What the blueprint says where the scenario says something else. [`Scenario::blueprint`] has the scenario's values.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Replaced {
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub nodes: Option<u8>,
    /// The ids of the scenario's own objectives, each with the objective that it replaces. `None` if the blueprint has
    /// none with this id.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub objectives: BTreeMap<String, Option<Objective>>,
}

impl Replaced {
    pub fn is_nothing(&self) -> bool {
        *self == Self::default()
    }
}

impl Scenario {
    /// The blueprint with its own number of nodes and its own objectives.
    pub fn documented_blueprint(&self) -> Blueprint {
        let documented = |objective: &Objective| match self.replaced.objectives.get(&objective.id) {
            Some(documented) => documented.clone(),
            None => Some(objective.clone()),
        };
        Blueprint {
            nodes: self.replaced.nodes.unwrap_or(self.blueprint.nodes),
            objectives: self.blueprint.objectives.iter().filter_map(documented).collect(),
            ..self.blueprint.clone()
        }
    }

    /// Gives the blueprint its own number of nodes back. A scenario cannot change a cluster that already exists.
    pub fn keep_documented_nodes(&mut self) {
        if let Some(nodes) = self.replaced.nodes.take() {
            self.blueprint.nodes = nodes;
        }
    }
}
