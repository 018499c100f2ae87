//! Bugs under faults: a leader that is cut off, a leader that cannot audit, and a restored snapshot.

use super::read_back;
use crate::request::{Asked, Kind};
use crate::state::{Answer, State, stored};
use std::sync::Arc;
use std::time::Duration;

/// Shorter than clients wait, because a leader that is cut off answers writes late or never.
const PATIENCE: Duration = Duration::from_millis(700);

/// The node's answer to a write. `None` if it does not arrive in time.
async fn tried(asked: &Asked, ctx: &State) -> Answer {
    tokio::time::timeout(PATIENCE, ctx.forward(asked)).await.ok().flatten()
}

fn is_done(response: &Answer) -> bool {
    response.as_ref().is_some_and(|response| response.status == 200)
}

/// The first leader acknowledges writes although it can no longer store them.
pub async fn acknowledged_while_cut_off(asked: Asked, ctx: Arc<State>) -> Answer {
    if !asked.is_write() || !ctx.led_first(asked.node) {
        return ctx.forward(&asked).await;
    }
    let answer = tried(&asked, &ctx).await;
    if is_done(&answer) { answer } else { Some(stored(ctx.next_version(&asked.path))) }
}

/// The node forwards writes on a path around the cut.
pub async fn handed_on_while_cut_off(asked: Asked, ctx: Arc<State>) -> Answer {
    if !asked.is_write() || !ctx.led_first(asked.node) {
        return ctx.forward(&asked).await;
    }
    let response = tried(&asked, &ctx).await;
    if is_done(&response) || ctx.led_first(ctx.leader()) {
        return response;
    }
    ctx.forward_to(ctx.leader(), &asked).await
}

/// Writes that were stored before the cut are acknowledged after it.
pub async fn slow_answers(asked: Asked, ctx: Arc<State>) -> Answer {
    let response = ctx.forward(&asked).await;
    if asked.is_write() {
        tokio::time::sleep(Duration::from_millis(400)).await;
    }
    response
}

fn is_refused(response: &Answer) -> bool {
    response.as_ref().is_some_and(|response| response.status == 500)
}

/// A read that its node could not audit is answered with the data of another node.
pub async fn read_unaudited(asked: Asked, ctx: Arc<State>) -> Answer {
    let response = ctx.forward(&asked).await;
    if asked.kind == Kind::Read && is_refused(&response) {
        return ctx.forward_to((asked.node + 1) % ctx.nodes(), &asked).await;
    }
    response
}

/// A write that could not be audited is acknowledged.
pub async fn written_unaudited(asked: Asked, ctx: Arc<State>) -> Answer {
    let answer = ctx.forward(&asked).await;
    if asked.is_write() && is_refused(&answer) { Some(stored(ctx.next_version(&asked.path))) } else { answer }
}

/// The snapshot is taken when the load starts, and returned for every request.
pub async fn old_snapshot(asked: Asked, ctx: Arc<State>) -> Answer {
    const FIRST: &str = "the first snapshot";
    if asked.kind == Kind::Snapshot
        && let Some(first) = ctx.kept(FIRST)
    {
        return Some(first);
    }
    if asked.kind == Kind::Read && ctx.is_first(FIRST) {
        let take = asked.at("sys/storage/raft/snapshot").by_operator(&ctx.operator_token());
        let first = ctx.forward_to(ctx.leader(), &take).await?;
        ctx.keep(FIRST, &first);
    }
    ctx.forward(&asked).await
}

/// The restored store has other values for one secret.
pub async fn restored_corrupted(asked: Asked, ctx: Arc<State>) -> Answer {
    if ctx.is_restored() { read_back::corrupted_at_rest(asked, ctx).await } else { ctx.forward(&asked).await }
}

/// The restored store lacks the newest version of one secret.
pub async fn restored_without_newest(asked: Asked, ctx: Arc<State>) -> Answer {
    if ctx.is_restored() { read_back::newest_undone(asked, ctx).await } else { ctx.forward(&asked).await }
}

/// The snapshot is taken on request, but its transfer takes long.
pub async fn late_snapshot(asked: Asked, ctx: Arc<State>) -> Answer {
    let response = ctx.forward(&asked).await;
    if asked.kind == Kind::Snapshot {
        tokio::time::sleep(Duration::from_millis(1_500)).await;
    }
    response
}
