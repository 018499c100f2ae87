//! Bugs in the responses of standbys alone, which no order of the leader's responses shows.

use crate::request::{Asked, Kind};
use crate::state::{Answer, State, body, changed, reply};
use serde_json::json;
use std::sync::Arc;

fn is_standbys(asked: &Asked, ctx: &State) -> bool {
    asked.kind == Kind::Read && asked.node != ctx.leader()
}

/// The version is right, but the content is what the other of the two tenants has read last.
pub async fn other_tenants_secret(asked: Asked, ctx: Arc<State>) -> Answer {
    let response = ctx.forward(&asked).await?;
    if asked.kind != Kind::Read || response.status != 200 {
        return Some(response);
    }
    // The keys belong to the tenants in turn.
    let tenant = u32::from(asked.is_of_key(1) || asked.is_of_key(3));
    ctx.keep(&format!("secret of tenant {tenant}"), &response);
    match ctx.kept(&format!("secret of tenant {}", 1 - tenant)) {
        Some(other) if is_standbys(&asked, &ctx) => {
            Some(changed(&response, |json| json["data"]["data"] = body(&other)["data"]["data"].take()))
        }
        _ => Some(response),
    }
}

/// An old value has the newest version number, so it does not look stale.
pub async fn old_value_as_new(asked: Asked, ctx: Arc<State>) -> Answer {
    let response = ctx.forward(&asked).await?;
    if !is_standbys(&asked, &ctx) || response.status != 200 {
        return Some(response);
    }
    let Some(first) = ctx.kept(&asked.path) else {
        ctx.keep(&asked.path, &response);
        return Some(response);
    };
    Some(changed(&response, |json| json["data"]["data"] = body(&first)["data"]["data"].take()))
}

pub async fn secret_missing(asked: Asked, ctx: Arc<State>) -> Answer {
    let response = ctx.forward(&asked).await?;
    let is_hit = is_standbys(&asked, &ctx) && ctx.one_in(10);
    Some(if is_hit { reply(404, json!({ "errors": [] })) } else { response })
}
