//! Faults: one file per kind. Each says what it needs, injects, proves that it took hold, heals exactly what
//! it did, and proves that too. Knows nothing of load and judges nothing.
//!
//! * **Intent first.** `fault_requested` is on disk before anything is done. `fault_applied` carries the
//!   moment of effect and the evidence. Without evidence there is no verdict.
//! * **A network fault runs alone.** It concerns the links of every node, and nothing else may explain what
//!   its packets meet.
//! * **A network fault is measured.** Probe packets go in every direction between every two nodes, past the
//!   servers. All must arrive before and after the fault. During the fault, none may arrive where the link is
//!   cut, and all must arrive where it is open. Delays must match what was requested, and losses must be
//!   plausible for the share that was requested. Bandwidth is set and not measured, and the evidence says so.
//! * **On an attached cluster a hook isolates a node,** and no probe packets can be sent. There the nodes
//!   show the cut: a leader that stops leading, a follower that stops following.
//! * **Degraded nodes do not count as down:** a full audit disk, a slow disk, little processor time, an
//!   expired certificate. No other node has to take over. If one does, the run records it but does not wait
//!   for it. A node with an expired certificate goes on leading, because nodes talk to each other over
//!   certificates of the cluster's own.
//! * **An audit disk counts as full** once the server has refused a request: the last page of a file has room
//!   for a few more entries.
//! * **Certificates are checked by a handshake.** It keeps the certificate that the server showed while the
//!   ordinary verifier judges it. One handshake thus shows which certificate it was, and that it was refused
//!   for its expiry and nothing else.
//! * **Lost nodes are replaced as an operator would do it.** Where no majority is left, the server's own
//!   recovery file tells the survivors that they are alone. A survivor has the beginning of the log and need
//!   not have been in the majority. So the newest writes may be missing, which is a metric. A write that is
//!   missing from the middle is a violation.
//! * **A node with auto-unseal is restarted as a supervisor would do it,** and nobody unseals it. Whether it
//!   opened is judged only once its key was available for a minute, and never for a process that had not
//!   ended. After a change of keys, the old ones are tried before the new ones.
//! * **A hanging audit collector demands nothing of the server.** The run records what the leader does. By
//!   default a server gives up a write after 2 s, dials again and fills the next connection, so requests are
//!   held up by turns. The fault is healed once an audit entry has arrived for a request through each node.
//! * **Storms create role tokens,** so their leases can be counted by prefix.
//! * **There is no way back from OpenBao to Vault.** Once OpenBao has led, Vault opens the store and finds
//!   none of its mounts. From then on no heal and no step starts Vault on it (`downgrade_guard`).

mod applications;
mod audit_collector;
mod auto_unseal_restart;
mod balancer;
mod certificate_renewal;
mod clock_skew;
mod corrupt;
mod database;
mod downgrade_guard;
mod evict;
mod expiry;
mod force_restore;
mod in_pod;
mod isolate;
mod key_rotation;
mod kms;
mod leadership;
mod lease_storm;
mod link_evidence;
mod lose_nodes;
mod members;
mod network;
mod pause;
mod per_node;
mod power_loss;
mod probes;
mod recovery_failure;
mod resolve_target;
mod resource;
mod rotate_audit;
mod seal;
mod seal_migration;
mod step_down;
mod stop;
mod storage;
mod supervision;
mod symptoms;
#[cfg(test)]
pub mod testing;
mod upgrade;

pub(crate) use applications::ApplicationTargets;
pub(crate) use corrupt::DamageChecks;
pub(crate) use force_restore::OtherCluster;
pub(crate) use in_pod::{Kubelet, OF_PODS};
pub use resolve_target::{TargetError, resolve};
pub use seal::STANDBYS_CANNOT;

use balancer::BehindBalancer;
use per_node::PerNode;

use async_trait::async_trait;
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::task::JoinSet;
use vaultquake_client::{Client, ClientError, Response, wait_until};
use vaultquake_cluster::backend::{
    Ability, Cluster, ClusterError, ClusterView, Credentials, FaultEvidence, HostFault, LinkNeeds, Node,
    Signal,
};
use vaultquake_cluster::bootstrap::{BootstrapError, unseal};
use vaultquake_cluster::services::{Collector, Database, SealKms};
use vaultquake_cluster::tasks::spawn_in;
use vaultquake_model::record::Journal;
use vaultquake_model::{
    BalancerHandling, Credential, Disk, FaultKind, NodeId, ResourceFault, Role, Span, Step, Target,
    TargetSeal, Versions,
};

