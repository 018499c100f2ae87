//! Puts a snapshot into a new node, and opens it with the keys or the seal of the cluster from which it came.
//!
//! About one restore in 15 hangs in Vault, while it stops autopilot. So a node that does nothing is killed,
//! and the restore begins again.

use super::hang_detection::Activity;
use super::{BootstrapError, Progress, Quiet, form_running, unseal};
use crate::backend::{Cluster, ClusterError, Credentials, Node, Signal};
use crate::server_log::read_part;
use std::fs::File;
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use vaultquake_client::{Client, ProgressCallback, wait_until};
use vaultquake_model::{Seal, SealKind};

/// Reading a store of many GB takes minutes, and so does the start with many certificates or leases.
pub const OPENS_WITHIN: Duration = Duration::from_secs(30 * 60);
const UPLOAD_WITHIN: Duration = Duration::from_secs(4 * 60 * 60);
/// Seldom enough that a node which only responds to this counts as idle.
const EVERY: Duration = Duration::from_millis(250);
const SERVES_EVERY: Duration = Duration::from_millis(20);
const ENDED_EVERY: Duration = Duration::from_millis(500);
const PROGRESS_EVERY: Duration = Duration::from_secs(5);
/// Longer than a healthy node waits in silence, which it does for an election.
const IDLE_MAX: Duration = Duration::from_secs(45);
const RETRIES: u32 = 3;
const MIB: f64 = 1_048_576.0;
/// What servers log if their seal cannot decrypt the root key of a snapshot.
const OF_ANOTHER_SEAL: &str = "failed to get stored keys";

/// What the restore waits for.
#[derive(Clone, Copy)]
enum Stage {
    Prepare,
    Upload { sent: u64, bytes: u64, began: Instant },
    Load,
    Open,
}

impl Stage {
    fn description(self) -> String {
        match self {
            Self::Prepare => "prepare an empty node for the snapshot".to_owned(),
            Self::Upload { sent, bytes, began } if sent < bytes => so_far(sent, bytes, began.elapsed()),
            Self::Upload { .. } | Self::Load => "the node loads the snapshot".to_owned(),
            Self::Open => "the node opens the restored store".to_owned(),
        }
    }
}

/// Returns once the node serves the data of the snapshot. The node must run and have no storage yet. If it
/// unseals itself, it must be able to reach its KMS.
pub async fn restore(
    cluster: &dyn Cluster,
    node: &Node,
    snapshot: &Path,
    access: &Credentials,
    progress: &dyn Progress,
) -> Result<(), BootstrapError> {
    let mut retries = 0;
    loop {
        let stage = Arc::new(Mutex::new(Stage::Prepare));
        let began = Instant::now();
        tokio::select! {
            biased;
            restored = restore_once(cluster, node, snapshot, access, &stage, progress) => return restored,
            () = until_it_hangs(cluster, node, &stage, progress) => {}
        }
        let hung = format!("the restore hangs: {} has done nothing for {} s", node.id, IDLE_MAX.as_secs());
        let store = if retries < RETRIES { cluster.store(&node.id) } else { None };
        let Some(store) = store else {
            let reason = format!("{hung}, in each of {} attempts; its log may say why", retries + 1);
            return Err(BootstrapError::Unexpected(reason));
        };
        retries += 1;
        progress.restore_hung();
        progress.step(&format!("{hung}; trying again, {retries} of {RETRIES}"), began.elapsed());
        cluster.signal(&node.id, Signal::Kill).await?;
        let wiped = store.wipe().await;
        wiped.map_err(|error| {
            BootstrapError::Unexpected(format!("cannot empty the store of {}: {error}", node.id))
        })?;
        cluster.start(&node.id).await?;
    }
}

/// Reports progress meanwhile.
async fn until_it_hangs(cluster: &dyn Cluster, node: &Node, stage: &Mutex<Stage>, progress: &dyn Progress) {
    let log = cluster.files(&node.id).log;
    let began = Instant::now();
    let look = || Activity::sample(cluster.pid(&node.id)?, log.as_deref());
    let mut before = look();
    let mut idle = Duration::ZERO;
    while idle < IDLE_MAX {
        tokio::time::sleep(PROGRESS_EVERY).await;
        let now = look();
        let is_idle = now.zip(before).is_some_and(|(now, before)| !now.has_worked(&before, PROGRESS_EVERY));
        before = now;
        idle = if is_idle { idle + PROGRESS_EVERY } else { Duration::ZERO };
        let silence = if is_idle { format!(", idle for {} s", idle.as_secs()) } else { String::new() };
        let stage = *stage.lock().unwrap();
        progress.step(&format!("{}{silence} …", stage.description()), began.elapsed());
    }
}

