//! Replaces nodes as an operator does: stop, remove from Raft, wipe, join. Under an intact leader that
//! repairs a node. Under a damaged one it shows whether the damage spreads.

use super::injection::Injection;
use crate::fault::leadership::{is_leader, transfer};
use crate::fault::lose_nodes::{leader_among, remove_peer, replace};
use crate::fault::{FaultContext, FaultError};
use std::time::Instant;
use vaultquake_cluster::backend::Signal;
use vaultquake_model::error::{Context, Result};
use vaultquake_model::{DamageEvent, NodeId, StoreFile, bail};

pub(super) async fn repair(
    context: &FaultContext,
    injection: &Injection,
    damaged: &[NodeId],
) -> Result<String> {
    // A single node hands over as it stops. Of two, the other one could take over.
    if damaged.len() > 1 {
        let intact: Vec<_> =
            context.view.running().into_iter().filter(|node| !damaged.contains(node)).collect();
        transfer(context, &intact).await.context("no intact node leads")?;
    }
    let mut evidence = Vec::new();
    // The last one may have failed to join, and the quorum needs it.
    for node in damaged.iter().rev() {
        let began = Instant::now();
        let rejoined = rejoin(context, injection, node).await?;
        evidence.push(rejoined.inspect_err(|error| {
            injection.record(node, DamageEvent::RepairFailed { error: error.to_string() })
        })?);
        let is_intact = injection.secret.is_intact_on(context, node).await?;
        let took_ms = began.elapsed().as_secs_f64() * 1e3;
        injection.record(node, DamageEvent::Repaired { is_intact, took_ms });
        if !is_intact {
            bail!("{node} has joined again, but lacks the intact test secret");
        }
    }
    Ok(evidence.join("; "))
}

/// Replaces an intact follower while the damaged node leads. An intact secret counts only if it came from the
/// damaged file.
pub(super) async fn replicate(
    context: &FaultContext,
    injection: &Injection,
    follower: &NodeId,
) -> Result<DamageEvent> {
    let Injection { node, secret, corruption, .. } = injection;
    rejoin(context, injection, follower).await??;
    if !secret.is_intact_on(context, follower).await? {
        return Ok(DamageEvent::Replicated { is_intact: false });
    }
    if !is_leader(&context.client(node)?).await? {
        bail!("{node} stopped leading while {follower} joined");
    }
    match (corruption.file, secret.in_log(context, follower).await?) {
        (StoreFile::Data, Some(_)) => bail!(
            "{follower} got the secret from the log; to have a snapshot sent, add \
             `server: {{ trailing_logs: 100 }}` and make 200 writes before the heal"
        ),
        (StoreFile::Log, None) => {
            bail!("{follower} got a snapshot, because the log no longer reaches back to the start")
        }
        _ => Ok(DamageEvent::Replicated { is_intact: true }),
    }
}

/// The inner error is the cluster's, and the outer one is that of this machine.
async fn rejoin(
    context: &FaultContext,
    injection: &Injection,
    id: &NodeId,
) -> Result<Result<String, FaultError>> {
    let node = context.node(id)?;
    // A damaged server may have ended already, or may have had to be killed.
    if let Err(error) = context.cluster.signal(id, Signal::Stop).await
        && context.cluster.ended(id).await.is_none()
    {
        return Err(error.into());
    }
    let others: Vec<_> = context.running_nodes().into_iter().filter(|other| other.id != *id).collect();
    let leader = leader_among(context, &others).await?;
    let operator = context.operator(&leader.id)?;
    let removed = match remove_peer(&operator, id).await {
        Ok(removed) => removed,
        refused => return Ok(refused),
    };
    context.store(id)?.wipe().await.explain(|error| format!("cannot wipe the store of {id}: {error}"))?;
    injection.record(id, DamageEvent::Wiped);
    context.start(id).await?;
    Ok(replace(context, node, leader, &operator).await.map(|joined| format!("{removed}; {joined}")))
}
