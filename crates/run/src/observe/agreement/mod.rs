//! After everything has settled: queries every node for everything that can be read, and journals where their
//! responses differ. Nothing is written to the cluster.
//!
//! * What can be read is found in the server's own description of its API (OpenAPI) and in its lists. There
//!   is no list of known problems.
//! * `vaultquake_cluster::crawl` decides what may differ, and what is skipped because the
//!   request would change something.
//! * Responses are compared here. Only the names of fields and digests are written down.
//! * An upgrade uses the same walk to compare the configuration before the load with the one at the end,
//!   without what a load creates by itself. A path that only the new version describes is reported as new and
//!   nothing else, because it was not requested before.

mod changes;

pub use changes::Configuration;

use futures_util::StreamExt;
use serde_json::Value;
use sha2::{Digest, Sha256};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use vaultquake_client::{Client, ClientError};
use vaultquake_cluster::backend::Node;
use vaultquake_cluster::crawl::{Walked, walk, without};
use vaultquake_model::record::Journal;
use vaultquake_model::{
    ComparisonDetails, Event, LateAgreement, NodeAnswer, NodeDifference, NodeId, ShortList, Unread,
};

/// The number of concurrent requests to one node.
const AT_ONCE: usize = 8;
/// A standby learns of changes a little later. Paths with different responses are queried again this many
/// times, with this pause.
const AGAIN: u32 = 6;
const AGAIN_AFTER: Duration = Duration::from_millis(500);
/// The maximum number of late agreements in the journal.
const LATE_MAX: usize = 50;

/// The response of one node, without the fields that may differ.
#[derive(Clone, PartialEq)]
struct NodeResponse {
    /// 0 without a response.
    status: u16,
    body: Value,
}

/// For each list, the names that it must contain, with the numbers of their keys.
pub type Listed = BTreeMap<String, Vec<(String, u32)>>;

/// Compares all nodes and writes the result to the journal: lasting differences, temporary ones, and lists
/// that lack written keys. `token` must have full read access. Nodes that are down are named and left out.
pub async fn compare_nodes(
    nodes: &[Node],
    token: &str,
    listed: &Listed,
    journal: &Journal,
) -> Result<(), ClientError> {
    let mut there = Vec::new();
    let mut clients = Vec::new();
    let mut absent = Vec::new();
    for node in nodes {
        let client = Client::new(&node.endpoint)?.with_token(token);
        let reason = match client.get("sys/seal-status").await {
            Ok(answer) if answer.body["sealed"] == true => "it is sealed".to_owned(),
            Ok(_) => {
                there.push(node);
                clients.push(client);
                continue;
            }
            Err(error) => error.to_string(),
        };
        absent.push(Unread { node: node.id.clone(), reason, absent: false });
    }
    let walked = match clients.first() {
        Some(first) => walk(first, |_| true).await?,
        None => Walked::default(),
    };
    // The list may be missing on the very node whose paths were read.
    let mut paths: BTreeSet<String> = walked.paths.into_iter().collect();
    if !there.is_empty() {
        paths.extend(listed.keys().cloned());
    }
    let compared = paths.len() as u32;
    let asked_ms = journal.now_ms();
    let mut per_path: Vec<TimedResponses> =
        paths.into_iter().map(|path| TimedResponses { path, rounds: Vec::new() }).collect();
    let mut late = Vec::new();
    let mut short_lists = Vec::new();
    for attempt in 0..=AGAIN {
        let paths: Vec<&str> = per_path.iter().map(|timed| timed.path.as_str()).collect();
        let began_ms = journal.now_ms();
        let responses = read_from_all(&clients, &paths).await;
        let round = (began_ms, journal.now_ms());
        if attempt == 0 {
            short_lists = short(&there, listed, &paths, &responses, asked_ms);
        }
        per_path.iter_mut().zip(responses).for_each(|(timed, replies)| timed.rounds.push((round, replies)));
        let (settled, differing): (Vec<_>, Vec<_>) =
            per_path.into_iter().partition(TimedResponses::is_agreed);
        late.extend(settled.into_iter().filter(|timed| timed.rounds.len() > 1));
        per_path = differing;
        if per_path.is_empty() || attempt == AGAIN {
            break;
        }
        tokio::time::sleep(AGAIN_AFTER).await;
    }
    let settled_late = late.len() as u32;
    let mut late: Vec<LateAgreement> = late.iter().filter_map(|timed| timed.late(&there)).collect();
    late.sort_by(|a, b| b.at_least_ms.total_cmp(&a.at_least_ms));
    late.truncate(LATE_MAX);
    journal.write(Event::NodesCompared {
        compared,
        settled_late,
        left_out: walked.left_out.iter().map(|(what, reason)| format!("{what}: {reason}")).collect(),
        differences: per_path
            .iter()
            .filter_map(|timed| Some(timed.difference(&there, timed.rounds.last()?)))
            .collect(),
        details: ComparisonDetails { absent, late, short_lists },
    });
    Ok(())
}

