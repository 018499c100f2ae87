//! Integrated storage.

use crate::{CaseError, Cases, Source, SpareConfig, Storage};
use serde_json::json;
use std::path::Path;

const CANARY: &str = "vq-canary-91c0de5a77e1";

pub fn register(cases: &mut Cases) {
    let source = Source::AlphaPulse;
    let meaning = "the cluster uses integrated storage and reports it";
    cases.add("storage/raft/is-what-it-says", source, meaning, |ctx| async move {
        ctx.anonymous().get("sys/seal-status").await?.is(200)?.has("/storage_type", "raft")?;
        Ok(())
    });
    let meaning = "written data is still there after the server was killed, restarted and unsealed";
    cases.add("storage/raft/survives-a-restart", source, meaning, |ctx| async move {
        let (keyed, root) = ctx.raft_leader().await?;
        let kv = root.kv2().await?;
        kv.quiet_put("a", json!({ "color": "red" })).await?;
        keyed.restart().await?;
        keyed.open().await?;
        kv.get("a").await?.is(200)?.has("/data/data/color", "red")?.has("/data/metadata/version", 1)?;
        Ok(())
    });
    let meaning = "stored data is encrypted: no file on disk contains the value of a secret";
    cases.add("storage/raft/no-plaintext", source, meaning, |ctx| async move {
        let (server, root) = ctx.common("raft", SpareConfig::new(Storage::Raft)).await?;
        let kv = root.kv2().await?;
        kv.quiet_put("a", json!({ "value": CANARY })).await?;
        let data = server.folder.join("data");
        let found = tokio::task::spawn_blocking(move || {
            let bytes = all_bytes(&data)?;
            // One of the server's own paths must be found, which shows that the search covered its data.
            std::io::Result::Ok((contains(&bytes, b"core/"), contains(&bytes, CANARY.as_bytes())))
        });
        let (path, value) = found.await.map_err(CaseError::broken)?.map_err(CaseError::broken)?;
        let seen = ctx.seen("data files", json!({ "path": path, "value": value }));
        seen.has("/path", true)?.has("/value", false)?;
        Ok(())
    });
    let meaning = "integrated storage needs no other system: a single server unseals and serves";
    cases.add("storage/raft/needs-no-other-system", source, meaning, |ctx| async move {
        let (_, root) = ctx.common("raft", SpareConfig::new(Storage::Raft)).await?;
        root.get("sys/leader").await?.is(200)?.has("/ha_enabled", true)?.has("/is_self", true)?;
        Ok(())
    });
}

fn all_bytes(folder: &Path) -> std::io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    for entry in std::fs::read_dir(folder)? {
        let path = entry?.path();
        bytes.extend(if path.is_dir() { all_bytes(&path)? } else { std::fs::read(&path)? });
    }
    Ok(bytes)
}

fn contains(bytes: &[u8], word: &[u8]) -> bool {
    aho_corasick::AhoCorasick::new([word]).is_ok_and(|searcher| searcher.is_match(bytes))
}
