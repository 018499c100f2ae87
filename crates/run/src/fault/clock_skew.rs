//! `clock`: the clock of a node's host runs ahead or behind. Only hosts that are not this machine have a clock of their own.

use super::per_node::NodeFault;
use super::{Applied, FaultContext, FaultError};
use std::time::Duration;
use vaultquake_cluster::backend::{Ability, Hosts};
use vaultquake_model::{NodeId, Span};

pub struct Clock {
    /// Negative if the clock is set back.
    pub by_s: i64,
    pub heal_after: Span,
}

/// The heal may come late. Only then may a host set its clock right by itself.
const SPARE: Duration = Duration::from_secs(90);

impl NodeFault for Clock {
    fn needs(&self) -> &'static [Ability] {
        &[Ability::ShiftClock]
    }

    async fn inject(&self, context: &FaultContext, node: &NodeId) -> Result<Applied, FaultError> {
        let took = hosts(context)?.shift_clock(node, self.by_s, self.heal_after.0 + SPARE).await?;
        Ok(Applied { at_ms: context.journal.ms_of(took.at), evidence: took.evidence })
    }

    async fn heal(&self, context: &FaultContext, node: &NodeId) -> Result<String, FaultError> {
        let took = hosts(context)?.heal_clock(node, self.by_s).await?;
        Ok(format!("{}; {}", took.evidence, context.serves_again(node).await?))
    }
}

fn hosts(context: &FaultContext) -> Result<&dyn Hosts, FaultError> {
    let none = || FaultError::NotApplicable("the nodes share this machine's clock".to_owned());
    context.cluster.hosts().ok_or_else(none)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fault::testing::context;
    use vaultquake_client::testing::Scripted;

    #[tokio::test]
    async fn nodes_on_this_machine_have_no_clock_of_their_own() {
        let node = Scripted::start(|_, _| None).await;
        let (context, _folder) = context(&[&node], None);
        let clock = Clock { by_s: 300, heal_after: Span::from_secs(9) };
        let refused = clock.inject(&context, &NodeId::new("n1")).await;
        assert!(matches!(refused, Err(FaultError::NotApplicable(_))));
    }
}
