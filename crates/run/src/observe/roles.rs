//! Polls the role, seal state and raft index of one node. They all come from `sys/leader`, which needs no
//! token. Polls take processor time from the servers, so they are rare while nothing happens. Every change is
//! recorded with the poll before it, so its real resolution is known.

use serde::Deserialize;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::time::{MissedTickBehavior, interval_at};
use vaultquake_client::{LoadClient, RawResponse};
use vaultquake_cluster::backend::ClusterView;
use vaultquake_model::record::Journal;
use vaultquake_model::{Event, NodeId, Role};

const EVERY: Duration = Duration::from_millis(20);
/// The interval while the cluster is calm.
const CALM_EVERY: Duration = Duration::from_millis(200);
/// A node without a response for this long counts as unreachable. This limits how late a hang is noticed.
const DEADLINE: Duration = Duration::from_millis(250);
/// The same for a patient view. On a busy machine even healthy nodes respond late.
const PATIENT_DEADLINE: Duration = Duration::from_secs(5);
const BATCH_EVERY: Duration = Duration::from_secs(1);

#[derive(Deserialize)]
struct Leader {
    #[serde(default)]
    is_self: bool,
    #[serde(default)]
    raft_applied_index: u64,
    #[serde(default)]
    raft_committed_index: u64,
}

pub async fn watch(index: usize, node: NodeId, client: LoadClient, view: Arc<ClusterView>, journal: Journal) {
    // The nodes are polled at different moments, because simultaneous polls would affect the load.
    let offset = EVERY * index as u32 / view.ids().len().max(1) as u32;
    let mut ticks = interval_at((Instant::now() + offset).into(), EVERY);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Skip);
    let mut last: Option<(Role, f64)> = None;
    let mut samples = Vec::new();
    let mut batch_began = Instant::now();
    let deadline = if view.is_patient() { PATIENT_DEADLINE } else { DEADLINE };
    loop {
        ticks.tick().await;
        let asked_ms = journal.now_ms();
        let response = client.get("sys/leader", None, deadline).await;
        let seen_ms = journal.now_ms();
        let (role, indices) = read(response.ok());
        view.saw(index, role);
        if last.is_none_or(|(before, _)| before != role) {
            let previous_ms = last.map_or(asked_ms, |(_, at)| at);
            journal.write_at(seen_ms, Event::Role { node: node.clone(), role, previous_ms });
        }
        last = Some((role, asked_ms));
        if let Some((applied, committed)) = indices {
            samples.push((seen_ms, applied, committed));
        }
        if batch_began.elapsed() >= BATCH_EVERY && !samples.is_empty() {
            journal.write(Event::Indices { node: node.clone(), samples: std::mem::take(&mut samples) });
            batch_began = Instant::now();
        }
        let stirred = view.activity_notified();
        if view.is_idle() {
            let _ = tokio::time::timeout(CALM_EVERY - EVERY, stirred).await;
        }
    }
}

fn read(response: Option<RawResponse>) -> (Role, Option<(u64, u64)>) {
    let Some(response) = response else { return (Role::Unreachable, None) };
    match (response.status, serde_json::from_slice::<Leader>(&response.body)) {
        (200, Ok(leader)) => {
            let role = if leader.is_self { Role::Active } else { Role::Standby };
            (role, Some((leader.raft_applied_index, leader.raft_committed_index)))
        }
        (503, _) => (Role::Sealed, None),
        _ => (Role::Confused, None),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn roles_follow_what_the_server_was_seen_to_answer() {
        let answer = |status, body: &str| {
            Some(RawResponse { status, headers: Default::default(), body: body.to_owned().into() })
        };
        let active =
            r#"{"ha_enabled":true,"is_self":true,"raft_committed_index":31,"raft_applied_index":30}"#;
        assert_eq!(read(answer(200, active)), (Role::Active, Some((30, 31))));
        assert_eq!(read(answer(200, r#"{"is_self":false}"#)), (Role::Standby, Some((0, 0))));
        assert_eq!(read(answer(503, r#"{"errors":["Vault is sealed"]}"#)), (Role::Sealed, None));
        assert_eq!(read(answer(500, "")), (Role::Confused, None));
        assert_eq!(read(None), (Role::Unreachable, None));
    }
}
