//! `lose`: nodes are lost for good, with everything that they had stored. The heal does what an operator
//! would do: empty nodes take their places. Where no majority survives, the server's own recovery file first
//! tells the survivors that they are the only members.

use super::per_node::{NodeFault, PerNode};
use super::{Applied, EVERY, FaultContext, FaultError, Injected, JointFault};
use std::time::{Duration, Instant};
use vaultquake_client::{Client, wait_until};
use vaultquake_cluster::backend::{Ability, DataDir, Node, Signal};
use vaultquake_cluster::bootstrap::{Leader, Suffrage, join_as, joins_by_itself, unseal};
use vaultquake_cluster::tasks::try_join_all;
use vaultquake_model::error::Result;
use vaultquake_model::{NodeId, Role};

pub struct Lose;

/// Two rounds of an election at the server's default timing, and some reserve. A restarted node waits longer
/// before its first round.
const LEADS_WITHIN: Duration = Duration::from_secs(90);
const JOINS_WITHIN: Duration = Duration::from_secs(90);
const REMOVED_WITHIN: Duration = Duration::from_secs(30);
const POLL_EVERY: Duration = Duration::from_millis(100);

pub(super) const ABILITIES: [Ability; 6] =
    [Ability::Kill, Ability::Stop, Ability::Start, Ability::Unseal, Ability::Operate, Ability::Wipe];

impl JointFault for Lose {
    fn needs(&self) -> Vec<Ability> {
        ABILITIES.to_vec()
    }

    async fn inject(&self, context: &FaultContext, id: &str, nodes: &[NodeId]) -> Injected {
        let (left, voters) = voters_left(context, nodes);
        if left == 0 {
            let reason = "at least one node with a vote must survive";
            return Injected { hit: Vec::new(), applied: Err(reason.to_owned()) };
        }
        if context.cluster.hosts().is_some() && left <= voters / 2 {
            let reason = "a recovery file cannot be written there, so a majority must survive";
            return Injected { hit: Vec::new(), applied: Err(reason.to_owned()) };
        }
        PerNode(OneLost).inject(context, id, nodes).await
    }

    async fn heal(&self, context: &FaultContext, _id: &str, nodes: &[NodeId]) -> Result<String, FaultError> {
        let began = Instant::now();
        let all = context.cluster.nodes();
        let (lost, left): (Vec<&Node>, Vec<&Node>) = all.iter().partition(|node| nodes.contains(&node.id));
        let mut evidence = Vec::new();
        let (voters_left, voters) = voters_left(context, nodes);
        if voters_left <= voters / 2 {
            evidence.push(recover(context, &left).await?);
        }
        let leader = leader_among(context, &left).await?;
        let operator = context.operator(&leader.id)?;
        let mut empty = Vec::new();
        for node in lost {
            let id = &node.id;
            if returns_by_itself(context, id).await? {
                let back = context.start_and_unseal(id).await?;
                evidence.push(format!("{id} found its cluster by itself; {back}"));
            } else {
                evidence.push(remove_peer(&operator, id).await?);
                empty.push(node);
            }
        }
        // Each node joins on its own, as when a cluster is formed.
        let joins = empty.iter().map(|node| replace(context, node, leader, &operator));
        evidence.extend(try_join_all(joins).await?);
        evidence.push(format!(
            "the cluster was healthy {} ms after the repair began",
            began.elapsed().as_millis()
        ));
        Ok(evidence.join("; "))
    }
}

/// The voters that are not `lost`, and all voters.
fn voters_left(context: &FaultContext, lost: &[NodeId]) -> (usize, usize) {
    let ids = context.cluster.nodes().iter().map(|node| &node.id);
    let voters = ids.filter(|id| !context.cluster.non_voters().contains(id));
    (voters.clone().filter(|id| !lost.contains(id)).count(), voters.count())
}

/// On a cluster of somebody else, a supervisor starts the empty node, and its configuration may say where to
/// join.
async fn returns_by_itself(context: &FaultContext, node: &NodeId) -> Result<bool, FaultError> {
    if context.cluster.store(node).is_some() {
        return Ok(false);
    }
    context.start_unless_running(node).await?;
    Ok(joins_by_itself(&context.client(node)?).await)
}

/// The part of the fault that concerns one node.
struct OneLost;

