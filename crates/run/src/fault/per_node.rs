//! Faults that are done to each node separately, to all of them at the same moment.

use super::{Applied, FaultContext, FaultError, Injected, JointFault, NOTHING_TO_HEAL};
use vaultquake_cluster::backend::Ability;
use vaultquake_cluster::tasks::join_all;
use vaultquake_model::NodeId;

/// A fault of a single node, independent of the other nodes.
pub trait NodeFault: Send + Sync {
    fn needs(&self) -> &'static [Ability];

    fn inject(
        &self,
        context: &FaultContext,
        node: &NodeId,
    ) -> impl Future<Output = Result<Applied, FaultError>> + Send;

    /// When the fault began, given the times at which it took effect on its nodes. By default this is the
    /// first time, because effects are possible from then on.
    fn counts_from(&self, moments_ms: &[f64]) -> f64 {
        moments_ms.iter().copied().fold(f64::MAX, f64::min)
    }

    /// Never called for one-shot faults, which have nothing to heal.
    fn heal(
        &self,
        _context: &FaultContext,
        _node: &NodeId,
    ) -> impl Future<Output = Result<String, FaultError>> + Send {
        std::future::ready(Err(FaultError::NotApplicable(NOTHING_TO_HEAL.into())))
    }
}

pub struct PerNode<F>(pub F);

impl<F: NodeFault> JointFault for PerNode<F> {
    fn needs(&self) -> Vec<Ability> {
        self.0.needs().to_vec()
    }

    async fn inject(&self, context: &FaultContext, _id: &str, nodes: &[NodeId]) -> Injected {
        let done = join_all(nodes.iter().map(|node| self.0.inject(context, node))).await;
        let mut hit = Vec::new();
        let mut evidence = Vec::new();
        let mut error = Vec::new();
        let mut moments_ms = Vec::new();
        for (node, result) in nodes.iter().zip(done) {
            match result {
                Ok(applied) => {
                    hit.push(node.clone());
                    moments_ms.push(applied.at_ms);
                    evidence.push(applied.evidence);
                }
                Err(FaultError::NotApplicable(reason)) => error.push(reason),
                Err(FaultError::Failed(reason)) => {
                    // The fault may have partly taken effect, so this node is healed with the others.
                    hit.push(node.clone());
                    error.push(reason);
                }
            }
        }
        let applied = if error.is_empty() {
            Ok(Applied { at_ms: self.0.counts_from(&moments_ms), evidence: evidence.join("; ") })
        } else {
            Err(error.join("; "))
        };
        Injected { hit, applied }
    }

    async fn heal(&self, context: &FaultContext, _id: &str, nodes: &[NodeId]) -> Result<String, FaultError> {
        let healed = join_all(nodes.iter().map(|node| self.0.heal(context, node))).await;
        let mut evidence = Vec::new();
        let mut errors = Vec::new();
        for (node, result) in nodes.iter().zip(healed) {
            match result {
                Ok(text) => evidence.push(format!("{node}: {text}")),
                Err(error) => errors.push(format!("{node}: {error}")),
            }
        }
        if errors.is_empty() { Ok(evidence.join("; ")) } else { Err(FaultError::Failed(errors.join("; "))) }
    }
}
