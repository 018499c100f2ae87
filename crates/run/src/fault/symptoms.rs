//! What an operator can see of a damaged node: its exit, its health check, autopilot and its log.

use super::FaultContext;
use super::leadership::leader;
use std::fs::File;
use std::io::{BufRead, BufReader, Seek, SeekFrom};
use std::time::{Duration, Instant};
use vaultquake_model::error::Result;
use vaultquake_model::record::Journal;
use vaultquake_model::{DamageEvent, DamageRecord, Event, NodeId, Symptom, bail, exit_reason};

const EVERY: Duration = Duration::from_millis(200);

pub(super) async fn observe(
    context: &FaultContext,
    node: &NodeId,
    log_start: u64,
    healthy_within: Duration,
) -> Result<DamageEvent> {
    let began = Instant::now();
    let mut symptoms = loop {
        match context.cluster.ended_by_itself(node).await {
            Some(exit) if !exit.killed => {
                let log_tail = context.cluster.files(node).last_words();
                break vec![Symptom::Exited(exit_reason(&log_tail).map_or(exit.how, str::to_owned))];
            }
            _ if context.cluster.ended(node).await.is_some() => bail!("{node} was ended from outside"),
            _ => {}
        }
        let found = health(context, node).await;
        if found.as_ref().is_ok_and(Vec::is_empty) || began.elapsed() >= healthy_within {
            break found?;
        }
        tokio::time::sleep(EVERY).await;
    };
    symptoms.extend(logged_damage(context, node, log_start)?.map(Symptom::Logged));
    Ok(DamageEvent::Monitored { symptoms })
}

async fn health(context: &FaultContext, node: &NodeId) -> Result<Vec<Symptom>> {
    let check = context.client(node)?.get("sys/health?standbyok=true&perfstandbyok=true").await;
    let state = context.operator(&leader(context).await?.id)?.get("sys/storage/raft/autopilot/state").await?;
    let is_healthy = state.body["data"]["servers"][node.as_str()]["healthy"]
        .as_bool()
        .ok_or("autopilot does not list the node")?;
    let failed = check.err().map(|error| Symptom::HealthCheckFailed(error.to_string()));
    Ok(failed.into_iter().chain((!is_healthy).then_some(Symptom::UnhealthyInAutopilot)).collect())
}

pub(super) fn record(journal: &Journal, id: &str, node: &NodeId, event: DamageEvent) {
    journal.write(Event::Damage(Box::new(DamageRecord { fault: id.to_owned(), node: node.clone(), event })));
}

pub(super) fn log_length(context: &FaultContext, node: &NodeId) -> u64 {
    context.cluster.files(node).log.and_then(|path| path.metadata().ok()).map_or(0, |file| file.len())
}

/// The words by which the log reports damage after `start`. The rest of the line may name the user's data.
pub(super) fn logged_damage(context: &FaultContext, node: &NodeId, start: u64) -> Result<Option<String>> {
    first_logged(context, node, start, damage_in)
}

/// Whether the node has replaced its data with a snapshot of the leader after `start`.
pub(super) fn has_installed_snapshot(context: &FaultContext, node: &NodeId, start: u64) -> Result<bool> {
    Ok(first_logged(context, node, start, snapshot_in)?.is_some())
}

fn first_logged(
    context: &FaultContext,
    node: &NodeId,
    start: u64,
    find: impl Fn(&str) -> Option<&'static str>,
) -> Result<Option<String>> {
    let mut log = BufReader::new(File::open(context.cluster.files(node).log.ok_or("the node has no log")?)?);
    log.seek(SeekFrom::Start(start))?;
    for line in log.split(b'\n') {
        if let Some(phrase) = find(&String::from_utf8_lossy(&line?)) {
            return Ok(Some(phrase.to_owned()));
        }
    }
    Ok(None)
}

/// The node reports the index of the snapshot after the first of these messages, and before the second.
fn snapshot_in(line: &str) -> Option<&'static str> {
    ["installing snapshot to FSM", "Installed remote snapshot"]
        .into_iter()
        .find(|message| line.contains(message))
}

fn damage_in(line: &str) -> Option<&'static str> {
    const WORDS: [&str; 6] = [
        "message authentication failed",
        "decryption failed",
        "checksum",
        "invalid database",
        " corrupt",
        "input/output error",
    ];
    let line = line.to_lowercase();
    WORDS
        .into_iter()
        .find(|phrase| line.contains(phrase) && (line.contains("error") || line.contains("warn")))
        .map(str::trim)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_snapshot_counts_before_the_node_has_caught_up() {
        assert!(snapshot_in("[INFO]  storage.raft.fsm: installing snapshot to FSM").is_some());
        assert_eq!(
            snapshot_in("[INFO]  storage.raft: installing snapshot on: peer=n2 id=bolt-snapshot"),
            None
        );
    }

    #[test]
    fn the_errors_of_any_restart_are_no_symptom() {
        assert_eq!(damage_in("[ERROR] storage.raft: failed to heartbeat to: peer=n2"), None);
        assert_eq!(damage_in("[ERROR] rollback: error rolling back: path=vaultquake-corrupt/"), None);
        assert_eq!(damage_in("[WARN]  storage.raft: log 7 is corrupted"), Some("corrupt"));
    }
}