impl NodeFault for OneLost {
    fn needs(&self) -> &'static [Ability] {
        &ABILITIES
    }

    async fn inject(&self, context: &FaultContext, node: &NodeId) -> Result<Applied, FaultError> {
        if context.cluster.store(node).is_none()
            && let Some(hosts) = context.cluster.hosts()
        {
            let took = hosts.lose_volume(node).await?;
            return Ok(context.applied(took));
        }
        let store = context.store(node)?;
        let killed = context.signal(node, Signal::Kill).await?;
        let failed = |error| FaultError::Failed(format!("cannot wipe the store of {node}: {error}"));
        let had = store.wipe().await.map_err(failed)?;
        let left = store.held().await.map_err(failed)?;
        if had.files == 0 || left.files > 0 {
            let reason =
                format!("the store of {node} had {} files and has {} after the wipe", had.files, left.files);
            return Err(FaultError::Failed(reason));
        }
        let evidence =
            format!("{}; its store, {} files of {} bytes, is empty", killed.evidence, had.files, had.bytes);
        Ok(Applied { at_ms: killed.at_ms, evidence: format!("{node}: {evidence}") })
    }
}

/// Recovers the survivors of a cluster without a majority. They are stopped, get a recovery file with the
/// surviving members, and are started and unsealed.
async fn recover(context: &FaultContext, left: &[&Node]) -> Result<String, FaultError> {
    let began = Instant::now();
    let stores = left.iter().map(|node| context.store(&node.id)).collect::<Result<Vec<_>, _>>()?;
    for node in left {
        context.cluster.signal(&node.id, Signal::Stop).await?;
    }
    for store in &stores {
        store.write_recovery_file_beside(context.cluster.non_voters(), &stores).map_err(|error| {
            FaultError::Failed(format!("cannot write {}: {error}", store.recovery_file().display()))
        })?;
    }
    for node in left {
        context.start(&node.id).await?;
        unseal(&context.client(&node.id)?, &context.access, super::BACK_WITHIN).await?;
    }
    let leader = leader_among(context, left).await?;
    // The server deletes the file after it has applied it.
    if let Some(store) = stores.iter().find(|store| store.recovery_file().exists()) {
        return Err(FaultError::Failed(format!("{} did not accept its recovery file", store.node)));
    }
    let operator = context.operator(&leader.id)?;
    let peers = peers(&operator).await?;
    let names: Vec<_> = peers.iter().map(String::as_str).collect();
    if peers.len() != left.len() || !left.iter().all(|node| names.contains(&node.id.as_str())) {
        let reason = format!("after the recovery the cluster's members are {}", names.join(", "));
        return Err(FaultError::Failed(reason));
    }
    let leader = &leader.id;
    let names = names.join(" and ");
    let took_ms = began.elapsed().as_millis();
    Ok(format!("{leader} leads {took_ms} ms after the recovery began; the cluster's members are {names}"))
}

/// The node among `nodes` that leads, as observed from now on.
pub(super) async fn leader_among<'n>(
    context: &FaultContext,
    nodes: &[&'n Node],
) -> Result<&'n Node, FaultError> {
    let leader = wait_until("a surviving node leads", LEADS_WITHIN, EVERY, || {
        let leads = |node: &&&Node| {
            let index = context.view.index_of(&node.id);
            index.is_some_and(|index| context.view.role(index) == Role::Active)
        };
        std::future::ready(nodes.iter().find(leads).copied().ok_or_else(|| "none does".to_owned()))
    });
    Ok(leader.await?)
}

/// The ids of the cluster's members.
async fn peers(operator: &Client) -> Result<Vec<String>> {
    let response = operator.get("sys/storage/raft/configuration").await?;
    let servers = response.body["data"]["config"]["servers"].as_array();
    let servers = servers.ok_or_else(|| format!("status {}: {}", response.status, response.errors()))?;
    let ids = servers.iter().filter_map(|server| server["node_id"].as_str());
    Ok(ids.map(str::to_owned).collect())
}

pub(super) async fn remove_peer(operator: &Client, node: &NodeId) -> Result<String, FaultError> {
    let began = Instant::now();
    let what = format!("{node} is no longer a member of the cluster");
    wait_until(&what, REMOVED_WITHIN, POLL_EVERY, || async {
        if !peers(operator).await?.iter().any(|peer| peer == node.as_str()) {
            return Ok(());
        }
        let body = serde_json::json!({ "server_id": node });
        operator.post("sys/storage/raft/remove-peer", body).await?;
        Err("its removal was just requested".to_owned())
    })
    .await?;
    Ok(format!("{what} after {} ms", began.elapsed().as_millis()))
}

