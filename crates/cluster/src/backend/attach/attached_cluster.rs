//! An attached cluster: what its attach file says, what its nodes report, and which abilities follow from
//! both.

use super::connection_settings::{nodes_of, services_of};
use super::disposable_check::{Consent, HookPurpose, health, judge_of, product_of, read_cluster_ids};
use super::intent_log::{IntentLog, OpenFault, intents_file};
use super::run_hook::{HOOK_LOGS, HookRunner};
use crate::backend::{
    Ability, Cluster, ClusterError, Credentials, FaultEvidence, HealthSource, Hosts, Node, NodeFiles, Signal,
    capabilities,
};
use async_trait::async_trait;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use vaultquake_client::Client;
use vaultquake_input::{read_token, read_unseal_keys};
use vaultquake_model::record::RecordError;
use vaultquake_model::secret_scan::Mask;
use vaultquake_model::{AttachFile, AttachNode, AttachSource, HookName, NodeId, UpgradeSide};

const NOT_FOR_PODS: &str = "this cannot be done to pods";

pub struct AttachCluster {
    pub(super) file: AttachFile,
    pub(super) nodes: Vec<Node>,
    services: Vec<Node>,
    standing: Consent,
    /// The id that the nodes reported when we attached, or the id recorded when the run began.
    pub(super) cluster_id: Option<String>,
    version: String,
    product: &'static str,
    /// Whether nodes unseal themselves, which is so for every seal except `shamir`.
    unseals_itself: bool,
    threshold: usize,
    pub(super) hooks: HookRunner,
    pub(super) intents: IntentLog,
    pub(super) watched: Option<Watched>,
    /// The version to which nodes are upgraded, if the run upgrades them.
    upgrade_to: Option<String>,
    voters: OnceLock<usize>,
    /// The type of the storage, unless it is Raft.
    shared_storage: Option<String>,
    health_source: OnceLock<HealthSource>,
    /// The file to which our own audit device writes, if there is one.
    own_audit: OnceLock<PathBuf>,
}

/// Returns `Ok` if a watchdog would heal the nodes should this process die now; otherwise the reason why not.
type Watched = Box<dyn Fn() -> Result<(), String> + Send + Sync>;

/// Hooks for pods also need to know which cluster may be harmed, and where the addresses are kept.
fn hooks_of(file: &AttachFile, output: PathBuf, hooks_in: &Path, version: &str) -> HookRunner {
    let hooks = HookRunner::new(output, hooks_in.to_owned(), version.to_owned(), secrets_of(file))
        .with("VQ_CLUSTER_ID", file.disposable.as_deref().unwrap_or_default());
    match &file.addresses {
        Some(addresses) => hooks.with("VQ_ADDRESSES", addresses.display()),
        None => hooks,
    }
}

/// The secrets that a hook could print. A file that cannot be read is reported where it is needed.
fn secrets_of(file: &AttachFile) -> Mask {
    let mask = Mask::default();
    mask.add_environment();
    file.token.iter().chain(file.headers.values()).for_each(|secret| mask.add(&secret.0));
    read_token(&file.token_file).iter().for_each(|token| mask.add(token));
    file.unseal_keys_file
        .iter()
        .flat_map(|path| read_unseal_keys(path))
        .flatten()
        .for_each(|key| mask.add(&key));
    mask
}

