//! Failed recoveries, which must not cause any harm. The cases that check every node share a cluster of three
//! nodes. With a correct server, none of them disturbs another.

use super::peers::{JOIN, JOINS_WITHIN, PEERS, joined};
use super::snapshot::{RESTORE, RESTORE_BY_FORCE, damaged, restore, save, truncated};
use super::unseal::FOREIGN_SHARE;
use crate::predicates::has_items;
use crate::{CaseContext, CaseError, Cases, Checked, Source, SpareConfig, StandaloneServer, Storage};
use serde_json::json;
use std::time::Duration;

const SOON: Duration = Duration::from_secs(20);

pub fn register(cases: &mut Cases) {
    snapshots(cases);
    keys(cases);
    addresses(cases);
}

fn snapshots(cases: &mut Cases) {
    let source = Source::Workflow;
    let meaning = "a three-node cluster refuses a truncated snapshot and keeps its data on every node";
    cases.add("sys/recovery/truncated-snapshot-harms-no-node", source, meaning, |ctx| async move {
        expect_no_harm(&ctx, truncated).await
    });
    let meaning = "a three-node cluster refuses a damaged snapshot and keeps its data on every node";
    cases.add("sys/recovery/damaged-snapshot-harms-no-node", source, meaning, |ctx| async move {
        expect_no_harm(&ctx, damaged).await
    });
    let meaning =
        "a three-node cluster refuses the snapshot of another cluster and keeps its data on every node";
    cases.add("sys/recovery/foreign-snapshot-harms-no-node", source, meaning, |ctx| async move {
        let (_, other) = ctx.common("raft", SpareConfig::new(Storage::Raft)).await?;
        let foreign = save(&other.quietly()).await?;
        expect_no_harm(&ctx, |_| foreign).await
    });
    let meaning = "a forced restore of another cluster's snapshot replaces all data and the unseal keys";
    cases.add("sys/recovery/forced-snapshot-replaces-all", source, meaning, |ctx| async move {
        let (theirs, foreign) = foreign(&ctx, 1, 1).await?;
        let (keyed, root) = ctx.raft_leader().await?;
        let kv = root.kv2().await?;
        kv.quiet_put("a", json!({ "color": "red" })).await?;
        restore(&root, RESTORE_BY_FORCE, foreign).await?.is(204)?;
        sealed_by_itself(&keyed.lab).await?;
        keyed.give(0).await?.is(400)?.error_has("key")?;
        keyed.lab.get("sys/seal-status").await?.has("/sealed", true)?;
        keyed
            .lab
            .put("sys/unseal", json!({ "key": theirs.keys[0] }))
            .await?
            .is(200)?
            .has("/sealed", false)?;
        let as_them = keyed.lab.as_token(&theirs.root_token);
        as_them.wait_for_status(&kv.data("a"), 404, SOON).await?;
        root.wait_for_status("auth/token/lookup-self", 403, SOON).await
    });
    let meaning = "after a forced restore, the server requires as many keys as the snapshot's cluster did";
    cases.add("sys/recovery/forced-snapshot-brings-its-threshold", source, meaning, |ctx| async move {
        let (theirs, foreign) = foreign(&ctx, 5, 3).await?;
        let (keyed, root) = ctx.raft_leader().await?;
        restore(&root, RESTORE_BY_FORCE, foreign).await?.is(204)?;
        sealed_by_itself(&keyed.lab).await?;
        keyed.lab.get("sys/seal-status").await?.has("/t", 3)?.has("/n", 5)?;
        opens_with(&keyed.lab, &theirs.keys).await
    });
    let meaning =
        "after a forced restore and a restart, the keys of the snapshot's cluster unseal the server";
    cases.add("sys/recovery/forced-snapshot-opens-after-a-restart", source, meaning, |ctx| async move {
        let (theirs, foreign) = foreign(&ctx, 5, 3).await?;
        let (keyed, root) = ctx.raft_leader().await?;
        restore(&root, RESTORE_BY_FORCE, foreign).await?.is(204)?;
        sealed_by_itself(&keyed.lab.quietly()).await?;
        keyed.restart().await?;
        keyed.lab.get("sys/seal-status").await?.has("/t", 3)?.has("/n", 5)?.has("/sealed", true)?;
        opens_with(&keyed.lab, &theirs.keys).await
    });
}

