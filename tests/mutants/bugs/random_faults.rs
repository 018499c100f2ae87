//! A bug that appears only after two faults in the right order.

use crate::request::Asked;
use crate::state::{Answer, State, stored};
use std::sync::Arc;

/// After a node was paused and a leader killed, one in five writes is acknowledged but not stored.
pub async fn dropped_after_pause_then_kill(asked: Asked, ctx: Arc<State>) -> Answer {
    if asked.is_write() && ctx.was_paused_then_lost_its_leader() && ctx.one_in(5) {
        return Some(stored(ctx.newest(&asked.path) + 1));
    }
    ctx.forward(&asked).await
}