impl AttachCluster {
    /// Looks at the cluster and changes nothing. `private` is the folder for intents and for the output of
    /// hooks, and hooks run in `hooks_in`. `recorded` is the cluster's id when the run began, for a process
    /// that cleans up after that run.
    pub async fn attach(
        file: &AttachFile,
        private: &Path,
        hooks_in: &Path,
        recorded: Option<String>,
    ) -> Result<Self, ClusterError> {
        let failed = |error: &dyn std::fmt::Display| ClusterError::Failed(error.to_string());
        let nodes = nodes_of(file).map_err(|error| failed(&error))?;
        let services = services_of(file).map_err(|error| failed(&error))?;
        let reported = read_cluster_ids(&nodes).await;
        let mut ids = reported.iter().filter_map(|(node, id)| Some((node, id.as_ref()?)));
        let first = ids.next();
        if let Some((node, id)) = first
            && let Some((other, other_id)) = ids.find(|(_, other)| other != &id)
        {
            return Err(ClusterError::Failed(format!(
                "the {} belong to different clusters: {node} to {id}, {other} to {other_id}; {}",
                file.source().pick("nodes in the attach file", "pods"),
                file.source().pick(
                    "list the nodes of one cluster only",
                    "initialise only one, and let the others join it"
                )
            )));
        }
        let cluster_id = first.map(|(_, id)| id.clone()).or(recorded);
        let mut version = String::new();
        let mut unseals_itself = false;
        let mut threshold = 0;
        let mut product = "unknown";
        let mut shared_storage = None;
        for node in &nodes {
            let Some(health) = health(node).await else { continue };
            version = health["version"].as_str().unwrap_or_default().to_owned();
            product = product_of(&health);
            if let Ok(status) = Client::new(&node.endpoint)?.get("sys/seal-status").await {
                unseals_itself = status.body["type"].as_str().is_some_and(|kind| kind != "shamir");
                threshold = status.body["t"].as_u64().unwrap_or(0) as usize;
                let storage = status.body["storage_type"].as_str();
                shared_storage = storage.filter(|kind| !["raft", ""].contains(kind)).map(str::to_owned);
                break;
            }
        }
        Ok(Self {
            standing: judge_of(file.source(), file.disposable.as_deref(), &reported),
            file: file.clone(),
            nodes,
            services,
            cluster_id,
            unseals_itself,
            threshold,
            hooks: hooks_of(file, private.join(HOOK_LOGS), hooks_in, &version),
            version,
            product,
            intents: IntentLog::open(&intents_file(private)).map_err(|error| failed(&error))?,
            watched: None,
            upgrade_to: None,
            voters: OnceLock::new(),
            shared_storage,
            health_source: OnceLock::new(),
            own_audit: OnceLock::new(),
        })
    }

    /// Sets the version that upgrade hooks receive.
    pub fn upgrading_to(mut self, version: Option<String>) -> Self {
        self.upgrade_to = version;
        self
    }

    /// Sets the check for a watchdog. No node is disturbed without this check, or when it fails.
    pub fn watched_by(mut self, watched: Watched) -> Self {
        self.watched = Some(watched);
        self
    }

    pub fn source(&self) -> AttachSource {
        self.file.source()
    }

    pub fn standing(&self) -> &Consent {
        &self.standing
    }

    pub fn cluster_id(&self) -> Option<&str> {
        self.cluster_id.as_deref()
    }