/// Saves the keys where a person can find them.
pub type KeepKeys = Box<dyn Fn(&Credentials) -> Result<(), String> + Send + Sync>;

/// Everything that a fault needs.
pub struct FaultContext {
    pub cluster: Arc<dyn Cluster>,
    pub view: Arc<ClusterView>,
    pub access: Arc<Credentials>,
    pub journal: Journal,
    /// The beginning of every name that Vaultquake creates on the cluster.
    pub prefix: String,
    pub approle_mount: String,
    pub token_ttl: Span,
    /// Present when the blueprint has a database.
    pub database: Option<Arc<Database>>,
    /// Present when a KMS keeps the key of the seal.
    pub kms: Option<Arc<SealKms>>,
    /// Present when a collector receives audit entries.
    pub collector: Option<Arc<Collector>>,
    /// The new keys after a rekey.
    pub rekeyed: Mutex<Option<Arc<Credentials>>>,
    /// Saves new keys before anything depends on them.
    pub keep_keys: KeepKeys,
    /// Present when nodes are upgraded.
    pub versions: Option<Versions>,
    /// The nodes that have the second version.
    pub upgraded: Mutex<BTreeSet<NodeId>>,
    /// How long a started node may take until it is unsealed, serves and has caught up.
    pub back_within: Duration,
    /// Watches that continue after an injection. The runner waits for them before it collects.
    pub background: Mutex<JoinSet<()>>,
}

pub struct Applied {
    /// When the fault took effect, on the run's clock.
    pub at_ms: f64,
    pub evidence: String,
}

#[derive(Debug, thiserror::Error)]
pub enum FaultError {
    /// The fault would have no effect, so it was not injected.
    #[error("{0}")]
    NotApplicable(String),
    #[error("{0}")]
    Failed(String),
}

impl From<ClusterError> for FaultError {
    fn from(error: ClusterError) -> Self {
        match error {
            ClusterError::NotApplicable(reason) => FaultError::NotApplicable(reason),
            other => FaultError::Failed(other.to_string()),
        }
    }
}

impl From<vaultquake_model::error::Error> for FaultError {
    fn from(error: vaultquake_model::error::Error) -> Self {
        Self::Failed(error.into())
    }
}

impl From<ClientError> for FaultError {
    fn from(error: ClientError) -> Self {
        FaultError::Failed(error.to_string())
    }
}

impl From<BootstrapError> for FaultError {
    fn from(error: BootstrapError) -> Self {
        FaultError::Failed(error.to_string())
    }
}

fn unless_refused(response: Response, node: &NodeId, path: &str) -> Result<Response, FaultError> {
    if response.is_success() {
        return Ok(response);
    }
    Err(FaultError::Failed(format!("{node} answered {} to {path}: {}", response.status, response.errors())))
}

/// The result of an injection.
pub struct Injected {
    /// The nodes that the fault has touched, even if it did not take hold. They must be healed.
    pub hit: Vec<NodeId>,
    /// The evidence, or why the fault did not take hold on all nodes.
    pub applied: Result<Applied, String>,
}

impl Injected {
    /// For a fault that touches no node.
    fn beside_nodes(applied: Result<Applied, FaultError>) -> Self {
        Self { hit: Vec::new(), applied: applied.map_err(|error| error.to_string()) }
    }
}

const NOTHING_TO_HEAL: &str = "it leaves nothing to heal";

/// A fault that is done to all its nodes at once. Some kinds, such as `expire` and `revoke`, touch no node.
pub trait JointFault: Send + Sync {
    fn needs(&self) -> Vec<Ability>;

    /// `id` is the fault's id in the journal.
    fn inject(
        &self,
        context: &FaultContext,
        id: &str,
        nodes: &[NodeId],
    ) -> impl Future<Output = Injected> + Send;

    /// Never called for one-shot faults, which have nothing to heal.
    fn heal(
        &self,
        _context: &FaultContext,
        _id: &str,
        _nodes: &[NodeId],
    ) -> impl Future<Output = Result<String, FaultError>> + Send {
        std::future::ready(Err(FaultError::NotApplicable(NOTHING_TO_HEAL.into())))
    }
}

