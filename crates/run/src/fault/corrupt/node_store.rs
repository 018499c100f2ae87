//! Damages the test secret in a file of a node, and starts the node on it.

use super::injection::Injection;
use crate::fault::{Applied, FaultContext, FaultError};
use crate::store;
use std::fs::File;
use std::io::ErrorKind;
use vaultquake_cluster::backend::{ClusterError, Signal};
use vaultquake_cluster::bootstrap::unseal;
use vaultquake_model::error::{Context, Result};
use vaultquake_model::{Damage, DamageEvent, NodeId, Role, StoreFile, bail};

pub(super) async fn stop_and_damage(context: &FaultContext, injection: &Injection) -> Result<Applied> {
    let Injection { node, secret, corruption, .. } = injection;
    if !secret.is_intact_on(context, node).await? {
        bail!("{node} has not stored the test secret as the leader has");
    }
    let at_ms = context.signal(node, Signal::Stop).await?.at_ms;
    let folder = context.store(node)?.data;
    let is_log = corruption.file == StoreFile::Log;
    let path = folder.join(if is_log { store::LOG_FILE } else { store::DATA_FILE });
    let find = || {
        if is_log {
            store::find_in_log(&folder, &secret.storage_key, secret.indexes)
        } else {
            store::find_in_data(&folder, &secret.storage_key, 0)
        }
    };
    let shown_path = path.display().to_string();
    let intact = find()
        .context(&shown_path)?
        .ok_or("the test secret is no longer in the log; raise `trailing_logs`")?;
    let file = File::options().read(true).write(true).open(&path).context(&shown_path)?;
    let (offset, evidence) = injection
        .damage(&file, intact.offset..intact.offset + intact.value.len() as u64)
        .context(&shown_path)?;
    let (digest, proof) = match (corruption.damage, find()) {
        (Damage::FlipBit, Ok(Some(found))) if found.value != intact.value => {
            (Some(store::digest(&found.value)), "has another value")
        }
        (Damage::Truncate, Err(error)) if error.kind() == ErrorKind::InvalidData => (None, "cannot be read"),
        _ => bail!("{node}: {evidence}, but that has missed the test secret"),
    };
    injection.record(node, DamageEvent::Injected { corruption: *corruption, offset, digest });
    Ok(Applied { at_ms, evidence: format!("{node}: {evidence}, and the test secret in it {proof}") })
}

/// Says what became of the server. It is no error if it exits or does not serve.
pub(super) async fn start(context: &FaultContext, node: &NodeId) -> Result<String> {
    context.may_start(node)?;
    match context.cluster.start(node).await {
        Ok(_) => {}
        Err(ClusterError::Ended { how, .. }) => return Ok(format!("at its next start, {how}")),
        Err(ClusterError::Api(error)) => return Ok(format!("it does not respond after its start: {error}")),
        Err(error) => return Err(error.into()),
    }
    let serving = async {
        unseal(&context.client(node)?, &context.keys(), context.back_within).await?;
        let serves = |role| matches!(role, Role::Active | Role::Standby);
        let seen = context.wait_for_role(node, context.back_within, "active or standby", serves).await?;
        Ok::<_, FaultError>(format!("started and unsealed, {seen}{}", context.catch_up(node).await?))
    };
    Ok(tokio::select! {
        served = serving => served.unwrap_or_else(|error| format!("it does not serve after its start: {error}")),
        exit = context.end_of(node) => format!("after its next start, {}", exit.how),
    })
}
