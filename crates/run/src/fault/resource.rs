//! Faults that limit a node's resources: disk space, disk writes, processor time, memory, or its network.
//!
//! The server's reaction is part of the evidence: it may reject requests, continue, or exit. A server that
//! has exited is started again when the limit is removed.

use super::per_node::NodeFault;
use super::{Applied, EVERY, FaultContext, FaultError};
use std::time::Duration;
use vaultquake_client::{ClientError, wait_until};
use vaultquake_cluster::backend::Ability;
use vaultquake_model::{Disk, NodeId, ResourceFault};

pub struct LimitResource(pub ResourceFault);

/// The last page of a full audit file still has room for a few entries.
const REFUSES_WITHIN: Duration = Duration::from_secs(10);
/// A server that exits does so at its next write, or when it next needs memory.
const ENDS_WITHIN: Duration = Duration::from_secs(5);
/// Each look at a container costs processor time, which the nodes need.
const LOOK_EVERY: Duration = Duration::from_millis(50);
/// Half of the largest request that servers accept by default.
const LARGE_REQUEST_BYTES: usize = 16 << 20;
const LARGE_REQUEST_EVERY: Duration = Duration::from_millis(500);

impl NodeFault for LimitResource {
    fn needs(&self) -> &'static [Ability] {
        match self.0 {
            ResourceFault::FullDisk(Disk::Audit) => &[Ability::FillDisk],
            ResourceFault::FullDisk(Disk::Data) => &[Ability::FillDisk, Ability::Start, Ability::Unseal],
            ResourceFault::SlowDisk { .. } => &[Ability::SlowDisk],
            ResourceFault::Cpu { .. } => &[Ability::LimitCpu],
            ResourceFault::Memory { .. } => &[Ability::LimitMemory, Ability::Start, Ability::Unseal],
            ResourceFault::NoNetwork => &[Ability::Disconnect],
            ResourceFault::SlowAnswers { .. } => &[Ability::DisturbKms],
            ResourceFault::Clock { .. } => &[Ability::ShiftClock],
        }
    }

    async fn inject(&self, context: &FaultContext, node: &NodeId) -> Result<Applied, FaultError> {
        let took = context.cluster.strain(node, &self.0).await?;
        let mut applied = context.applied(took);
        match self.0 {
            ResourceFault::FullDisk(Disk::Audit) => {
                let refused = refuses(context, node).await?;
                applied.at_ms = context.journal.now_ms();
                applied.evidence += &format!("; {refused}");
            }
            ResourceFault::FullDisk(Disk::Data) => {
                let ended =
                    ends(context, node).await.unwrap_or_else(|| "its process is still running".to_owned());
                applied.evidence += &format!("; {ended}");
            }
            ResourceFault::Memory { .. } => {
                let lives = || {
                    FaultError::Failed(format!(
                        "{}: the node keeps running with this limit",
                        applied.evidence
                    ))
                };
                let ended = runs_out_of_memory(context, node).await?.ok_or_else(lives)?;
                applied.evidence += &format!("; {ended}");
            }
            ResourceFault::SlowDisk { .. }
            | ResourceFault::Cpu { .. }
            | ResourceFault::NoNetwork
            | ResourceFault::SlowAnswers { .. }
            | ResourceFault::Clock { .. } => {}
        }
        Ok(applied)
    }

    async fn heal(&self, context: &FaultContext, node: &NodeId) -> Result<String, FaultError> {
        let relieved = context.cluster.relieve(node, &self.0).await?;
        if let Some(ended) = context.cluster.ended(node).await {
            let started = context.start_and_unseal(node).await?;
            return Ok(format!("{relieved}; {ended}; {started}"));
        }
        Ok(format!("{relieved}; {}", context.serves_again(node).await?))
    }
}

/// Sends requests that must be audited until the node rejects one.
async fn refuses(context: &FaultContext, node: &NodeId) -> Result<String, FaultError> {
    let client = context.operator(node)?;
    let what = format!("{node} rejects requests that it cannot audit");
    let refused = wait_until(&what, REFUSES_WITHIN, EVERY, || async {
        match client.get("auth/token/lookup-self").await {
            Ok(_) => Err("it still answers".to_owned()),
            Err(ClientError::Refused { status, .. }) if status >= 500 => Ok(status),
            Err(error) => Err(error.to_string()),
        }
    });
    Ok(format!("a request that must be audited is rejected with status {}", refused.await?))
}

/// A node under steady load may never need more memory than it has. So it gets large requests, which change
/// nothing, until it ends.
async fn runs_out_of_memory(context: &FaultContext, node: &NodeId) -> Result<Option<String>, FaultError> {
    let client = context.operator(node)?;
    let large_requests = async {
        loop {
            tokio::time::sleep(LARGE_REQUEST_EVERY).await;
            // Neither a response nor an error says whether the node has ended.
            let _ = client.post_bytes("sys/tools/hash", vec![b' '; LARGE_REQUEST_BYTES]).await;
        }
    };
    tokio::select! {
        ended = ends(context, node) => Ok(ended),
        never = large_requests => never,
    }
}

/// How the node's process ended, if it did.
async fn ends(context: &FaultContext, node: &NodeId) -> Option<String> {
    let what = format!("{node} ends");
    let ended = wait_until(&what, ENDS_WITHIN, LOOK_EVERY, || async {
        context.cluster.ended(node).await.ok_or_else(|| "it goes on".to_owned())
    });
    ended.await.ok()
}
