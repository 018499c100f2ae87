//! Bugs in the isolation of tenants.

use crate::request::{Asked, Kind};
use crate::state::{Answer, State, refused};
use std::sync::Arc;

/// Whether the request concerns the secrets of a tenant, whoever sent it.
fn is_of_a_tenant(asked: &Asked) -> bool {
    asked.kind != Kind::ReadBack && asked.path.contains("/tenants/")
}

/// Repeats rejected requests with an operator's token.
pub async fn let_through(asked: Asked, ctx: Arc<State>) -> Answer {
    let response = ctx.forward(&asked).await?;
    if is_of_a_tenant(&asked) && response.status == 403 && ctx.one_in(20) {
        return ctx.forward(&asked.by_operator(&ctx.operator_token())).await;
    }
    Some(response)
}

/// Unauthorised clients learn that a secret does not exist.
pub async fn reveals_what_is_there(asked: Asked, ctx: Arc<State>) -> Answer {
    let answer = ctx.forward(&asked).await?;
    let is_hit = is_of_a_tenant(&asked) && answer.status == 403 && asked.node == ctx.culprit();
    Some(if is_hit && ctx.one_in(10) { refused(404, "no such secret") } else { answer })
}

/// One standby rejects requests that it granted before.
pub async fn own_denied(asked: Asked, ctx: Arc<State>) -> Answer {
    let answer = ctx.forward(&asked).await?;
    let is_own = asked.path.ends_with("/vq-probe") && asked.kind == Kind::Write && answer.status == 200;
    Some(if is_own && asked.node == ctx.culprit() { refused(403, "permission denied") } else { answer })
}

/// An overloaded node rejects nobody, but serves nobody either.
pub async fn some_unserved(asked: Asked, ctx: Arc<State>) -> Answer {
    if is_of_a_tenant(&asked) && ctx.one_in(6) {
        return if ctx.one_in(2) { Some(refused(503, "not now")) } else { None };
    }
    ctx.forward(&asked).await
}