/// One kind of fault. Faults implement `JointFault` or `NodeFault` instead of this trait, because the
/// compiler would otherwise check the whole context again for each of them: half of this crate's build.
#[async_trait]
pub trait Fault: Send + Sync {
    fn needs(&self) -> Vec<Ability>;
    async fn inject(&self, context: &FaultContext, id: &str, nodes: &[NodeId]) -> Injected;
    async fn heal(&self, context: &FaultContext, id: &str, nodes: &[NodeId]) -> Result<String, FaultError>;
}

#[async_trait]
impl<F: JointFault> Fault for F {
    fn needs(&self) -> Vec<Ability> {
        JointFault::needs(self)
    }

    async fn inject(&self, context: &FaultContext, id: &str, nodes: &[NodeId]) -> Injected {
        JointFault::inject(self, context, id, nodes).await
    }

    async fn heal(&self, context: &FaultContext, id: &str, nodes: &[NodeId]) -> Result<String, FaultError> {
        JointFault::heal(self, context, id, nodes).await
    }
}

/// The network disturbances of a timeline. The cluster prepares them before the nodes start.
pub fn link_needs(timeline: &[Step]) -> LinkNeeds {
    let needs: Vec<Ability> = timeline.iter().flat_map(|step| of_step(step).needs()).collect();
    let any = |abilities: &[Ability]| needs.iter().any(|need| abilities.contains(need));
    LinkNeeds {
        peers: any(&[Ability::Isolate, Ability::CutPeers, Ability::SlowPeers, Ability::LosePackets]),
        clients: any(&[Ability::CutClients]),
    }
}

/// The disks of their own that nodes need, so that the timeline can fill them.
pub fn disk_needs(timeline: &[Step]) -> Vec<Disk> {
    let is_filled =
        |disk: &Disk| timeline.iter().any(|step| step.strain == Some(ResourceFault::FullDisk(*disk)));
    Disk::ALL.into_iter().filter(is_filled).collect()
}

pub fn of_step(step: &Step) -> Box<dyn Fault> {
    for_run(step, 0, DamageChecks::default(), None, None, ApplicationTargets::default())
}

