//! Forms one cluster from running nodes: initialises the first, unseals all, and with Raft joins the
//! others.

use super::node_health::{wait_for_redundancy, wait_until_healthy};
use super::{BootstrapError, Progress, QuickStart, SavedState, unseal};
use crate::backend::{Cluster, Credentials, DataDir, Node, Signal};
use crate::tasks::try_join_all;
use serde_json::json;
use std::path::Path;
use std::time::{Duration, Instant};
use vaultquake_client::{Client, ClientError, wait_until};
use vaultquake_model::{NodeId, Seal};

pub struct Formed {
    pub access: Credentials,
    /// For each joining node: when it asked to join, and when it was first seen as a voter.
    pub joins: Vec<(NodeId, Instant, Instant)>,
    pub ready_at: Instant,
    /// Whether the first node started with saved storage.
    pub reused_state: bool,
}

/// Whether a node joins with a vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Suffrage {
    Voter,
    NonVoter,
}

impl Suffrage {
    pub fn of(node: &NodeId, non_voters: &[NodeId]) -> Self {
        if non_voters.contains(node) { Self::NonVoter } else { Self::Voter }
    }

    pub fn name(self) -> &'static str {
        match self {
            Self::Voter => "voter",
            Self::NonVoter => "non-voter",
        }
    }
}

/// The step in which `joined` nodes have joined the first, for a progress line.
pub fn describe_joins(joined: usize, non_voters: usize) -> String {
    if non_voters == 0 {
        format!("join {joined} nodes as voters")
    } else {
        format!("join {joined} nodes, {non_voters} of them without a vote")
    }
}

/// The first election alone takes 10 s at the server's default timing.
const INIT_WITHIN: Duration = Duration::from_secs(60);
/// The time between two requests of a node to join.
const RETRY_AFTER: Duration = Duration::from_millis(500);
const JOIN_WITHIN: Duration = Duration::from_secs(60);
const VOTERS_WITHIN: Duration = Duration::from_secs(90);
/// For each step with a filled store, which a node reads when it starts and copies when it joins.
const FILLED_WITHIN: Duration = Duration::from_secs(30 * 60);
const EVERY: Duration = Duration::from_millis(50);

/// Starts the nodes and forms the cluster. Joining nodes use `ca_file` to verify the first node. With
/// `saved`, the first node starts from the storage saved there; if there is none yet, its new storage is
/// saved for later runs.
pub async fn form(
    cluster: &dyn Cluster,
    seal: &Seal,
    ca_file: Option<&Path>,
    saved: Option<&SavedState>,
    progress: &dyn Progress,
) -> Result<Formed, BootstrapError> {
    Formation { cluster, seal, ca_file, progress }.form(saved, None).await
}

/// What all steps of forming a cluster need.
#[derive(Clone, Copy)]
pub(crate) struct Formation<'f> {
    pub cluster: &'f dyn Cluster,
    pub seal: &'f Seal,
    pub ca_file: Option<&'f Path>,
    pub progress: &'f dyn Progress,
}