    /// `openbao`, `vault` or `unknown`, as the first node that responds shows.
    pub fn product(&self) -> &'static str {
        self.product
    }

    /// The version that the first node that responds reports; empty if none responds.
    pub fn version(&self) -> &str {
        &self.version
    }

    /// The root token and the unseal keys, from the files that the attach file names.
    pub fn access(&self) -> Result<Credentials, ClusterError> {
        Ok(Credentials { root_token: self.token()?, ..self.unseal_keys()? })
    }

    pub(super) fn token(&self) -> Result<String, ClusterError> {
        match &self.file.token {
            Some(token) => Ok(token.0.clone()),
            None => read_token(&self.file.token_file).map_err(|reason| {
                ClusterError::Failed(format!(
                    "{}: {reason}",
                    self.source().pick("token_file", "--token-file")
                ))
            }),
        }
    }

    /// The unseal keys alone, without a token.
    pub fn unseal_keys(&self) -> Result<Credentials, ClusterError> {
        // A node that unseals itself takes no keys.
        let threshold = if self.unseals_itself { 0 } else { self.threshold };
        let Some(path) = &self.file.unseal_keys_file else {
            return Ok(Credentials { threshold, ..Credentials::default() });
        };
        let setting = self.source().pick("unseal_keys_file", "--keys");
        let failed = |reason: &dyn std::fmt::Display| ClusterError::Failed(format!("{setting}: {reason}"));
        let unseal_keys = read_unseal_keys(path).map_err(|reason| failed(&reason))?;
        if unseal_keys.len() < threshold {
            let path = path.display();
            let given = unseal_keys.len();
            let keys = if given == 1 { "unseal key" } else { "different unseal keys" };
            return Err(failed(&format!(
                "{path} contains {given} {keys}, but {threshold} are needed to unseal a node"
            )));
        }
        Ok(Credentials { unseal_keys, threshold, ..Credentials::default() })
    }

    /// Sets the number of voters in the cluster, which may differ from the number of nodes in the attach
    /// file.
    pub fn found_voters(&self, voters: usize) {
        let _ = self.voters.set(voters);
    }

    /// The type of the storage, such as `consul`; `None` for Raft.
    pub fn shared_storage(&self) -> Option<&str> {
        self.shared_storage.as_deref()
    }

    pub fn found_health_source(&self, source: HealthSource) {
        let _ = self.health_source.set(source);
    }

    /// Sets the file to which our own audit device writes for all nodes.
    pub fn audits_to(&self, file: PathBuf) {
        let _ = self.own_audit.set(file);
    }

    /// Whether the attach file has all these hooks for a node.
    pub fn has_hooks(&self, id: &NodeId, hooks: &[HookName]) -> bool {
        self.find(id).is_ok_and(|(_, spec)| hooks.iter().all(|hook| spec.hooks.contains_key(hook)))
    }

    pub(super) fn undone(&self, id: &NodeId, which: fn(OpenFault) -> bool) -> Result<(), ClusterError> {
        self.intents.undone(id, which).map_err(|error| ClusterError::Failed(error.to_string()))
    }

    pub(super) fn find(&self, id: &NodeId) -> Result<(&Node, &AttachNode), ClusterError> {
        let mut pairs = self.nodes.iter().zip(&self.file.nodes);
        pairs
            .find(|(node, _)| &node.id == id)
            .ok_or_else(|| ClusterError::NotApplicable(format!("there is no node {id}")))
    }

    /// An attach file may have any subset of the hooks. Here it is enough if one node has them all. A node
    /// that lacks one is left alone when its turn comes.
    fn lacks_hooks(&self, hooks: &[HookName]) -> Option<String> {
        let has_all = |node: &AttachNode| hooks.iter().all(|hook| node.hooks.contains_key(hook));
        let names: Vec<_> = hooks.iter().map(|hook| format!("`{}`", hook.name())).collect();
        let what = if names.len() == 1 { "the hook" } else { "the hooks" };
        let of_file = format!("no node has {what} {} in the attach file", names.join(" and "));
        let (hint, of_flags) = match hooks {
            [HookName::Evict] => ("; only Kubernetes evicts pods", NOT_FOR_PODS),
            [HookName::LoseVolume] => {
                ("; only pods in Kubernetes can have it, with --delete-volumes", "add --delete-volumes")
            }
            [HookName::Drain, ..] => {
                ("; only pods in Kubernetes can have them, with --drain NODE", "add --drain NODE")
            }
            [HookName::LoseHost, ..] => {
                ("; in Kubernetes, add --lose-node and --restore-node", "add --lose-node and --restore-node")
            }
            _ => ("", NOT_FOR_PODS),
        };
        if self.file.nodes.iter().any(has_all) {
            None
        } else {
            Some(self.source().pick(of_file + hint, of_flags.to_owned()))
        }
    }
}

