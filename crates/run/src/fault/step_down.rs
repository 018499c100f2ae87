//! `step-down`: the active node is asked to give up leadership. It may be elected again, unless `to` names
//! its successor.

use super::per_node::NodeFault;
use super::{Applied, FaultContext, FaultError, leadership, unless_refused};
use reqwest::Method;
use std::time::Duration;
use vaultquake_cluster::backend::Ability;
use vaultquake_model::{NodeId, Role};

pub struct StepDown;

const LEAVES_WITHIN: Duration = Duration::from_secs(5);

impl NodeFault for StepDown {
    fn needs(&self) -> &'static [Ability] {
        &[Ability::Operate]
    }

    async fn inject(&self, context: &FaultContext, node: &NodeId) -> Result<Applied, FaultError> {
        let operator = context.operator(node)?;
        let index = context.index(node)?;
        let at_ms = context.journal.now_ms();
        let response = operator.call(Method::PUT, "sys/step-down", None).await?;
        let status = unless_refused(response, node, "sys/step-down")?.status;
        // A node that steps down may not respond for a while. Its silence alone says nothing about who leads.
        let other = || context.view.leader().filter(|leader| *leader != index);
        let left = context
            .wait_for_role(node, LEAVES_WITHIN, "no longer the leader", |role| {
                role == Role::Standby || other().is_some()
            })
            .await?;
        let now = other().map_or_else(String::new, |leader| format!(", {} leads", context.view.id(leader)));
        Ok(Applied { at_ms, evidence: format!("{node} answered {status} to sys/step-down; {left}{now}") })
    }
}

pub struct StepDownTo(pub NodeId);

impl NodeFault for StepDownTo {
    fn needs(&self) -> &'static [Ability] {
        &[Ability::Operate, Ability::Pause]
    }

    async fn inject(&self, context: &FaultContext, node: &NodeId) -> Result<Applied, FaultError> {
        let Self(successor) = self;
        let at_ms = context.journal.now_ms();
        if context.view.role(context.index(successor)?) != Role::Standby {
            return Err(FaultError::NotApplicable(format!("{successor} is no follower")));
        }
        leadership::transfer(context, std::slice::from_ref(successor)).await?;
        let took_ms = context.journal.now_ms() - at_ms;
        Ok(Applied {
            at_ms,
            evidence: format!("{node} stepped down; {successor} leads {took_ms:.0} ms later"),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fault::testing::{context, keep_seeing};
    use serde_json::json;
    use vaultquake_client::testing::Scripted;

    #[tokio::test]
    async fn another_leader_is_evidence_and_silence_is_not() {
        let node = Scripted::start(|_, _| Some((204, json!(null)))).await;
        let (context, _folder) = context(&[&node, &node], None);
        let n1 = NodeId::new("n1");
        keep_seeing(&context, 0, Role::Unreachable);
        let waited = tokio::time::timeout(Duration::from_millis(150), StepDown.inject(&context, &n1)).await;
        assert!(waited.is_err(), "a poll without an answer was taken for evidence");
        keep_seeing(&context, 1, Role::Active);
        let applied = StepDown.inject(&context, &n1).await.unwrap();
        assert!(applied.evidence.ends_with(", n2 leads"), "{}", applied.evidence);
    }

    #[tokio::test]
    async fn it_began_when_it_was_asked_for() {
        let node = Scripted::start(|_, _| {
            std::thread::sleep(Duration::from_millis(400));
            Some((204, json!(null)))
        })
        .await;
        let (context, _folder) = context(&[&node], None);
        keep_seeing(&context, 0, Role::Standby);
        let asked_ms = context.journal.now_ms();
        let applied = StepDown.inject(&context, &NodeId::new("n1")).await.unwrap();
        assert!(applied.at_ms - asked_ms < 350.0, "{} ms later", applied.at_ms - asked_ms);
    }
}
