//! Joining and leaving a raft cluster, with servers that belong to one case.

use crate::predicates::has_items;
use crate::{CaseContext, Cases, Checked, InitialisedServer, Source, SpareConfig, StandaloneServer, Storage};
use serde_json::{Value, json};
use std::time::{Duration, Instant};

/// The limit in the document.
pub(super) const JOINS_WITHIN: Duration = Duration::from_secs(30);
pub(super) const PEERS: &str = "sys/storage/raft/configuration";
pub(super) const JOIN: &str = "sys/storage/raft/join";
const REMOVE: &str = "sys/storage/raft/remove-peer";

pub fn register(cases: &mut Cases) {
    let source = Source::AlphaPulse;
    let meaning =
        "a joining node gets a confirmation, unseals with the cluster's keys and becomes one of its servers";
    cases.add("sys/raft/join-adds-a-node", source, meaning, |ctx| async move {
        let (keyed, root) = ctx.raft_leader().await?;
        let second = ctx.spare(SpareConfig::new(Storage::Raft)).await?;
        let on_second = ctx.of(&second);
        on_second
            .post(JOIN, json!({ "leader_api_addr": keyed.spare.endpoint.url }))
            .await?
            .is(200)?
            .has("/joined", true)?;
        unsealed(&keyed, &on_second).await?;
        root.get(PEERS).await?.is(200)?.that("/data/config/servers", "has two items", has_items(2))?;
        Ok(())
    });
    cases.add("sys/raft/joins-under-30-s", source, "a node joins in less than 30 s", |ctx| async move {
        let (keyed, _root) = ctx.raft_leader().await?;
        let second = ctx.spare(SpareConfig::new(Storage::Raft)).await?;
        let began = Instant::now();
        joined(&ctx, &keyed, &second).await?;
        let seen = ctx.seen("join", json!({ "took_s": began.elapsed().as_secs_f64() }));
        let fits = |took: &Value| took.as_f64().is_some_and(|took| took > 0.0 && took < 30.0);
        seen.that("/took_s", "is between 0 and 30", fits)?;
        Ok(())
    });
    let meaning = "a node that joined has the data that was written before";
    cases.add("sys/raft/joined-node-serves", source, meaning, |ctx| async move {
        let (keyed, root) = ctx.raft_leader().await?;
        let kv = root.kv2().await?;
        kv.quiet_put("a", json!({ "color": "red" })).await?;
        let second = ctx.spare(SpareConfig::new(Storage::Raft)).await?;
        let on_second = joined(&ctx, &keyed, &second).await?.as_token(&keyed.root_token);
        kv.by(&on_second).wait_for("a", "color", "red", JOINS_WITHIN).await
    });
    let meaning = "a removed peer is no longer part of the cluster, which keeps working";
    cases.add("sys/raft/remove-peer-removes", source, meaning, |ctx| async move {
        let (keyed, root) = ctx.raft_leader().await?;
        let kv = root.kv2().await?;
        let second = ctx.spare(SpareConfig::new(Storage::Raft)).await?;
        joined(&ctx, &keyed, &second).await?;
        let id = other_than_leader(&root).await?;
        root.post(REMOVE, json!({ "server_id": id })).await?.is(204)?;
        let one = |servers: &Value| {
            servers.as_array().is_some_and(|servers| servers.len() == 1 && servers[0]["leader"] == true)
        };
        root.get(PEERS).await?.is(200)?.that("/data/config/servers", "has only the leader", one)?;
        kv.put("a", json!({ "color": "red" })).await?.is(200)?.has("/data/version", 1)?;
        Ok(())
    });
    let meaning = "a token without permission cannot remove a peer";
    cases.add("sys/raft/remove-peer-needs-a-right", source, meaning, |ctx| async move {
        let (_, root) = ctx.common("raft", SpareConfig::new(Storage::Raft)).await?;
        let token = root.powerless_token().await?;
        let id = only_peer(&root).await?;
        let refused = root.as_token(&token).post(REMOVE, json!({ "server_id": id })).await?;
        refused.is(403)?.error_has("permission denied")?;
        root.get(PEERS).await?.is(200)?.has("/data/config/servers/0/node_id", id)?;
        Ok(())
    });
    let meaning = "removing an unknown peer changes nothing";
    cases.add("sys/raft/remove-unknown-peer-harmless", source, meaning, |ctx| async move {
        let (_, root) = ctx.common("raft", SpareConfig::new(Storage::Raft)).await?;
        let id = only_peer(&root).await?;
        let response = root.post(REMOVE, json!({ "server_id": "nobody" })).await?;
        response.is_one_of(&[204, 400, 404])?;
        root.get(PEERS).await?.is(200)?.has("/data/config/servers/0/node_id", id)?;
        Ok(())
    });
    let meaning = "joining at an unreachable address returns a clear error, and the node stays uninitialised";
    cases.add("sys/raft/wrong-peer-address", source, meaning, |ctx| async move {
        let server = ctx.spare(SpareConfig::new(Storage::Raft)).await?;
        let on_second = ctx.of(&server);
        let refused = on_second.post(JOIN, json!({ "leader_api_addr": "http://127.0.0.1:9" })).await?;
        refused.is_one_of(&[400, 500])?.error_has("failed to join raft cluster")?.lacks("/joined")?;
        on_second.get("sys/health").await?.is(501)?.has("/initialized", false)?;
        Ok(())
    });
    let meaning = "after a failed attempt at a wrong address, a node can join at the right one";
    cases.add("sys/raft/wrong-address-then-right", source, meaning, |ctx| async move {
        let (keyed, _root) = ctx.raft_leader().await?;
        let server = ctx.spare(SpareConfig::new(Storage::Raft)).await?;
        let on_second = ctx.of(&server);
        let wrong = json!({ "leader_api_addr": "http://127.0.0.1:9" });
        on_second.quietly().post(JOIN, wrong).await?.is_one_of(&[400, 500])?;
        let right = json!({ "leader_api_addr": keyed.spare.endpoint.url });
        on_second.post(JOIN, right).await?.is(200)?.has("/joined", true)?;
        unsealed(&keyed, &on_second).await
    });
    let meaning =
        "a joining node that gets the keys of another cluster stays sealed and does not become a server";
    cases.add("sys/raft/join-with-wrong-keys", source, meaning, |ctx| async move {
        let (keyed, root) = ctx.raft_leader().await?;
        let server = ctx.spare(SpareConfig::new(Storage::Raft)).await?;
        let on_second = ctx.of(&server);
        on_second
            .quietly()
            .post(JOIN, json!({ "leader_api_addr": keyed.spare.endpoint.url }))
            .await?
            .is(200)?;
        let foreign = json!({ "key": "q6urq6urq6urq6urq6urq6urq6urq6urq6urq6urq6s=" });
        on_second.put("sys/unseal", foreign).await?.is_one_of(&[400, 500])?;
        on_second.get("sys/seal-status").await?.has("/sealed", true)?;
        root.get(PEERS).await?.is(200)?.that("/data/config/servers", "has one item", has_items(1))?;
        Ok(())
    });
}

