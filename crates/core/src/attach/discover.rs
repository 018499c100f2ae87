//! Finds the nodes of a cluster with read requests only. The token is sent to the node that the user named,
//! and to no other.
//!
//! Raft knows the cluster address of every member. `sys/ha-status` adds the API address of the members that
//! are up. For the others the API address is a guess, and the written file says so. Without Raft, or without
//! the right to read its configuration, `sys/ha-status` is the only list.

use super::connection::{Connection, api_address};
use crate::error::CommandError;
use reqwest::{Method, Url};
use serde_json::Value;
use vaultquake_client::{Client, ClientError, explain_unreachable};
use vaultquake_cluster::backend::attach::unusable;
use vaultquake_model::Product;
use vaultquake_model::error::Result;

pub(super) struct Discovery {
    /// For the guess of a systemd unit.
    pub product: &'static str,
    pub cluster_id: Option<String>,
    /// Whether a restarted node is sealed.
    pub needs_keys: bool,
    pub nodes: Vec<DiscoveredNode>,
    /// Why nodes may be missing from the list.
    pub incomplete: Option<String>,
}

pub(super) struct DiscoveredNode {
    pub id: String,
    pub api_addr: String,
    /// Notes for the user.
    pub remarks: Vec<String>,
    /// Whether its API responds.
    pub answers: bool,
}

/// # Errors
/// The node does not respond as expected, or is sealed.
pub(super) async fn discover(connection: &Connection) -> Result<Discovery, CommandError> {
    let Connection { endpoint, token, .. } = connection;
    let url = endpoint.url.as_str();
    if let Some(reason) = explain_unreachable(endpoint, "the node", &connection.tls.ca_name).await {
        return Err(CommandError::setup(reason));
    }
    let client = Client::new(endpoint).map_err(CommandError::setup)?;
    let status = client.get("sys/seal-status").await.map_err(CommandError::setup)?.body;
    if status["sealed"] == true {
        let state = if status["initialized"] == false { "not initialised" } else { "sealed" };
        return Err(CommandError::setup(format!(
            "the node at {url} is {state} and cannot list the cluster; use another node"
        )));
    }
    // A standby responds with a status other than 200.
    let health = client.call(Method::GET, "sys/health", None).await.map_err(CommandError::setup)?.body;
    if let Some(reason) = unusable(&health) {
        return Err(CommandError::setup(format!("the node at {url} {reason}")));
    }
    let (mut nodes, incomplete) = match token {
        Some(token) => match members(&client.with_token(token), url).await {
            Ok(nodes) => (nodes, None),
            Err(error) => (
                named_without_a_token(&client, url).await?,
                Some(format!("the cluster did not list its members: {error}")),
            ),
        },
        None => {
            let reason = "without a token a cluster does not list its members; add one with --token-file";
            (named_without_a_token(&client, url).await?, Some(reason.to_owned()))
        }
    };
    for node in &mut nodes {
        let seen = version_of(node, connection).await;
        node.answers = seen.is_ok();
        let (Ok(seen) | Err(seen)) = seen.map_err(String::from);
        node.remarks.insert(0, seen);
    }
    if incomplete.is_some() {
        keep_one_leader(&mut nodes);
    }
    Ok(Discovery {
        product: Product::from_health(&health).map_or("vault", Product::name),
        cluster_id: health["cluster_id"].as_str().map(str::to_owned),
        needs_keys: status["type"] == "shamir",
        nodes,
        incomplete,
    })
}

/// Every member of the cluster.
async fn members(client: &Client, asked: &str) -> Result<Vec<DiscoveredNode>, ClientError> {
    let path = "sys/storage/raft/configuration";
    let raft = client.call(Method::GET, path, None).await?.body;
    let servers = raft["data"]["config"]["servers"].as_array().filter(|servers| !servers.is_empty());
    let Some(servers) = servers else {
        let status = client.get("sys/ha-status").await?.body;
        return running_nodes(&status["data"]["nodes"], asked).ok_or_else(|| ClientError::NoAnswer {
            what: "GET sys/ha-status".to_owned(),
            why: "the response lists no nodes".to_owned(),
        });
    };
    let status = client.call(Method::GET, "sys/ha-status", None).await?.body;
    let nodes = status["data"]["nodes"].as_array().map(Vec::as_slice).unwrap_or_default();
    let found = servers.iter().enumerate().filter_map(|(index, server)| {
        let address = server["address"].as_str()?;
        let is_it = |node: &&Value| {
            node["cluster_address"].as_str().is_some_and(|url| without_scheme(url) == address)
        };
        // Nodes behind a load balancer may all report its address.
        let is_own =
            |node: &&Value| nodes.iter().filter(|it| it["api_address"] == node["api_address"]).count() == 1;
        let reported = nodes
            .iter()
            .find(is_it)
            .filter(is_own)
            .and_then(|node| api_address(node["api_address"].as_str()?));
        let mut remarks = Vec::new();
        if server["leader"] == true {
            remarks.push("leads".to_owned());
        }
        if server["voter"] == false {
            remarks.push("does not vote".to_owned());
        }
        if reported.is_none() {
            remarks.push("its address is a guess".to_owned());
        }
        let id = server["node_id"].as_str().filter(|id| is_id(id));
        Some(DiscoveredNode {
            id: id.map_or_else(|| format!("n{}", index + 1), str::to_owned),
            api_addr: reported.or_else(|| guessed(asked, address))?,
            remarks,
            answers: false,
        })
    });
    Ok(found.collect())
}

