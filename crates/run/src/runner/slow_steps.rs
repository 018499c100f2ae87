//! Tells the person at the terminal why a run takes longer than it should.

use super::Progress;
use std::time::{Duration, Instant};
use vaultquake_cluster::backend::Node;

const EVERY: Duration = Duration::from_secs(10);

/// Does the work, and meanwhile shows at intervals what `note` returns.
async fn with_notes<T>(
    progress: &dyn Progress,
    work: impl Future<Output = T>,
    mut note: impl FnMut() -> Option<String>,
) -> T {
    let mut work = Box::pin(work);
    loop {
        if let Ok(done) = tokio::time::timeout(EVERY, &mut work).await {
            return done;
        }
        if let Some(text) = note() {
            progress.note(&text);
        }
    }
}

/// `doing` is for example `reading the writes back`.
pub(super) async fn named<T>(progress: &dyn Progress, doing: &str, work: impl Future<Output = T>) -> T {
    let began = Instant::now();
    with_notes(progress, work, || Some(format!("still {doing} ({} s)", began.elapsed().as_secs()))).await
}

/// Says so while a quota slows down the requests of the harness itself.
pub(super) async fn noting_quotas<T>(
    progress: &dyn Progress,
    nodes: &[Node],
    work: impl Future<Output = T>,
) -> T {
    let mut noted = 0;
    let note = || {
        let refusals: u64 = nodes.iter().map(|node| node.endpoint.quota_refusals()).sum();
        if refusals > std::mem::replace(&mut noted, refusals) {
            Some(format!(
                "slowing down: a quota has refused Vaultquake's own requests {refusals} times (status 429)"
            ))
        } else {
            None
        }
    };
    with_notes(progress, work, note).await
}