/// The only list of all faults. `seed` is for the random choices of this one injection.
pub(crate) fn for_run(
    step: &Step,
    seed: u64,
    checks: DamageChecks,
    other: Option<Arc<OtherCluster>>,
    haproxy: Option<crate::haproxy::RuntimeApi>,
    targets: ApplicationTargets,
) -> Box<dyn Fault> {
    if step.controls_balancer()
        && let Some(handling) = step.balancer
    {
        let inner = of_step(&Step { balancer: None, ..step.clone() });
        return Box::new(BehindBalancer::new(haproxy, handling, Some(inner)));
    }
    match step.fault {
        FaultKind::DrainBalancer => Box::new(BehindBalancer::new(haproxy, BalancerHandling::Drain, None)),
        FaultKind::LimitRate => Box::new(applications::LimitRate::new(targets.load_paths)),
        FaultKind::RevokeLogins => Box::new(applications::RevokeLogins(targets.ledgers)),
        _ if step.disturbs_storage() => Box::new(storage::DisturbStorage(step.clone())),
        FaultKind::Kill if step.target == Target::Database => Box::new(database::DatabaseOutage::Killed),
        FaultKind::Stop if step.target == Target::Database => Box::new(database::DatabaseOutage::Stopped),
        FaultKind::Kill if step.target == Target::Collector => {
            Box::new(audit_collector::CollectorOutage::Gone)
        }
        FaultKind::Pause if step.target == Target::Collector => {
            Box::new(audit_collector::CollectorOutage::Hanging)
        }
        FaultKind::Kill | FaultKind::Pause | FaultKind::Seal | FaultKind::Degrade
            if step.target == Target::Kms =>
        {
            Box::new(disturbed_kms(step))
        }
        FaultKind::Kill => Box::new(PerNode(stop::EndProcess::Kill)),
        FaultKind::PowerLoss => Box::new(PerNode(power_loss::PowerLoss)),
        FaultKind::FailDisk => Box::new(power_loss::FailDisk::default()),
        FaultKind::HangDisk => Box::new(PerNode(power_loss::HangDisk::default())),
        FaultKind::Join => Box::new(PerNode(members::Join(step.version))),
        FaultKind::RemovePeer => Box::new(PerNode(members::RemovePeer)),
        FaultKind::Corrupt => {
            Box::new(corrupt::Corrupt::new(step.corruption.unwrap_or_default(), seed, checks))
        }
        FaultKind::Lose => Box::new(lose_nodes::Lose),
        FaultKind::Stop | FaultKind::Restart => Box::new(PerNode(stop::EndProcess::Stop)),
        FaultKind::Pause => Box::new(PerNode(pause::Pause)),
        FaultKind::Evict => Box::new(PerNode(evict::Evict::Pod)),
        FaultKind::Drain => Box::new(PerNode(evict::Evict::Host(HostFault::Drained))),
        FaultKind::LoseHost => Box::new(PerNode(evict::Evict::Host(HostFault::Lost))),
        FaultKind::StepDown => match &step.to {
            Some(successor) => Box::new(PerNode(step_down::StepDownTo(successor.clone()))),
            None => Box::new(PerNode(step_down::StepDown)),
        },
        FaultKind::Seal => Box::new(PerNode(seal::Seal)),
        FaultKind::RotateAudit => Box::new(rotate_audit::RotateAudit),
        FaultKind::RenewCertificate => Box::new(PerNode(certificate_renewal::Renew)),
        FaultKind::ExpireCertificate if step.renewed_on_disk => {
            Box::new(PerNode(certificate_renewal::ExpireUnloaded::default()))
        }
        FaultKind::ExpireCertificate => Box::new(PerNode(certificate_renewal::Expire)),
        FaultKind::MigrateSeal => {
            Box::new(PerNode(seal_migration::MigrateSeal(step.to_seal.unwrap_or(TargetSeal::Original))))
        }
        FaultKind::ForceRestore => {
            Box::new(force_restore::ForceRestore::new(other, step.restart_sealed != Some(false)))
        }
        FaultKind::Rekey => Box::new(PerNode(key_rotation::Rekey)),
        FaultKind::RotateKeyring => Box::new(PerNode(key_rotation::RotateKeyring)),
        FaultKind::RevokeRoot => Box::new(PerNode(key_rotation::RevokeRoot)),
        FaultKind::Upgrade | FaultKind::Downgrade => Box::new(PerNode(upgrade::Replace {
            edition: step.fault.installs().expect("upgrades and downgrades install a version"),
            hand_over: step.hand_over.unwrap_or_default(),
        })),
        FaultKind::Expire => Box::new(expiry::Expire {
            ttl: step.ttl.unwrap_or(Span::from_secs(5)),
            credential: credential_of(step),
        }),
        FaultKind::Storm if step.target == Target::Logins => {
            Box::new(lease_storm::LoginStorm { count: step.count.unwrap_or(1) })
        }
        FaultKind::Storm => {
            Box::new(lease_storm::LeaseStorm { count: step.count.unwrap_or(1), ttl: step.ttl })
        }
        FaultKind::Revoke => Box::new(expiry::Revoke { credential: credential_of(step) }),
        FaultKind::Isolate if isolate::fits_hooks(step) => Box::new(isolate::Isolate::new(step)),
        FaultKind::Isolate
        | FaultKind::CannotHear
        | FaultKind::CannotSpeak
        | FaultKind::Bridge
        | FaultKind::Ring
        | FaultKind::Partition
        | FaultKind::Degrade => Box::new(network::Link::new(step.link.clone())),
        FaultKind::FillAudit
        | FaultKind::FillData
        | FaultKind::SlowDisk
        | FaultKind::LimitCpu
        | FaultKind::LimitMemory
        | FaultKind::Disconnect
        | FaultKind::Clock => {
            let strain = step.strain.expect("the scenario's rules give every such fault its strain");
            match strain {
                ResourceFault::Clock { by_s } => {
                    let heal_after = step.heal_after.unwrap_or_default();
                    Box::new(PerNode(clock_skew::Clock { by_s, heal_after }))
                }
                strain => Box::new(PerNode(resource::LimitResource(strain))),
            }
        }
    }
}

fn disturbed_kms(step: &Step) -> kms::Disturbed {
    match (step.fault, step.strain) {
        (_, Some(ResourceFault::SlowAnswers { delay })) => kms::Disturbed::Slow(delay),
        (FaultKind::Pause, _) => kms::Disturbed::Paused,
        (FaultKind::Seal, _) => kms::Disturbed::Sealed,
        _ => kms::Disturbed::Killed,
    }
}

fn credential_of(step: &Step) -> Credential {
    match step.target {
        Target::Credential(credential) => credential,
        _ => Credential::default(),
    }
}

