//! Undoes what one run did to an attached cluster. It heals according to the intents on disk, and removes
//! what the run's list names. It can be repeated safely.

use serde::{Deserialize, Serialize};
use std::path::PathBuf;
use std::time::Duration;
use vaultquake_client::Client;
use vaultquake_cluster::backend::attach::{
    AttachCluster, HOOK_WITHIN, HookProcess, IntentLog, OpenFault, OpenIntent, intents_file, open_intents,
};
use vaultquake_cluster::backend::{
    Cluster, ClusterError, Credentials, HostFault, Hosts, Node, Signal, active_node,
};
use vaultquake_cluster::bootstrap::{
    CreatedResource, ResourceLog, join, joins_by_itself, made_file, remove, unseal,
};
use vaultquake_model::error::{Context, Result};
use vaultquake_model::record::RunFolder;
use vaultquake_model::{AttachFile, NodeId, bail};

/// What is needed to undo changes on a cluster later. It can contain the user's token, so it is
/// stored in the run's state folder, and only until everything is undone.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct AttachRecord {
    /// With absolute paths only, because the undo may run in any working directory.
    pub file: AttachFile,
    /// The working directory of hooks.
    pub hooks_in: PathBuf,
    /// The id that the nodes reported when the run began.
    pub cluster_id: Option<String>,
}

/// What was done and what could not be done, one sentence each.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CleanupReport {
    pub did: Vec<String>,
    pub trouble: Vec<String>,
}

const NAME: &str = "attach.json";
const UNSEAL_WITHIN: Duration = Duration::from_secs(60);
/// The first election after a heal may take long.
const LEADER_WITHIN: Duration = Duration::from_secs(90);
/// The leader may change right after a heal.
const ATTEMPTS: u32 = 4;
const AGAIN_AFTER: Duration = Duration::from_secs(2);
const EVERY: Duration = Duration::from_millis(100);
const RESPONSE_WITHIN: Duration = Duration::from_secs(2);

impl AttachRecord {
    pub fn write(&self, folder: &RunFolder) -> Result<(), vaultquake_model::record::RecordError> {
        let text = serde_json::to_vec(self).expect("plain data serialises");
        // The list of intents also marks the folder as that of an attached cluster.
        IntentLog::open(&intents_file(&folder.private()))?;
        folder.make_state()?.write_secret(NAME, &text).map(drop)
    }

    /// `None` if the run did not get that far, or has no attached cluster.
    pub fn read(folder: &RunFolder) -> Result<Option<Self>> {
        let Some(path) = folder.find_private(NAME) else { return Ok(None) };
        let bytes =
            std::fs::read(&path).explain(|error| format!("cannot read {}: {error}", path.display()))?;
        // The parser's own message may quote the token.
        serde_json::from_slice(&bytes)
            .map_err(|_| format!("{} has an unexpected format", path.display()).into())
    }

    fn remove(folder: &RunFolder) -> Result<()> {
        let Some(path) = folder.find_private(NAME) else { return Ok(()) };
        let removed = std::fs::remove_file(&path).and_then(|()| folder.remove_empty_state());
        removed.explain(|error| {
            format!("cannot remove {}, which may contain your token: {error}", path.display())
        })
    }
}

/// Heals and removes everything that is left according to the folder, and then the [`AttachRecord`]. `say`
/// gets each step as it is done.
pub async fn undo(folder: &RunFolder, say: &mut (dyn FnMut(&str) + Send)) -> CleanupReport {
    let mut log = UndoLog { report: undo_so_far(folder, say).await, say };
    if log.report.trouble.is_empty()
        && let Err(problem) = AttachRecord::remove(folder)
    {
        log.failed(problem.into());
    }
    log.report
}

/// Does the same for a run that goes on, and so still needs its record.
pub(crate) async fn undo_so_far(folder: &RunFolder, say: &mut (dyn FnMut(&str) + Send)) -> CleanupReport {
    let mut log = UndoLog { report: CleanupReport::default(), say };
    if let Err(problem) = try_undo(folder, &mut log).await {
        log.failed(problem.into());
    }
    log.report
}

/// Says each result at once, and keeps it for the report.
struct UndoLog<'s> {
    report: CleanupReport,
    say: &'s mut (dyn FnMut(&str) + Send),
}

impl UndoLog<'_> {
    fn did(&mut self, what: String) {
        (self.say)(&what);
        self.report.did.push(what);
    }

    fn failed(&mut self, problem: String) {
        (self.say)(&problem);
        self.report.trouble.push(problem);
    }
}

