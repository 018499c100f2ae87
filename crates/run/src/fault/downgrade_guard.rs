//! Nodes are never started with a product that can no longer read their store.
//!
//! OpenBao can read what Vault stored. Once an OpenBao node has led, Vault still opens the store with the
//! same keys and without an error, but finds none of its mounts. From then on Vaultquake never starts Vault
//! on that store: no heal does it, and no step that downgrades a node.

use super::FaultContext;
use vaultquake_cluster::backend::ClusterError;
use vaultquake_model::{NodeId, UpgradeSide};

impl FaultContext {
    /// Must be called before a node is started.
    pub(super) fn may_start(&self, node: &NodeId) -> Result<(), ClusterError> {
        match self.no_way_back() {
            Some(reason) if self.edition_of(node) == UpgradeSide::From => {
                Err(ClusterError::Failed(format!("{node} stays down: {reason}")))
            }
            _ => Ok(()),
        }
    }

    pub(super) fn edition_of(&self, node: &NodeId) -> UpgradeSide {
        if self.upgraded.lock().unwrap().contains(node) { UpgradeSide::To } else { UpgradeSide::From }
    }

    /// Must be called after a node's program has been replaced.
    pub(super) fn installed(&self, node: &NodeId, edition: UpgradeSide) {
        let mut upgraded = self.upgraded.lock().unwrap();
        match edition {
            UpgradeSide::From => {
                upgraded.remove(node);
            }
            UpgradeSide::To => {
                upgraded.insert(node.clone());
            }
        }
        if let Some(index) = self.view.index_of(node) {
            self.view.forget_lead(index);
        }
    }

    /// Why the first product must no longer be started; `None` while it may be.
    pub(super) fn no_way_back(&self) -> Option<String> {
        let versions =
            self.versions.as_ref().filter(|versions| versions.from.product != versions.to.product)?;
        let upgraded = self.upgraded.lock().unwrap();
        let led =
            upgraded.iter().find(|node| self.view.index_of(node).is_some_and(|at| self.view.has_led(at)))?;
        let from = &versions.from.product;
        let to = &versions.to.product;
        Some(format!(
            "{led} has led the cluster as {to}, so {from} would find none of its mounts in the store; to go \
             back, restore the snapshot from before the upgrade"
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fault::testing::context;
    use std::sync::Arc;
    use vaultquake_client::testing::Scripted;
    use vaultquake_model::{Role, Server, Versions};

    #[tokio::test]
    async fn the_first_product_is_not_started_once_the_second_has_led() {
        let node = Scripted::start(|_, _| None).await;
        let n1 = NodeId::new("n1");
        let n2 = NodeId::new("n2");
        for (to, refuses) in [("openbao", true), ("vault", false)] {
            let (mut context, _folder) = context(&[&node, &node], Some(Ok("started".into())));
            let server = |product: &str| Server { product: product.into(), version: "1".into() };
            Arc::get_mut(&mut context).unwrap().versions =
                Some(Versions { from: server("vault"), to: server(to) });
            context.view.saw(1, Role::Active);
            // n2 led before the upgrade too, but with the first product.
            context.installed(&n2, UpgradeSide::To);
            assert!(context.start(&n1).await.is_ok());
            context.view.saw(1, Role::Standby);
            context.view.saw(1, Role::Active);
            let started = context.start(&n1).await;
            assert_eq!(started.is_err(), refuses, "{started:?}");
            assert!(context.start(&n2).await.is_ok());
            if let Err(error) = started {
                assert!(error.to_string().contains("n2 has led the cluster as openbao"), "{error}");
            }
        }
    }
}