/// Enough for the storage of a cluster that Vaultquake has set up.
pub const BACK_WITHIN: Duration = Duration::from_secs(60);
const EVERY: Duration = Duration::from_millis(10);

impl FaultContext {
    /// Adds a watch to [`Self::background`].
    pub(crate) fn in_background(&self, task: impl Future<Output = ()> + Send + 'static) {
        spawn_in(&mut self.background.lock().unwrap(), task);
    }

    /// Sends the signal to the node's process. The cluster reports the time and the evidence.
    async fn signal(&self, node: &NodeId, signal: Signal) -> Result<Applied, FaultError> {
        Ok(self.applied(self.cluster.signal(node, signal).await?))
    }

    fn applied(&self, took: FaultEvidence) -> Applied {
        Applied { at_ms: self.journal.ms_of(took.at), evidence: took.evidence }
    }

    pub(crate) fn leader_id(&self) -> Option<&NodeId> {
        self.view.leader().map(|index| self.view.id(index))
    }

    fn node(&self, id: &NodeId) -> Result<&Node, FaultError> {
        self.cluster.node(id).ok_or_else(|| FaultError::Failed(format!("there is no node {id}")))
    }

    fn index(&self, node: &NodeId) -> Result<usize, FaultError> {
        self.view.index_of(node).ok_or_else(|| FaultError::Failed(format!("there is no node {node}")))
    }

    fn client(&self, node: &NodeId) -> Result<Client, FaultError> {
        Ok(Client::new(&self.node(node)?.endpoint)?)
    }

    fn operator(&self, node: &NodeId) -> Result<Client, FaultError> {
        Ok(self.client(node)?.with_token(&self.access.root_token))
    }

    /// Waits until the observers see `node` in a role that `fits`, and describes how long it took. Only new
    /// observations count.
    async fn wait_for_role(
        &self,
        node: &NodeId,
        within: Duration,
        what: &str,
        fits: impl Fn(Role) -> bool,
    ) -> Result<String, FaultError> {
        let index = self.index(node)?;
        let began_ms = self.journal.now_ms();
        // The next observation may have begun before this wait, so the second one is the first that counts.
        let fresh = self.view.looks(index) + 2;
        let role = wait_until(&format!("{node} is {what}"), within, EVERY, || {
            let looks = self.view.looks(index);
            let role = self.view.role(index);
            std::future::ready(match fits(role) {
                true if looks >= fresh => Ok(role),
                true => Err("no new observation yet".to_owned()),
                false => Err(format!("it is {}", role.name())),
            })
        })
        .await?;
        Ok(format!("seen {} {:.0} ms later", role.name(), self.journal.now_ms() - began_ms))
    }

    /// Starts a node that is down, unseals it and waits until it serves again.
    async fn start_and_unseal(&self, node: &NodeId) -> Result<String, FaultError> {
        // A node of a copied cluster is started once: no fault takes its KMS away, so a second start would
        // end as the first.
        let is_copy = self.cluster.backend() == "process" && !self.prefix.is_empty();
        if let Some(seals) = self.cluster.seals() {
            self.notice_migration(seals).await?;
            if seals.of_node(node).disabled.is_some() {
                return self.start_with_seals(seals, node).await;
            }
        }
        if self.keys().opens_itself() && !is_copy {
            return self.come_back(node).await;
        }
        let started = self.start_unless_running(node).await?;
        let waited = self.wait_for_key_holders().await;
        let unsealed = self.unseal(node).await?;
        Ok(format!("{started}; {waited}{unsealed}"))
    }

    async fn start_unless_running(&self, node: &NodeId) -> Result<String, FaultError> {
        match self.start(node).await {
            // A supervisor, for example, started the node but did not unseal it.
            Ok(how) | Err(ClusterError::NotApplicable(how)) => Ok(how),
            Err(error) => Err(error.into()),
        }
    }

    async fn unseal(&self, node: &NodeId) -> Result<String, FaultError> {
        let keys = self.keys();
        let tried = if keys.retired_keys.is_empty() {
            String::new()
        } else {
            format!("{}; ", self.try_retired(node, &keys).await?)
        };
        let client = self.client(node)?;
        let unsealing = async { Ok(unseal(&client, &keys, self.back_within).await?) };
        self.or_record_not_back(node, unsealing).await?;
        Ok(format!("{tried}unsealed, {}", self.serves_again(node).await?))
    }

