//! Bugs in database credentials. The leases in the scenarios last four seconds.

use crate::request::{Asked, Kind};
use crate::state::{Answer, State, body, changed, no_content, refused, reply};
use hyper::Method;
use serde_json::{Value, json};
use std::sync::Arc;
use std::time::Duration;

/// An operator's request that concerns a lease.
fn to_lease(asked: &Asked, ctx: &State, act: &str, lease: Value) -> Asked {
    let act = asked.with_body(&lease).at(&format!("sys/leases/{act}")).by_operator(&ctx.operator_token());
    act.by(Method::POST)
}

/// The lease of new credentials, for one in `n` requests.
fn given(asked: &Asked, response: &Answer, ctx: &State, n: u64) -> Option<Value> {
    let response =
        response.as_ref().filter(|response| asked.kind == Kind::Creds && response.status == 200)?;
    if ctx.one_in(n) { Some(body(response)["lease_id"].clone()) } else { None }
}

/// The server extends the lease without telling the client.
pub async fn outlives_its_lease(asked: Asked, ctx: Arc<State>) -> Answer {
    let response = ctx.forward(&asked).await;
    if let Some(lease) = given(&asked, &response, &ctx, 3) {
        let longer = json!({ "lease_id": lease, "increment": "9s" });
        ctx.forward(&to_lease(&asked, &ctx, "renew", longer)).await?;
    }
    response
}

pub async fn dropped_early(asked: Asked, ctx: Arc<State>) -> Answer {
    let response = ctx.forward(&asked).await;
    if let Some(lease) = given(&asked, &response, &ctx, 3) {
        let end = to_lease(&asked, &ctx, "revoke", json!({ "lease_id": lease }));
        tokio::spawn(async move {
            tokio::time::sleep(Duration::from_millis(1_500)).await;
            ctx.forward(&end).await
        });
    }
    response
}

/// The renewal is acknowledged, but the lease ends at its old time.
pub async fn renewal_forgotten(asked: Asked, ctx: Arc<State>) -> Answer {
    if asked.kind != Kind::RenewLease {
        return ctx.forward(&asked).await;
    }
    let lease = asked.json()["lease_id"].clone();
    Some(reply(200, json!({ "lease_id": lease, "renewable": true, "lease_duration": 4 })))
}

pub async fn renewal_refused(asked: Asked, ctx: Arc<State>) -> Answer {
    if asked.kind == Kind::RenewLease && ctx.one_in(2) {
        return Some(refused(400, "lease is not renewable"));
    }
    ctx.forward(&asked).await
}

/// The revocation of all leases of a role is acknowledged, but the leases continue.
pub async fn prefix_revocation_forgotten(asked: Asked, ctx: Arc<State>) -> Answer {
    if asked.kind == Kind::RevokeLeases { Some(no_content()) } else { ctx.forward(&asked).await }
}

/// Every other password is wrong.
pub async fn other_password(asked: Asked, ctx: Arc<State>) -> Answer {
    let answer = ctx.forward(&asked).await?;
    let is_hit = asked.kind == Kind::Creds && answer.status == 200 && ctx.one_in(2);
    Some(if is_hit { changed(&answer, |body| body["data"]["password"] = json!("another")) } else { answer })
}

/// The server hands out a password that the database does not have.
pub async fn other_static_password(asked: Asked, ctx: Arc<State>) -> Answer {
    let response = ctx.forward(&asked).await?;
    let is_hit = asked.path.contains("/static-creds/") && response.status == 200;
    let wrong = |body: &mut Value| body["data"]["password"] = json!("another");
    Some(if is_hit { changed(&response, wrong) } else { response })
}

/// Some credentials name a user that was never created.
pub async fn of_nobody(asked: Asked, ctx: Arc<State>) -> Answer {
    let answer = ctx.forward(&asked).await?;
    let is_hit = asked.kind == Kind::Creds && answer.status == 200 && ctx.one_in(4);
    Some(if is_hit {
        changed(&answer, |body| {
            let user = body["data"]["username"].as_str().unwrap_or_default();
            body["data"]["username"] = json!(format!("{user}x"));
        })
    } else {
        answer
    })
}

/// One in four requests creates two roles but returns only one.
pub async fn made_twice(asked: Asked, ctx: Arc<State>) -> Answer {
    if asked.kind == Kind::Creds && ctx.one_in(4) {
        ctx.forward(&asked).await?;
    }
    ctx.forward(&asked).await
}

/// The request takes effect, but the answer is 500 or missing.
pub async fn done_unconfirmed(asked: Asked, ctx: Arc<State>) -> Answer {
    let response = ctx.forward(&asked).await;
    if asked.is_of_the_database() && ctx.one_in(5) {
        return if ctx.one_in(2) { Some(refused(500, "internal error")) } else { None };
    }
    response
}

pub async fn answered_late(asked: Asked, ctx: Arc<State>) -> Answer {
    let response = ctx.forward(&asked).await;
    if asked.is_of_the_database() && ctx.one_in(3) {
        tokio::time::sleep(Duration::from_millis(ctx.turn() * 37 % 15 * 100)).await;
    }
    response
}

/// The request has no effect. The answer asks to try again later, or is missing.
pub async fn unserved(asked: Asked, ctx: Arc<State>) -> Answer {
    if asked.is_of_the_database() && ctx.one_in(4) {
        let statuses = [429, 503, 502];
        let status = statuses.get(ctx.turn() as usize % 4);
        return status.map(|status| refused(*status, "not now"));
    }
    ctx.forward(&asked).await
}