/// The start and end of a round of requests, and the response of each node.
type Round = ((f64, f64), Vec<NodeResponse>);

struct TimedResponses {
    path: String,
    rounds: Vec<Round>,
}

impl TimedResponses {
    fn is_agreed(&self) -> bool {
        let Some((_, replies)) = self.rounds.last() else { return true };
        replies.iter().all(|one| one == &replies[0] && one.status > 0)
    }

    fn difference(&self, nodes: &[&Node], (_, replies): &Round) -> NodeDifference {
        NodeDifference {
            path: self.path.clone(),
            fields: fields(replies),
            answers: nodes.iter().zip(replies).map(|(node, reply)| answer(node, reply)).collect(),
        }
    }

    /// For a path on which the nodes agreed only in the last round.
    fn late(&self, nodes: &[&Node]) -> Option<LateAgreement> {
        let first = self.rounds.first()?;
        let last = self.rounds.last()?;
        let agreed = last.1.first()?;
        let mut behind = BTreeSet::new();
        let mut was_seen = first.1.contains(agreed);
        let again = &self.rounds[1..self.rounds.len() - 1];
        for (_, replies) in again {
            let late = nodes.iter().zip(replies).filter(|(_, reply)| was_seen && *reply != agreed);
            behind.extend(late.map(|(node, _)| node.id.clone()));
            was_seen |= replies.contains(agreed);
        }
        let seen_until_ms = again.last().map_or(first.0.1, |((began_ms, _), _)| *began_ms);
        Some(LateAgreement {
            first: self.difference(nodes, first),
            at_least_ms: seen_until_ms - first.0.1,
            at_most_ms: last.0.1 - first.0.0,
            behind: behind.into_iter().collect(),
        })
    }
}

/// The keys that are missing in the lists of each node.
fn short(
    nodes: &[&Node],
    listed: &Listed,
    paths: &[&str],
    responses: &[Vec<NodeResponse>],
    asked_ms: f64,
) -> Vec<ShortList> {
    let mut missing: BTreeMap<&NodeId, Vec<u32>> = BTreeMap::new();
    for (path, replies) in paths.iter().zip(responses) {
        let Some(expected) = listed.get(*path) else { continue };
        // 404 means an empty list. Other statuses say nothing about it.
        for (node, reply) in nodes.iter().zip(replies).filter(|(_, reply)| matches!(reply.status, 200 | 404))
        {
            let names = reply.body["data"]["keys"].as_array().into_iter().flatten();
            let names: BTreeSet<&str> = names.filter_map(Value::as_str).collect();
            let lacking = expected.iter().filter(|(name, _)| !names.contains(name.as_str()));
            missing.entry(&node.id).or_default().extend(lacking.map(|(_, key)| *key));
        }
    }
    let missing = missing.into_iter().filter(|(_, keys)| !keys.is_empty());
    missing.map(|(node, keys)| ShortList { node: node.clone(), asked_ms, keys }).collect()
}

