//! `power-loss`, `fail-disk` and `hang-disk`. All cut a file system off from its device: the first after the
//! server was killed, the others while it runs.

use super::per_node::{NodeFault, PerNode};
use super::{Applied, FaultContext, FaultError, Injected, JointFault, symptoms};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;
use vaultquake_cluster::backend::{Ability, Signal};
use vaultquake_cluster::machine::{FrozenDisk, MountedDisk, blocking, cut_power};
use vaultquake_model::error::{Context, Error};
use vaultquake_model::{DamageEvent, DamageProbe, Disk, NodeId};

/// A backend that can fill a node's disk gives it disks of its own.
const NEEDS: &[Ability] = &[Ability::FillDisk, Ability::Kill, Ability::Start, Ability::Unseal];
/// Waiting for a leader would make the fault last longer than the scenario says.
const OBSERVED_WITHIN: Duration = Duration::from_secs(2);

pub struct PowerLoss;

impl NodeFault for PowerLoss {
    fn needs(&self) -> &'static [Ability] {
        NEEDS
    }

    async fn inject(&self, context: &FaultContext, node: &NodeId) -> Result<Applied, FaultError> {
        let killed = context.signal(node, Signal::Kill);
        let disks = failing_disks(context, node);
        let host = context.cluster.host(node);
        if disks.is_empty() && host.is_none() {
            return Err(FaultError::NotApplicable(format!("{node} has no disk of its own")));
        }
        let (mut applied, lost) = cut_power(&disks, killed).await?;
        if !disks.is_empty() {
            applied.evidence += &format!("; {lost}");
        }
        let emptied = host.map_or(Ok(Vec::new()), |host| host.files.lose_memory());
        for folder in emptied.context("cannot empty its memory")? {
            applied.evidence +=
                &format!("; {} is not kept when a host restarts, and is empty", folder.display());
        }
        Ok(applied)
    }

    async fn heal(&self, context: &FaultContext, node: &NodeId) -> Result<String, FaultError> {
        remount(context, node).await?;
        context.start_and_unseal(node).await
    }
}

/// Also records what an operator sees of the failing disks, just before their heal.
#[derive(Default)]
pub struct FailDisk {
    /// The nodes whose disks have failed, with the lengths that their logs had before.
    failed: OnceLock<Vec<(NodeId, u64)>>,
}

impl JointFault for FailDisk {
    fn needs(&self) -> Vec<Ability> {
        NEEDS.to_vec()
    }

    async fn inject(&self, context: &FaultContext, id: &str, nodes: &[NodeId]) -> Injected {
        let logs = nodes.iter().map(|node| (node.clone(), symptoms::log_length(context, node))).collect();
        let injected = PerNode(DiskErrors).inject(context, id, nodes).await;
        if injected.applied.is_ok() {
            for (node, _) in self.failed.get_or_init(|| logs) {
                symptoms::record(&context.journal, id, node, DamageEvent::DiskFailed);
            }
        }
        injected
    }

    async fn heal(&self, context: &FaultContext, id: &str, nodes: &[NodeId]) -> Result<String, FaultError> {
        for (node, log_start) in self.failed.get().into_iter().flatten() {
            let observing = symptoms::observe(context, node, *log_start, Duration::ZERO);
            let observed = tokio::time::timeout(OBSERVED_WITHIN, observing)
                .await
                .context("no leader reported its health");
            let skipped =
                |error: Error| DamageEvent::Skipped { probe: DamageProbe::Monitoring, reason: error.into() };
            symptoms::record(&context.journal, id, node, observed.flatten().unwrap_or_else(skipped));
        }
        PerNode(DiskErrors).heal(context, id, nodes).await
    }
}

struct DiskErrors;

impl NodeFault for DiskErrors {
    fn needs(&self) -> &'static [Ability] {
        NEEDS
    }

    async fn inject(&self, context: &FaultContext, node: &NodeId) -> Result<Applied, FaultError> {
        if let Some(ended) = context.cluster.ended(node).await {
            return Err(FaultError::NotApplicable(format!("{node} is already down: {ended}")));
        }
        let disk = disk(context, node, Disk::Data)?;
        let at_ms = context.journal.now_ms();
        let error = blocking(move || disk.fail()).await.context("cannot make the disk fail")?;
        Ok(Applied { at_ms, evidence: format!("a test write to the data disk of {node} fails: {error}") })
    }

    async fn heal(&self, context: &FaultContext, node: &NodeId) -> Result<String, FaultError> {
        // Its open files stay on the failed file system, so the server has to start again.
        let ended = match context.signal(node, Signal::Kill).await {
            Ok(_) => "it still ran, and was killed".to_owned(),
            Err(FaultError::NotApplicable(reason)) => reason,
            Err(error) => return Err(error),
        };
        remount(context, node).await?;
        Ok(format!("{ended}; its disk is mounted again; {}", context.start_and_unseal(node).await?))
    }
}

#[derive(Default)]
pub struct HangDisk {
    frozen: Mutex<BTreeMap<NodeId, FrozenDisk>>,
}

impl NodeFault for HangDisk {
    fn needs(&self) -> &'static [Ability] {
        &[Ability::FillDisk]
    }

    async fn inject(&self, context: &FaultContext, node: &NodeId) -> Result<Applied, FaultError> {
        let disk = disk(context, node, Disk::Data)?;
        let frozen = blocking(move || disk.freeze()).await.context("cannot make the disk hang")?;
        let at_ms = context.journal.ms_of(frozen.since);
        self.frozen.lock().unwrap().insert(node.clone(), frozen);
        Ok(Applied { at_ms, evidence: format!("a test write to the data disk of {node} does not return") })
    }

    async fn heal(&self, context: &FaultContext, node: &NodeId) -> Result<String, FaultError> {
        let frozen = self
            .frozen
            .lock()
            .unwrap()
            .remove(node)
            .ok_or_else(|| FaultError::NotApplicable("its disk does not hang".into()))?;
        blocking(move || frozen.thaw()).await.context("the disk still hangs")?;
        Ok(format!("the test write has returned; {}", context.serves_again(node).await?))
    }
}

fn disk(context: &FaultContext, node: &NodeId, disk: Disk) -> Result<Arc<MountedDisk>, FaultError> {
    let none = || FaultError::NotApplicable(format!("{node} has no disk of its own"));
    context.cluster.disk(node, disk).ok_or_else(none)
}

/// A node on a host has none if Vaultquake is not root.
fn failing_disks(context: &FaultContext, node: &NodeId) -> Vec<Arc<MountedDisk>> {
    Disk::ALL
        .into_iter()
        .filter_map(|kind| context.cluster.disk(node, kind))
        .filter(|disk| disk.can_fail())
        .collect()
}

/// A server is never started without its disks, or our failure to mount them would look like its own.
async fn remount(context: &FaultContext, node: &NodeId) -> Result<(), FaultError> {
    for disk in failing_disks(context, node) {
        blocking(move || disk.recover()).await.context("cannot mount the disk again")?;
    }
    Ok(())
}
