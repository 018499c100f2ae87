//! The first step of an upgrade: a snapshot, which is checked before any node is replaced. Without an intact
//! snapshot the run stops, as an operator should.

use super::restore::operator_of_leader;
use super::{Stop, StopReason};
use crate::fault::FaultContext;
use crate::snapshot::SNAPSHOT;
use std::io::{Seek, SeekFrom};
use std::time::{Duration, Instant};
use vaultquake_client::ClientError;
use vaultquake_cluster::machine::{blocking, poll_for};
use vaultquake_cluster::snapshot::look_into;
use vaultquake_model::error::Result;
use vaultquake_model::record::RunFolder;
use vaultquake_model::{Event, SnapshotFirst};

/// The name of the file in the private folder, without its extension.
const NAME: &str = "before-the-upgrade";
/// Enough for several elections on a busy machine.
const LED_WITHIN: Duration = Duration::from_secs(60);
/// Enough for many GB.
const TAKEN_WITHIN: Duration = Duration::from_secs(60 * 60);
/// On a busy machine, one handshake can time out although the server is sound.
const ATTEMPTS: u32 = 5;

/// Takes the snapshot, checks it and saves it. If any of that fails, the run stops.
pub(super) async fn snapshot_first(faults: &FaultContext, folder: &RunFolder, stop: &Stop) {
    if stop.race(poll_for(LED_WITHIN, || faults.view.leader())).await.is_none() {
        return;
    }
    let event = match take(faults, folder).await {
        Ok(taken) => taken,
        Err(error) => {
            let reason = format!("no snapshot before the upgrade, so no node was replaced: {error}");
            stop.ask(StopReason::Aborted(reason));
            SnapshotFirst { trouble: Some(error.into()), ..SnapshotFirst::default() }
        }
    };
    faults.journal.write(Event::SnapshotFirst(event));
}

pub(super) fn file(folder: &RunFolder) -> Result<std::path::PathBuf> {
    let found = folder.snapshots()?.into_iter().find(|file| file.file_stem() == Some(NAME.as_ref()));
    Ok(found.ok_or("no snapshot was taken before the upgrade")?)
}

/// Never holds the whole snapshot in memory.
async fn take(faults: &FaultContext, folder: &RunFolder) -> Result<SnapshotFirst> {
    let began = Instant::now();
    let (node, operator) = operator_of_leader(faults).await?;
    let mut file = folder.create_snapshot(NAME)?;
    for attempt in 1..=ATTEMPTS {
        match operator.get_file(SNAPSHOT, &mut file, TAKEN_WITHIN).await {
            Ok(_) => break,
            Err(ClientError::NoAnswer { .. }) if attempt < ATTEMPTS && began.elapsed() < LED_WITHIN => {
                file.set_len(0)?;
                file.rewind()?;
            }
            Err(error) => return Err(error.into()),
        }
    }
    let looked = blocking(move || {
        file.seek(SeekFrom::Start(0))?;
        Ok(look_into(file))
    });
    let seen = looked.await??;
    Ok(SnapshotFirst {
        node: Some(node.id.clone()),
        bytes: seen.bytes,
        sha256: seen.sha256,
        took_ms: began.elapsed().as_secs_f64() * 1e3,
        trouble: None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fault::testing::{context, keep_seeing};
    use serde_json::json;
    use vaultquake_client::testing::Scripted;
    use vaultquake_model::Role;

    #[tokio::test]
    async fn without_a_snapshot_the_run_stops_before_any_node_is_replaced() {
        // The first connection is closed without a response, which is no reason to stop yet.
        let mut responses = [None, Some((500, json!({ "errors": ["no space left"] })))].into_iter();
        let node = Scripted::start(move |_, _| responses.next().flatten()).await;
        let (context, folder) = context(&[&node], None);
        keep_seeing(&context, 0, Role::Active);
        let stop = Stop::default();
        snapshot_first(&context, &RunFolder::make(folder.path()).unwrap(), &stop).await;
        let Some(StopReason::Aborted(reason)) = stop.reason() else { panic!("{:?}", stop.reason()) };
        assert!(
            reason.starts_with("no snapshot before the upgrade") && reason.contains("no space left"),
            "{reason}"
        );
    }
}