/// The faults that may not be healed and the objects that may exist, by the files of the run. Queries no
/// node.
pub fn possible_leftovers(folder: &RunFolder) -> Vec<String> {
    let private = folder.private();
    let open = open_intents(&intents_file(&private)).unwrap_or_default();
    let made: Vec<CreatedResource> = ResourceLog::read(&made_file(&private)).unwrap_or_default();
    let faults = open.iter().map(|left| format!("{} of {}", left.intent.fault.name(), left.intent.node));
    faults.chain(made.iter().map(|made| made.name().to_owned())).collect()
}

async fn try_undo(folder: &RunFolder, log: &mut UndoLog<'_>) -> Result<()> {
    let private = folder.private();
    let open = open_intents(&intents_file(&private))?;
    let made: Vec<CreatedResource> = ResourceLog::read(&made_file(&private))?;
    // `conform` also lists what it creates on a cluster of its own, which has ended with it.
    let is_attached = intents_file(&private).exists();
    if open.is_empty() && made.is_empty() || !is_attached {
        return Ok(());
    }
    let record = AttachRecord::read(folder)?.ok_or_else(|| {
        format!(
            "this may be left on the cluster: {}. The record of how to reach it is not in {}, so run `clean` as \
             the user and on the machine that started the run, or use `clean --cluster FILE`",
            possible_leftovers(folder).join(", "),
            RunFolder::states_root().display()
        )
    })?;
    // A running hook of the dead harness could take the node down again after the heal, so it is ended first.
    for left in open.iter().filter(|left| !left.act_ended) {
        if left.hook.is_some_and(HookProcess::end) {
            (log.say)(&format!(
                "ended the `{}` hook of {}, which was still running",
                left.intent.fault.name(),
                left.intent.node
            ));
        }
    }
    let cluster =
        AttachCluster::attach(&record.file, &private, &record.hooks_in, record.cluster_id.clone()).await?;
    if let (Some(recorded), Some(now)) = (&record.cluster_id, cluster.cluster_id())
        && recorded != now
    {
        bail!(
            "the run was on cluster {recorded}, but the nodes now belong to cluster {now}: nothing is done"
        );
    }
    let answering = vaultquake_cluster::backend::attach::read_cluster_ids(cluster.nodes()).await;
    if !open.is_empty() && answering.iter().all(|(_, id)| id.is_none()) {
        (log.say)("no node reports its cluster id: using the id that the run recorded");
    }
    heal_all(&cluster, open, log).await;
    if made.is_empty() {
        return Ok(());
    }
    remove_created(&cluster, &made, log).await?;
    if log.report.trouble.is_empty() {
        close_list(folder)?;
    }
    Ok(())
}

/// Records that a command has itself removed everything that it created.
pub fn note_undone(folder: &RunFolder) -> Result<()> {
    close_list(folder).and_then(|()| AttachRecord::remove(folder))
}

/// The list of created objects is renamed, so that there is a record of it.
fn close_list(folder: &RunFolder) -> Result<()> {
    let from = made_file(&folder.private());
    let to = from.with_extension("removed.jsonl");
    std::fs::rename(&from, to).explain(|error| format!("cannot rename {}: {error}", from.display()))
}

async fn heal_all(cluster: &AttachCluster, open: Vec<OpenIntent>, log: &mut UndoLog<'_>) {
    // Starting and resuming a node need no keys, and unsealing needs no token. So an unreadable file must not
    // keep nodes down.
    let keys = cluster.unseal_keys();
    for left in open {
        let node = left.intent.node.clone();
        let fault = left.intent.fault.name();
        match heal(cluster, &left, &keys).await {
            Ok(how) => log.did(format!("healed {fault} of {node}: {how}")),
            Err(error) => {
                let by_hand = manual_steps(cluster, &node).await;
                log.failed(format!("{fault} of {node} could not be healed: {error}{by_hand}"));
            }
        }
    }
}

async fn remove_created(
    cluster: &AttachCluster,
    made: &[CreatedResource],
    log: &mut UndoLog<'_>,
) -> Result<()> {
    let access = cluster.access()?;
    let mut removed = Vec::new();
    let mut errors = Vec::new();
    // Repeated until nothing is found, because a last request of the dead harness may have created something
    // in between.
    for _ in 0..ATTEMPTS {
        let leader = active_node(cluster.nodes(), LEADER_WITHIN).await?;
        let operator = Client::new(&leader.endpoint)?;
        let (now_removed, now_failed) = remove(&operator.with_token(&access.root_token), made).await;
        let found_none = now_removed.is_empty();
        removed.extend(now_removed);
        errors = now_failed;
        match (errors.is_empty(), found_none) {
            (true, true) => break,
            (true, false) => tokio::time::sleep(EVERY).await,
            (false, _) => tokio::time::sleep(AGAIN_AFTER).await,
        }
    }
    if !removed.is_empty() {
        let names: Vec<_> = removed.iter().map(CreatedResource::name).collect();
        log.did(format!("removed {}", names.join(", ")));
    }
    errors.into_iter().for_each(|problem| log.failed(problem));
    Ok(())
}

