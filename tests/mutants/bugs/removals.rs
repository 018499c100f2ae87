//! Bugs in deleting, undeleting and destroying versions.

use crate::request::{Asked, Kind};
use crate::state::{Answer, State, no_content, reply};
use serde_json::json;
use std::sync::Arc;
use std::time::Duration;

async fn lost(asked: Asked, ctx: Arc<State>, kind: Kind) -> Answer {
    if asked.kind == kind { Some(no_content()) } else { ctx.forward(&asked).await }
}

pub async fn delete_lost(asked: Asked, ctx: Arc<State>) -> Answer {
    lost(asked, ctx, Kind::Delete).await
}

pub async fn undelete_lost(asked: Asked, ctx: Arc<State>) -> Answer {
    lost(asked, ctx, Kind::Undelete).await
}

pub async fn destroy_lost(asked: Asked, ctx: Arc<State>) -> Answer {
    lost(asked, ctx, Kind::Destroy).await
}

/// Deleted versions can still be read.
pub async fn revived(asked: Asked, ctx: Arc<State>) -> Answer {
    let response = ctx.forward(&asked).await?;
    if asked.kind == Kind::Read && response.status == 404 {
        return ctx.read_before(&asked.path, Duration::ZERO, &response).or(Some(response));
    }
    Some(response)
}

/// Versions appear deleted without a request.
pub async fn deleted_unasked(asked: Asked, ctx: Arc<State>) -> Answer {
    if matches!(asked.kind, Kind::Delete | Kind::Destroy) {
        return Some(reply(403, json!({ "errors": ["permission denied"] })));
    }
    let response = ctx.forward(&asked).await?;
    if asked.kind == Kind::Read && response.status == 200 && ctx.one_in(10) {
        let metadata = json!({ "version": crate::state::body(&response)["data"]["metadata"]["version"],
            "deletion_time": "2026-01-01T00:00:00Z", "destroyed": false });
        return Some(reply(404, json!({ "data": { "data": null, "metadata": metadata } })));
    }
    Some(response)
}
