//! What a scenario says of the shape of its cluster: who votes, and where the clients are.

use crate::{NodeId, Scenario, describe_nodes};

impl Scenario {
    pub fn non_voters(&self) -> &[NodeId] {
        &self.deployment.membership.non_voters
    }

    /// Whether the node counts for the quorum, and may lead.
    pub fn votes(&self, node: &NodeId) -> bool {
        !self.non_voters().contains(node)
    }

    /// Of the nodes that form the cluster.
    pub fn voter_count(&self) -> u8 {
        self.blueprint.nodes.saturating_sub(self.non_voters().len() as u8)
    }

    /// Such as `3 nodes`, or `3 voters and 2 non-voters`.
    pub fn describe_nodes(&self) -> String {
        describe_nodes(self.blueprint.nodes, self.non_voters().len() as u8)
    }

    /// The site from which a line of the load is sent. `None` if the cluster has no sites.
    pub fn site_of_load(&self, load: usize) -> Option<&str> {
        let sites = self.deployment.sites.as_ref()?;
        let own_site = self.load.get(load).and_then(|load| load.options.from.as_deref());
        Some(own_site.unwrap_or(&sites.clients))
    }

    pub fn has_clients_in_several_sites(&self) -> bool {
        self.load.iter().any(|load| load.options.from.is_some())
    }
}
