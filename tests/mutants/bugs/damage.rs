//! Bugs that show only with a damaged store.

use crate::request::Asked;
use crate::state::{Answer, State, no_content, reply};
use serde_json::json;
use std::sync::Arc;

/// As if the encryption were not authenticated.
pub async fn decrypted(asked: Asked, ctx: Arc<State>) -> Answer {
    let response = ctx.forward(&asked).await?;
    let is_damaged = asked.path.ends_with("vaultquake-corrupt/f1") && response.status == 500;
    Some(if is_damaged { reply(200, json!({ "data": { "value": "garbled" } })) } else { response })
}

pub async fn peer_never_removed(asked: Asked, ctx: Arc<State>) -> Answer {
    if asked.path.ends_with("raft/remove-peer") {
        return Some(no_content());
    }
    ctx.forward(&asked).await
}
