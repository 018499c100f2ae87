//! Reads a cluster through its API.
//!
//! The token goes to the address that the user named, and to a node that the cluster lists. Such a node must
//! first show the cluster's id, and use TLS if that address does.

use crate::collect::members::{self, Lists, RunningNode};
use crate::collect::reader::{Failure, Reader, Source};
use crate::collect::responses::{self, text};
use crate::collect::{certificates, roles};
use crate::intake::running::{NodeReport, Record, Routing, Size};
use jiff::{SignedDuration, Timestamp};
use serde_json::Value;
use std::time::Duration;
use vaultquake_client::Endpoint;
use vaultquake_model::bail;
use vaultquake_model::error::Result;

const CONFIGURATION: &str = "sys/config/state/sanitized";
const HOST: &str = "sys/host-info";
const HEALTH: &str = "sys/health";
const METRICS: &str = "sys/metrics";
const ROUTING_SAMPLES: u8 = 12;
/// After a burst of writes, a sound follower is unhealthy until its next report.
const REREADINGS_MAX: u8 = 3;
/// The gauges are up to 20 s old, and count only the leases that a new leader has loaded so far.
const GAUGES_LAG: SignedDuration = SignedDuration::from_secs(20);
const LEASES_LOADED_PER_SECOND_MIN: u32 = 2_000;

pub struct Target<'t> {
    pub endpoint: Endpoint,
    pub token: &'t str,
    /// The endpoint of another address of the cluster.
    pub endpoint_at: &'t dyn Fn(&str) -> Option<Endpoint>,
}

/// Also returns the number of requests.
///
/// # Errors
/// The address leads to no unsealed node.
pub async fn collect(target: &Target<'_>) -> Result<(Record, u32)> {
    collect_with_pause(target, members::REPORTS_EVERY).await
}

/// Lists that disagree are read again after `pause`.
async fn collect_with_pause(target: &Target<'_>, pause: Duration) -> Result<(Record, u32)> {
    let reader = &mut Reader::new(target.token);
    let (routing, health) = sample_routing(reader, &target.endpoint).await;
    if health.is_null() {
        bail!("{} leads to no unsealed node; name the address of one", target.endpoint.url);
    }
    let reaches_several = [routing.leader, routing.standby].iter().all(|count| *count < ROUTING_SAMPLES);
    let ingress = Source { endpoint: target.endpoint.clone(), is_balancer: reaches_several };
    let seal = reader.read(&ingress, "sys/seal-status").await;
    let leadership = reader.read(&ingress, "sys/leader").await;
    let has_raft = seal["storage_type"] == "raft" || leadership.get("raft_committed_index").is_some();
    let is_alone = leadership["ha_enabled"] == false;
    let mut lists = read_lists(reader, &ingress, has_raft).await;
    for _ in 0..REREADINGS_MAX {
        if lists.disagree() {
            tokio::time::sleep(pause).await;
            lists = read_lists(reader, &ingress, has_raft).await;
        }
    }

    let mut running = lists.running_nodes();
    if running.is_empty() {
        running.push(RunningNode {
            name: "the leader".to_owned(),
            address: text(&leadership["leader_address"]),
            leads: true,
        });
    }
    let leader_name = running[0].name.clone();
    let reached = reach(reader, target, running, &health).await;
    let leader_source = reached.first().filter(|(node, _)| node.leads).map(|(_, source)| source);
    let leader = leader_source.unwrap_or(&ingress);
    let config = reader.read(leader, CONFIGURATION).await;
    let host = reader.read(leader, HOST).await;
    let name = if leader_source.is_some() || routing.standby == 0 {
        Some(leader_name)
    } else {
        text(&host["host"]["hostname"])
    };
    let mut nodes = vec![responses::node(name.as_deref().unwrap_or("a node"), &config, &host)];
    for (node, source) in reached.iter().filter(|(node, _)| !node.leads) {
        nodes.extend(read_standby(reader, node, source).await);
    }

    let is_of_node =
        !reaches_several && reached.iter().any(|(_, node)| is_same(&node.endpoint, &ingress.endpoint));
    let (listed_by, members) = lists.members(has_raft).unzip();
    let mut record = Record {
        address: target.endpoint.url.clone(),
        collected_at: Timestamp::from_second(Timestamp::now().as_second())?,
        has_leader: if leadership.is_object() {
            Some(
                is_alone
                    || routing.leader > 0
                    || text(&leadership["leader_address"]).is_some()
                    || lists.running.is_object(),
            )
        } else {
            None
        },
        listed_by: listed_by.map(str::to_owned),
        members: members.unwrap_or_default(),
        nodes,
        audit: responses::audit(&reader.read(leader, "sys/audit").await),
        routing: if !is_of_node && !is_alone { Some(routing) } else { None },
        ..responses::identity(&health, &seal, &config)
    };
    if has_raft {
        record.autopilot =
            responses::autopilot(&reader.read(leader, "sys/storage/raft/autopilot/configuration").await);
    }
    let engines = reader.read(leader, "sys/mounts").await;
    let methods = reader.read(leader, "sys/auth").await;
    record.size = read_size(reader, leader, [&engines, &methods]).await;
    for source in reached.iter().map(|(_, source)| source).chain((!is_of_node).then_some(&ingress)) {
        record.certificates.extend(certificates::of_listener(reader, &source.endpoint).await);
    }
    record.certificates.extend(certificates::of_authorities(reader, leader, &engines).await);
    record.roles = roles::read(reader, leader, &methods, &config).await;
    record.unknown = std::mem::take(&mut reader.unknown);
    Ok((record, reader.sent))
}