/// Starts a node with an empty store, lets it join, and waits until it has caught up.
pub(super) async fn replace(
    context: &FaultContext,
    node: &Node,
    leader: &Node,
    operator: &Client,
) -> Result<String, FaultError> {
    let began = Instant::now();
    let id = &node.id;
    let started = context.start_unless_running(id).await?;
    let status = context.client(id)?.get("sys/seal-status").await?;
    if status.body["initialized"] != false {
        return Err(FaultError::Failed(format!(
            "{id} should start with an empty store, but is already initialised"
        )));
    }
    let ca_text = ca_text(context)?;
    let suffrage = Suffrage::of(id, context.cluster.non_voters());
    let keys = context.keys();
    let leader =
        Leader { address: &leader.endpoint.url, ca_text: ca_text.as_deref(), access: &keys, operator };
    let (_, requested_at, joined) = join_as(suffrage, node, leader, JOINS_WITHIN).await?;
    let member = suffrage.name();
    let joined_ms = (joined - requested_at).as_millis();
    let serves = context.serves_again(id).await?;
    let took_ms = began.elapsed().as_millis();
    Ok(format!(
        "{id}: {started} with an empty store; a {member} {joined_ms} ms after its request to join; \
         {serves} ({took_ms} ms in total)"
    ))
}

/// The CA by which a joining node verifies the leader.
pub(super) fn ca_text(context: &FaultContext) -> Result<Option<String>, FaultError> {
    let Some(path) = context.cluster.ca_file() else { return Ok(None) };
    let text = std::fs::read_to_string(path);
    text.map(Some).map_err(|error| FaultError::Failed(format!("cannot read {}: {error}", path.display())))
}

