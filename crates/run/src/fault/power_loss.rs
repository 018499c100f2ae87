//! `power-loss` and `fail-disk`. Both cut a file system off from its device: the first after the server was killed, the second
//! while it runs.

use super::per_node::NodeFault;
use super::{Applied, FaultContext, FaultError};
use std::sync::Arc;
use vaultquake_cluster::backend::{Ability, Signal};
use vaultquake_cluster::machine::{MountedDisk, blocking, cut_power};
use vaultquake_model::error::Context;
use vaultquake_model::{Disk, NodeId};

/// A backend that can fill a node's disk gives it disks of its own.
const NEEDS: &[Ability] = &[Ability::FillDisk, Ability::Kill, Ability::Start, Ability::Unseal];

pub struct PowerLoss;

impl NodeFault for PowerLoss {
    fn needs(&self) -> &'static [Ability] {
        NEEDS
    }

    async fn inject(&self, context: &FaultContext, node: &NodeId) -> Result<Applied, FaultError> {
        let disks = [disk(context, node, Disk::Data)?, disk(context, node, Disk::Audit)?];
        let (killed, lost) = cut_power(&disks, context.signal(node, Signal::Kill)).await?;
        Ok(Applied { evidence: format!("{}; {lost}", killed.evidence), ..killed })
    }

    async fn heal(&self, context: &FaultContext, node: &NodeId) -> Result<String, FaultError> {
        remount(context, node, &Disk::ALL).await?;
        context.start_and_unseal(node).await
    }
}

pub struct FailDisk;

impl NodeFault for FailDisk {
    fn needs(&self) -> &'static [Ability] {
        NEEDS
    }

    async fn inject(&self, context: &FaultContext, node: &NodeId) -> Result<Applied, FaultError> {
        if let Some(ended) = context.cluster.ended(node).await {
            return Err(FaultError::NotApplicable(format!("{node} is already down: {ended}")));
        }
        let (disk, at_ms) = (disk(context, node, Disk::Data)?, context.journal.now_ms());
        let error = blocking(move || disk.fail()).await.context("cannot make the disk fail")?;
        Ok(Applied { at_ms, evidence: format!("a test write to the data disk of {node} fails: {error}") })
    }

    async fn heal(&self, context: &FaultContext, node: &NodeId) -> Result<String, FaultError> {
        // Its open files stay on the failed file system, so the server has to start again.
        let ended = match context.signal(node, Signal::Kill).await {
            Ok(_) => "it still ran, and was killed".to_owned(),
            Err(FaultError::NotApplicable(why)) => why,
            Err(error) => return Err(error),
        };
        remount(context, node, &[Disk::Data]).await?;
        Ok(format!("{ended}; its disk is mounted again; {}", context.start_and_unseal(node).await?))
    }
}

fn disk(context: &FaultContext, node: &NodeId, disk: Disk) -> Result<Arc<MountedDisk>, FaultError> {
    let none = || FaultError::NotApplicable(format!("{node} has no disk of its own"));
    context.cluster.disk(node, disk).ok_or_else(none)
}

/// A server is never started without its disks, or our failure to mount them would look like its own.
async fn remount(context: &FaultContext, node: &NodeId, kinds: &[Disk]) -> Result<(), FaultError> {
    for kind in kinds {
        let disk = disk(context, node, *kind)?;
        blocking(move || disk.recover()).await.context("cannot mount the disk again")?;
    }
    Ok(())
}
