//! Bugs in the renewal of certificates.

use crate::certificates::Which;
use crate::request::Asked;
use crate::state::{Answer, State, refused};
use std::sync::Arc;
use std::time::Duration;

/// How long a node refuses all requests while it reads its files again.
const BUSY_FOR: Duration = Duration::from_millis(400);

pub fn current(_: u64) -> Which {
    Which::Current
}

/// One in three connections shows the previous certificate instead of the expired one, as if a part of the
/// server had not reloaded.
pub fn sometimes_the_one_before(connection: u64) -> Which {
    if connection.is_multiple_of(3) { Which::Before } else { Which::Current }
}

/// After the signal, the node refuses all requests for a moment.
pub async fn busy_after_the_signal(asked: Asked, ctx: Arc<State>) -> Answer {
    if asked.is_load() && ctx.reopened(asked.node).is_some_and(|since| since < BUSY_FOR) {
        return Some(refused(503, "listeners are being reloaded"));
    }
    ctx.forward(&asked).await
}

/// Standbys forward requests to the leader with the certificate that clients see.
pub async fn not_handed_on_to_an_expired_leader(asked: Asked, ctx: Arc<State>) -> Answer {
    let leader = ctx.leader();
    if asked.is_write() && asked.node != leader && ctx.has_expired(leader) {
        return Some(refused(500, "cannot forward: certificate has expired"));
    }
    ctx.forward(&asked).await
}
