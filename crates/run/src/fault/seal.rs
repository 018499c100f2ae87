//! `seal`: the API tells the node to discard its key. The node then serves nothing until it is unsealed.
//!
//! A standby of Vault refuses that, and is restarted instead. With auto-unseal its KMS then refuses to
//! decrypt until the heal, as after a mistake in the key's policy.

use super::per_node::NodeFault;
use super::{Applied, FaultContext, FaultError, unless_refused};
use reqwest::Method;
use std::time::Duration;
use vaultquake_client::wait_until;
use vaultquake_cluster::backend::{Ability, Signal};
use vaultquake_model::NodeId;

pub struct Seal;

/// The part of Vault's response by which a standby rejects `sys/seal`.
pub const STANDBYS_CANNOT: &str = "cannot seal when in standby mode";
const SEALED_WITHIN: Duration = Duration::from_secs(5);

impl NodeFault for Seal {
    fn needs(&self) -> &'static [Ability] {
        &[Ability::Operate, Ability::Unseal]
    }

    async fn inject(&self, context: &FaultContext, node: &NodeId) -> Result<Applied, FaultError> {
        let client = context.client(node)?;
        if client.get("sys/seal-status").await?.body["sealed"] == true {
            return Err(FaultError::NotApplicable(format!("{node} is already sealed")));
        }
        context.cluster.before_seal(node).await?;
        let at_ms = context.journal.now_ms();
        let operator = client.with_token(&context.access.root_token);
        let response = operator.call(Method::PUT, "sys/seal", None).await?;
        let mut how = String::new();
        if response.errors().contains(STANDBYS_CANNOT) {
            // A standby of Vault loses its key only when its process ends.
            let without_key = withhold_key(context, node).await?;
            let ended = context.cluster.signal(node, Signal::Stop).await?;
            how = format!(
                "{node} is a follower, which is sealed by a restart{without_key}: {}; ",
                ended.evidence
            );
            how += &format!("{}; ", context.start(node).await?);
        } else {
            unless_refused(response, node, "sys/seal")?;
        }
        wait_until(&format!("{node} is sealed"), SEALED_WITHIN, Duration::from_millis(5), || async {
            let status = client.get("sys/seal-status").await?.body;
            if status["sealed"] == true { Ok(()) } else { Err("unsealed".to_owned()) }
        })
        .await?;
        let took_ms = context.journal.now_ms() - at_ms;
        Ok(Applied { at_ms, evidence: format!("{how}{node} says sealed: true after {took_ms:.0} ms") })
    }

    async fn heal(&self, context: &FaultContext, node: &NodeId) -> Result<String, FaultError> {
        if let Some(kms) = &context.kms {
            kms.let_unseal(node).await?;
        }
        if let Some(healed) = context.heal_after_probe(node).await {
            return healed;
        }
        if !context.keys().opens_itself() || !context.owns_nodes() {
            return context.unseal(node).await;
        }
        // A node with auto-unseal asks for its key only when it starts.
        let stopped = context.signal(node, Signal::Stop).await?;
        Ok(format!("{}; {}", stopped.evidence, context.start_and_unseal(node).await?))
    }
}

/// Keeps a node with auto-unseal from opening at its next start. Returns the words for the evidence.
async fn withhold_key(context: &FaultContext, node: &NodeId) -> Result<&'static str, FaultError> {
    if !context.keys().opens_itself() || !context.owns_nodes() {
        return Ok("");
    }
    let Some(kms) = context.kms.as_deref().filter(|kms| kms.can_keep_sealed()) else {
        return Err(FaultError::NotApplicable(format!(
            "{node} is a follower that only a restart seals, and its seal would open it again; use `seal: leader`"
        )));
    };
    kms.keep_sealed(node).await?;
    Ok(" while its KMS refuses to decrypt")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fault::testing::context;
    use serde_json::json;
    use vaultquake_client::testing::Scripted;

    #[tokio::test]
    async fn a_standby_that_rejects_the_request_is_restarted_and_stays_sealed() {
        let mut requests = 0;
        let node = Scripted::start(move |what, _| {
            let refusal = "vault cannot seal when in standby mode; please restart instead";
            requests += 1;
            Some(match what {
                "PUT sys/seal" => (500, json!({ "errors": [refusal] })),
                _ => (200, json!({ "sealed": requests > 1 })),
            })
        })
        .await;
        let (context, _folder) = context(&[&node], Some(Ok("process 7 answers".into())));
        let applied = Seal.inject(&context, &NodeId::new("n1")).await.unwrap();
        let expected = "n1 is a follower, which is sealed by a restart: Stop done; process 7 answers; n1 \
                        says sealed: true";
        assert!(applied.evidence.starts_with(expected), "{}", applied.evidence);
    }

    #[tokio::test]
    async fn a_standby_whose_key_cannot_be_withheld_is_left_alone() {
        let node = Scripted::start(|what, _| match what {
            "PUT sys/seal" => Some((500, json!({ "errors": [STANDBYS_CANNOT] }))),
            _ => Some((200, json!({ "sealed": false }))),
        })
        .await;
        let (mut context, _folder) = context(&[&node], Some(Ok("process 7 answers".into())));
        std::sync::Arc::get_mut(&mut context).unwrap().access = Default::default();
        let refused = Seal.inject(&context, &NodeId::new("n1")).await.err().unwrap();
        assert!(matches!(refused, FaultError::NotApplicable(reason) if reason.ends_with("`seal: leader`")));
    }
}
