//! Faults of PostgreSQL or Consul as the storage: its server is gone or hangs, or the way to it is cut or
//! slow. No node's process is touched, and the heal does not help a node to recover.

use super::{Applied, FaultContext, FaultError, Injected, JointFault};
use vaultquake_cluster::backend::{Ability, FaultEvidence, StorageFault};
use vaultquake_model::{Event, FaultKind, Impairment, NodeId, ResourceFault, Step, Target};

const WAY: &str = "TCP proxies";

pub struct DisturbStorage(pub Step);

impl DisturbStorage {
    fn fault(&self, context: &FaultContext, hit: &[NodeId]) -> StorageFault {
        let Step { fault, target, link, strain, .. } = &self.0;
        let impairment = match (link, strain, fault) {
            (Some(link), ..) => link.impairment.clone(),
            (_, Some(ResourceFault::SlowAnswers { delay }), _) => {
                Impairment { delay: *delay, ..Impairment::default() }
            }
            (.., FaultKind::Pause) => return StorageFault::Pause,
            (.., FaultKind::PowerLoss) => return StorageFault::PowerLoss,
            (.., FaultKind::Stop) => return StorageFault::Stop,
            _ => return StorageFault::Kill,
        };
        let nodes = if *target == Target::Storage { context.view.ids() } else { hit };
        StorageFault::Links { nodes: nodes.to_vec(), impairment }
    }

    /// Injects the fault, or heals it.
    async fn set(
        &self,
        context: &FaultContext,
        id: &str,
        hit: &[NodeId],
        disturbed: bool,
    ) -> Result<Applied, FaultError> {
        let none = || FaultError::NotApplicable("Vaultquake has started no storage for this cluster".into());
        let storage = context.cluster.storage().ok_or_else(none)?;
        let fault = self.fault(context, hit);
        let requested_ms = context.journal.now_ms();
        let FaultEvidence { at, evidence } =
            if disturbed { storage.disturb(&fault).await? } else { storage.heal(&fault).await? };
        let at_ms = context.journal.ms_of(at);
        if self.0.link.is_some() {
            let fault = id.to_owned();
            let way = WAY.to_owned();
            let evidence = evidence.clone();
            context
                .journal
                .write_at(at_ms, Event::LinksSet { fault, disturbed, requested_ms, way, evidence });
        }
        Ok(Applied { at_ms, evidence })
    }
}

impl JointFault for DisturbStorage {
    /// A scenario with such a step names its storage, and a backend that cannot start that refuses the
    /// scenario.
    fn needs(&self) -> Vec<Ability> {
        (self.0.fault == FaultKind::PowerLoss).then_some(Ability::FillDisk).into_iter().collect::<Vec<_>>()
    }

    async fn inject(&self, context: &FaultContext, id: &str, nodes: &[NodeId]) -> Injected {
        Injected { hit: nodes.to_vec(), ..Injected::beside_nodes(self.set(context, id, nodes, true).await) }
    }

    async fn heal(&self, context: &FaultContext, id: &str, nodes: &[NodeId]) -> Result<String, FaultError> {
        Ok(self.set(context, id, nodes, false).await?.evidence)
    }
}
