//! Forms the cluster as its operators would: they initialise one node, and the others join by their own
//! `retry_join`.

use super::nodes::{HostedNodes, scheme};
use crate::log_errors::last_errors;
use crate::snapshot_copy::Joins;
use serde_json::json;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};
use vaultquake_client::{Client, wait_until};
use vaultquake_cluster::backend::{Cluster, ClusterError, Credentials};
use vaultquake_cluster::bootstrap::{
    self, BootstrapError, Formed, Progress, QuickStart, Suffrage, describe_joins, unseal,
};
use vaultquake_cluster::tasks::join_all;
use vaultquake_cluster::tasks::try_join_all;
use vaultquake_model::error::{Error, Result};
use vaultquake_model::{FileDifference, Seal, exit_reason};

/// A node tries every two seconds.
const JOINS_WITHIN: Duration = Duration::from_secs(25);
/// By default autopilot promotes nodes every ten seconds.
const VOTERS_WITHIN: Duration = Duration::from_secs(45);
const EVERY: Duration = Duration::from_millis(200);

struct Forming<'f> {
    hosted: &'f HostedNodes,
    cluster: &'f dyn Cluster,
    /// The time that a node may need beyond the usual one, to get and to read a large store.
    for_data: Duration,
}

/// With `is_measured`, the first election takes as long as the files say.
pub async fn form(
    hosted: &HostedNodes,
    cluster: &dyn Cluster,
    seal: &Seal,
    is_measured: bool,
    progress: &dyn Progress,
) -> Result<Formed> {
    let forming = Forming { hosted, cluster, for_data: Duration::ZERO };
    if cluster.storage().is_some() {
        return forming.share_storage(seal, progress).await;
    }
    let formed = forming.initialise(seal, is_measured, progress).await;
    let formed = formed.map_err(|error| first_node_failed(hosted, cluster, error))?;
    let began = Instant::now();
    let joins = join_others(hosted, cluster, &formed.access, Duration::ZERO).await?;
    progress.step(&describe_joins(joins.len(), cluster.non_voters().len()), began.elapsed());
    Ok(Formed { joins, ready_at: Instant::now(), ..formed })
}

/// Records that the first node does not work with its files.
pub fn first_node_failed(hosted: &HostedNodes, cluster: &dyn Cluster, error: BootstrapError) -> Error {
    Forming { hosted, cluster, for_data: Duration::ZERO }.failed(0, "does not begin to serve", error)
}

/// Starts all nodes but the first, which must lead, and waits until they are members.
pub async fn join_others(
    hosted: &HostedNodes,
    cluster: &dyn Cluster,
    access: &Credentials,
    for_data: Duration,
) -> Result<Joins> {
    let began = Instant::now();
    let forming = &Forming { hosted, cluster, for_data };
    let joins = (1..cluster.nodes().len()).map(|index| async move {
        let what = format!("cannot join the cluster while {} leads", hosted.nodes[0].process.host.name);
        match forming.join(index, access).await {
            // Without an error in a log, the list of members tells more.
            Err(BootstrapError::Api(_)) if forming.logged_cause(index).is_empty() => Ok(()),
            joined => joined.map_err(|error| forming.failed(index, &what, error)),
        }
    });
    try_join_all(joins).await?;
    forming.wait_for_voters(access).await?;
    Ok(cluster.nodes()[1..].iter().map(|node| (node.id.clone(), began, Instant::now())).collect())
}