async fn restore_once(
    cluster: &dyn Cluster,
    node: &Node,
    snapshot: &Path,
    access: &Credentials,
    stage: &Arc<Mutex<Stage>>,
    progress: &dyn Progress,
) -> Result<(), BootstrapError> {
    // The node needs a cluster of its own to accept a snapshot. Its key and token are gone with the restore.
    // All seals with recovery keys are initialised alike.
    let kind = if access.opens_itself() { SealKind::Transit } else { SealKind::Shamir };
    let seal = Seal { kind, shares: 1, threshold: 1 };
    // Hides the steps of the cluster that the restore replaces.
    let formed = form_running(std::slice::from_ref(node), None, &seal, None, &Quiet).await?;
    let client = Client::new(&node.endpoint)?;
    let first_id = client.get("sys/seal-status").await?.body["cluster_id"].clone();
    let operator = client.with_token(&formed.access.root_token);
    let began = Instant::now();
    let file = File::open(snapshot).map_err(|error| unreadable(snapshot, &error))?;
    let bytes = file.metadata().map_err(|error| unreadable(snapshot, &error))?.len();
    let uploading = stage.clone();
    let moved: ProgressCallback =
        Box::new(move |sent| *uploading.lock().unwrap() = Stage::Upload { sent, bytes, began });
    operator.post_file("sys/storage/raft/snapshot-force", file, UPLOAD_WITHIN, moved).await?;
    progress.step(&format!("upload the snapshot, {:.1} MiB", bytes as f64 / MIB), began.elapsed());

    let began = Instant::now();
    *stage.lock().unwrap() = Stage::Load;
    // The response comes before the restore is done. The node then seals itself, because it has another key
    // now. If its seal decrypts that key, it goes on as the other cluster instead.
    let is_sealed = wait_until("the node has taken the snapshot", OPENS_WITHIN, EVERY, || async {
        let status = client.get("sys/seal-status").await?.body;
        let is_other =
            access.opens_itself() && status["cluster_id"].is_string() && status["cluster_id"] != first_id;
        match status["sealed"] == true {
            false if !is_other => Err("it is still open with its first key".to_owned()),
            is_sealed => Ok(is_sealed),
        }
    })
    .await?;
    if is_sealed && access.opens_itself() && has_logged(cluster, node, OF_ANOTHER_SEAL) {
        let reason = "the key of --seal is not the one that sealed the snapshot; pass the stanza that its \
                   cluster had then";
        return Err(BootstrapError::WrongKeys(reason.to_owned()));
    }
    *stage.lock().unwrap() = Stage::Open;
    // Until it is restarted, the server asks for as many keys as before the restore.
    cluster.signal(&node.id, Signal::Stop).await?;
    cluster.start(&node.id).await?;
    unseal(&client, access, OPENS_WITHIN).await?;
    wait_until_active(&client).await?;
    let with = if access.opens_itself() { "seal" } else { "keys" };
    progress.step(&format!("unseal {} with the {with} of the snapshot", node.id), began.elapsed());
    Ok(())
}

fn has_logged(cluster: &dyn Cluster, node: &Node, phrase: &str) -> bool {
    let log = cluster.files(&node.id).log.and_then(|log| read_part(&log, 0, None).ok());
    log.is_some_and(|log| log.contains(phrase))
}

/// A node whose only peer is itself.
pub async fn wait_until_active(client: &Client) -> Result<(), BootstrapError> {
    wait_until("the restored node is active", OPENS_WITHIN, EVERY, || async {
        let leader = client.get("sys/leader").await?;
        // While it starts, it names itself as the leader but does not serve yet.
        client.get("sys/health").await?;
        if leader.body["is_self"] == true { Ok(()) } else { Err("it is a standby".to_owned()) }
    })
    .await?;
    Ok(())
}

fn unreadable(path: &Path, error: &std::io::Error) -> BootstrapError {
    BootstrapError::Unexpected(format!("cannot read the snapshot {}: {error}", path.display()))
}

/// For example `upload the snapshot: 512 of 2048 MiB, about 30 s left`.
fn so_far(sent: u64, bytes: u64, took: Duration) -> String {
    let left = took.as_secs_f64() * (bytes.saturating_sub(sent)) as f64 / (sent.max(1)) as f64;
    let sent = sent as f64 / MIB;
    let bytes = bytes as f64 / MIB;
    format!("upload the snapshot: {sent:.0} of {bytes:.0} MiB, about {left:.0} s left")
}

/// Unseals a started node, and waits until it serves.
pub async fn serve_again(node: &Node, access: &Credentials) -> Result<(), BootstrapError> {
    let client = Client::new(&node.endpoint)?;
    unseal(&client, access, OPENS_WITHIN).await?;
    let serves = || async { Ok(client.get("sys/health?standbyok=true&perfstandbyok=true").await?) };
    wait_until(&format!("{} serves again", node.id), OPENS_WITHIN, SERVES_EVERY, serves).await?;
    Ok(())
}

/// Resolves when a node ends by itself.
pub async fn first_end(cluster: &dyn Cluster) -> ClusterError {
    loop {
        tokio::time::sleep(ENDED_EVERY).await;
        for node in cluster.nodes() {
            if let Some(end) = cluster.ended_by_itself(&node.id).await {
                let logged = cluster.files(&node.id).last_words();
                return ClusterError::Ended { node: node.id.clone(), how: end.how, said: logged };
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_time_left_follows_from_the_time_so_far() {
        let line = so_far(512 << 20, 2048 << 20, Duration::from_secs(10));
        assert_eq!(line, "upload the snapshot: 512 of 2048 MiB, about 30 s left");
        assert!(so_far(0, 0, Duration::ZERO).ends_with("about 0 s left"));
    }
}
