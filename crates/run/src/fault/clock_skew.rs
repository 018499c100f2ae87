//! `clock`: a node's wall clock runs ahead or behind. A hook sets the clock of an attached host. A process or
//! a container gets a clock of its own. Either way, the evidence is the time that the node itself reports.

use super::per_node::NodeFault;
use super::{Applied, FaultContext, FaultError};
use std::time::Duration;
use vaultquake_cluster::backend::{Ability, Node, shows_clock};
use vaultquake_model::{NodeId, ResourceFault, Span};

pub struct Clock {
    /// Negative if the clock is set back.
    pub by_s: i64,
    pub heal_after: Span,
}

/// The heal may come late. Only then may a host set its clock right by itself.
const SPARE: Duration = Duration::from_secs(90);
const SHOWN_WITHIN: Duration = Duration::from_secs(10);

impl NodeFault for Clock {
    fn needs(&self) -> &'static [Ability] {
        &[Ability::ShiftClock]
    }

    async fn inject(&self, context: &FaultContext, node: &NodeId) -> Result<Applied, FaultError> {
        let by_s = self.by_s;
        context.view.note_clock_offset(by_s);
        let took = match context.cluster.hosts() {
            Some(hosts) => hosts.shift_clock(node, by_s, self.heal_after.0 + SPARE).await?,
            None => {
                let mut took = context.cluster.strain(node, &ResourceFault::Clock { by_s }).await?;
                took.evidence = reported(context.node(node)?, by_s, SHOWN_WITHIN).await?;
                took
            }
        };
        let mut evidence = took.evidence;
        if by_s >= context.token_ttl.0.as_secs().cast_signed() {
            evidence += &format!(", which is past the TTL of the load's tokens ({})", context.token_ttl);
        }
        Ok(Applied { at_ms: context.journal.ms_of(took.at), evidence })
    }

    /// From this moment on, the judge relies on the offset of every node.
    fn counts_from(&self, moments_ms: &[f64]) -> f64 {
        moments_ms.iter().copied().fold(f64::MIN, f64::max)
    }

    async fn heal(&self, context: &FaultContext, node: &NodeId) -> Result<String, FaultError> {
        let evidence = match context.cluster.hosts() {
            Some(hosts) => hosts.heal_clock(node, self.by_s).await?.evidence,
            None => {
                context.cluster.relieve(node, &ResourceFault::Clock { by_s: self.by_s }).await?;
                reported(context.node(node)?, 0, context.back_within).await?
            }
        };
        Ok(format!("{evidence}; {}", context.serves_again(node).await?))
    }
}

async fn reported(node: &Node, by_s: i64, within: Duration) -> Result<String, FaultError> {
    Ok(format!("sys/health shows that {}", shows_clock(node, by_s, within).await?))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fault::testing::context;
    use vaultquake_client::testing::Scripted;

    #[tokio::test]
    async fn a_node_that_reports_the_right_time_is_no_evidence_of_a_shift() {
        let health = || serde_json::json!({ "server_time_utc": jiff::Timestamp::now().as_second() });
        let node = Scripted::start(move |_, _| Some((200, health()))).await;
        let (context, _folder) = context(&[&node], None);
        let n1 = NodeId::new("n1");
        assert!(reported(context.node(&n1).unwrap(), 0, SHOWN_WITHIN).await.is_ok());
        let error =
            reported(context.node(&n1).unwrap(), 300, Duration::from_secs(1)).await.unwrap_err().to_string();
        assert!(error.contains("300 s ahead"), "{error}");
    }
}