/// Behind a proxy, all endpoints have its address.
fn is_same(one: &Endpoint, other: &Endpoint) -> bool {
    one.url == other.url || one.proxy().is_none() && one.address == other.address
}

/// Also returns the health of an unsealed node, and if possible that of the leader.
async fn sample_routing(reader: &mut Reader<'_>, endpoint: &Endpoint) -> (Routing, Value) {
    let mut routing = Routing::default();
    let mut best = Value::Null;
    for _ in 0..ROUTING_SAMPLES {
        let health = reader.public(endpoint, HEALTH).await;
        match health["sealed"].as_bool() {
            None => routing.failed += 1,
            Some(true) => routing.sealed += 1,
            Some(false) if health["standby"] == true => routing.standby += 1,
            Some(false) => routing.leader += 1,
        }
        if health["sealed"] == false && best["standby"] != false {
            best = health;
        }
    }
    if routing.failed > 0 {
        reader.note(
            HEALTH,
            &format!("{} of {ROUTING_SAMPLES} connections led to no node", routing.failed),
            true,
        );
    }
    (routing, best)
}

async fn read_lists(reader: &mut Reader<'_>, source: &Source, has_raft: bool) -> Lists {
    let mut lists = Lists { running: reader.read(source, members::RUNNING).await, ..Lists::default() };
    if has_raft {
        lists.raft = reader.read(source, members::RAFT).await;
        lists.autopilot = reader.read(source, members::AUTOPILOT).await;
    }
    lists
}

/// The nodes that may get the token at their own addresses.
async fn reach(
    reader: &mut Reader<'_>,
    target: &Target<'_>,
    nodes: Vec<RunningNode>,
    health: &Value,
) -> Vec<(RunningNode, Source)> {
    let mut reached = Vec::new();
    for (tried, node) in nodes.into_iter().enumerate() {
        // Each private address can cost a timeout.
        let is_hopeless = tried >= 2 && reached.is_empty();
        let endpoint = if is_hopeless { None } else { node.address.as_deref().and_then(target.endpoint_at) };
        if let Some(endpoint) =
            endpoint.filter(|candidate| candidate.tls.is_some() || target.endpoint.tls.is_none())
            && health["cluster_id"].is_string()
            && reader.public(&endpoint, HEALTH).await["cluster_id"] == health["cluster_id"]
        {
            reached.push((node, Source { endpoint, is_balancer: false }));
        } else {
            reader.note(
                &format!("the listener of {}", node.name),
                "the advertised addresses do not lead there from here",
                false,
            );
        }
    }
    reached
}

