//! Bugs in a mount of KV version 1, whose answers have no version numbers.

use crate::request::{Asked, Kind};
use crate::state::{Answer, State, no_content};
use hyper::Method;
use std::sync::Arc;
use std::time::Duration;

/// Old enough that the secret was written again since.
const AGE: Duration = Duration::from_secs(2);

pub async fn dropped(asked: Asked, ctx: Arc<State>) -> Answer {
    if asked.is_write() && ctx.one_in(5) {
        return Some(no_content());
    }
    ctx.forward(&asked).await
}

/// The read-back finds an older value, as after restoring a slightly older state.
pub async fn undone(asked: Asked, ctx: Arc<State>) -> Answer {
    let response = ctx.forward(&asked).await?;
    let is_read_back = asked.kind == Kind::Operator && asked.method == Method::GET;
    if is_read_back && asked.is_of_key(2) {
        ctx.read_before(&asked.path, AGE, &response).or(Some(response))
    } else {
        Some(response)
    }
}
