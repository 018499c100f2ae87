//! Makes a chosen node the leader.
//!
//! The API cannot name a successor. A leader that steps down hands over to the follower with the longest log,
//! or to the first of several. So the rivals are paused for a moment, and miss a write.

use super::FaultContext;
use super::lose_nodes::leader_among;
use serde_json::json;
use std::time::Duration;
use vaultquake_client::{Client, ClientError};
use vaultquake_cluster::backend::{ClusterError, Node, Signal};
use vaultquake_cluster::machine::poll_until;
use vaultquake_cluster::tasks::join_all;
use vaultquake_model::error::Result;
use vaultquake_model::{NodeId, bail};

const ATTEMPTS: usize = 6;
const HANDS_OVER_WITHIN: Duration = Duration::from_secs(3);

pub(super) async fn leader(context: &FaultContext) -> Result<&Node> {
    Ok(leader_among(context, &context.running_nodes()).await?)
}

pub(super) async fn is_leader(node: &Client) -> Result<bool, ClientError> {
    Ok(node.get("sys/leader").await?.body["is_self"] == true)
}

/// Returns when one of `wanted` leads.
pub(super) async fn transfer(context: &FaultContext, wanted: &[NodeId]) -> Result<()> {
    let nodes = context.view.running_voters();
    let mut attempts = 0;
    let mut last = Ok(());
    loop {
        let leader = &leader(context).await?.id;
        if wanted.contains(leader) {
            return Ok(());
        }
        if attempts == ATTEMPTS {
            last?;
            let help = if nodes.len() > 3 {
                "; with more than three voters, some rival must stay for the quorum, and the one that joined first wins, so remove the rivals first"
            } else {
                ""
            };
            bail!("{leader} leads instead, after {ATTEMPTS} step-downs{help}");
        }
        attempts += 1;
        let mut paused = Vec::new();
        let minority = (nodes.len() - 1) / 2;
        for rival in nodes.iter().filter(|node| *node != leader && !wanted.contains(node)).take(minority) {
            // A pause that reports a failure may still have taken effect.
            let signalled = context.cluster.signal(rival, Signal::Pause).await;
            if !matches!(signalled, Err(ClusterError::NotApplicable(_))) {
                paused.push(rival);
            }
        }
        last = step_down(context, leader).await;
        for resumed in
            join_all(paused.iter().map(|rival| context.cluster.signal(rival, Signal::Resume))).await
        {
            resumed?;
        }
    }
}

async fn step_down(context: &FaultContext, leader: &NodeId) -> Result<()> {
    let client = context.operator(leader)?;
    // An entry of the log that changes nothing.
    client.delete("cubbyhole/vaultquake-step-down").await?;
    client.post("sys/step-down", json!({})).await?;
    poll_until(HANDS_OVER_WITHIN, || context.leader_id().is_some_and(|now| now != leader)).await;
    Ok(())
}