impl Formation<'_> {
    /// Like [`form`]. `quick` is a quick start that has been applied to the first node.
    pub(crate) async fn form(
        self,
        saved: Option<&SavedState>,
        quick: Option<QuickStart>,
    ) -> Result<Formed, BootstrapError> {
        let Self { cluster, progress, .. } = self;
        if cluster.storage().is_some() {
            return self.form_on_shared_storage().await;
        }
        let saved = saved.zip(cluster.nodes().first().and_then(|first| cluster.store(&first.id)));
        let reused = match &saved {
            Some((saved, store)) if saved.exists() => {
                let began = Instant::now();
                tracing::info!("restoring the saved storage of {}", store.node);
                let access = saved.restore(store).await?;
                progress.step(&format!("start {} with saved storage", store.node), began.elapsed());
                Some(access)
            }
            _ => None,
        };
        let reused_state = reused.is_some();
        let formed = self.form_with_raft(saved.as_ref(), reused, quick).await;
        match (&formed, &saved) {
            (Err(error), Some((saved, _))) if reused_state && saved.is_filled() => {
                let hint = "the first node had started with a filled store, which `vaultquake clean --stores` removes";
                Err(BootstrapError::Unexpected(format!("{error}; {hint}")))
            }
            (Err(error), Some((saved, _))) if reused_state => {
                saved.remove();
                let hint = "the first node had started with saved storage, which was removed: try again";
                Err(BootstrapError::Unexpected(format!("{error}; {hint}")))
            }
            _ => formed.map(|formed| Formed { reused_state, ..formed }),
        }
    }

    /// Nodes that share their storage need not join. The others start once the first node leads, so that none
    /// of them wins the lock or creates tables at the same time.
    async fn form_on_shared_storage(self) -> Result<Formed, BootstrapError> {
        let Self { cluster, seal, progress, .. } = self;
        let (first, others) = cluster.nodes().split_first().ok_or_else(no_node)?;
        cluster.start(&first.id).await?;
        let access = initialise(first, seal, progress).await?;
        let began = Instant::now();
        let leader = Client::new(&first.endpoint)?;
        unseal(&leader, &access, INIT_WITHIN).await?;
        wait_until_active(&leader, INIT_WITHIN).await?;
        progress.step(&format!("unseal {}", first.id), began.elapsed());

        let began = Instant::now();
        let standbys = others.iter().map(|node| async {
            cluster.start(&node.id).await?;
            unseal(&Client::new(&node.endpoint)?, &access, INIT_WITHIN).await
        });
        try_join_all(standbys).await?;
        wait_until_healthy(cluster, &leader, &access.root_token, VOTERS_WITHIN).await?;
        progress.step(&format!("start and unseal {} standbys", others.len()), began.elapsed());
        Ok(Formed { access, joins: Vec::new(), ready_at: Instant::now(), reused_state: false })
    }

    /// `reused` opens the saved storage with which the first node starts, if it does.
    async fn form_with_raft(
        self,
        saved: Option<&(&SavedState, DataDir)>,
        reused: Option<Credentials>,
        mut quick: Option<QuickStart>,
    ) -> Result<Formed, BootstrapError> {
        let Self { cluster, seal, ca_file, progress } = self;
        if reused.is_some()
            && let Some(needless) = quick.take()
        {
            undo(needless)?;
        }
        let nodes = cluster.founders();
        let began = Instant::now();
        tracing::info!("starting {} nodes", nodes.len());
        let starts = nodes.iter().map(|node| cluster.start(&node.id));
        try_join_all(starts).await?;
        progress.step(&format!("start {} nodes", nodes.len()), began.elapsed());
        let access = match (reused, nodes.first()) {
            (Some(access), _) => access,
            (None, None) => return Err(no_node()),
            (None, Some(first)) => {
                let access = initialise_quickly(cluster, first, seal, quick, progress).await?;
                if let Some((saved, store)) = saved {
                    self.save_storage(first, &access, saved, store).await?;
                }
                access
            }
        };
        let at_least =
            if saved.is_some_and(|(saved, _)| saved.is_filled()) { FILLED_WITHIN } else { Duration::ZERO };
        let members = Members { nodes, non_voters: cluster.non_voters(), first_addr: None, ca_file };
        join_members(members, access, at_least, progress).await
    }

    /// The storage can only be copied while the node is down.
    async fn save_storage(
        self,
        first: &Node,
        access: &Credentials,
        saved: &SavedState,
        store: &DataDir,
    ) -> Result<(), BootstrapError> {
        let began = Instant::now();
        unseal(&Client::new(&first.endpoint)?, access, INIT_WITHIN).await?;
        wait_until_active(&Client::new(&first.endpoint)?, INIT_WITHIN).await?;
        self.cluster.signal(&first.id, Signal::Stop).await?;
        let kept = saved.save(store, access).await;
        self.cluster.start(&first.id).await?;
        let step = match kept {
            Ok(()) => format!("save the storage of {} for later runs", first.id),
            // A failure here does not matter for this run.
            Err(error) => error.to_string(),
        };
        self.progress.step(&step, began.elapsed());
        Ok(())
    }
}

/// Forms a cluster of nodes that already listen. `first_addr` is the API address of the first node as the
/// other nodes reach it, if it differs from the one that we use.
pub async fn form_running(
    nodes: &[Node],
    first_addr: Option<&str>,
    seal: &Seal,
    ca_file: Option<&Path>,
    progress: &dyn Progress,
) -> Result<Formed, BootstrapError> {
    let access = initialise(nodes.first().ok_or_else(no_node)?, seal, progress).await?;
    let members = Members { nodes, non_voters: &[], first_addr, ca_file };
    join_members(members, access, Duration::ZERO, progress).await
}

fn no_node() -> BootstrapError {
    BootstrapError::Unexpected("a cluster needs a node".into())
}

async fn wait_until_active(client: &Client, within: Duration) -> Result<(), ClientError> {
    wait_until("the first node becomes active", within, EVERY, || async {
        client.get("sys/health").await.map(drop).map_err(String::from)
    })
    .await
}

