//! The calendar of a cluster: what ends on which day if nobody acts.
//!
//! 1. `moving_copy` restores the snapshot into one node whose clock is set back, so that nothing in it has
//!    expired yet.
//! 2. `find` computes the dates from the store. `habits` decides from the audit log whether a client depends
//!    on each.
//! 3. `prove` moves the clock to the day before and the day after each date, and sends a request on both.
//! 4. `judge` turns these facts into a [`Calendar`](vaultquake_model::rehearsal::Calendar). It touches
//!    nothing live.

mod certificate;
mod find;
mod habits;
mod judge;
mod lease;
mod moving_copy;
mod prove;
mod raw_store;
mod subject;
mod time;
mod wording;

pub use find::listener_files;
pub use judge::{CalendarFacts, judge_calendar};

use crate::sandbox::{LookAhead, Sandbox};
use moving_copy::MovingCopy;
use std::time::Instant;
use vaultquake_cluster::backend::Cluster;
use vaultquake_cluster::bootstrap::Progress;
use vaultquake_cluster::bootstrap::restore::first_end;
use vaultquake_model::error::Result;
use vaultquake_model::rehearsal::CalendarScope;

/// Restores the snapshot, finds its dates and proves them.
pub async fn look_ahead(
    sandbox: &Sandbox,
    plan: &LookAhead,
    progress: &dyn Progress,
) -> Result<CalendarFacts> {
    let began = Instant::now();
    let job = &sandbox.job;
    let snapshot_taken_at = job.facts.taken_at.unwrap_or(job.started_at);
    let copy = MovingCopy::restore(sandbox, plan, snapshot_taken_at, progress).await?;
    let mut scope = CalendarScope {
        server: job.run.from.in_words(),
        cluster_id: copy.cluster_id().await?,
        snapshot_taken_at,
        began_at: job.started_at,
        until: plan.until,
        logged: None,
        examined: Default::default(),
        clock_moves: 0,
        took_ms: 0.0,
    };
    let server = copy.server()?;
    let (mut found, gaps) = tokio::select! {
        found = find::find(&server, plan, &mut scope, progress) => found?,
        ended = first_end(&copy.node.cluster) => return Err(ended.into()),
    };
    match &plan.fixed_clock {
        Some(reason) => {
            prove::give_up(&mut found, &format!("this machine cannot move the clock of a process: {reason}"))
        }
        None => {
            scope.clock_moves = prove::prove(&copy, &server, &mut found, snapshot_taken_at, progress).await
        }
    }
    copy.node.cluster.shut_down().await;
    sandbox.copied.kms_close_for_good();
    scope.took_ms = began.elapsed().as_secs_f64() * 1e3;
    Ok(CalendarFacts { scope, endings: found.into_iter().map(|found| found.ending).collect(), gaps })
}
