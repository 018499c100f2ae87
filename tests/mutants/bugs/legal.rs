//! Behaviour that clients must expect of any server behind any network. It proves nothing.

use crate::request::{Asked, Kind};
use crate::state::{Answer, State, refused, reply};
use serde_json::json;
use std::sync::Arc;
use std::time::Duration;

/// Changes nothing.
pub async fn clean(asked: Asked, ctx: Arc<State>) -> Answer {
    ctx.forward(&asked).await
}

pub async fn applied_and_500(asked: Asked, ctx: Arc<State>) -> Answer {
    let answer = ctx.forward(&asked).await;
    if asked.is_write() && ctx.one_in(5) { Some(refused(500, "internal error")) } else { answer }
}

pub async fn applied_and_closed(asked: Asked, ctx: Arc<State>) -> Answer {
    let response = ctx.forward(&asked).await?;
    if asked.is_write() && ctx.one_in(5) { None } else { Some(response) }
}

pub async fn closed_unapplied(asked: Asked, ctx: Arc<State>) -> Answer {
    if asked.is_write() && ctx.one_in(5) { None } else { ctx.forward(&asked).await }
}

/// Answers with 500 at once, and writes one second later.
pub async fn applied_late(asked: Asked, ctx: Arc<State>) -> Answer {
    if asked.is_write() && ctx.one_in(5) {
        tokio::spawn(async move {
            tokio::time::sleep(Duration::from_secs(1)).await;
            ctx.forward(&asked).await
        });
        return Some(refused(500, "internal error"));
    }
    ctx.forward(&asked).await
}

/// The write takes effect, but the answer lacks the documented body.
pub async fn acknowledged_without_words(asked: Asked, ctx: Arc<State>) -> Answer {
    let answer = ctx.forward(&asked).await?;
    let is_hit = asked.is_write() && answer.status == 200 && ctx.one_in(5);
    Some(if is_hit { reply(200, json!({})) } else { answer })
}

pub async fn delayed(asked: Asked, ctx: Arc<State>) -> Answer {
    let response = ctx.forward(&asked).await;
    if asked.is_load() && ctx.one_in(4) {
        tokio::time::sleep(Duration::from_millis(ctx.turn() * 37 % 20 * 100)).await;
    }
    response
}

/// Each request is delayed by a different time.
pub async fn reordered(asked: Asked, ctx: Arc<State>) -> Answer {
    if asked.is_load() {
        tokio::time::sleep(Duration::from_millis(ctx.turn() * 29 % 60)).await;
    }
    ctx.forward(&asked).await
}

pub async fn hung_up_after_each(asked: Asked, ctx: Arc<State>) -> Answer {
    let mut response = ctx.forward(&asked).await?;
    response.headers.insert("connection", "close".parse().expect("it is a word"));
    Some(response)
}

pub async fn headers_doubled(asked: Asked, ctx: Arc<State>) -> Answer {
    let mut response = ctx.forward(&asked).await?;
    for (name, value) in &response.headers.clone() {
        response.headers.append(name, value.clone());
    }
    Some(response)
}

pub async fn some_refused(asked: Asked, ctx: Arc<State>) -> Answer {
    let statuses = [429, 503, 412, 472, 473, 502];
    if asked.is_load() && ctx.one_in(4) {
        let status = statuses[ctx.turn() as usize % statuses.len()];
        return Some(refused(status, "not now"));
    }
    ctx.forward(&asked).await
}

/// Half of the redirects come after the leader has already stored the write.
pub async fn standby_redirects(asked: Asked, ctx: Arc<State>) -> Answer {
    if asked.is_write() && asked.node != ctx.leader() && ctx.one_in(2) {
        if ctx.one_in(2) {
            ctx.forward(&asked).await?;
        }
        return Some(reply(307, json!({})));
    }
    ctx.forward(&asked).await
}

/// Further behind than a healthy standby, but within the promise.
pub async fn standby_behind(asked: Asked, ctx: Arc<State>) -> Answer {
    let response = ctx.forward(&asked).await?;
    if asked.kind == Kind::Read && asked.node != ctx.leader() {
        return ctx.read_before(&asked.path, Duration::from_millis(300), &response).or(Some(response));
    }
    Some(response)
}

/// From time to time nobody can see which node leads.
pub async fn watchers_blind(asked: Asked, ctx: Arc<State>) -> Answer {
    let is_watcher = matches!(asked.kind, Kind::Leader | Kind::Health);
    let is_blind = ctx.since("the beginning").as_millis() % 3_000 > 2_500;
    if is_watcher && is_blind { None } else { ctx.forward(&asked).await }
}

/// An answer that was correct when it was requested arrives after the node was sealed.
pub async fn slow_answers(asked: Asked, ctx: Arc<State>) -> Answer {
    let response = ctx.forward(&asked).await;
    if asked.is_load() {
        tokio::time::sleep(Duration::from_millis(250)).await;
    }
    response
}
