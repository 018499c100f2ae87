//! `limit-rate` and `revoke-logins`. They need applications, and so never run on an attached cluster.

use super::{Applied, FaultContext, FaultError, Injected, JointFault};
use crate::ledger::Ledger;
use reqwest::Method;
use serde_json::{Value, json};
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use vaultquake_client::{Client, wait_until};
use vaultquake_cluster::backend::Ability;
use vaultquake_model::NodeId;

const QUOTA: &str = "sys/quotas/rate-limit/vaultquake";
const QUOTA_CONFIG: &str = "sys/quotas/config";
const EXEMPT: &str = "rate_limit_exempt_paths";
/// What the observers and the heal need.
const OWN_PATHS: [&str; 7] = [
    "sys/quotas/",
    "sys/storage/",
    "sys/health",
    "sys/leader",
    "sys/seal-status",
    "sys/unseal",
    "sys/metrics",
];
const REFUSED_WITHIN: Duration = Duration::from_secs(5);

#[derive(Default)]
pub struct ApplicationTargets {
    pub ledgers: Vec<Arc<Ledger>>,
    /// The beginnings of the paths of the load's secrets, which are spared.
    pub load_paths: Vec<String>,
}

fn leader(context: &FaultContext) -> Result<Client, FaultError> {
    Ok(context.operator(context.view.id(context.view.followed()))?.without_quota_wait())
}

pub struct LimitRate {
    load_paths: Vec<String>,
    exempt_before: OnceLock<Value>,
}

impl LimitRate {
    pub fn new(load_paths: Vec<String>) -> Self {
        Self { load_paths, exempt_before: OnceLock::new() }
    }

    async fn apply(&self, context: &FaultContext, nodes: &[NodeId]) -> Result<Applied, FaultError> {
        let leader = leader(context)?;
        let _ = self.exempt_before.set(leader.get(QUOTA_CONFIG).await?.body["data"][EXEMPT].take());
        let exempt: Vec<_> =
            OWN_PATHS.into_iter().chain(self.load_paths.iter().map(String::as_str)).collect();
        leader.post(QUOTA_CONFIG, json!({ EXEMPT: exempt })).await?;
        let at_ms = context.journal.now_ms();
        leader.post(QUOTA, json!({ "rate": 1, "interval": "1h" })).await?;
        for node in nodes {
            let client = context.operator(node)?.without_quota_wait();
            let is_refused = || async {
                match client.call(Method::GET, "auth/token/lookup-self", None).await?.status {
                    429 => Ok(()),
                    status => Err(format!("status {status}")),
                }
            };
            wait_until(&format!("{node} returns 429"), REFUSED_WITHIN, super::EVERY, is_refused).await?;
        }
        Ok(Applied { at_ms, evidence: "every node returns 429".into() })
    }
}

impl JointFault for LimitRate {
    fn needs(&self) -> Vec<Ability> {
        vec![Ability::Operate]
    }

    async fn inject(&self, context: &FaultContext, _: &str, nodes: &[NodeId]) -> Injected {
        Injected {
            hit: nodes.to_vec(),
            applied: self.apply(context, nodes).await.map_err(|error| error.to_string()),
        }
    }

    async fn heal(&self, context: &FaultContext, _: &str, _: &[NodeId]) -> Result<String, FaultError> {
        let leader = leader(context)?;
        leader.delete(QUOTA).await?;
        leader.post(QUOTA_CONFIG, json!({ EXEMPT: self.exempt_before.get() })).await?;
        Ok("the quota is deleted".into())
    }
}

pub struct RevokeLogins(pub Vec<Arc<Ledger>>);

impl JointFault for RevokeLogins {
    fn needs(&self) -> Vec<Ability> {
        vec![Ability::Operate]
    }

    async fn inject(&self, context: &FaultContext, _: &str, _: &[NodeId]) -> Injected {
        let at_ms = context.journal.now_ms();
        let revoked = async {
            let leader = leader(context)?;
            let mut count = 0;
            for ledger in &self.0 {
                for (number, token) in ledger.logins() {
                    ledger.note_revocation(number);
                    leader.post("auth/token/revoke", json!({ "token": token })).await?;
                    count += 1;
                }
            }
            Ok(Applied { at_ms, evidence: format!("tokens revoked: {count}") })
        };
        Injected::beside_nodes(revoked.await)
    }
}
