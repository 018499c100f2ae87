//! Bugs in the isolation of tenants.

use crate::lab::{Answer, Lab, refused};
use crate::request::{Asked, Kind};
use std::sync::Arc;

/// Whether the request concerns the secrets of a tenant, whoever sent it.
fn is_of_a_tenant(asked: &Asked) -> bool {
    asked.kind != Kind::ReadBack && asked.path.contains("/tenants/")
}

/// Repeats rejected requests with an operator's token.
pub async fn let_through(asked: Asked, lab: Arc<Lab>) -> Answer {
    let answer = lab.forward(&asked).await?;
    if is_of_a_tenant(&asked) && answer.status == 403 && lab.one_in(20) {
        return lab.forward(&asked.by_operator(&lab.operator_token())).await;
    }
    Some(answer)
}

/// Unauthorised clients learn that a secret does not exist.
pub async fn told_what_is_there(asked: Asked, lab: Arc<Lab>) -> Answer {
    let answer = lab.forward(&asked).await?;
    let is_hit = is_of_a_tenant(&asked) && answer.status == 403 && asked.node == lab.culprit();
    Some(if is_hit && lab.one_in(10) { refused(404, "no such secret") } else { answer })
}

/// One standby rejects requests that it granted before.
pub async fn own_denied(asked: Asked, lab: Arc<Lab>) -> Answer {
    let answer = lab.forward(&asked).await?;
    let is_own = asked.path.ends_with("/vq-probe") && asked.kind == Kind::Write && answer.status == 200;
    Some(if is_own && asked.node == lab.culprit() { refused(403, "permission denied") } else { answer })
}

/// An overloaded node rejects nobody, but serves nobody either.
pub async fn some_unserved(asked: Asked, lab: Arc<Lab>) -> Answer {
    if is_of_a_tenant(&asked) && lab.one_in(6) {
        return if lab.one_in(2) { Some(refused(503, "not now")) } else { None };
    }
    lab.forward(&asked).await
}
