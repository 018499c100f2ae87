//! An agent whose node steps down as leader.

use super::process::kv_template;
use crate::{CaseContext, CaseError, Cases, Checked, Source};
use serde_json::json;
use std::time::{Duration, Instant};

const ELECTED_WITHIN: Duration = Duration::from_secs(20);
/// After it steps down, a node does not stand for election for 10 s.
const LEADS_AGAIN_WITHIN: Duration = Duration::from_secs(40);
const POLL_EVERY: Duration = Duration::from_millis(200);

pub fn register(cases: &mut Cases) {
    let meaning =
        "when an agent's node steps down as leader, the agent keeps rendering new versions of secrets";
    cases.add_alone("agent/failover/goes-on-rendering", Source::Consciousness, meaning, |ctx| async move {
        // There must be another node that can take over.
        let standby = ctx.standby(0)?;
        let kv = ctx.quietly().kv2().await?;
        kv.put("engine", json!({ "api_key": "first" })).await?.is(200)?;
        let policy = ctx.read_policy("engine", &kv.data("*")).await?;
        let method = ctx.approle_for_agent(&policy, None).await?;
        let mut agent = ctx.agent(&method, &kv_template(&kv.data("engine"), "api_key", "key.txt"))?;
        agent.renders("key.txt", "first").await?;
        let judged = async {
            let response = ctx.put("sys/step-down", json!({})).await?;
            // The node still leads when it responds. If the case ended now, `leads_again` would find nothing
            // to do, and the next case would meet the election.
            let became_standby = ctx.anonymous().wait_for_status("sys/health", 429, ELECTED_WITHIN).await;
            response.succeeds()?;
            became_standby?;
            ctx.eventually(ELECTED_WITHIN, || async {
                standby
                    .put(&kv.data("engine"), json!({ "data": { "api_key": "second" } }))
                    .await?
                    .is(200)
                    .map(drop)
            })
            .await?;
            agent.renders("key.txt", "second").await?;
            agent.runs().has("/running", true).map(drop)
        }
        .await;
        leads_again(&ctx.quietly()).await;
        judged
    });
}

/// Makes the first node the leader again, because later cases expect this. It may fail without an error.
async fn leads_again(ctx: &CaseContext) {
    let began = Instant::now();
    while began.elapsed() < LEADS_AGAIN_WITHIN {
        match one_step(ctx, began.elapsed()).await {
            Ok(true) => return,
            Ok(false) | Err(_) => tokio::time::sleep(POLL_EVERY).await,
        }
    }
}

/// Whether the first node leads. If not, makes the leader step down, once the first node may stand for
/// election.
async fn one_step(ctx: &CaseContext, waited: Duration) -> Checked<bool> {
    let leads = |node: CaseContext| async move {
        let response = node.anonymous().get("sys/health").await?;
        Ok::<_, CaseError>(response.is(200).is_ok())
    };
    if leads(ctx.clone()).await? {
        return Ok(true);
    }
    if waited < Duration::from_secs(11) {
        return Ok(false);
    }
    for number in 0.. {
        let Ok(standby) = ctx.standby(number) else { break };
        let standby = standby.quietly();
        if leads(standby.clone()).await? {
            standby.put("sys/step-down", json!({})).await?;
            break;
        }
    }
    Ok(false)
}
