//! `join` and `remove-peer`, and nodes that stay down for good. Nothing here is healed.

use super::lose_nodes::{ca_text, leader_among, remove_peer};
use super::per_node::NodeFault;
use super::{Applied, FaultContext, FaultError};
use crate::observe::forwards;
use vaultquake_cluster::backend::{Ability, Node, Presence};
use vaultquake_cluster::bootstrap::join_within;
use vaultquake_model::{Event, NodeId, UpgradeSide};

/// With the version that the node gets.
pub struct Join(pub Option<UpgradeSide>);
pub struct RemovePeer;

impl NodeFault for Join {
    fn needs(&self) -> &'static [Ability] {
        &[Ability::Start, Ability::Unseal, Ability::Operate]
    }

    async fn inject(&self, context: &FaultContext, id: &NodeId) -> Result<Applied, FaultError> {
        let index = context.index(id)?;
        let journal = &context.journal;
        let keys = context.keys();
        if context.view.presence(index) != Presence::Spare {
            return Err(FaultError::NotApplicable(format!("{id} is no new node")));
        }
        if let Some(side) = self.0 {
            context.cluster.replace(id, side).await?;
            context.installed(id, side);
        }
        let started = context.start(id).await?;
        if let Some(side) = self.0 {
            context.confirm_version(id, side).await?;
            context.wait_for_key_holders().await;
        }
        context.view.set_presence(index, Presence::Joining);
        let leader = leader_among(context, &context.running_nodes()).await?;
        let operator = context.operator(&leader.id)?;
        let node = &context.cluster.nodes()[index];
        let ca = ca_text(context)?;
        let joining = async {
            Ok(join_within(node, &leader.endpoint.url, ca.as_deref(), &keys, &operator, context.back_within)
                .await?)
        };
        let (_, requested_at, voter) = match self.0 {
            Some(_) => context.or_record_not_back(id, joining).await?,
            None => joining.await?,
        };
        let requested_ms = journal.ms_of(requested_at);
        let voter_ms = journal.ms_of(voter);
        journal.write(Event::NodeJoined { node: id.clone(), requested_ms, voter_ms });
        let serves = context.serves_again(id).await?;
        if forwards(&context.operator(id)?).await {
            journal.write(Event::StandbysForward { nodes: vec![id.clone()] });
        }
        context.view.set_presence(index, Presence::Running);
        let took_ms = voter_ms - requested_ms;
        let evidence =
            format!("{id}: {started}; a voter {took_ms:.0} ms after its request to join; {serves}");
        Ok(Applied { at_ms: journal.now_ms(), evidence })
    }
}

impl NodeFault for RemovePeer {
    fn needs(&self) -> &'static [Ability] {
        &[Ability::Operate]
    }

    async fn inject(&self, context: &FaultContext, id: &NodeId) -> Result<Applied, FaultError> {
        let index = context.index(id)?;
        if !matches!(context.view.presence(index), Presence::Dead | Presence::Removed) {
            return Err(FaultError::NotApplicable(format!("{id} is not dead")));
        }
        let leader = leader_among(context, &context.running_nodes()).await?;
        let operator = context.operator(&leader.id)?;
        let evidence = remove_peer(&operator, id).await?;
        context.view.set_presence(index, Presence::Removed);
        Ok(Applied { at_ms: context.journal.now_ms(), evidence })
    }
}

impl FaultContext {
    /// The nodes that have joined and are not down for good.
    pub(crate) fn running_nodes(&self) -> Vec<&Node> {
        self.view.those(Presence::Running, self.cluster.nodes()).collect()
    }

    /// Records that nobody will start these nodes again.
    pub(crate) fn leave_down(&self, fault: &str, nodes: &[NodeId]) {
        for index in nodes.iter().filter_map(|node| self.view.index_of(node)) {
            self.view.set_presence(index, Presence::Dead);
        }
        self.journal.write(Event::LeftDown { fault: fault.to_owned() });
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fault::testing::context;
    use vaultquake_client::testing::Scripted;

    #[tokio::test]
    async fn a_running_node_neither_joins_nor_is_removed() {
        let node = Scripted::start(|_, _| None).await;
        let (context, _folder) = context(&[&node], None);
        let n1 = NodeId::new("n1");
        assert!(matches!(Join(None).inject(&context, &n1).await, Err(FaultError::NotApplicable(_))));
        assert!(matches!(RemovePeer.inject(&context, &n1).await, Err(FaultError::NotApplicable(_))));
    }
}
