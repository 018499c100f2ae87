//! Finds an explanation for each failed request, each election and each node that went down.
//!
//! `disturbances` lists what the scenario did to the cluster, with the time and the nodes that each can
//! affect. Whatever falls outside them is unexplained. The checkers `errors-explained` and `cluster-stable`
//! report it, and the policy decides whether an exemption covers it.

mod cluster;
mod disturbances;
mod requests;
#[cfg(test)]
mod tests;

pub(crate) use requests::{ErrorGroup, ErrorSource, LoadAccount};

use super::Facts;
use disturbances::Disturbances;
use vaultquake_model::{Election, NodeDown, ObjectiveId};

pub(crate) struct Explanations {
    /// One for each load, in the order of the scenario.
    pub loads: Vec<LoadAccount>,
    pub elections: Vec<Election>,
    pub nodes_down: Vec<NodeDown>,
}

impl Facts<'_> {
    pub(crate) fn account(&self) -> &Explanations {
        self.account.get_or_init(|| {
            let incidents = self.incidents();
            let mut elections = cluster::elections(self);
            let mut disturbances = Disturbances::new(self, &incidents);
            if are_within_limit(self, &elections) {
                disturbances = disturbances.allowing(&elections);
            }
            for election in &mut elections {
                election.cause = disturbances.cause_of_election(election.t_ms);
            }
            Explanations {
                loads: self.loads.iter().map(|load| requests::account(self, load, &disturbances)).collect(),
                nodes_down: cluster::nodes_down(&incidents, &disturbances),
                elections,
            }
        })
    }
}

/// A scenario that expects a limit for the elections declares that so many may happen.
fn are_within_limit(facts: &Facts, elections: &[Election]) -> bool {
    let scenario = &facts.run.info.scenario;
    let limit = scenario.blueprint.objective(ObjectiveId::Elections);
    limit.is_some_and(|limit| scenario.expects(&limit.id) && limit.target.holds(elections.len() as f64))
}
