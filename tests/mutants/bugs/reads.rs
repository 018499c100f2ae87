//! Bugs in the answers to reads.

use crate::request::{Asked, Kind};
use crate::state::{Answer, State, body, changed, reply};
use serde_json::json;
use std::sync::Arc;
use std::time::Duration;
use vaultquake_client::RawResponse;

/// Old enough that the secret was written again since, and recent enough that it had already been read.
const AGE: Duration = Duration::from_millis(500);
/// Longer than the blueprint allows a standby to be behind.
const LONG_AGO: Duration = Duration::from_millis(1_800);

fn is_leaders(asked: &Asked, ctx: &State) -> bool {
    asked.kind == Kind::Read && asked.node == ctx.leader()
}

/// Changes the last character of a value.
pub fn corrupted(response: &RawResponse) -> RawResponse {
    changed(response, |body| {
        let value = body["data"]["data"]["api_secret"].as_str().unwrap_or_default();
        let (head, last) = value.split_at(value.len().saturating_sub(1));
        let other = if last == "0" { "1" } else { "0" };
        body["data"]["data"]["api_secret"] = json!(format!("{head}{other}"));
    })
}

pub async fn from_the_past(asked: Asked, ctx: Arc<State>) -> Answer {
    let response = ctx.forward(&asked).await?;
    if is_leaders(&asked, &ctx) && ctx.one_in(5) {
        return ctx.read_before(&asked.path, AGE, &response).or(Some(response));
    }
    Some(response)
}

/// A standby that receives no updates for seconds.
pub async fn long_ago(asked: Asked, ctx: Arc<State>) -> Answer {
    let response = ctx.forward(&asked).await?;
    if asked.kind == Kind::Read && asked.node == ctx.culprit() {
        return ctx.read_before(&asked.path, LONG_AGO, &response).or(Some(response));
    }
    Some(response)
}

pub async fn swapped(asked: Asked, ctx: Arc<State>) -> Answer {
    match asked.kind {
        Kind::Read if asked.is_of_key(1) => ctx.forward(&asked.about_key(3)).await,
        Kind::Read if asked.is_of_key(3) => ctx.forward(&asked.about_key(1)).await,
        _ => ctx.forward(&asked).await,
    }
}

pub async fn one_value_corrupted(asked: Asked, ctx: Arc<State>) -> Answer {
    let answer = ctx.forward(&asked).await?;
    let is_hit = is_leaders(&asked, &ctx) && asked.is_of_key(2) && answer.status == 200;
    Some(if is_hit && ctx.one_in(3) { corrupted(&answer) } else { answer })
}

/// A version and a value that were never written.
pub async fn never_written(asked: Asked, ctx: Arc<State>) -> Answer {
    let response = ctx.forward(&asked).await?;
    if is_leaders(&asked, &ctx) && response.status == 200 && ctx.one_in(10) {
        let next = ctx.newest(&asked.path) + 1;
        return Some(changed(&response, |body| {
            body["data"]["data"]["api_secret"] = json!(format!("invented-{next}"));
            body["data"]["metadata"]["version"] = json!(next);
        }));
    }
    Some(response)
}

/// The right value with the previous version number.
pub async fn wrong_version(asked: Asked, ctx: Arc<State>) -> Answer {
    let response = ctx.forward(&asked).await?;
    if is_leaders(&asked, &ctx) && response.status == 200 && ctx.one_in(10) {
        return Some(changed(&response, |body| {
            let version = body["data"]["metadata"]["version"].as_u64().unwrap_or(1);
            body["data"]["metadata"]["version"] = json!(version.saturating_sub(1).max(1));
        }));
    }
    Some(response)
}

pub async fn gone_for_a_moment(asked: Asked, ctx: Arc<State>) -> Answer {
    if is_leaders(&asked, &ctx) && ctx.one_in(10) {
        return Some(reply(404, json!({ "errors": [] })));
    }
    ctx.forward(&asked).await
}

/// Reads return the value of a rejected check-and-set as if it had been stored.
pub async fn refused_value(asked: Asked, ctx: Arc<State>) -> Answer {
    let response = ctx.forward(&asked).await?;
    let is_hit = is_leaders(&asked, &ctx) && response.status == 200;
    match ctx.refused(&asked.path) {
        Some((value, expected)) if is_hit && ctx.one_in(3) => Some(changed(&response, |body| {
            body["data"]["data"] = value;
            body["data"]["metadata"]["version"] = json!(expected + 1);
        })),
        _ => Some(response),
    }
}

/// The version number in the answers goes up and down, although each answer was correct at some time.
pub async fn two_caches(asked: Asked, ctx: Arc<State>) -> Answer {
    let response = ctx.forward(&asked).await?;
    if is_leaders(&asked, &ctx) && ctx.one_in(2) {
        let old = ctx.read_before(&asked.path, Duration::from_millis(200), &response);
        let version = |response: &RawResponse| body(response)["data"]["metadata"]["version"].as_u64();
        return old.filter(|old| version(old) < version(&response)).or(Some(response));
    }
    Some(response)
}
