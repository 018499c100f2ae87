//! Bugs in what operators rely on: revocations, settings, and servers and clients that outlast a fault.

use crate::lab::{Answer, Lab, no_content, refused};
use crate::request::{Asked, Kind};
use hyper::Method;
use serde_json::json;
use std::sync::Arc;

/// The revocation of the root token is acknowledged but not done.
pub async fn root_token_survives(request: Asked, lab: Arc<Lab>) -> Answer {
    if request.path == "auth/token/revoke-self" { Some(no_content()) } else { lab.forward(&request).await }
}

/// The revocation of a storm's prefix also ends the leases of its neighbour.
pub async fn prefix_too_wide(request: Asked, lab: Arc<Lab>) -> Answer {
    if request.kind == Kind::RevokeLeases && request.path.contains("vq-storm-") {
        let neighbour = request.at(&request.path.replace("vq-storm-", "vq-kept-"));
        lab.forward(&neighbour.with_body(&json!({ "sync": true }))).await;
    }
    lab.forward(&request).await
}

/// A password policy is acknowledged but not stored.
pub async fn setting_dropped(request: Asked, lab: Arc<Lab>) -> Answer {
    let is_dropped = request.method != Method::GET && request.path.starts_with("sys/policies/password/");
    if is_dropped { Some(no_content()) } else { lab.forward(&request).await }
}

/// After a pause, the request of the client program in the scenario `paused` is refused for good.
pub async fn program_locked_out(request: Asked, lab: Arc<Lab>) -> Answer {
    let is_refused = lab.was_paused() && request.path == "sys/internal/ui/mounts";
    if is_refused { Some(refused(503, "not now")) } else { lab.forward(&request).await }
}

/// After a pause, a server aborts.
pub async fn server_aborts(request: Asked, lab: Arc<Lab>) -> Answer {
    if lab.was_paused() && lab.since("the pause").as_secs() >= 3 && lab.is_first("the abort") {
        lab.abort_a_server();
    }
    lab.forward(&request).await
}
