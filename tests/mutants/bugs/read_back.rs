//! Data that is missing or changed in the read-back at the end.

use super::reads::corrupted;
use crate::request::{Asked, Kind};
use crate::state::{Answer, State, changed, reply};
use serde_json::{Value, json};
use std::sync::Arc;

/// The version numbers in a secret's metadata, in order.
fn versions(body: &Value) -> Vec<u64> {
    let listed = body["data"]["versions"].as_object();
    let mut found: Vec<u64> =
        listed.into_iter().flatten().filter_map(|(name, _)| name.parse().ok()).collect();
    found.sort_unstable();
    found
}

fn without(body: &mut Value, version: u64) {
    if let Some(versions) = body["data"]["versions"].as_object_mut() {
        versions.remove(&version.to_string());
    }
}

fn is_metadata(asked: &Asked) -> bool {
    asked.kind == Kind::ReadBackMetadata && asked.is_of_key(2)
}

/// As after restoring a slightly older state.
pub async fn newest_undone(asked: Asked, ctx: Arc<State>) -> Answer {
    let response = ctx.forward(&asked).await?;
    if !is_metadata(&asked) {
        return Some(response);
    }
    Some(changed(&response, |body| {
        if let [.., before, newest] = versions(body)[..] {
            without(body, newest);
            body["data"]["current_version"] = json!(before);
        }
    }))
}

pub async fn one_forgotten(asked: Asked, ctx: Arc<State>) -> Answer {
    let response = ctx.forward(&asked).await?;
    if !is_metadata(&asked) {
        return Some(response);
    }
    Some(changed(&response, |body| {
        if let [.., one, _, _] = versions(body)[..] {
            without(body, one);
        }
    }))
}

pub async fn secret_gone(asked: Asked, ctx: Arc<State>) -> Answer {
    if is_metadata(&asked) {
        return Some(reply(404, json!({ "errors": [] })));
    }
    ctx.forward(&asked).await
}

pub async fn corrupted_at_rest(asked: Asked, ctx: Arc<State>) -> Answer {
    let answer = ctx.forward(&asked).await?;
    let is_hit = asked.kind == Kind::ReadBack && asked.is_of_key(2) && answer.status == 200;
    Some(if is_hit { corrupted(&answer) } else { answer })
}