impl FaultContext {
    pub(super) fn store(&self, node: &NodeId) -> Result<DataDir, FaultError> {
        let store = self.cluster.store(node);
        store.ok_or_else(|| {
            FaultError::NotApplicable(format!("Vaultquake does not manage the store of {node}"))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fault::testing::{context, keep_seeing};
    use serde_json::{Value, json};
    use std::path::PathBuf;
    use std::sync::{Arc, Mutex};
    use vaultquake_client::testing::Scripted;

    /// The state that the three scripted nodes share.
    #[derive(Default)]
    struct Story {
        peers: Vec<&'static str>,
        /// Whether nodes come back with their old stores.
        initialised: bool,
        /// The recovery file. The survivor deletes it when it is unsealed.
        takes: Option<PathBuf>,
        removed: Vec<String>,
    }

    async fn node(id: &'static str, story: &Arc<Mutex<Story>>) -> Scripted {
        let story = story.clone();
        Scripted::start(move |what, body: &Value| {
            let mut story = story.lock().unwrap();
            Some((
                200,
                match what {
                    "GET sys/storage/raft/configuration" => {
                        let server = |id: &&str| json!({ "node_id": id, "voter": true });
                        let servers: Vec<_> = story.peers.iter().map(server).collect();
                        json!({ "data": { "config": { "servers": servers } } })
                    }
                    "POST sys/storage/raft/remove-peer" => {
                        let id = body["server_id"].as_str().unwrap_or_default().to_owned();
                        story.peers.retain(|peer| *peer != id);
                        story.removed.push(id);
                        json!({})
                    }
                    "POST sys/storage/raft/join" => {
                        story.peers.push(id);
                        json!({})
                    }
                    "PUT sys/unseal" => {
                        if let Some(file) = story.takes.take_if(|_| id == "n1") {
                            std::fs::remove_file(file).unwrap();
                            story.peers = vec!["n1"];
                        }
                        json!({ "sealed": false })
                    }
                    "GET sys/seal-status" => json!({ "sealed": false, "initialized": story.initialised }),
                    _ => json!({ "raft_committed_index": 7, "raft_applied_index": 7 }),
                },
            ))
        })
        .await
    }

    struct Fixture {
        context: Arc<FaultContext>,
        story: Arc<Mutex<Story>>,
        _nodes: [Scripted; 3],
        folder: tempfile::TempDir,
    }

    /// Three nodes with files in their stores. n1 leads.
    async fn setup() -> Fixture {
        let story = Arc::new(Mutex::new(Story { peers: vec!["n1", "n2", "n3"], ..Story::default() }));
        let nodes = [node("n1", &story).await, node("n2", &story).await, node("n3", &story).await];
        let (context, folder) = context(&[&nodes[0], &nodes[1], &nodes[2]], Some(Ok("started".into())));
        keep_seeing(&context, 0, Role::Active);
        keep_seeing(&context, 1, Role::Standby);
        keep_seeing(&context, 2, Role::Standby);
        for id in ["n1", "n2", "n3"] {
            let raft = context.store(&NodeId::new(id)).unwrap().data.join("raft");
            std::fs::create_dir_all(&raft).unwrap();
            std::fs::write(raft.join("raft.db"), "12345").unwrap();
        }
        Fixture { context, story, _nodes: nodes, folder }
    }

    fn ids(ids: &[&str]) -> Vec<NodeId> {
        ids.iter().copied().map(NodeId::new).collect()
    }

    #[tokio::test]
    async fn a_lost_node_has_an_empty_store_and_had_files_before() {
        let setup = setup().await;
        let lost = Lose.inject(&setup.context, "f1", &ids(&["n2"])).await;
        let evidence = lost.applied.map_err(|error| panic!("{error}")).unwrap().evidence;
        assert_eq!(evidence, "n2: Kill done; its store, 1 files of 5 bytes, is empty");
        let all = Lose.inject(&setup.context, "f0", &ids(&["n1", "n2", "n3"])).await;
        assert!(all.hit.is_empty() && all.applied.err().unwrap().starts_with("at least one node"));
        let again = Lose.inject(&setup.context, "f2", &ids(&["n2"])).await;
        assert_eq!(again.applied.err().unwrap(), "the store of n2 had 0 files and has 0 after the wipe");
        std::fs::remove_dir_all(setup.folder.path().join("stores/n3")).unwrap();
        let unknown = Lose.inject(&setup.context, "f3", &ids(&["n3"])).await;
        assert!(unknown.applied.err().unwrap().contains("cannot wipe the store of n3"));
    }

    #[tokio::test]
    async fn an_empty_node_replaces_the_lost_one() {
        let setup = setup().await;
        let healed = Lose.heal(&setup.context, "f1", &ids(&["n2"])).await.unwrap();
        assert!(healed.contains("n2 is no longer a member of the cluster"), "{healed}");
        assert!(healed.contains("started with an empty store; a voter"), "{healed}");
        assert!(healed.contains("caught up with index 7"), "{healed}");
        let story = setup.story.lock().unwrap();
        assert_eq!(
            (story.removed.as_slice(), story.peers.as_slice()),
            (&["n2".to_owned()][..], &["n1", "n3", "n2"][..])
        );
    }

    #[tokio::test]
    async fn a_node_with_its_old_store_replaces_nobody() {
        let setup = setup().await;
        setup.story.lock().unwrap().initialised = true;
        let error = Lose.heal(&setup.context, "f1", &ids(&["n2"])).await.unwrap_err().to_string();
        assert_eq!(error, "n2 should start with an empty store, but is already initialised");
    }

    #[tokio::test]
    async fn the_only_survivor_is_recovered_before_others_join() {
        let setup = setup().await;
        let file = setup.context.store(&NodeId::new("n1")).unwrap().recovery_file();
        let path = file.clone();
        setup.story.lock().unwrap().takes = Some(file.clone());
        let healed = Lose.heal(&setup.context, "f1", &ids(&["n2", "n3"])).await.unwrap();
        assert!(healed.starts_with("n1 leads "), "{healed}");
        assert!(healed.contains("the cluster's members are n1"), "{healed}");
        let story = setup.story.lock().unwrap();
        assert!(!path.exists() && story.removed.is_empty(), "no other member is left to be removed");
        assert_eq!(story.peers.len(), 3);
    }

    #[tokio::test]
    async fn a_recovery_file_that_is_not_accepted_is_an_error() {
        let setup = setup().await;
        let error = Lose.heal(&setup.context, "f1", &ids(&["n2", "n3"])).await.unwrap_err().to_string();
        assert_eq!(error, "n1 did not accept its recovery file");
    }
}
