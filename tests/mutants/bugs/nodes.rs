//! Bugs between nodes: leadership, seals and replication.

use crate::request::{Asked, Kind};
use crate::state::{Answer, State, changed, refused, stored};
use hyper::Method;
use serde_json::{Value, json};
use std::sync::Arc;

/// One standby claims to be the leader.
async fn with_a_claim(asked: &Asked, ctx: &State) -> Answer {
    let response = ctx.forward(asked).await?;
    if asked.kind == Kind::Leader && asked.node == ctx.culprit() && response.status == 200 {
        return Some(changed(&response, |body| body["is_self"] = json!(true)));
    }
    Some(response)
}

/// The standby forwards writes to the leader as usual, but claims to be the leader.
pub async fn two_leaders(asked: Asked, ctx: Arc<State>) -> Answer {
    with_a_claim(&asked, &ctx).await
}

/// The standby claims to be the leader and stores writes itself.
pub async fn split_brain(asked: Asked, ctx: Arc<State>) -> Answer {
    if asked.is_write() && asked.node == ctx.culprit() {
        return Some(stored(ctx.next_version(&asked.path)));
    }
    with_a_claim(&asked, &ctx).await
}

/// The standby claims to be the leader but cannot store anything, like an old leader that never notices its
/// loss.
pub async fn only_a_claim(asked: Asked, ctx: Arc<State>) -> Answer {
    if asked.is_write() && asked.node == ctx.culprit() {
        return Some(refused(500, "node is not the leader"));
    }
    with_a_claim(&asked, &ctx).await
}

pub async fn denies_reads(asked: Asked, ctx: Arc<State>) -> Answer {
    if asked.kind == Kind::Read && asked.node == ctx.culprit() {
        return Some(refused(403, "permission denied"));
    }
    ctx.forward(&asked).await
}

pub async fn steps_down(asked: Asked, ctx: Arc<State>) -> Answer {
    if asked.kind == Kind::Read && ctx.since("the load").as_millis() >= 1_500 && ctx.is_first("the step-down")
    {
        let step_down = asked.at("sys/step-down").by(Method::POST).by_operator(&ctx.operator_token());
        ctx.forward_to(ctx.leader(), &step_down).await?;
    }
    ctx.forward(&asked).await
}

fn is_culprits(asked: &Asked, ctx: &State, folder: &str) -> bool {
    let is_read = asked.kind == Kind::Operator && asked.method == Method::GET;
    is_read && asked.node == ctx.culprit() && asked.path.contains(folder)
}

pub async fn old_policy(asked: Asked, ctx: Arc<State>) -> Answer {
    let response = ctx.forward(&asked).await?;
    if is_culprits(&asked, &ctx, "sys/policies/acl/vq-") && response.status == 200 {
        return Some(changed(&response, |body| body["data"]["policy"] = json!("")));
    }
    Some(response)
}

/// Lasts one second. Then the node has the newest policy.
pub async fn old_policy_for_a_second(asked: Asked, ctx: Arc<State>) -> Answer {
    let is_asked = is_culprits(&asked, &ctx, "sys/policies/acl/vq-");
    if is_asked && ctx.since("the policy").as_secs() == 0 {
        return old_policy(asked, ctx).await;
    }
    ctx.forward(&asked).await
}

pub async fn role_missing(asked: Asked, ctx: Arc<State>) -> Answer {
    if is_culprits(&asked, &ctx, "approle/role/") {
        return Some(refused(404, "no such role"));
    }
    ctx.forward(&asked).await
}

pub async fn shorter_list(asked: Asked, ctx: Arc<State>) -> Answer {
    let response = ctx.forward(&asked).await?;
    if is_culprits(&asked, &ctx, "approle/role") && response.status == 200 {
        return Some(changed(&response, |body| {
            if let Some(keys) = body["data"]["keys"].as_array_mut() {
                keys.pop();
            }
        }));
    }
    Some(response)
}

pub async fn old_secret(asked: Asked, ctx: Arc<State>) -> Answer {
    let response = ctx.forward(&asked).await?;
    if is_culprits(&asked, &ctx, "/data/tenants/") && asked.is_of_key(2) && response.status == 200 {
        return Some(changed(&response, |body| body["data"]["data"] = Value::Null));
    }
    Some(response)
}

fn is_sealed(response: &Answer) -> bool {
    response.as_ref().is_some_and(|response| response.status == 503)
}

/// A sealed node answers reads with the data of another node.
pub async fn sealed_node_reads(asked: Asked, ctx: Arc<State>) -> Answer {
    let response = ctx.forward(&asked).await;
    if asked.kind == Kind::Read && is_sealed(&response) {
        return ctx.forward_to(ctx.leader(), &asked).await;
    }
    response
}

pub async fn sealed_node_healthy(asked: Asked, ctx: Arc<State>) -> Answer {
    let response = ctx.forward(&asked).await;
    if asked.kind == Kind::Health && is_sealed(&response) {
        return ctx.forward_to(ctx.leader(), &asked).await;
    }
    response
}

pub async fn sealed_node_writes(asked: Asked, ctx: Arc<State>) -> Answer {
    let response = ctx.forward(&asked).await;
    if asked.is_write() && is_sealed(&response) {
        return ctx.forward_to(ctx.leader(), &asked).await;
    }
    response
}