#[async_trait]
impl Cluster for AttachCluster {
    fn backend(&self) -> &'static str {
        "attach"
    }

    fn nodes(&self) -> &[Node] {
        &self.nodes
    }

    fn services(&self) -> &[Node] {
        &self.services
    }

    fn voters(&self) -> usize {
        self.voters.get().copied().unwrap_or(self.nodes.len())
    }

    fn health_source(&self) -> HealthSource {
        self.health_source.get().copied().unwrap_or_default()
    }

    fn files(&self, id: &NodeId) -> NodeFiles {
        let Ok((_, spec)) = self.find(id) else { return NodeFiles::default() };
        let AttachNode { audit_file, log_file, data_dir, .. } = spec.clone();
        let audit = audit_file.or_else(|| self.own_audit.get().cloned());
        NodeFiles { audit: audit.into_iter().collect(), log: log_file, data: data_dir }
    }

    fn lacks(&self, ability: Ability) -> Option<String> {
        match &self.standing {
            Consent::NotDisposable(reason) | Consent::Mismatch(reason) => return Some(reason.clone()),
            Consent::Silent => return Some("no node reports its cluster id".into()),
            Consent::Disposable => {}
        }
        if let (Some(storage), Ability::Isolate | Ability::Wipe) = (&self.shared_storage, ability) {
            return Some(format!(
                "this needs Raft; with {storage} as storage the nodes keep no data, and elect their leader \
                 through the storage"
            ));
        }
        match ability {
            Ability::Kill => self.lacks_hooks(&[HookName::Kill]),
            Ability::Stop => self.lacks_hooks(&[HookName::Stop]),
            Ability::Pause => self.lacks_hooks(&[HookName::Pause, HookName::Resume]),
            Ability::Start => self.lacks_hooks(&[HookName::Start]),
            Ability::Isolate => self.lacks_hooks(&[HookName::Isolate, HookName::HealIsolate]),
            Ability::ShiftClock => self.lacks_hooks(&[HookName::ShiftClock, HookName::HealClock]),
            Ability::Evict => self.lacks_hooks(&[HookName::Evict]),
            Ability::Wipe => self.lacks_hooks(&[HookName::LoseVolume]),
            Ability::Drain => self.lacks_hooks(&[HookName::Drain, HookName::HealDrain]),
            Ability::LoseHost => self.lacks_hooks(&[HookName::LoseHost, HookName::HealHost]),
            Ability::Unseal if self.unseals_itself || self.file.unseal_keys_file.is_some() => None,
            Ability::Unseal => Some(
                self.source().pick("the attach file has no `unseal_keys_file`", "add --keys FILE").into(),
            ),
            Ability::Operate => None,
            Ability::Replace if self.upgrade_to.is_none() => {
                Some("the version to upgrade to is missing: add --to".into())
            }
            Ability::Replace => self.lacks_hooks(&[HookName::Upgrade]),
            _ => capabilities::of_attach(ability)
                .lacks()
                .map(|reason| self.source().pick(reason, NOT_FOR_PODS.to_owned())),
        }
    }

    async fn signal(&self, id: &NodeId, signal: Signal) -> Result<FaultEvidence, ClusterError> {
        match signal {
            Signal::Kill => self.harm(id, OpenFault::Kill, HookName::Kill).await,
            Signal::Stop => self.harm(id, OpenFault::Stop, HookName::Stop).await,
            Signal::Pause => self.harm(id, OpenFault::Pause, HookName::Pause).await,
            Signal::Reopen => Err(ClusterError::NotApplicable("there is no hook for it".to_owned())),
            Signal::Resume => {
                let resumed = self.bring_back(id, HookName::Resume, "not paused").await;
                if !matches!(resumed, Err(ClusterError::Failed(_) | ClusterError::Api(_))) {
                    self.healed(id)?;
                }
                resumed
            }
        }
    }

    async fn replace(&self, id: &NodeId, edition: UpgradeSide) -> Result<FaultEvidence, ClusterError> {
        let version = edition.pick(&self.version, self.upgrade_to.as_ref());
        self.upgrade(id, version.ok_or_else(ClusterError::no_second_version)?).await
    }

    async fn start(&self, id: &NodeId) -> Result<String, ClusterError> {
        Ok(self.bring_back(id, HookName::Start, "running").await?.evidence)
    }

    fn ca_file(&self) -> Option<&Path> {
        self.file.ca_cert.as_deref().filter(|path| !path.is_dir())
    }

    fn hosts(&self) -> Option<&dyn Hosts> {
        Some(self)
    }

    async fn before_seal(&self, id: &NodeId) -> Result<(), ClusterError> {
        if self.unseals_itself {
            let reason = format!(
                "{id} unseals itself, but after a seal through the API it would do so only when restarted"
            );
            return Err(ClusterError::NotApplicable(reason));
        }
        let (_, spec) = self.find(id)?;
        let cluster_id = self.permit(HookPurpose::Disturb).await?;
        self.check_watched()?;
        let intent = self.intend(spec, OpenFault::Seal, cluster_id)?;
        self.intents.act_ended(intent).map_err(unrecorded)
    }

    fn healed(&self, id: &NodeId) -> Result<(), ClusterError> {
        // A node that serves again says nothing about the clock and the firewall of its host.
        self.undone(id, |harm| !harm.is_of_host())
    }

    fn pids(&self) -> Vec<u32> {
        // As far as we know, the nodes are not on this machine.
        Vec::new()
    }

    async fn shut_down(&self) {
        // We started none of the nodes.
    }
}