impl Forming<'_> {
    fn client(&self, index: usize) -> Result<Client, BootstrapError> {
        Ok(Client::new(&self.cluster.nodes()[index].endpoint)?)
    }

    fn suffrage(&self, index: usize) -> Suffrage {
        Suffrage::of(&self.cluster.nodes()[index].id, self.cluster.non_voters())
    }

    async fn initialise(
        &self,
        seal: &Seal,
        is_measured: bool,
        progress: &dyn Progress,
    ) -> Result<Formed, BootstrapError> {
        let first = &self.cluster.nodes()[..1];
        let node = &self.hosted.nodes[0];
        let configs = node.process.launch.lock().unwrap().configs.clone();
        let mut files = configs.iter().rev().map(|path| node.process.host.files.outside(path));
        let quick = if is_measured { None } else { files.find_map(|file| QuickStart::apply(&file)) };
        self.cluster.start(&first[0].id).await?;
        let access = bootstrap::initialise_quickly(self.cluster, &first[0], seal, quick, progress).await?;
        self.hosted.site.account.note([FileDifference::minor(
            "The first election and the promotion of new voters were sped up.",
            "how long a new cluster takes to form",
        )]);
        bootstrap::activate(&first[0], &access, Duration::ZERO, progress).await?;
        Ok(Formed { access, joins: Vec::new(), ready_at: Instant::now(), reused_state: false })
    }

    async fn join(&self, index: usize, access: &Credentials) -> Result<(), BootstrapError> {
        self.cluster.start(&self.cluster.nodes()[index].id).await?;
        let leader = &self.hosted.nodes[0];
        let node = &self.hosted.nodes[index];
        let client = self.client(index)?;
        let names = leader.process.host.names();
        if !node.config.peers().iter().any(|peer| names.contains(peer)) {
            let done = "A node was joined as with `operator raft join`, because no `leader_api_addr` leads \
                        to the first node.";
            let mut difference =
                FileDifference::minor(done, "whether a new node finds the cluster by itself");
            let is_host = |peer: &String| self.hosted.site.network.find(peer).is_some();
            let known = node.config.peers().into_iter().filter(is_host).count();
            difference.can_change_result = known < node.config.joins("leader_api_addr").len();
            self.hosted.site.account.note([difference.in_file(node.config.path())]);
            let port = leader.process.launch.lock().unwrap().api.port();
            let at = std::net::SocketAddr::new(leader.process.host.address, port);
            let scheme = leader.config.api_listener().map_or("https", |listener| scheme(listener.body));
            let mut body = json!({ "leader_api_addr": format!("{scheme}://{at}") });
            if self.suffrage(index) == Suffrage::NonVoter {
                body["non_voter"] = true.into();
            }
            if let Some((certificate, key)) = &self.hosted.client_certificate {
                let ca = &self.hosted.site.ca.ca_file();
                for (name, file) in
                    [("leader_client_cert", certificate), ("leader_client_key", key), ("leader_ca_cert", ca)]
                {
                    body[name] = std::fs::read_to_string(file).ok().into();
                }
            }
            let request =
                || async { client.post("sys/storage/raft/join", body.clone()).await.map_err(String::from) };
            wait_until("it is allowed to join", JOINS_WITHIN, EVERY, request).await?;
        }
        unseal(&client, access, JOINS_WITHIN + self.for_data).await
    }

    /// Nodes that share their storage need not join. The others start once the first one leads.
    async fn share_storage(&self, seal: &Seal, progress: &dyn Progress) -> Result<Formed> {
        let nodes = self.cluster.nodes();
        let leader = self.client(0)?;
        let first = async {
            self.cluster.start(&nodes[0].id).await?;
            let access = bootstrap::initialise_quickly(self.cluster, &nodes[0], seal, None, progress).await?;
            unseal(&leader, &access, JOINS_WITHIN).await?;
            let is_active = || async { leader.get("sys/health").await.map_err(String::from) };
            wait_until("it is active", VOTERS_WITHIN, EVERY, is_active).await?;
            Ok::<_, BootstrapError>(access)
        };
        let access = first.await.map_err(|error| self.failed(0, "does not begin to serve", error))?;
        let began = Instant::now();
        try_join_all((1..nodes.len()).map(|index| self.stand_by(index, &access))).await?;
        if let Err(error) =
            bootstrap::wait_until_healthy(self.cluster, &leader, &access.root_token, VOTERS_WITHIN).await
        {
            for index in 1..nodes.len() {
                if leader.get("sys/health").await.is_ok()
                    && self.client(index)?.get("sys/health").await.is_ok()
                {
                    return Err(self.is_apart(index, "both report that they are active"));
                }
            }
            return Err(self.failed(0, "does not form a cluster with the others", error));
        }
        progress.step(&format!("start and unseal {} standbys", nodes.len() - 1), began.elapsed());
        Ok(Formed { access, joins: Vec::new(), ready_at: Instant::now(), reused_state: false })
    }

    async fn stand_by(&self, index: usize, access: &Credentials) -> Result<()> {
        let client = self.client(index)?;
        let what = "does not become a standby";
        self.cluster
            .start(&self.cluster.nodes()[index].id)
            .await
            .map_err(|error| self.failed(index, what, error))?;
        if client.get("sys/seal-status").await?.body["initialized"] == false {
            return Err(
                self.is_apart(index, "it reports that it is not initialised, so its storage is empty")
            );
        }
        unseal(&client, access, JOINS_WITHIN).await.map_err(|error| self.failed(index, what, error))
    }

    fn is_apart(&self, index: usize, cause: &str) -> Error {
        let [name, first] = [index, 0].map(|index| &self.hosted.nodes[index].process.host.name);
        let what = format!("the node {name} does not form a cluster with {first}");
        self.hosted.site.account.fail(self.hosted.nodes[index].config.path(), &what, cause)
    }

    async fn wait_for_voters(&self, access: &Credentials) -> Result<()> {
        let count = self.cluster.nodes().len();
        let clients = (0..count).map(|index| self.client(index)).collect::<Result<Vec<_>, _>>()?;
        let operator = clients[0].with_token(&access.root_token);
        // The leader hears from a follower once the follower has looked for it, which this request makes it
        // do.
        join_all(clients.iter().map(|client| client.get("sys/leader"))).await;
        let within = VOTERS_WITHIN + self.for_data;
        let are_listed = || async {
            let state = operator.get("sys/storage/raft/autopilot/state").await?;
            let listed = state.body["data"]["servers"].as_object().map_or(0, serde_json::Map::len);
            if listed >= count { Ok(()) } else { Err(format!("autopilot lists {listed}")) }
        };
        let whole = async {
            wait_until("every node is a member", within, EVERY, are_listed).await?;
            bootstrap::wait_for_redundancy(&operator, self.cluster.voters(), within).await
        };
        let Err(error) = whole.await else { return Ok(()) };
        let Ok(state) = operator.get("sys/storage/raft/autopilot/state").await else {
            return Err(self.failed(0, "stops leading when the others join", error));
        };
        let servers = state.body["data"]["servers"].as_object().cloned().unwrap_or_default();
        let is_member = |index: usize| {
            let is_own = |name: String| self.hosted.nodes[index].process.host.names().contains(&name);
            let is_non_voter = self.suffrage(index) == Suffrage::NonVoter;
            let mut alike = servers.values().filter(|server| {
                server["healthy"] == true && (server["status"] == "non-voter") == is_non_voter
            });
            alike.any(|server| {
                server["address"].as_str().and_then(super::config::host_name).is_some_and(is_own)
            })
        };
        let index = (0..count).find(|index| !is_member(*index)).ok_or(error)?;
        let node = &self.hosted.nodes[index];
        let members = servers.iter().map(|(id, server)| {
            let [address, status] = ["address", "status"].map(|key| server[key].as_str().unwrap_or_default());
            format!(
                "{id} at {address} ({status}{})",
                if server["healthy"] == true { "" } else { ", unhealthy" }
            )
        });
        let member = self.suffrage(index).name();
        let what = format!("the node {} does not become a healthy {member}", node.process.host.name);
        let mut cause = format!("Raft has the members {}", members.collect::<Vec<_>>().join(", "));
        if node.config.joins_without_vote() && self.suffrage(index) == Suffrage::Voter {
            let id = &self.cluster.nodes()[index].id;
            cause += &format!("; its files make it a non-voter, so add {id} to the scenario's `non_voters`");
        }
        Err(self.hosted.site.account.fail(node.config.path(), &what, &cause))
    }

    fn failed(&self, index: usize, what: &str, error: impl Into<BootstrapError>) -> Error {
        let error = error.into();
        let (what, cause) = match &error {
            BootstrapError::Cluster(ClusterError::Ended { said, .. }) => {
                ("does not start", exit_reason(said).map(|reason| reason.to_string()).unwrap_or_default())
            }
            BootstrapError::Cluster(ClusterError::Failed(_)) => (what, String::new()),
            _ => (what, self.logged_cause(index)),
        };
        let node = &self.hosted.nodes[index];
        let what = format!("the node {} {what}", node.process.host.name);
        self.hosted.site.account.fail(node.config.path(), &what, &cause);
        format!("{}: {what}: {error}", node.config.path().display()).into()
    }

    /// The lasting error of the node, or else that of the leader.
    fn logged_cause(&self, index: usize) -> String {
        let leader = self.hosted.nodes[0].process.host.names();
        let logs = [index, 0].into_iter().filter_map(|writer| {
            std::fs::read_to_string(self.cluster.files(&self.cluster.nodes()[writer].id).log?).ok()
        });
        logs.into_iter().find_map(|log| lasting_error(&log, &leader)).unwrap_or_default()
    }
}