fn keys(cases: &mut Cases) {
    let source = Source::Workflow;
    let meaning =
        "with two of three keys, a server stays sealed despite a wrong or repeated key, a token or a restart";
    cases.add("sys/recovery/lost-keys-are-final", source, meaning, |ctx| async move {
        let keyed = ctx.sealed(Storage::Raft, 5, 3).await?;
        let stays_sealed = || async {
            keyed.lab.get("sys/seal-status").await?.has("/sealed", true)?;
            keyed.root().get("auth/token/lookup-self").await?.is(503)?.error_has("sealed")?;
            Checked::Ok(())
        };
        keyed.lab.send_keys(&keyed.keys[..2]).await?;
        keyed.lab.put("sys/unseal", json!({ "key": FOREIGN_SHARE })).await?.is(400)?.error_has("key")?;
        stays_sealed().await?;
        keyed.lab.send_keys(&keyed.keys[..2]).await?;
        keyed.give(1).await?.is(200)?.has("/sealed", true)?.has("/progress", 2)?;
        keyed.restart().await?;
        keyed.lab.get("sys/seal-status").await?.has("/sealed", true)?.has("/progress", 0)?;
        keyed.lab.send_keys(&keyed.keys[..2]).await?;
        stays_sealed().await
    });
    let meaning = "a sealed server refuses new keys, a new root token, a second initialisation and a restore";
    cases.add("sys/recovery/lost-keys-cannot-be-made-anew", source, meaning, |ctx| async move {
        let keyed = ctx.sealed(Storage::Raft, 5, 3).await?;
        keyed.lab.send_keys(&keyed.keys[..2]).await?;
        let root = keyed.root();
        let one_share = json!({ "secret_shares": 1, "secret_threshold": 1 });
        root.put("sys/init", one_share.clone())
            .await?
            .is(400)?
            .error_has("already initialized")?
            .lacks("/keys")?;
        for path in ["sys/rekey/init", "sys/generate-root/attempt"] {
            root.put(path, one_share.clone()).await?.is_one_of(&[400, 405, 503])?.lacks("/nonce")?;
        }
        restore(&root, RESTORE_BY_FORCE, vec![b'x'; 4096]).await?.is(503)?.error_has("sealed")?;
        let status = keyed.lab.get("sys/seal-status").await?;
        status.has("/sealed", true)?.has("/t", 3)?.has("/n", 5)?;
        // The third key, as if it was found again.
        keyed.give(4).await?.is(200)?.has("/sealed", false)?;
        Ok(())
    });
}

fn addresses(cases: &mut Cases) {
    let source = Source::AlphaPulse;
    let meaning = "a node with data does not join another cluster when asked to, and neither cluster changes";
    cases.add("sys/recovery/member-stays-where-it-is", source, meaning, |ctx| async move {
        let (_, other) = ctx.common("raft", SpareConfig::new(Storage::Raft)).await?;
        let there = other.quietly().get("sys/leader").await?.text("/leader_address")?;
        let (keyed, root) = ctx.raft_leader().await?;
        let kv = root.kv2().await?;
        kv.quiet_put("a", json!({ "color": "red" })).await?;
        keyed
            .lab
            .quietly()
            .post(JOIN, json!({ "leader_api_addr": there }))
            .await?
            .is_one_of(&[200, 400, 500])?;
        other.get(PEERS).await?.is(200)?.that("/data/config/servers", "has one item", has_items(1))?;
        root.get(PEERS).await?.is(200)?.that("/data/config/servers", "has one item", has_items(1))?;
        kv.get("a").await?.is(200)?.has("/data/data/color", "red")?;
        Ok(())
    });
    let meaning = "a node with data returns an error when it is asked to join another cluster";
    cases.add("sys/recovery/member-is-told-that-it-did-not-join", source, meaning, |ctx| async move {
        let (_, other) = ctx.common("raft", SpareConfig::new(Storage::Raft)).await?;
        let there = other.quietly().get("sys/leader").await?.text("/leader_address")?;
        let (keyed, _) = ctx.raft_leader().await?;
        let response = keyed.lab.post(JOIN, json!({ "leader_api_addr": there })).await?;
        response.is_one_of(&[400, 500])?.lacks("/joined")?;
        Ok(())
    });
    let meaning = "a node configured with an unreachable peer starts, but joins nothing and accepts no key";
    cases.add("sys/recovery/wrong-address-in-configuration", source, meaning, |ctx| async move {
        let server = ctx.spare(joining(&ctx, &["http://127.0.0.1:9"])?).await?;
        let on_server = ctx.of(&server);
        on_server.get("sys/health").await?.is(501)?.has("/initialized", false)?.has("/sealed", true)?;
        let key = json!({ "key": "q6urq6urq6urq6urq6urq6urq6urq6urq6urq6urq6s=" });
        on_server.put("sys/unseal", key).await?.is(400)?.error_has("not initialized")?;
        Ok(())
    });
    let meaning = "a node configured with one unreachable and one reachable peer joins by itself";
    cases.add("sys/recovery/one-right-address-is-enough", source, meaning, |ctx| async move {
        let (leader, root) = ctx.raft_leader().await?;
        let second = ctx.spare(joining(&ctx, &["http://127.0.0.1:9", &leader.spare.endpoint.url])?).await?;
        let on_server = ctx.of(&second);
        let heard =
            || async { on_server.get("sys/health").await?.is(503)?.has("/initialized", true).map(drop) };
        on_server.eventually(JOINS_WITHIN, heard).await?;
        on_server.quietly().put("sys/unseal", json!({ "key": leader.keys[0] })).await?.is(200)?;
        on_server.wait_for_status("sys/health", 429, JOINS_WITHIN).await?;
        root.get(PEERS).await?.is(200)?.that("/data/config/servers", "has two items", has_items(2))?;
        Ok(())
    });
}