pub(super) fn unrecorded(error: RecordError) -> ClusterError {
    ClusterError::Failed(format!("the fault was not started, because it could not be recorded: {error}"))
}

#[cfg(test)]
mod tests {
    use super::super::testing::{CLUSTER_ID, FakeCluster};
    use super::*;

    #[tokio::test]
    async fn what_a_cluster_from_flags_lacks_is_named_by_its_flag() {
        let fake = FakeCluster::start();
        let mut file = AttachFile { unseal_keys_file: None, from_flags: true, ..fake.file.clone() };
        file.nodes.iter_mut().for_each(|node| node.hooks.clear());
        // The watchdog reads it from the run's records.
        file = serde_json::from_value(serde_json::json!(file)).unwrap();
        let with_id = format!("use `--disposable {CLUSTER_ID}`");
        for (disposable, ability, ending) in [
            (None, Ability::Kill, with_id.as_str()),
            (Some("other"), Ability::Kill, with_id.as_str()),
            (Some(CLUSTER_ID), Ability::Unseal, "add --keys FILE"),
            (Some(CLUSTER_ID), Ability::Drain, "add --drain NODE"),
            (Some(CLUSTER_ID), Ability::Wipe, "add --delete-volumes"),
            (Some(CLUSTER_ID), Ability::LoseHost, "add --lose-node and --restore-node"),
            (Some(CLUSTER_ID), Ability::ShiftClock, NOT_FOR_PODS),
            (Some(CLUSTER_ID), Ability::StopDatabase, NOT_FOR_PODS),
        ] {
            file.disposable = disposable.map(str::to_owned);
            let folder = fake.folder.path();
            let reason =
                AttachCluster::attach(&file, folder, folder, None).await.unwrap().lacks(ability).unwrap();
            assert!(
                reason.ends_with(ending) && !reason.contains("attach") && !reason.contains("hook"),
                "{reason}"
            );
        }
    }

    #[tokio::test]
    async fn the_error_for_too_few_unseal_keys_names_the_file() {
        let fake = FakeCluster::start();
        let path = fake.folder.path().join("keys");
        let file = AttachFile { unseal_keys_file: Some(path.clone()), ..fake.file.clone() };
        let folder = fake.folder.path();
        let mut cluster = AttachCluster::attach(&file, folder, folder, None).await.unwrap();
        cluster.threshold = 2;
        let one = "ab".repeat(33);
        let other = "cd".repeat(33);
        std::fs::write(&path, format!("Unseal Key 1: {one}\nUnseal Key 2: {other}\n")).unwrap();
        assert_eq!(cluster.unseal_keys().unwrap().unseal_keys.len(), 2);
        for (text, reason) in [
            (format!("{one}\n{one}\n"), "contains 1 unseal key, but 2 are needed"),
            (format!("{one}\ns.madeUpMadeUpMadeUpMadeU\n"), ":2: this is a token"),
        ] {
            std::fs::write(&path, text).unwrap();
            let error = cluster.unseal_keys().err().unwrap().to_string();
            assert!(error.contains(reason) && error.contains(&path.display().to_string()), "{error}");
        }
    }
}