/// The nodes that become one Raft cluster, and how the others reach the first.
struct Members<'m> {
    nodes: &'m [Node],
    non_voters: &'m [NodeId],
    first_addr: Option<&'m str>,
    ca_file: Option<&'m Path>,
}

/// Takes a cluster from an initialised first node to the full number of voters. Each step may take
/// `at_least`.
async fn join_members(
    members: Members<'_>,
    access: Credentials,
    at_least: Duration,
    progress: &dyn Progress,
) -> Result<Formed, BootstrapError> {
    let Members { nodes, non_voters, first_addr, ca_file } = members;
    let (first, others) = nodes.split_first().ok_or_else(no_node)?;
    let first_addr = first_addr.unwrap_or(&first.endpoint.url);
    let operator = activate(first, &access, at_least, progress).await?;

    let began = Instant::now();
    let ca_text = match ca_file {
        None => None,
        Some(path) => Some(std::fs::read_to_string(path).map_err(|error| {
            BootstrapError::Unexpected(format!("cannot read {}: {error}", path.display()))
        })?),
    };
    let within = VOTERS_WITHIN.max(at_least);
    let leader =
        Leader { address: first_addr, ca_text: ca_text.as_deref(), access: &access, operator: &operator };
    let joins = others.iter().map(|node| join_as(Suffrage::of(&node.id, non_voters), node, leader, within));
    let joins = try_join_all(joins).await?;
    progress.step(&describe_joins(others.len(), non_voters.len()), began.elapsed());

    let began = Instant::now();
    let voters = nodes.len() - non_voters.len();
    wait_for_redundancy(&operator, voters, within).await?;
    progress.step(&format!("{voters} healthy voters"), began.elapsed());
    Ok(Formed { access, joins, ready_at: Instant::now(), reused_state: false })
}

/// Unseals the first node of a Raft cluster, and returns its client with the root token.
pub async fn activate(
    first: &Node,
    access: &Credentials,
    at_least: Duration,
    progress: &dyn Progress,
) -> Result<Client, BootstrapError> {
    let leader = Client::new(&first.endpoint)?;
    let began = Instant::now();
    tracing::info!("unsealing {}", first.id);
    unseal(&leader, access, INIT_WITHIN.max(at_least)).await?;
    let operator = leader.with_token(&access.root_token);
    wait_until_active(&operator, INIT_WITHIN.max(at_least)).await?;
    // This setting is not from the blueprint's document. It only lets joined nodes become voters sooner.
    let speed_up = json!({ "server_stabilization_time": "1s" });
    operator.post("sys/storage/raft/autopilot/configuration", speed_up).await?;
    progress.step(&format!("unseal {}", first.id), began.elapsed());
    Ok(operator)
}

/// Initialises a running node. After a quick start it is restarted with its real configuration.
pub async fn initialise_quickly(
    cluster: &dyn Cluster,
    first: &Node,
    seal: &Seal,
    quick: Option<QuickStart>,
    progress: &dyn Progress,
) -> Result<Credentials, BootstrapError> {
    let is_quick = quick.map(undo).transpose()?.is_some();
    let access = initialise(first, seal, progress).await?;
    if is_quick {
        cluster.signal(&first.id, Signal::Kill).await?;
        cluster.start(&first.id).await?;
        progress.started_quickly();
    }
    Ok(access)
}

fn undo(quick: QuickStart) -> Result<(), BootstrapError> {
    quick
        .undo()
        .map_err(|error| BootstrapError::Unexpected(format!("cannot restore a configuration: {error}")))
}

async fn initialise(
    first: &Node,
    seal: &Seal,
    progress: &dyn Progress,
) -> Result<Credentials, BootstrapError> {
    let began = Instant::now();
    let client = Client::new(&first.endpoint)?;
    tracing::info!("initialising {}", first.id);
    let opens_itself = seal.kind.opens_itself();
    let body = if opens_itself {
        json!({ "recovery_shares": seal.shares, "recovery_threshold": seal.threshold })
    } else {
        json!({ "secret_shares": seal.shares, "secret_threshold": seal.threshold })
    };
    let response = client.call(reqwest::Method::PUT, "sys/init", Some(&body)).await?;
    if !response.is_success() {
        let problem = format!("sys/init answered {}: {}", response.status, response.errors());
        return Err(BootstrapError::Unexpected(problem));
    }
    let given = if opens_itself { "recovery_keys_base64" } else { "keys_base64" };
    let keys = response.body[given].as_array().into_iter().flatten();
    let keys: Vec<String> = keys.filter_map(|key| key.as_str().map(str::to_owned)).collect();
    let is_whole = keys.len() == usize::from(seal.shares);
    let (unseal_keys, recovery_keys) = if opens_itself { (Vec::new(), keys) } else { (keys, Vec::new()) };
    let access = Credentials {
        root_token: response.body["root_token"].as_str().unwrap_or_default().to_owned(),
        threshold: if opens_itself { 0 } else { seal.threshold.into() },
        unseal_keys,
        recovery_keys,
        ..Credentials::default()
    };
    if access.root_token.is_empty() || !is_whole {
        return Err(BootstrapError::Unexpected(
            "the response of sys/init lacks the keys or the root token".into(),
        ));
    }
    let what = if opens_itself { "recovery shares" } else { "shares" };
    let step = format!("initialise with {} {what}, threshold {}", seal.shares, seal.threshold);
    progress.step(&step, began.elapsed());
    Ok(access)
}

