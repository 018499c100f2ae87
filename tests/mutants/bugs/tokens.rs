//! Bugs in the expiry of tokens. The token in the scenario lasts five seconds.

use crate::request::{Asked, Kind};
use crate::state::{Answer, State, no_content, refused};
use std::sync::Arc;
use std::time::Duration;

const ALIVE: &str = "the last answer of a living token";

fn is_culprits(asked: &Asked, ctx: &State) -> bool {
    asked.kind == Kind::LookUpToken && asked.node == ctx.culprit()
}

/// How long the token has been expired on the faulty node; `None` while it is valid.
async fn dead_for(asked: &Asked, ctx: &State) -> (Answer, Option<Duration>) {
    let response = ctx.forward(asked).await;
    match &response {
        Some(alive) if alive.status == 200 => {
            ctx.keep(ALIVE, alive);
            (response, None)
        }
        // A standby that does not know the token yet gives the same answer as one on which it has expired.
        Some(_) if ctx.kept(ALIVE).is_some() => (response, Some(ctx.since("the token's end"))),
        _ => (response, None),
    }
}

pub async fn outlives(asked: Asked, ctx: Arc<State>) -> Answer {
    if !is_culprits(&asked, &ctx) {
        return ctx.forward(&asked).await;
    }
    let (answer, dead_for) = dead_for(&asked, &ctx).await;
    if dead_for.is_some_and(|time| time < Duration::from_secs(3)) { ctx.kept(ALIVE) } else { answer }
}

pub async fn comes_back(asked: Asked, ctx: Arc<State>) -> Answer {
    if !is_culprits(&asked, &ctx) {
        return ctx.forward(&asked).await;
    }
    let (answer, dead_for) = dead_for(&asked, &ctx).await;
    let is_back = |time: Duration| (1_400..1_700).contains(&time.as_millis());
    if dead_for.is_some_and(is_back) { ctx.kept(ALIVE) } else { answer }
}

pub async fn dies_early(asked: Asked, ctx: Arc<State>) -> Answer {
    if is_culprits(&asked, &ctx) && ctx.since("the token") > Duration::from_millis(2_500) {
        return Some(refused(403, "permission denied"));
    }
    ctx.forward(&asked).await
}

/// A standby that does not know the new token yet.
pub async fn not_heard_of_yet(asked: Asked, ctx: Arc<State>) -> Answer {
    if is_culprits(&asked, &ctx) && ctx.since("the token") < Duration::from_millis(500) {
        return Some(refused(403, "permission denied"));
    }
    ctx.forward(&asked).await
}

/// The answer that a token is valid takes so long that the token has expired when it arrives.
pub async fn slow_to_tell(asked: Asked, ctx: Arc<State>) -> Answer {
    let response = ctx.forward(&asked).await;
    if asked.kind == Kind::LookUpToken {
        tokio::time::sleep(Duration::from_millis(700)).await;
    }
    response
}

/// The revocation is acknowledged, but the token stays valid.
pub async fn revocation_forgotten(asked: Asked, ctx: Arc<State>) -> Answer {
    if asked.kind == Kind::RevokeToken { Some(no_content()) } else { ctx.forward(&asked).await }
}
