//! Bugs in what operators rely on: revocations, settings, and servers and clients that outlast a fault.

use crate::request::{Asked, Kind};
use crate::state::{Answer, State, no_content, refused};
use hyper::Method;
use serde_json::json;
use std::sync::Arc;

/// The revocation of the root token is acknowledged but not done.
pub async fn root_token_survives(request: Asked, ctx: Arc<State>) -> Answer {
    if request.path == "auth/token/revoke-self" { Some(no_content()) } else { ctx.forward(&request).await }
}

/// The revocation of a storm's prefix also ends the leases of its neighbour.
pub async fn prefix_too_wide(request: Asked, ctx: Arc<State>) -> Answer {
    if request.kind == Kind::RevokeLeases && request.path.contains("vq-storm-") {
        let neighbour = request.at(&request.path.replace("vq-storm-", "vq-kept-"));
        ctx.forward(&neighbour.with_body(&json!({ "sync": true }))).await;
    }
    ctx.forward(&request).await
}

/// A password policy is acknowledged but not stored.
pub async fn setting_dropped(request: Asked, ctx: Arc<State>) -> Answer {
    let is_dropped = request.method != Method::GET && request.path.starts_with("sys/policies/password/");
    if is_dropped { Some(no_content()) } else { ctx.forward(&request).await }
}

/// After a pause, the request of the client program in the scenario `paused` is refused for good.
pub async fn program_locked_out(request: Asked, ctx: Arc<State>) -> Answer {
    let is_refused = ctx.was_paused() && request.path == "sys/internal/ui/mounts";
    if is_refused { Some(refused(503, "not now")) } else { ctx.forward(&request).await }
}

/// After a pause, a server aborts.
pub async fn server_aborts(request: Asked, ctx: Arc<State>) -> Answer {
    if ctx.was_paused() && ctx.since("the pause").as_secs() >= 3 && ctx.is_first("the abort") {
        ctx.abort_a_server();
    }
    ctx.forward(&request).await
}

/// Each read leaves a connection open.
pub async fn connections_kept(request: Asked, ctx: Arc<State>) -> Answer {
    if request.kind == Kind::Read {
        ctx.hold_a_connection(request.node).await;
    }
    ctx.forward(&request).await
}
