//! Bugs in writes.

use crate::request::{Asked, Kind};
use crate::state::{Answer, State, changed, refused, stored};
use serde_json::json;
use std::sync::Arc;

const CONFLICT: &str = "check-and-set parameter did not match the current version";

pub async fn dropped(asked: Asked, ctx: Arc<State>) -> Answer {
    if asked.is_write() && ctx.one_in(5) {
        return Some(stored(ctx.newest(&asked.path) + 1));
    }
    ctx.forward(&asked).await
}

/// As if the newest version was overwritten in place.
pub async fn version_used_again(asked: Asked, ctx: Arc<State>) -> Answer {
    let response = ctx.forward(&asked).await?;
    if asked.kind == Kind::Write && response.status == 200 && ctx.one_in(5) {
        return Some(changed(&response, |body| {
            let version = body["data"]["version"].as_u64().unwrap_or(1);
            body["data"]["version"] = json!(version.saturating_sub(1).max(1));
        }));
    }
    Some(response)
}

pub async fn version_skipped(asked: Asked, ctx: Arc<State>) -> Answer {
    let response = ctx.forward(&asked).await?;
    if asked.is_write() && response.status == 200 && ctx.one_in(5) {
        return Some(changed(&response, |body| {
            let version = body["data"]["version"].as_u64().unwrap_or(1);
            body["data"]["version"] = json!(version + 1);
        }));
    }
    Some(response)
}

/// The value is stored in another secret.
pub async fn other_secret(asked: Asked, ctx: Arc<State>) -> Answer {
    if asked.kind == Kind::Write && asked.is_of_key(1) && ctx.one_in(2) {
        return ctx.forward(&asked.about_key(3)).await;
    }
    ctx.forward(&asked).await
}

pub async fn stored_twice(asked: Asked, ctx: Arc<State>) -> Answer {
    if asked.kind == Kind::Write && ctx.one_in(4) {
        ctx.forward(&asked).await?;
    }
    ctx.forward(&asked).await
}

pub async fn wrong_cas_accepted(asked: Asked, ctx: Arc<State>) -> Answer {
    if asked.kind == Kind::Cas {
        let mut body = asked.json();
        body["options"] = json!({});
        return ctx.forward(&asked.with_body(&body)).await;
    }
    ctx.forward(&asked).await
}

pub async fn right_cas_refused(asked: Asked, ctx: Arc<State>) -> Answer {
    if asked.kind == Kind::Cas && ctx.one_in(4) {
        return Some(refused(400, CONFLICT));
    }
    ctx.forward(&asked).await
}

pub async fn cas_refused_and_applied(asked: Asked, ctx: Arc<State>) -> Answer {
    let response = ctx.forward(&asked).await?;
    if asked.kind == Kind::Cas && response.status == 200 && ctx.one_in(3) {
        return Some(refused(400, CONFLICT));
    }
    Some(response)
}

/// Two competing check-and-sets are both acknowledged, but only one is stored.
pub async fn losing_cas_acknowledged(asked: Asked, ctx: Arc<State>) -> Answer {
    let response = ctx.forward(&asked).await?;
    if asked.kind == Kind::Cas && response.status == 400 {
        let expected = asked.json()["options"]["cas"].as_u64().unwrap_or(0);
        return Some(stored(expected + 1));
    }
    Some(response)
}