/// Whether a node that has started without storage finds its cluster by `retry_join`. If so, nobody may
/// remove it from the members, because it would never ask again.
pub async fn joins_by_itself(client: &Client) -> bool {
    /// Such a node tries every two seconds.
    const WITHIN: Duration = Duration::from_secs(10);
    let found = wait_until("it has found its cluster", WITHIN, RETRY_AFTER, || async {
        let status = client.get("sys/seal-status").await?;
        if status.body["initialized"] == true { Ok(()) } else { Err("it is not initialised".to_owned()) }
    });
    found.await.is_ok()
}

/// Asks a node without storage to join, unseals it and waits until it is a voter.
pub async fn join(
    node: &Node,
    first_addr: &str,
    ca_text: Option<&str>,
    access: &Credentials,
    operator: &Client,
) -> Result<(NodeId, Instant, Instant), BootstrapError> {
    join_within(node, first_addr, ca_text, access, operator, VOTERS_WITHIN).await
}

/// Does the same with more time, for a cluster whose storage takes long to copy.
pub async fn join_within(
    node: &Node,
    first_addr: &str,
    ca_text: Option<&str>,
    access: &Credentials,
    operator: &Client,
    within: Duration,
) -> Result<(NodeId, Instant, Instant), BootstrapError> {
    join_as(Suffrage::Voter, node, Leader { address: first_addr, ca_text, access, operator }, within).await
}

/// The leader of the cluster that a node joins.
#[derive(Clone, Copy)]
pub struct Leader<'l> {
    /// Its API address, as the joining node reaches it.
    pub address: &'l str,
    /// The authority of its certificate, as PEM.
    pub ca_text: Option<&'l str>,
    pub access: &'l Credentials,
    /// Its client with the root token.
    pub operator: &'l Client,
}

/// Like [`join_within`], for a node that may stay without a vote.
pub async fn join_as(
    suffrage: Suffrage,
    node: &Node,
    leader: Leader<'_>,
    within: Duration,
) -> Result<(NodeId, Instant, Instant), BootstrapError> {
    let Leader { address, ca_text, access, operator } = leader;
    let client = Client::new(&node.endpoint)?;
    tracing::info!("joining {} to the cluster", node.id);
    let requested_at = Instant::now();
    let mut body = json!({ "leader_api_addr": address });
    if let Some(text) = ca_text {
        body["leader_ca_cert"] = text.into();
    }
    if suffrage == Suffrage::NonVoter {
        body["non_voter"] = true.into();
    }
    // A leader that is new, or busy with the loss of a node, may refuse the first request.
    wait_until(&format!("{} is allowed to join", node.id), JOIN_WITHIN, RETRY_AFTER, || async {
        client.post("sys/storage/raft/join", body.clone()).await.map_err(String::from)
    })
    .await?;
    unseal(&client, access, within).await?;
    wait_until(&format!("{} is a {}", node.id, suffrage.name()), within, EVERY, || async {
        let response = operator.get("sys/storage/raft/configuration").await?;
        let servers = response.body["data"]["config"]["servers"].as_array().cloned().unwrap_or_default();
        // The leader hears from a new follower only after the follower has looked for the leader. By itself
        // it does that every 2.5 s, and also when it is asked who leads.
        let _ = client.get("sys/leader").await;
        match servers.iter().find(|server| server["node_id"] == node.id.as_str()) {
            Some(server) if server["voter"] == (suffrage == Suffrage::Voter) => Ok(()),
            Some(server) if server["voter"] == true => Err("a voter".to_owned()),
            Some(_) => Err("a non-voter".to_owned()),
            None => Err("not a member".to_owned()),
        }
    })
    .await?;
    Ok((node.id.clone(), requested_at, Instant::now()))
}
