//! Raft snapshots: saving, restoring, and refusing invalid ones.

use crate::predicates::number_in;
use crate::{CaseContext, Cases, Checked, Response, Source, SpareConfig, Storage};
use reqwest::Method;
use serde_json::json;
use std::time::Duration;
use vaultquake_client::Body;

const SOON: Duration = Duration::from_secs(20);
/// The path for saving and restoring a snapshot.
pub(super) const RESTORE: &str = "sys/storage/raft/snapshot";
/// The path for restoring the snapshot of another cluster.
pub(super) const RESTORE_BY_FORCE: &str = "sys/storage/raft/snapshot-force";
const SNAPSHOT: &str = RESTORE;
const CANARY: &str = "vq-canary-4f1d2c7a90be";

pub fn register(cases: &mut Cases) {
    let source = Source::Workflow;
    let meaning = "a snapshot can be saved while the server is in use";
    cases.add("sys/snapshot/saves", source, meaning, |ctx| async move {
        let (_, root) = ctx.common("raft", SpareConfig::new(Storage::Raft)).await?;
        let (response, _) = root.download(SNAPSHOT).await?;
        response.is(200)?.that("/bytes", "is between 1 kB and 100 MB", number_in(1e3..1e8))?;
        Ok(())
    });
    let meaning = "restoring a snapshot brings back the data from when it was saved, and removes later data";
    cases.add("sys/snapshot/restores", source, meaning, |ctx| async move {
        let (keyed, root) = ctx.raft_leader().await?;
        let kv = root.kv2().await?;
        kv.quiet_put("a", json!({ "color": "red" })).await?;
        let (_, bytes) = root.quietly().download(SNAPSHOT).await?;
        kv.quiet_put("a", json!({ "color": "blue" })).await?;
        kv.quiet_put("later", json!({ "color": "green" })).await?;
        restore(&root, SNAPSHOT, bytes).await?.is(204)?;
        keyed.is_active().await?;
        let back = || async {
            let read = root.get(&kv.data("a")).await?;
            read.is(200)?.has("/data/data/color", "red")?.has("/data/metadata/version", 1)?;
            Ok(())
        };
        root.eventually(SOON, back).await?;
        root.get(&kv.data("later")).await?.is(404)?;
        Ok(())
    });
    let meaning =
        "after a total loss, a new cluster can restore the snapshot, and the old keys and data work again";
    cases.add("sys/snapshot/into-a-new-cluster", source, meaning, |ctx| async move {
        let (keyed, root) = ctx.raft_leader().await?;
        let kv = root.kv2().await?;
        kv.quiet_put("a", json!({ "color": "red" })).await?;
        let (_, bytes) = root.quietly().download(SNAPSHOT).await?;
        keyed.spare.kill();
        let (new, new_root) = ctx.raft_leader().await?;
        restore(&new_root, RESTORE_BY_FORCE, bytes).await?.is(204)?;
        // The new cluster seals itself some time after it has responded, because its own key does not fit
        // the restored data.
        let key = json!({ "key": keyed.keys[0] });
        let old_root = new.lab.as_token(&keyed.root_token);
        let read = || async {
            new.lab.quietly().put("sys/unseal", key.clone()).await?;
            let read = old_root.get(&kv.data("a")).await?;
            read.is(200)?.has("/data/data/color", "red").map(drop)
        };
        old_root.eventually(SOON, read).await
    });
    refusals(cases, source);
    let meaning = "saving a snapshot requires a root token or a policy that allows it";
    cases.add("sys/snapshot/needs-a-right", source, meaning, |ctx| async move {
        let (_, root) = ctx.common("raft", SpareConfig::new(Storage::Raft)).await?;
        let token = root.powerless_token().await?;
        let (response, bytes) = root.as_token(&token).download(SNAPSHOT).await?;
        response.is(403)?;
        let seen = root.seen("refused snapshot", json!({ "is_small": bytes.len() < 200 }));
        seen.has("/is_small", true)?;
        Ok(())
    });
    let meaning = "a token that may only read snapshots can save one";
    cases.add("sys/snapshot/a-policy-is-enough", source, meaning, |ctx| async move {
        let (_, root) = ctx.common("raft", SpareConfig::new(Storage::Raft)).await?;
        let rules = "path \"sys/storage/raft/snapshot\" {\n  capabilities = [\"read\", \"sudo\"]\n}";
        let policy = root.policy("backup", rules).await?;
        let token = root.token(&[&policy]).await?;
        let backup = root.as_token(&token);
        backup.download(SNAPSHOT).await?.0.is(200)?;
        backup.get("sys/mounts").await?.is(403)?;
        Ok(())
    });
    let meaning = "a snapshot contains no secret in plaintext";
    cases.add("sys/snapshot/no-plaintext", Source::AlphaPulse, meaning, |ctx| async move {
        let (_, root) = ctx.common("raft", SpareConfig::new(Storage::Raft)).await?;
        let kv = root.kv2().await?;
        kv.quiet_put("a", json!({ "value": CANARY })).await?;
        let bytes = save(&root.quietly()).await?;
        let found = tokio::task::spawn_blocking(move || {
            let state = unpacked(&bytes);
            // `core/` must be found, which shows that the search covered the data.
            (find(&state, b"core/"), find(&state, CANARY.as_bytes()))
        });
        let (searched, canary) = found.await.map_err(crate::CaseError::broken)?;
        let seen = root.seen("snapshot", json!({ "paths_found": searched, "value_found": canary }));
        seen.has("/paths_found", true)?.has("/value_found", false)?;
        Ok(())
    });
}