/// The responses of all nodes for each path.
async fn read_from_all(clients: &[Client], paths: &[impl AsRef<str>]) -> Vec<Vec<NodeResponse>> {
    let of_node = clients.iter().map(|client| async move {
        futures_util::stream::iter(paths)
            .map(|path| read_path(client, path.as_ref()))
            .buffered(AT_ONCE)
            .collect::<Vec<_>>()
            .await
    });
    let of_node = futures_util::future::join_all(of_node).await;
    (0..paths.len()).map(|index| of_node.iter().map(|replies| replies[index].clone()).collect()).collect()
}

async fn read_path(client: &Client, path: &str) -> NodeResponse {
    match client.call(reqwest::Method::GET, path, None).await {
        // Nodes that all refuse because of a quota would seem to agree.
        Ok(answer) if answer.status != 429 => {
            NodeResponse { status: answer.status, body: without(answer.body) }
        }
        _ => NodeResponse { status: 0, body: Value::Null },
    }
}

/// Only a digest, because the response may be secret.
fn answer(node: &Node, reply: &NodeResponse) -> NodeAnswer {
    let digest = Sha256::digest(reply.body.to_string());
    let digest = hex::encode(&digest[..4]);
    NodeAnswer { node: node.id.clone(), status: reply.status, digest }
}

/// The fields that differ, as JSON pointers. They contain only names.
fn fields(replies: &[NodeResponse]) -> Vec<String> {
    let mut found = Vec::new();
    for other in &replies[1..] {
        differing_fields(&replies[0].body, &other.body, "", &mut found);
    }
    found.sort();
    found.dedup();
    found
}

