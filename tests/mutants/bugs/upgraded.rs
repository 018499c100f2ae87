//! Bugs between two versions of the server.

use crate::request::Asked;
use crate::state::{Answer, State, body, refused};
use std::sync::Arc;
use std::time::Duration;

/// Whether the node is upgraded, according to its own answers through the proxy.
fn is_upgraded(node: usize, ctx: &State) -> bool {
    ctx.kept(&format!("{node} upgraded")).is_some()
}

async fn passed_on(asked: &Asked, ctx: &State) -> Answer {
    let response = ctx.forward(asked).await?;
    if asked.path == "sys/seal-status" {
        let first = "the version that the first answer tells of";
        let version = |response| body(response)["version"].clone();
        match ctx.kept(first) {
            None => ctx.keep(first, &response),
            Some(before) if version(&before) != version(&response) => {
                ctx.keep(&format!("{} upgraded", asked.node), &response);
            }
            Some(_) => {}
        }
    }
    Some(response)
}

/// The first upgraded node no longer forwards requests that only the leader can serve. Its health endpoint
/// reports no problem.
pub async fn forwarding_broken(asked: Asked, ctx: Arc<State>) -> Answer {
    let is_first = is_upgraded(asked.node, &ctx) && {
        let mine = format!("{} is the first", asked.node);
        ctx.kept("somebody is the first").is_none() || ctx.kept(&mine).is_some()
    };
    if is_first && let Some(kept) = ctx.kept(&format!("{} upgraded", asked.node)) {
        ctx.keep("somebody is the first", &kept);
        ctx.keep(&format!("{} is the first", asked.node), &kept);
        if asked.is_write() && ctx.leader() != asked.node {
            return Some(refused(500, "cannot forward: the peer speaks another version"));
        }
    }
    passed_on(&asked, &ctx).await
}

/// After a restart, the node answers writes with 503 for a moment, because it is not ready yet.
pub async fn slow_to_come_back(asked: Asked, ctx: Arc<State>) -> Answer {
    let response = passed_on(&asked, &ctx).await;
    let back = if is_upgraded(asked.node, &ctx) {
        Some(ctx.since(&format!("{} came back", asked.node)))
    } else {
        None
    };
    if asked.is_write() && back.is_some_and(|since| since.as_millis() < 300) {
        return Some(refused(503, "not yet"));
    }
    response
}

/// An upgraded node needs 200 ms more for each request of the load.
pub async fn slower(asked: Asked, ctx: Arc<State>) -> Answer {
    let response = passed_on(&asked, &ctx).await;
    if asked.is_load() && is_upgraded(asked.node, &ctx) {
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    response
}