/// Raft storage with a node that joins a leader at one of these addresses by itself.
fn joining(ctx: &CaseContext, addresses: &[&str]) -> Checked<SpareConfig> {
    let data = ctx.folder()?.join("data");
    std::fs::create_dir_all(&data).map_err(CaseError::broken)?;
    let retries =
        addresses.iter().map(|address| format!("  retry_join {{ leader_api_addr = {address:?} }}\n"));
    let retries: String = retries.collect();
    let data = data.display().to_string();
    let node = ctx.name("joining");
    let stanza = format!(
        "storage \"raft\" {{\n  path = {data:?}\n  node_id = {node:?}\n  performance_multiplier = \
         1\n{retries}}}"
    );
    Ok(SpareConfig::new(Storage::Stanza(stanza)))
}

/// Starts a cluster with this many keys, takes a snapshot and stops the cluster. Returns its keys, token and
/// snapshot.
async fn foreign(
    ctx: &CaseContext,
    shares: usize,
    threshold: usize,
) -> Checked<(crate::InitialisedServer, Vec<u8>)> {
    let keyed = ctx.sealed(Storage::Raft, shares, threshold).await?;
    let root = keyed.open().await?;
    let bytes = save(&root.quietly()).await?;
    keyed.spare.kill();
    Ok((keyed, bytes))
}

/// Waits until the server seals itself, which it does some time after it responded to a forced restore.
async fn sealed_by_itself(ctx: &CaseContext) -> Checked {
    let sealed = || async { ctx.get("sys/seal-status").await?.has("/sealed", true).map(drop) };
    ctx.eventually(SOON, sealed).await
}

/// The server opens with the third key.
async fn opens_with(ctx: &CaseContext, keys: &[String]) -> Checked {
    ctx.send_keys(&keys[..2]).await?;
    ctx.put("sys/unseal", json!({ "key": keys[2] })).await?.is(200)?.has("/sealed", false)?;
    Ok(())
}

/// A three-node cluster that several cases share: access to the leader and to the standbys, as root.
async fn three_nodes(ctx: &CaseContext) -> Checked<(CaseContext, [CaseContext; 2])> {
    let start = async {
        let (keyed, _) = ctx.raft_leader().await?;
        let mut spares = vec![keyed.spare.clone()];
        for _ in 0..2 {
            let next = ctx.spare(SpareConfig::new(Storage::Raft)).await?;
            joined(&ctx.quietly(), &keyed, &next).await?;
            spares.push(next);
        }
        Ok((spares, keyed.root_token))
    };
    let (spares, token) = ctx.common_of("three", start).await?;
    let root = |server: &StandaloneServer| ctx.of(server).as_token(&token);
    Ok((root(&spares[0]), [root(&spares[1]), root(&spares[2])]))
}

/// Expects that the leader refuses a spoiled snapshot, and that every node keeps its data.
async fn expect_no_harm(ctx: &CaseContext, spoil: impl FnOnce(Vec<u8>) -> Vec<u8>) -> Checked {
    let (leader, standbys) = three_nodes(ctx).await?;
    let kv = leader.kv2().await?;
    let bytes = save(&leader.quietly()).await?;
    kv.quiet_put("a", json!({ "color": "red" })).await?;
    restore(&leader, RESTORE, spoil(bytes)).await?.is_one_of(&[400, 500])?.error_has("snapshot")?;
    let red = async |node: &CaseContext, status: u16| {
        let read = || async {
            node.get("sys/health").await?.is(status)?.has("/sealed", false)?;
            node.get(&kv.data("a")).await?.is(200)?.has("/data/data/color", "red").map(drop)
        };
        node.eventually(SOON, read).await
    };
    red(&leader, 200).await?;
    for standby in &standbys {
        red(standby, 429).await?;
    }
    leader.get(PEERS).await?.is(200)?.that("/data/config/servers", "has three items", has_items(3))?;
    kv.put("b", json!({ "color": "blue" })).await?.is(200)?.has("/data/version", 1)?;
    Ok(())
}