fn differing_fields(a: &Value, b: &Value, at: &str, found: &mut Vec<String>) {
    match (a, b) {
        (Value::Object(a), Value::Object(b)) => {
            for key in a.keys().chain(b.keys()) {
                let a = a.get(key).unwrap_or(&Value::Null);
                let b = b.get(key).unwrap_or(&Value::Null);
                differing_fields(a, b, &format!("{at}/{key}"), found);
            }
        }
        (a, b) if a != b => found.push(if at.is_empty() { "/".to_owned() } else { at.to_owned() }),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;
    use vaultquake_client::testing::Scripted;

    /// Special values of `ttl`: the server is sealed, or it returns 61 twice and then 60.
    const SEALED: u64 = 0;
    const CATCHES_UP: u64 = 1;

    /// A server with a role and a secret. `ttl` is the time to live that it reports for the role.
    async fn server(ttl: u64) -> Scripted {
        let mut requests = 0;
        let mut role_reads = 0;
        Scripted::start(move |what, _| {
            requests += 1;
            role_reads += u64::from(what == "GET auth/approle/role/reader");
            let shown = if ttl == CATCHES_UP { 60 + u64::from(role_reads <= 2) } else { ttl };
            let list = |keys: &[&str]| json!({ "request_id": requests, "data": { "keys": keys } });
            let get = |parameters: Value| json!({ "get": { "parameters": parameters } });
            let listed = json!([{ "name": "list", "in": "query", "required": true }]);
            Some(match what {
                "GET sys/internal/specs/openapi" => (
                    200,
                    json!({ "paths": {
                        "/auth/approle/role": get(listed),
                        "/auth/approle/role/{role_name}": get(json!([])),
                        "/sys/monitor": get(json!([])),
                        "/sys/rotate/config": get(json!([])),
                        "/kv/metadata/{path}": get(json!([{ "name": "list", "in": "query" }])),
                        "/kv/data/{path}": get(json!([])),
                    }}),
                ),
                "GET auth/approle/role?list=true" => (200, list(&["reader"])),
                "GET kv/metadata?list=true" => (200, list(&["tenants/"])),
                "GET kv/metadata/tenants?list=true" => (200, list(&["one"])),
                "GET auth/approle/role/reader" => {
                    (200, json!({ "request_id": requests, "data": { "token_ttl": shown } }))
                }
                "GET sys/monitor" => panic!("it never ends"),
                "GET sys/seal-status" => (200, json!({ "sealed": ttl == SEALED })),
                _ => (200, json!({ "request_id": requests, "data": what })),
            })
        })
        .await
    }

    struct Compared {
        compared: u32,
        settled_late: u32,
        left_out: Vec<String>,
        differences: Vec<NodeDifference>,
        details: ComparisonDetails,
    }

    async fn compared(ttls: [u64; 2]) -> Compared {
        compared_with(ttls, &Listed::new()).await
    }

    async fn compared_with(ttls: [u64; 2], listed: &Listed) -> Compared {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("journal.jsonl");
        let journal = Journal::create(&path, std::time::Instant::now()).unwrap();
        let servers = [server(ttls[0]).await, server(ttls[1]).await];
        let node = |(number, server): (usize, &Scripted)| Node {
            id: vaultquake_model::NodeId(format!("n{number}")),
            endpoint: server.endpoint.clone(),
        };
        let nodes: Vec<_> = (1..).zip(&servers).map(node).collect();
        compare_nodes(&nodes, "token", listed, &journal).await.unwrap();
        let text = std::fs::read_to_string(&path).unwrap();
        let entry: vaultquake_model::Entry =
            serde_json::from_slice(text.lines().last().unwrap().as_bytes()).unwrap();
        match entry.event {
            Event::NodesCompared { compared, settled_late, left_out, differences, details } => {
                Compared { compared, settled_late, left_out, differences, details }
            }
            _ => panic!("nothing was compared: {text}"),
        }
    }

    #[tokio::test]
    async fn everything_that_can_be_found_is_asked_of_every_node() {
        let Compared { compared, left_out, differences, .. } = compared([60, 60]).await;
        // Two lists of keys, one list of roles, the role, the configuration, and the secret's data and
        // metadata.
        assert_eq!((compared, differences), (7, vec![]));
        assert_eq!(left_out.len(), 1, "{left_out:?}");
    }

    #[tokio::test]
    async fn a_sealed_node_is_named_and_the_others_are_compared() {
        let one_gone = compared([SEALED, 60]).await;
        assert_eq!((one_gone.compared, one_gone.differences), (7, vec![]));
        let [gone] = &one_gone.details.absent[..] else { panic!("{:?}", one_gone.details) };
        assert_eq!((gone.node.as_str(), gone.reason.as_str()), ("n1", "it is sealed"));
        let all_gone = compared([SEALED, SEALED]).await;
        assert_eq!((all_gone.compared, all_gone.details.absent.len()), (0, 2));
    }

    #[tokio::test]
    async fn a_different_role_is_reported_with_the_field() {
        let differences = compared([60, 61]).await.differences;
        let [difference] = &differences[..] else { panic!("{differences:?}") };
        assert_eq!(difference.path, "auth/approle/role/reader");
        assert_eq!(difference.fields, ["/data/token_ttl"]);
        assert_ne!(difference.answers[0].digest, difference.answers[1].digest);
    }

    #[tokio::test]
    async fn late_agreement_is_reported_with_its_delay() {
        let result = compared([60, CATCHES_UP]).await;
        assert_eq!((result.settled_late, result.differences), (1, vec![]));
        let late = &result.details.late[0];
        assert_eq!(
            (late.first.path.as_str(), &late.behind[..]),
            ("auth/approle/role/reader", &[NodeId::new("n2")][..])
        );
        let again_ms = AGAIN_AFTER.as_secs_f64() * 1e3;
        assert!(late.at_least_ms >= again_ms && late.at_most_ms >= 2.0 * again_ms, "{late:?}");
    }

    #[tokio::test]
    async fn a_list_without_a_written_key_is_reported_even_if_all_nodes_agree() {
        let named = |name: &str, key| (name.to_owned(), key);
        let folder = "kv/metadata/tenants?list=true".to_owned();
        let listed = Listed::from([(folder, vec![named("one", 1), named("two", 2)])]);
        let result = compared_with([60, 60], &listed).await;
        assert_eq!((result.compared, result.differences), (7, vec![]));
        let short: Vec<_> =
            result.details.short_lists.iter().map(|list| (list.node.as_str(), &list.keys[..])).collect();
        assert_eq!(short, [("n1", &[2][..]), ("n2", &[2][..])]);
    }
}