async fn read_standby(reader: &mut Reader<'_>, node: &RunningNode, source: &Source) -> Option<NodeReport> {
    let config = match reader.try_read(source, CONFIGURATION, Value::is_object).await {
        Err(Failure::Status(307)) => {
            reader.note("the options and disks of the standbys", "only the leader tells its own", false);
            return None;
        }
        read => read.map_err(|failure| reader.note_failure(CONFIGURATION, failure)).unwrap_or_default(),
    };
    Some(responses::node(&node.name, &config, &reader.read(source, HOST).await))
}

/// It comes from counters, because a list of leases or entities could hurt a large cluster.
async fn read_size(reader: &mut Reader<'_>, leader: &Source, mounts: [&Value; 2]) -> Size {
    let metrics = reader.try_read(leader, METRICS, |metrics| responses::size(metrics).leases.is_some()).await;
    let mut size = responses::size(
        &metrics.map_err(|failure| reader.note_failure(METRICS, failure)).unwrap_or_default(),
    );
    let leadership = reader.public(&leader.endpoint, "sys/leader").await;
    let since = text(&leadership["active_time"]).and_then(|time| time.parse::<Timestamp>().ok());
    if let Some((since, leases)) = since.zip(size.leases) {
        let loading = SignedDuration::from_secs((leases / LEASES_LOADED_PER_SECOND_MIN).into());
        if Timestamp::now().duration_since(since) < GAUGES_LAG + loading {
            reader.note(
                "the final number of leases",
                "the leader is new and may still load them; collect again",
                true,
            );
        }
    }
    let counters = reader.read(leader, "sys/internal/counters/entities").await;
    size.entities =
        counters["counters"]["entities"]["total"].as_f64().map(|count| count as u32).or(size.entities);
    // The gauges also count those of other namespaces.
    size.mounts = size.mounts.max(mounts.iter().map(|table| Some(table.as_object()?.len() as u32)).sum());
    size
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;
    use std::sync::{Arc, Mutex};
    use vaultquake_client::testing::Scripted;

    #[tokio::test]
    async fn a_voter_that_lags_for_a_moment_is_alive() {
        let mut is_healthy = false;
        let scripted = Scripted::start(move |what, _| {
            let body = match what.trim_start_matches("GET ") {
                members::AUTOPILOT => {
                    let healthy = std::mem::replace(&mut is_healthy, true);
                    json!({ "servers": { "a": { "id": "a", "healthy": healthy, "last_contact": "1s" } } })
                }
                _ => json!({ "sealed": false, "storage_type": "raft" }),
            };
            Some((200, body))
        });
        let scripted = scripted.await;
        let target = Target { endpoint: scripted.endpoint.clone(), token: "a", endpoint_at: &|_| None };
        let (record, _) = collect_with_pause(&target, Duration::ZERO).await.unwrap();
        assert_eq!(record.members[0].is_alive, Some(true));
    }

    #[tokio::test]
    async fn a_node_of_another_cluster_gets_no_token_and_refusals_leave_facts_unknown() {
        let requests = Arc::new(Mutex::new(Vec::new()));
        let seen = requests.clone();
        let foreign = Scripted::start(move |what, _| {
            seen.lock().unwrap().push(what.to_owned());
            Some((200, json!({ "cluster_id": "other" })))
        });
        let foreign = foreign.await;
        let url = foreign.endpoint.url.clone();
        let scripted = Scripted::start(move |what, _| match what {
            "GET sys/health" => Some((200, json!({ "sealed": false, "cluster_id": "own" }))),
            "GET sys/leader" => Some((200, json!({ "leader_address": url }))),
            _ => Some((403, json!({}))),
        });
        let scripted = scripted.await;
        let target = Target {
            endpoint: scripted.endpoint.clone(),
            token: "a",
            endpoint_at: &|url| Endpoint::new(url, None).ok(),
        };
        let (record, _) = collect(&target).await.unwrap();
        assert_eq!(*requests.lock().unwrap(), ["GET sys/health"]);
        assert_eq!((record.size, record.audit, record.listed_by), (Size::default(), None, None));
        assert!(record.unknown.iter().any(|unknown| unknown.path == METRICS && unknown.can_be_known));
    }
}