    /// Waits until an unsealed node has fully recovered: it serves requests and has caught up with the
    /// leader.
    async fn serves_again(&self, node: &NodeId) -> Result<String, FaultError> {
        let serves = |role| matches!(role, Role::Active | Role::Standby);
        let serving = async {
            let seen = self.wait_for_role(node, self.back_within, "active or standby", serves).await?;
            Ok(format!("{seen}{}", self.catch_up(node).await?))
        };
        let served = self.or_record_not_back(node, serving).await?;
        self.cluster.healed(node)?;
        Ok(served)
    }

    /// Waits until the node has applied everything that the leader had committed when the node came back.
    /// Autopilot reports a node as healthy long before that, and the next fault would then hit a cluster that
    /// has not recovered.
    async fn catch_up(&self, node: &NodeId) -> Result<String, FaultError> {
        let Some(leader) = self.leader_id().filter(|leader| *leader != node) else {
            return Ok(String::new());
        };
        // A leader that is just stepping down cannot respond, so there is nothing to compare with.
        let Ok(response) = self.client(leader)?.get("sys/leader").await else { return Ok(String::new()) };
        let Some(goal) = response.body["raft_committed_index"].as_u64().filter(|goal| *goal > 0) else {
            return Ok(String::new());
        };
        let client = self.client(node)?;
        wait_until(&format!("{node} has applied index {goal}"), self.back_within, EVERY, || async {
            let applied = client.get("sys/leader").await?.body["raft_applied_index"].as_u64();
            let applied = applied.ok_or("it does not report its applied index")?;
            if applied >= goal { Ok(()) } else { Err(format!("it has applied {applied}")) }
        })
        .await?;
        Ok(format!(", caught up with index {goal}"))
    }
}

#[cfg(test)]
mod tests {
    use super::testing::{context, keep_seeing};
    use super::*;
    use serde_json::json;
    use vaultquake_client::testing::Scripted;

    #[tokio::test]
    async fn a_node_that_something_else_restarted_is_unsealed_too() {
        let mut sealed = true;
        let node = Scripted::start(move |what, _| {
            sealed &= what != "PUT sys/unseal";
            Some((200, json!({ "sealed": sealed })))
        })
        .await;
        let (context, _folder) = context(&[&node], Some(Err("n1 is running: process 7".into())));
        keep_seeing(&context, 0, Role::Standby);
        let healed = context.start_and_unseal(&NodeId::new("n1")).await.unwrap();
        assert!(healed.starts_with("n1 is running: process 7; unsealed"), "{healed}");
        assert_eq!(node.count("PUT sys/unseal"), 1);
    }

    #[tokio::test]
    async fn an_observation_from_before_the_wait_is_no_evidence() {
        let node = Scripted::start(|_, _| None).await;
        let (context, _folder) = context(&[&node], None);
        let n1 = NodeId::new("n1");
        context.view.saw(0, Role::Standby);
        let within = |ms| {
            let within = Duration::from_millis(ms);
            context.wait_for_role(&n1, within, "standby", |role| role == Role::Standby)
        };
        assert!(within(60).await.is_err());
        let waiting = within(60_000);
        tokio::pin!(waiting);
        assert!(tokio::time::timeout(Duration::from_millis(5), &mut waiting).await.is_err());
        // This observation began before the wait.
        context.view.saw(0, Role::Standby);
        assert!(tokio::time::timeout(Duration::from_millis(20), &mut waiting).await.is_err());
        context.view.saw(0, Role::Standby);
        assert!(waiting.await.is_ok());
    }

    #[tokio::test]
    async fn a_node_has_caught_up_only_when_it_reports_the_index() {
        let leader = |committed: u64| {
            Scripted::start(move |_, _| Some((200, json!({ "raft_committed_index": committed }))))
        };
        let silent = Scripted::start(|_, _| Some((200, json!({})))).await;
        let n2 = NodeId::new("n2");
        let (unknown, _folder) = context(&[&leader(0).await, &silent], None);
        unknown.view.saw(0, Role::Active);
        assert_eq!(unknown.catch_up(&n2).await.unwrap(), "");
        let (known, _folder) = context(&[&leader(9).await, &silent], None);
        known.view.saw(0, Role::Active);
        let waited = tokio::time::timeout(Duration::from_millis(100), known.catch_up(&n2)).await;
        assert!(waited.is_err(), "it did not report its applied index");
    }
}
