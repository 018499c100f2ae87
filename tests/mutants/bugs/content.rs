//! Responses with the usual status and the wrong content, which only the load itself can see.

use crate::request::{Asked, Kind};
use crate::state::{Answer, State, body, changed, no_content, reply};
use serde_json::{Value, json};
use std::sync::Arc;

/// Changes one in `n` successful responses of the requests that `is_hit` accepts.
async fn one_in(n: u64, asked: &Asked, ctx: &State, is_hit: bool, change: impl FnOnce(&mut Value)) -> Answer {
    let response = ctx.forward(asked).await?;
    Some(if is_hit && response.status == 200 && ctx.one_in(n) {
        changed(&response, change)
    } else {
        response
    })
}

/// The setup's logins carry the operator's token.
fn is_approle_login(asked: &Asked) -> bool {
    asked.kind == Kind::Other && asked.path.ends_with("approle/login")
}

pub async fn denied_served(asked: Asked, ctx: Arc<State>) -> Answer {
    if asked.path.ends_with("/data/admin") && ctx.one_in(4) {
        return Some(reply(200, json!({ "data": { "data": { "password": "example" } } })));
    }
    ctx.forward(&asked).await
}

pub async fn root_token(asked: Asked, ctx: Arc<State>) -> Answer {
    one_in(4, &asked, &ctx, is_approle_login(&asked), |body| {
        body["auth"] =
            json!({ "client_token": ctx.operator_token(), "policies": ["root"], "lease_duration": 0 });
    })
    .await
}

pub async fn another_policy(asked: Asked, ctx: Arc<State>) -> Answer {
    let is_hit = asked.path.ends_with("userpass/login/load");
    one_in(1, &asked, &ctx, is_hit, |body| body["auth"]["policies"] = json!(["admin", "default"])).await
}

pub async fn renewed_for_longer(asked: Asked, ctx: Arc<State>) -> Answer {
    let is_hit = asked.path == "auth/token/renew-self";
    one_in(4, &asked, &ctx, is_hit, |body| body["auth"]["lease_duration"] = json!(86_400)).await
}

pub async fn token_not_stored(asked: Asked, ctx: Arc<State>) -> Answer {
    let response = ctx.forward(&asked).await?;
    if is_approle_login(&asked) && response.status == 200 {
        let revocation = asked.with_body(&json!({ "token": body(&response)["auth"]["client_token"] }));
        ctx.forward(&revocation.at("auth/token/revoke").by_operator(&ctx.operator_token())).await?;
    }
    Some(response)
}

pub async fn key_of_first_certificate(asked: Asked, ctx: Arc<State>) -> Answer {
    let Some(first) = ctx.kept("a certificate") else {
        let response = ctx.forward(&asked).await?;
        if asked.kind == Kind::Issue && response.status == 200 {
            ctx.keep("a certificate", &response);
        }
        return Some(response);
    };
    let other_key =
        |json: &mut Value| json["data"]["private_key"] = body(&first)["data"]["private_key"].take();
    one_in(4, &asked, &ctx, asked.kind == Kind::Issue, other_key).await
}

/// Each of the two keys belongs to another tenant.
pub async fn lists_both_tenants(asked: Asked, ctx: Arc<State>) -> Answer {
    let is_hit = asked.method == "LIST" && asked.kind == Kind::Other;
    one_in(1, &asked, &ctx, is_hit, |body| body["data"]["keys"] = json!(["vq-0", "vq-1"])).await
}

pub async fn standby_ignores_deletion(asked: Asked, ctx: Arc<State>) -> Answer {
    if asked.kind == Kind::Delete && asked.node == ctx.culprit() {
        return Some(no_content());
    }
    ctx.forward(&asked).await
}

pub async fn standby_ignores_undeletion(asked: Asked, ctx: Arc<State>) -> Answer {
    if asked.kind == Kind::Undelete { Some(no_content()) } else { ctx.forward(&asked).await }
}

/// A client that may only read gets a user that may write.
pub async fn user_of_other_role(asked: Asked, ctx: Arc<State>) -> Answer {
    let is_hit = asked.kind == Kind::Creds && asked.path.ends_with("/reader") && ctx.is_first("a reader");
    let path = if is_hit { asked.path.replace("/reader", "/writer") } else { asked.path.clone() };
    ctx.forward(&asked.at(&path)).await
}

/// The question ends with the serial number, so the node answers it for a certificate that is not revoked.
pub async fn ocsp_of_other_certificate(mut asked: Asked, ctx: Arc<State>) -> Answer {
    if asked.path.ends_with("-pki/ocsp")
        && asked.node == ctx.culprit()
        && let Some((last, rest)) = asked.body.split_last()
    {
        asked.body = [rest, &[!last]].concat().into();
    }
    ctx.forward(&asked).await
}

pub async fn first_password_wrong(asked: Asked, ctx: Arc<State>) -> Answer {
    let is_hit = asked.kind == Kind::Creds && ctx.is_first("a password");
    one_in(1, &asked, &ctx, is_hit, |body| body["data"]["password"] = json!("another")).await
}