fn refusals(cases: &mut Cases, source: Source) {
    let meaning = "a truncated snapshot is refused, and no data is lost";
    cases.add("sys/snapshot/truncated-refused", source, meaning, |ctx| refused(ctx, truncated));
    let meaning = "a snapshot with a changed byte is refused, and no data is lost";
    cases.add("sys/snapshot/altered-refused", source, meaning, |ctx| refused(ctx, damaged));
    cases.add(
        "sys/snapshot/no-snapshot-refused",
        source,
        "a file that is not a snapshot is refused, and no data is lost",
        |ctx| refused(ctx, |bytes| vec![b'x'; bytes.len()]),
    );
    let meaning = "a snapshot of another cluster is refused unless it is forced, and no data is lost";
    cases.add("sys/snapshot/foreign-refused", source, meaning, |ctx| async move {
        let (_, other) = ctx.common("raft", SpareConfig::new(Storage::Raft)).await?;
        let (_, foreign) = other.quietly().download(SNAPSHOT).await?;
        refused(ctx, |_| foreign).await
    });
}

/// Saves a snapshot.
pub(super) async fn save(root: &CaseContext) -> Checked<Vec<u8>> {
    let (response, bytes) = root.download(SNAPSHOT).await?;
    response.is(200)?;
    Ok(bytes)
}

pub(super) async fn restore(root: &CaseContext, path: &str, bytes: Vec<u8>) -> Checked<Response> {
    root.ask(Method::POST, path, Body::Bytes(bytes)).await
}

/// Expects that the server refuses a spoiled snapshot and keeps its data.
async fn refused(ctx: CaseContext, spoil: impl FnOnce(Vec<u8>) -> Vec<u8>) -> Checked {
    let (keyed, root) = ctx.raft_leader().await?;
    let kv = root.kv2().await?;
    let (_, bytes) = root.quietly().download(SNAPSHOT).await?;
    kv.quiet_put("a", json!({ "color": "red" })).await?;
    let response = restore(&root, SNAPSHOT, spoil(bytes)).await?;
    response.is_one_of(&[400, 500])?.error_has("snapshot")?;
    keyed.lab.get("sys/seal-status").await?.has("/sealed", false)?;
    kv.wait_for("a", "color", "red", SOON).await
}

/// The state in a snapshot, decompressed if necessary.
fn unpacked(bytes: &[u8]) -> Vec<u8> {
    use std::io::Read;
    let mut state = Vec::new();
    let read = flate2::read::GzDecoder::new(bytes).read_to_end(&mut state);
    if read.is_err() { bytes.to_vec() } else { state }
}

fn find(bytes: &[u8], word: &[u8]) -> bool {
    bytes.windows(word.len()).any(|window| window == word)
}

pub(super) fn truncated(snapshot: Vec<u8>) -> Vec<u8> {
    snapshot[..snapshot.len() / 2].to_vec()
}

pub(super) fn damaged(mut snapshot: Vec<u8>) -> Vec<u8> {
    let middle = snapshot.len() / 2;
    snapshot[middle] ^= 0xff;
    snapshot
}
