//! The leader, and the voters.

use crate::predicates::number_in;
use crate::{CaseContext, Cases, Checked, Source};
use serde_json::{Value, json};
use std::time::Duration;

const SOON: Duration = Duration::from_secs(10);

pub fn register(cases: &mut Cases) {
    let source = Source::AlphaPulse;
    let meaning = "exactly one of three nodes reports that it is the leader";
    cases.add("sys/leader/exactly-one", source, meaning, |ctx| async move {
        // Some versions omit the field instead of returning false.
        let says_so = async |node: CaseContext| {
            let leader = node.anonymous().quietly().get("sys/leader").await?;
            let body = leader.is(200)?.value("")?;
            Checked::Ok(usize::from(body["is_self"] == true))
        };
        let active = says_so(ctx.clone()).await?;
        let standbys = says_so(ctx.standby(0)?).await? + says_so(ctx.standby(1)?).await?;
        let seen =
            ctx.seen("nodes that report to be the leader", json!({ "active": active, "standbys": standbys }));
        seen.has("/active", 1)?.has("/standbys", 0)?;
        Ok(())
    });
    cases.add("sys/leader/all-name-the-same", source, "all nodes name the same leader", |ctx| async move {
        let address = ctx.quietly().get("sys/leader").await?.text("/leader_address")?;
        for number in [0, 1] {
            let leader = ctx.standby(number)?.anonymous().get("sys/leader").await?;
            leader.has("/leader_address", address.as_str())?;
        }
        Ok(())
    });
    let meaning = "the standbys soon apply what the leader has committed";
    cases.add("sys/leader/standby-follows", source, meaning, |ctx| async move {
        let committed = ctx.quietly().get("sys/leader").await?.number("/raft_committed_index")?;
        for number in [0, 1] {
            let standby = ctx.standby(number)?.anonymous();
            let expectation = "has reached what the leader had committed";
            let follows = || async {
                let leader = standby.get("sys/leader").await?;
                leader.that("/raft_applied_index", expectation, number_in(committed..)).map(drop)
            };
            standby.eventually(SOON, follows).await?;
        }
        Ok(())
    });
    let meaning = "the HA status lists three nodes, one of them active";
    cases.add("sys/ha-status/one-active-of-three", source, meaning, |ctx| async move {
        let three = |nodes: &Value| {
            let nodes = nodes.as_array().map(Vec::as_slice).unwrap_or_default();
            nodes.len() == 3 && nodes.iter().filter(|node| node["active_node"] == true).count() == 1
        };
        let status = || async {
            ctx.get("sys/ha-status").await?.is(200)?.that(
                "/data/nodes",
                "has three nodes, one of them active",
                three,
            )?;
            Ok(())
        };
        ctx.eventually(SOON, status).await
    });
    let meaning = "reading the HA status requires a token";
    cases.add("sys/ha-status/needs-a-token", source, meaning, |ctx| async move {
        ctx.anonymous().get("sys/ha-status").await?.is(403)?.lacks("/data")?;
        Ok(())
    });
    let meaning = "the raft configuration lists three voters, one of them the leader";
    cases.add("sys/raft/three-voters", source, meaning, |ctx| async move {
        let voters = |servers: &Value| {
            let servers = servers.as_array().map(Vec::as_slice).unwrap_or_default();
            let count = |word: &str| servers.iter().filter(|server| server[word] == true).count();
            servers.len() == 3 && count("voter") == 3 && count("leader") == 1
        };
        let configuration = ctx.get("sys/storage/raft/configuration").await?;
        configuration.is(200)?.that(
            "/data/config/servers",
            "has three voters, one of them the leader",
            voters,
        )?;
        Ok(())
    });
    let meaning = "a standby names the same raft peers as the leader";
    cases.add("sys/raft/all-agree-on-the-peers", source, meaning, |ctx| async move {
        let peers = peers(&ctx.quietly()).await?;
        let standby = ctx.standby(0)?;
        let configuration = standby.get("sys/storage/raft/configuration").await?;
        let same = |servers: &Value| ids(servers) == peers;
        configuration.is(200)?.that("/data/config/servers", "is the same as on the leader", same)?;
        Ok(())
    });
    let meaning = "reading the raft configuration requires permission";
    cases.add("sys/raft/configuration-needs-a-right", source, meaning, |ctx| async move {
        let token = ctx.powerless_token().await?;
        let path = "sys/storage/raft/configuration";
        ctx.as_token(&token).get(path).await?.is(403)?.lacks("/data")?;
        ctx.anonymous().get(path).await?.is(403)?;
        Ok(())
    });
    let meaning = "the cluster is healthy and can lose one of its three nodes";
    cases.add("sys/raft/survives-one-failure", source, meaning, |ctx| async move {
        let healthy = || async {
            let state = ctx.get("sys/storage/raft/autopilot/state").await?;
            state.is(200)?.has("/data/healthy", true)?.has("/data/failure_tolerance", 1)?;
            Ok(())
        };
        ctx.eventually(SOON, healthy).await
    });
    let meaning = "data written to the leader is replicated to all nodes";
    cases.add("sys/raft/written-is-on-all-nodes", source, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        kv.quiet_put("a", json!({ "color": "red" })).await?;
        for number in [0, 1] {
            kv.by(&ctx.standby(number)?).wait_for("a", "color", "red", SOON).await?;
        }
        Ok(())
    });
    let meaning = "a write sent to a standby is stored in the cluster";
    cases.add("sys/raft/write-through-a-standby", source, meaning, |ctx| async move {
        let kv = ctx.kv2().await?;
        let standby = ctx.standby(0)?;
        // A standby knows a new mount only after it has applied it.
        let body = json!({ "data": { "color": "red" } });
        let written = || async { standby.post(&kv.data("a"), body.clone()).await?.is(200).map(drop) };
        standby.eventually(SOON, written).await?;
        kv.get("a").await?.is(200)?.has("/data/data/color", "red")?;
        Ok(())
    });
}

async fn peers(ctx: &CaseContext) -> Checked<Vec<String>> {
    let configuration = ctx.get("sys/storage/raft/configuration").await?;
    Ok(ids(&configuration.value("/data/config/servers")?))
}

fn ids(servers: &Value) -> Vec<String> {
    let servers = servers.as_array().into_iter().flatten();
    let mut ids: Vec<_> =
        servers.filter_map(|server| server["node_id"].as_str()).map(str::to_owned).collect();
    ids.sort();
    ids
}