/// The most frequent error. Those that come only once are normal while nodes start, and so are failed joins
/// through other nodes than the leader.
fn lasting_error(log: &str, leader: &[String]) -> Option<String> {
    // An entry goes on in lines that are indented.
    let entries = log.replace("\n  |", "").replace("\n  ", " ").replace("Error making API request.", "");
    let is_normal = |entry: &str| {
        entry.contains("but none were found")
            || entry.contains("failed to get raft challenge")
                && !leader.iter().any(|name| entry.contains(name))
    };
    let errors = entries.lines().filter(|entry| !is_normal(entry)).map(last_errors);
    let mut counts = BTreeMap::<String, (usize, String)>::new();
    for error in errors.filter(|error| !error.is_empty()) {
        let words = error.split_whitespace().collect::<Vec<_>>().join(" ");
        counts.entry(words.replace(|c: char| c.is_ascii_digit(), "")).or_insert((0, words)).0 += 1;
    }
    counts.into_values().filter(|(count, _)| *count > 1).max().map(|(_, error)| error)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_cause_is_the_error_that_lasts() {
        let of_peer = "1 [ERROR] core: failed to get raft challenge: leader_addr=https://b\n".repeat(5);
        let of_key = "2 [ERROR] core: failed to join:\n  err=\n  | wrong key\n";
        let cause = |log: String| lasting_error(&log, &["a.test".into()]);
        assert_eq!(cause(of_peer.clone() + of_key), None);
        assert!(cause(of_key.repeat(2) + &of_peer).unwrap().ends_with("wrong key"));
    }
}