/// Undoes one intent, if the node shows that there is something to undo.
async fn heal(
    cluster: &AttachCluster,
    left: &OpenIntent,
    keys: &Result<Credentials, ClusterError>,
) -> Result<String> {
    let intent = &left.intent;
    // If no node reports its id, this is the id from the start of the run.
    let now = cluster.cluster_id().unwrap_or("unknown");
    if intent.cluster_id != now {
        let then = &intent.cluster_id;
        bail!("it was done to cluster {then}, but the nodes now belong to cluster {now}");
    }
    if !left.act_ended {
        // A command that the hook started elsewhere, for example over ssh, may still take effect. So the heal
        // waits for it.
        let age = jiff::Timestamp::now().duration_since(intent.at).unsigned_abs();
        tokio::time::sleep(HOOK_WITHIN.saturating_sub(age)).await;
    }
    let done = match intent.fault {
        OpenFault::Pause => cluster.signal(&intent.node, Signal::Resume).await.map(|took| took.evidence),
        OpenFault::Kill | OpenFault::Stop | OpenFault::Evict | OpenFault::LoseVolume => {
            cluster.start(&intent.node).await
        }
        OpenFault::Drain => after_host(cluster, &intent.node, HostFault::Drained).await,
        OpenFault::LoseHost => after_host(cluster, &intent.node, HostFault::Lost).await,
        OpenFault::Isolate => cluster.rejoin(&intent.node).await.map(|took| took.evidence),
        OpenFault::ShiftClock { by_s } => {
            cluster.heal_clock(&intent.node, by_s).await.map(|took| took.evidence)
        }
        OpenFault::Seal => Ok("sealed by API".to_owned()),
    };
    let mut how = match done {
        Ok(how) => how,
        // The node is already in the wanted state.
        Err(ClusterError::NotApplicable(how)) => how,
        Err(error) => return Err(error.into()),
    };
    let node = cluster.node(&intent.node).ok_or("the attach file no longer names it")?;
    let client = Client::new(&node.endpoint)?;
    let is_stranger = intent.fault == OpenFault::LoseVolume && !joins_by_itself(&client).await;
    let status = client.get("sys/seal-status").await?;
    if status.body["removed_from_cluster"] == true {
        return Err("it is no longer a member of the cluster, and has to join again as a new node".into());
    }
    if is_stranger && status.body["initialized"] == false {
        how += &take_in(cluster, node).await?;
    } else if status.body["sealed"] == true {
        let access = keys.as_ref().map_err(|error| format!("it is up again but sealed: {error}"))?;
        // Read only now, because no node could respond while the whole cluster was down.
        let needed = if status.body["type"] == "shamir" { status.body["t"].as_u64().unwrap_or(0) } else { 0 };
        let needed = needed as usize;
        if access.unseal_keys.len() < needed {
            let given = access.unseal_keys.len();
            bail!("{needed} unseal keys are needed, but the run was given {given}");
        }
        let access = Credentials { threshold: needed, ..access.clone() };
        unseal(&client, &access, UNSEAL_WITHIN).await?;
        how += "; unsealed";
    }
    cluster.healed(&intent.node)?;
    Ok(how)
}

/// Gives a node its host back, and starts the node.
async fn after_host(cluster: &AttachCluster, id: &NodeId, how: HostFault) -> Result<String, ClusterError> {
    let healed = cluster.give_host_back(id, how).await?;
    match cluster.start(id).await {
        Ok(up) | Err(ClusterError::NotApplicable(up)) => Ok(format!("{healed}; {up}")),
        Err(error) => Err(error),
    }
}

/// Lets a node with an empty store join the cluster again, in the place of its old self.
async fn take_in(cluster: &AttachCluster, node: &Node) -> Result<String> {
    let access = cluster.access()?;
    let leader = active_node(cluster.nodes(), LEADER_WITHIN).await?;
    let operator = Client::new(&leader.endpoint)?.with_token(&access.root_token);
    let body = serde_json::json!({ "server_id": node.id });
    operator.post("sys/storage/raft/remove-peer", body).await?;
    let ca_text = cluster.ca_file().map(std::fs::read_to_string).transpose()?;
    join(node, &leader.endpoint.url, ca_text.as_deref(), &access, &operator).await?;
    Ok("; joined again with an empty store".to_owned())
}