/// Makes a node join, as a preparation, waits until it is a standby, and returns access without a token.
pub(super) async fn joined(
    ctx: &CaseContext,
    leader: &InitialisedServer,
    second: &StandaloneServer,
) -> Checked<CaseContext> {
    let on_second = ctx.of(second);
    let body = json!({ "leader_api_addr": leader.spare.endpoint.url });
    on_second.quietly().post(JOIN, body).await?.is(200)?;
    unsealed(leader, &on_second.quietly()).await?;
    Ok(on_second)
}

/// Unseals a joining node. It accepts a key only after it has contacted the cluster, and the key must then
/// not be sent again.
async fn unsealed(leader: &InitialisedServer, asked: &CaseContext) -> Checked {
    let quiet = asked.quietly();
    let key = json!({ "key": leader.keys[0] });
    let taken = || async { quiet.put("sys/unseal", key.clone()).await?.is(200).map(drop) };
    quiet.eventually(JOINS_WITHIN, taken).await?;
    asked.wait_for_status("sys/health", 429, JOINS_WITHIN).await
}

async fn only_peer(root: &CaseContext) -> Checked<String> {
    root.quietly().get(PEERS).await?.text("/data/config/servers/0/node_id")
}

async fn other_than_leader(root: &CaseContext) -> Checked<String> {
    let peers = root.quietly().get(PEERS).await?;
    let leads = peers.value("/data/config/servers/0/leader")? == true;
    peers.text(if leads { "/data/config/servers/1/node_id" } else { "/data/config/servers/0/node_id" })
}
