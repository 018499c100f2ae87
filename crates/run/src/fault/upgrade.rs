//! `upgrade` and `downgrade`: a node shuts down cleanly and is restarted with the program of another version.
//! The node itself reports its version, before and after.

use super::per_node::NodeFault;
use super::step_down::StepDown;
use super::{Applied, FaultContext, FaultError};
use vaultquake_cluster::backend::Ability;
use vaultquake_model::{Event, HandOver, NodeId, Role, UpgradeSide};

pub struct Replace {
    pub edition: UpgradeSide,
    pub hand_over: HandOver,
}

impl NodeFault for Replace {
    fn needs(&self) -> &'static [Ability] {
        &[Ability::Stop, Ability::Start, Ability::Unseal, Ability::Operate, Ability::Replace]
    }

    async fn inject(&self, context: &FaultContext, node: &NodeId) -> Result<Applied, FaultError> {
        if self.edition == UpgradeSide::From
            && let Some(reason) = context.no_way_back()
        {
            return Err(FaultError::NotApplicable(format!("{node} is not downgraded: {reason}")));
        }
        // A node that has exited by itself is replaced too, but cannot report its version.
        let before = match context.cluster.ended(node).await {
            None => context.version_of(node).await?,
            Some(_) => context.version_after(context.edition_of(node))?.to_owned(),
        };
        if before == context.version_after(self.edition)? {
            return Err(FaultError::NotApplicable(format!("{node} already has version {before}")));
        }
        let leads = context.view.role(context.index(node)?) == Role::Active;
        let stepped_down = match self.hand_over {
            HandOver::StepDown if leads => Some(StepDown.inject(context, node).await?),
            _ => None,
        };
        let took = context.cluster.replace(node, self.edition).await?;
        context.installed(node, self.edition);
        let evidence = format!("{node} of version {before}: {}", took.evidence);
        Ok(match stepped_down {
            // The fault begins when the node steps down.
            Some(first) => Applied { evidence: format!("{}; {evidence}", first.evidence), ..first },
            None => Applied { evidence, ..context.applied(took) },
        })
    }

    async fn heal(&self, context: &FaultContext, node: &NodeId) -> Result<String, FaultError> {
        let back = context.start_and_unseal(node).await?;
        let version = context.confirm_version(node, self.edition).await?;
        Ok(format!("{back}; it reports version {version}"))
    }
}

impl FaultContext {
    /// Of these nodes, the first that runs this version and has the wanted role, or else the first that runs
    /// it.
    pub(crate) fn node_with(&self, side: UpgradeSide, leads: bool, nodes: &[NodeId]) -> Option<NodeId> {
        let leader = self.leader_id();
        let fitting = nodes.iter().filter(|node| self.edition_of(node) == side);
        fitting.min_by_key(|node| (Some(*node) == leader) != leads).cloned()
    }

    pub(super) async fn confirm_version(
        &self,
        node: &NodeId,
        side: UpgradeSide,
    ) -> Result<String, FaultError> {
        let version = self.version_of(node).await?;
        let expected = self.version_after(side)?;
        self.journal.write(Event::NodeVersion { node: node.clone(), version: version.clone() });
        if version != expected {
            let reason = format!("{node} came back with version {version} instead of {expected}");
            return Err(FaultError::Failed(reason));
        }
        Ok(version)
    }

    /// The version that a node reports. This needs no token and also works on a sealed node.
    async fn version_of(&self, node: &NodeId) -> Result<String, FaultError> {
        let response = self.client(node)?.get("sys/seal-status").await?;
        let version = response.body["version"].as_str().map(str::to_owned);
        version.ok_or_else(|| FaultError::Failed(format!("{node} does not report its version")))
    }

    fn version_after(&self, edition: UpgradeSide) -> Result<&str, FaultError> {
        let versions = self.versions.as_ref();
        let versions = versions.ok_or_else(|| FaultError::Failed("there is no second version".to_owned()))?;
        Ok(match edition {
            UpgradeSide::From => &versions.from.version,
            UpgradeSide::To => &versions.to.version,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fault::testing::{context, keep_seeing};
    use serde_json::json;
    use std::sync::Arc;
    use std::sync::atomic::{AtomicBool, Ordering};
    use vaultquake_client::testing::Scripted;
    use vaultquake_model::{Server, Versions};

    fn versions() -> Option<Versions> {
        let server = |version: &str| Server { product: "openbao".into(), version: version.into() };
        Some(Versions { from: server("1.0.0"), to: server("2.0.0") })
    }

    const TO: Replace = Replace { edition: UpgradeSide::To, hand_over: HandOver::Stop };

    /// A node that reports 1.0.0 until `upgraded` is set.
    async fn node(upgraded: Arc<AtomicBool>) -> Scripted {
        Scripted::start(move |_, _| {
            let version = if upgraded.load(Ordering::Relaxed) { "2.0.0" } else { "1.0.0" };
            Some((200, json!({ "sealed": false, "version": version })))
        })
        .await
    }

    #[tokio::test]
    async fn a_node_that_comes_back_with_its_old_version_was_not_upgraded() {
        let upgraded = Arc::new(AtomicBool::new(false));
        let node = node(upgraded.clone()).await;
        let (mut context, _folder) = context(&[&node], Some(Ok("started".into())));
        Arc::get_mut(&mut context).unwrap().versions = versions();
        keep_seeing(&context, 0, Role::Standby);
        let n1 = NodeId::new("n1");
        let applied = TO.inject(&context, &n1).await.unwrap();
        assert_eq!(applied.evidence, "n1 of version 1.0.0: Stop done");
        let error = TO.heal(&context, &n1).await.unwrap_err().to_string();
        assert_eq!(error, "n1 came back with version 1.0.0 instead of 2.0.0");
        upgraded.store(true, Ordering::Relaxed);
        let healed = TO.heal(&context, &n1).await.unwrap();
        assert!(healed.ends_with("it reports version 2.0.0"), "{healed}");
    }

    #[tokio::test]
    async fn a_node_that_already_has_the_version_is_left_alone() {
        let node = node(Arc::new(AtomicBool::new(true))).await;
        let (mut context, _folder) = context(&[&node], None);
        Arc::get_mut(&mut context).unwrap().versions = versions();
        let error = TO.inject(&context, &NodeId::new("n1")).await.err().unwrap();
        assert!(matches!(error, FaultError::NotApplicable(_)), "{error}");
    }
}