/// Tells a person how to bring back a node that could not be healed; empty if the node serves.
async fn manual_steps(cluster: &AttachCluster, id: &NodeId) -> String {
    let Some(node) = cluster.node(id) else { return String::new() };
    let url = &node.endpoint.url;
    let status = async { Client::new(&node.endpoint).ok()?.get("sys/seal-status").await.ok() };
    match tokio::time::timeout(RESPONSE_WITHIN, status).await.ok().flatten() {
        // No key unseals a node that was removed.
        Some(status) if status.body["removed_from_cluster"] == true => String::new(),
        Some(status) if status.body["sealed"] == true => format!(
            "; {id} is up but sealed: run `bao operator unseal -address={url}` (or `vault …`) once for each \
             of {} keys",
            status.body["t"]
        ),
        Some(_) => String::new(),
        None => format!("; {id} at {url} does not answer: start it by hand"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::process::{CommandExt, ExitStatusExt};
    use vaultquake_cluster::backend::attach::testing::{CLUSTER_ID, FakeCluster};
    use vaultquake_model::HookName;

    /// The folder of a dead run that has just taken the cluster's only node down.
    fn dead_run(cluster: &FakeCluster, intended_on: &str) -> RunFolder {
        let folder =
            RunFolder::create(cluster.folder.path(), jiff::Timestamp::UNIX_EPOCH, "dead", 1).unwrap();
        let record = AttachRecord {
            file: cluster.file.clone(),
            hooks_in: cluster.folder.path().to_owned(),
            cluster_id: Some(CLUSTER_ID.into()),
        };
        record.write(&folder).unwrap();
        let log = IntentLog::open(&intents_file(&folder.private())).unwrap();
        let number = log.intend(&cluster.n1(), OpenFault::Kill, None, intended_on).unwrap();
        log.act_ended(number).unwrap();
        std::fs::write(cluster.down(), "").unwrap();
        folder
    }

    #[tokio::test]
    async fn a_node_is_started_without_the_token() {
        let cluster = FakeCluster::start();
        let folder = dead_run(&cluster, CLUSTER_ID);
        let undone = undo(&folder, &mut |_| {}).await;
        assert!(undone.trouble.is_empty(), "{undone:?}");
        assert!(undone.did[0].contains("healed kill of n1"), "{undone:?}");
        assert!(!cluster.down().exists());
    }

    #[tokio::test]
    async fn without_the_token_the_node_is_started_and_the_list_is_kept() {
        let cluster = FakeCluster::start();
        let folder = dead_run(&cluster, CLUSTER_ID);
        let made = CreatedResource::Policy { name: "vq-0a1b2c-x".into() };
        ResourceLog::open(&made_file(&folder.private())).unwrap().append(&made).unwrap();
        let undone = undo(&folder, &mut |_| {}).await;
        assert_eq!((undone.did.len(), undone.trouble.len()), (1, 1), "{undone:?}");
        assert!(undone.trouble[0].starts_with("token_file: there is no such file"), "{undone:?}");
        assert!(!cluster.down().exists() && made_file(&folder.private()).exists());
    }

    #[tokio::test]
    async fn the_intents_for_another_cluster_are_left_alone() {
        let cluster = FakeCluster::start();
        let folder = dead_run(&cluster, "cl-2");
        let undone = undo(&folder, &mut |_| {}).await;
        assert!(undone.trouble[0].contains("cl-2") && undone.did.is_empty(), "{undone:?}");
        assert!(cluster.down().exists());
    }

    #[tokio::test]
    async fn a_hook_of_the_dead_harness_is_ended_before_the_heal() {
        let mut cluster = FakeCluster::start();
        cluster.file.nodes[0].hooks.insert(HookName::Start, "rm down; touch started".into());
        let folder = dead_run(&cluster, CLUSTER_ID);
        let log = IntentLog::open(&intents_file(&folder.private())).unwrap();
        let number = log.intend(&cluster.n1(), OpenFault::Kill, None, CLUSTER_ID).unwrap();
        let mut hook = std::process::Command::new("sleep").arg("60").process_group(0).spawn().unwrap();
        log.hook_began(number, HookProcess::of(hook.id()).unwrap()).unwrap();
        let mut lines = Vec::new();
        let mut say = |text: &str| lines.push(text.to_owned());
        // The heal waits until a command of the hook elsewhere can no longer take effect.
        let undoing = undo(&folder, &mut say);
        assert!(tokio::time::timeout(Duration::from_secs(5), undoing).await.is_err());
        assert!(lines[0].contains("ended the `kill` hook of n1"), "{lines:?}");
        assert_eq!(hook.wait().unwrap().signal(), Some(9));
        // Relative paths in a hook refer to the folder in which the run was started.
        assert!(cluster.folder.path().join("started").exists() && !cluster.down().exists());
    }
}