/// The nodes in `sys/ha-status`. A name or an address that several of them report, such as that of a load
/// balancer, is not used.
fn running_nodes(nodes: &Value, asked: &str) -> Option<Vec<DiscoveredNode>> {
    let nodes = nodes.as_array().filter(|nodes| !nodes.is_empty())?;
    let unique_value = |node: &Value, field: &str| {
        let is_own = nodes.iter().filter(|other| other[field] == node[field]).count() == 1;
        if is_own { node[field].as_str().map(str::to_owned) } else { None }
    };
    let names: Option<Vec<String>> =
        nodes.iter().map(|node| unique_value(node, "hostname").filter(|id| is_id(id))).collect();
    let found = nodes.iter().enumerate().map(|(index, node)| {
        let reported = unique_value(node, "api_address").and_then(|address| api_address(&address));
        let remarks =
            [(node["active_node"] == true, "leads"), (reported.is_none(), "its address is a guess")];
        let guess = || guessed(asked, without_scheme(node["cluster_address"].as_str()?));
        Some(DiscoveredNode {
            id: names.as_ref().map_or_else(|| format!("n{}", index + 1), |names| names[index].clone()),
            api_addr: reported.or_else(guess)?,
            remarks: remarks.iter().filter(|remark| remark.0).map(|remark| remark.1.to_owned()).collect(),
            answers: false,
        })
    });
    found.collect()
}

fn without_scheme(url: &str) -> &str {
    url.split_once("://").map_or(url, |(_, rest)| rest).trim_end_matches('/')
}

/// Ids that attach files accept.
fn is_id(text: &str) -> bool {
    text.len() <= 64
        && text.starts_with(|c: char| c.is_ascii_alphanumeric())
        && text.chars().all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c))
        && vaultquake_input::kind_of(text).is_none()
}

/// The member's host, with the scheme and port of the queried node.
fn guessed(asked: &str, address: &str) -> Option<String> {
    let member = Url::parse(&format!("https://{address}")).ok()?;
    let mut url = Url::parse(asked).ok()?;
    url.set_host(member.host_str()).ok()?;
    api_address(url.as_str())
}

/// The queried node and the leader, which every node names without a token.
async fn named_without_a_token(client: &Client, asked: &str) -> Result<Vec<DiscoveredNode>, CommandError> {
    let leader = client.get("sys/leader").await.map_err(CommandError::setup)?.body;
    let node = |number: u8, api_addr: String, leads: bool| DiscoveredNode {
        id: format!("n{number}"),
        api_addr,
        remarks: if leads { vec!["leads".to_owned()] } else { Vec::new() },
        answers: false,
    };
    let is_self = leader["is_self"] == true;
    let mut nodes = vec![node(1, asked.to_owned(), is_self)];
    let active = leader["leader_address"].as_str().and_then(api_address);
    nodes.extend(active.filter(|active| active != asked).map(|active| node(2, active, true)));
    Ok(nodes)
}

/// If the queried address leads to the leader but is not its own, it may be a load balancer's. The own one is
/// preferred.
fn keep_one_leader(nodes: &mut Vec<DiscoveredNode>) {
    if let [asked, leader] = &mut nodes[..]
        && asked.remarks.iter().any(|remark| remark == "leads")
    {
        leader.id.clone_from(&asked.id);
        let other = usize::from(!leader.answers);
        nodes.remove(other);
    }
}

/// The version of a node, or why it is unknown.
async fn version_of(node: &DiscoveredNode, connection: &Connection) -> Result<String> {
    let endpoint = connection.endpoint_at(&node.api_addr)?;
    if let Some(reason) = explain_unreachable(&endpoint, &node.id, "ca_cert").await {
        return Err(reason.into());
    }
    let client = Client::new(&endpoint)?;
    let health = client.call(Method::GET, "sys/health", None).await?;
    Ok(format!("version {}", health.body["version"].as_str().unwrap_or("unknown")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_address_of_a_member_that_is_down_is_guessed() {
        let known = "https://10.0.0.11:8200";
        assert_eq!(guessed(known, "10.0.0.12:8201").as_deref(), Some("https://10.0.0.12:8200"));
        assert_eq!(guessed(known, "[fd00::2]:8201").as_deref(), Some("https://[fd00::2]:8200"));
        assert_eq!(guessed(known, "").as_deref(), None);
        assert_eq!(without_scheme("https://10.0.0.12:8201"), "10.0.0.12:8201");
    }

    #[test]
    fn without_raft_only_names_and_addresses_of_single_nodes_are_used() {
        let found = |names: [&str; 2], hosts: [&str; 2]| {
            let nodes = [0, 1].map(|index| {
                serde_json::json!({
                    "hostname": names[index],
                    "api_address": format!("https://{}:8200", hosts[index]),
                    "cluster_address": format!("https://10.0.0.{index}:8201"),
                })
            });
            let nodes = running_nodes(&nodes.to_vec().into(), "https://lb:8200").unwrap();
            nodes.iter().map(|node| format!("{} {}", node.id, node.api_addr)).collect::<Vec<_>>()
        };
        assert_eq!(found(["a", "b"], ["x", "y"]), ["a https://x:8200", "b https://y:8200"]);
        assert_eq!(found(["a", "a"], ["lb", "lb"]), ["n1 https://10.0.0.0:8200", "n2 https://10.0.0.1:8200"]);
    }

    #[test]
    fn an_id_that_no_attach_file_takes_is_not_used() {
        assert!(is_id("vault-0") && is_id("c4ca5956-383b-20cc-7a7d-494e0b01f045"));
        for bad in ["", "-a", "a b", "a\nhooks: docker", "a\", x: \""] {
            assert!(!is_id(bad), "{bad}");
        }
    }
}
