//! The clusters whose methods take a twin. Each wraps the cluster of the same name, where its methods are
//! described.

use super::attach::AttachFile;
use super::clusters::{DockerOptions, ProcessOptions};
use super::scenario::ServerTuning;
use super::twin::*;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};
use vaultquake_client::certificates::Validity;
use vaultquake_cluster::backend::*;
use vaultquake_cluster::bootstrap::{BootstrapError, Progress};
use vaultquake_cluster::machine::MountedDisk;
use vaultquake_docker::backend as docker;
use vaultquake_model::record::RunFolder;
use vaultquake_model::{AttachSource, Disk, HookName, Inventory, NodeId, ResourceFault, UpgradeSide};
use vaultquake_rehearsal::copy::{self, CopyPlan, ReadSoFar};
use vaultquake_rehearsal::kms::{CopySeal, KmsOpen};
use vaultquake_rehearsal_model::{Cause, CopyFacts, CopyStage, KmsOpening};

type Done<T = FaultEvidence> = Result<T, ClusterError>;

/// Implements a trait by the wrapped value. Clippy names a method with a default that is missing here.
macro_rules! forward_trait {
    ($trait:ident for $wrapper:ident { $($name:ident($($argument:ident: $type:ty),*) -> $result:ty;)* }
     async { $($async_name:ident($($async_argument:ident: $async_type:ty),*) -> $output:ty;)* }) => {
        #[async_trait::async_trait]
        #[warn(clippy::missing_trait_methods)]
        impl $trait for $wrapper {
            $(fn $name(&self, $($argument: $type),*) -> $result { $trait::$name(&self.0, $($argument),*) })*
            $(async fn $async_name(&self, $($async_argument: $async_type),*) -> $output { $trait::$async_name(&self.0, $($async_argument),*).await })*
        }
    };
}

macro_rules! clusters {
    ($($backend:ident::$name:ident),*) => {$(
        #[doc = concat!("The methods are described at [`", stringify!($backend), "::", stringify!($name), "`].")]
        pub struct $name($backend::$name);

        impl $name { fn inner(&self) -> &$backend::$name { &self.0 } }

        forward_trait!(Cluster for $name {
            backend() -> &'static str; nodes() -> &[Node]; services() -> &[Node]; voters() -> usize; founders() -> &[Node];
            health_source() -> HealthSource; storage() -> Option<&dyn SharedStorage>; lacks(ability: Ability) -> Option<String>;
            files(node: &NodeId) -> NodeFiles; store(node: &NodeId) -> Option<DataDir>; ca_file() -> Option<&Path>;
            links() -> Option<&dyn Links>; hosts() -> Option<&dyn Hosts>; healed(node: &NodeId) -> Done<()>; pids() -> Vec<u32>;
            pid(node: &NodeId) -> Option<u32>; disk(node: &NodeId, disk: Disk) -> Option<Arc<MountedDisk>>;
            host(node: &NodeId) -> Option<Arc<vaultquake_cluster::hosts::Host>>;
            supervised(node: &NodeId) -> Option<Arc<vaultquake_cluster::hosts::Supervised>>;
            non_voters() -> &[NodeId];
            raft_peer(node: &NodeId) -> Option<DataDir>; seals() -> Option<&NodeSeals>; trouble() -> Option<String>; node(id: &NodeId) -> Option<&Node>;
        } async {
            signal(node: &NodeId, signal: Signal) -> Done; replace(node: &NodeId, edition: UpgradeSide) -> Done;
            certify(node: &NodeId, validity: Validity) -> Done<String>; start(node: &NodeId) -> Done<String>;
            ended(node: &NodeId) -> Option<String>; ended_by_itself(node: &NodeId) -> Option<UnexpectedExit>;
            strain(node: &NodeId, strain: &ResourceFault) -> Done; relieve(node: &NodeId, strain: &ResourceFault) -> Done<String>;
            before_seal(node: &NodeId) -> Done<()>; shut_down() -> ();
        });
    )*};
}
clusters!(process::ProcessCluster, docker::DockerCluster, attach::AttachCluster);

impl ProcessCluster {
    pub fn prepare(options: ProcessOptions) -> io::Result<Self> {
        process::ProcessCluster::prepare(options.inner()).map(Self)
    }
    pub fn guarded_by(self, guard: process::StartGuard) -> Self {
        Self(self.0.guarded_by(guard))
    }
    #[doc(hidden)]
    pub fn stored_in(self, storage: Option<impl SharedStorage + 'static>) -> Self {
        Self(self.0.stored_in(storage))
    }
    forward! { configure(stanza: &str) -> io::Result<()>; pid(id: &NodeId) -> Option<u32>; }
}

impl DockerCluster {
    pub async fn prepare(options: DockerOptions<'_>) -> Result<Self, docker::DockerClusterError> {
        docker::DockerCluster::prepare(options.inner()).await.map(Self)
    }
    pub fn with_links(self, options: docker::LinkOptions) -> Self {
        Self(self.0.with_links(options))
    }
    forward! { gateway() -> std::net::Ipv4Addr; }
    forward! { async: container(id: &NodeId) -> Done<docker::NodeContainer>; }
    pub async fn tear_down(&self) -> Result<(), String> {
        Ok(self.0.tear_down().await?)
    }
}

impl AttachCluster {
    pub async fn attach(
        file: &AttachFile,
        private: &Path,
        hooks_in: &Path,
        recorded: Option<String>,
    ) -> Done<Self> {
        attach::AttachCluster::attach(&file.inner(), private, hooks_in, recorded).await.map(Self)
    }
    pub fn upgrading_to(self, version: Option<String>) -> Self {
        Self(self.0.upgrading_to(version))
    }
    pub fn watched_by(self, watched: Box<dyn Fn() -> Result<(), String> + Send + Sync>) -> Self {
        Self(self.0.watched_by(watched))
    }
    forward! {
        source() -> AttachSource; standing() -> &attach::Consent; cluster_id() -> Option<&str>; product() -> &'static str;
        version() -> &str; access() -> Done<Credentials>; unseal_keys() -> Done<Credentials>; found_voters(voters: usize) -> ();
        shared_storage() -> Option<&str>; found_health_source(source: HealthSource) -> (); audits_to(file: PathBuf) -> ();
        has_hooks(id: &NodeId, hooks: &[HookName]) -> bool; last_lines(hook: HookName, id: &NodeId) -> Vec<String>;
        check_watched() -> Done<()>;
    }
    forward! { async: reach(id: &NodeId) -> Done<()>; }
}

forward_trait!(Hosts for AttachCluster {} async {
    isolate(node: &NodeId, undo_after: Duration) -> Done; rejoin(node: &NodeId) -> Done; evict(node: &NodeId) -> Done;
    shift_clock(node: &NodeId, by_s: i64, undo_after: Duration) -> Done; heal_clock(node: &NodeId, by_s: i64) -> Done;
    take_host(node: &NodeId, how: HostFault) -> Done; give_host_back(node: &NodeId, how: HostFault) -> Done<String>;
    lose_volume(node: &NodeId) -> Done;
});

/// The methods are described at [`copy::CopiedCluster`].
pub struct CopiedCluster(Arc<copy::CopiedCluster>);

impl CopiedCluster {
    pub(super) fn inner(&self) -> &Arc<copy::CopiedCluster> {
        &self.0
    }

    pub fn new(plan: CopyPlan) -> Arc<Self> {
        Self::with_seal(plan, None)
    }
    pub fn with_seal(plan: CopyPlan, seal: Option<CopySeal>) -> Arc<Self> {
        Self(copy::CopiedCluster::with_seal(plan, seal)).into()
    }
    pub fn for_scenario(plan: CopyPlan, seal: Option<CopySeal>) -> Arc<Self> {
        Self(copy::CopiedCluster::for_scenario(plan, seal)).into()
    }
    pub fn tuned(&self, tuning: ServerTuning) -> ServerTuning {
        let tuned = released(self.0.tuned(tuning.inner()));
        ServerTuning { deployment: tuning.deployment, ..tuned }
    }
    pub fn guard(self: &Arc<Self>) -> process::StartGuard {
        self.0.guard()
    }
    pub fn with_facts<T>(&self, f: impl FnOnce(&mut CopyFacts) -> T) -> T {
        self.0.with_facts(f)
    }
    pub async fn with_kms<T>(
        &self,
        work: impl Future<Output = Result<T, BootstrapError>>,
    ) -> Result<T, BootstrapError> {
        self.0.with_kms(work).await
    }
    pub async fn bring_up(
        &self,
        cluster: &Arc<dyn Cluster>,
        ca_file: Option<&Path>,
        progress: &dyn Progress,
    ) -> Result<Credentials, BootstrapError> {
        self.0.bring_up(cluster, vaultquake_run::snapshot_copy::Joining::ByApi { ca_file }, progress).await
    }
    pub fn prove_isolation(&self, ahead_of: &str) -> Result<(), String> {
        Ok(self.0.prove_isolation(ahead_of)?)
    }
    forward! {
        access() -> Credentials; seal_stanza() -> Option<&str>; kms_open() -> KmsOpen; kms_close_for_good() -> ();
        kms_opening() -> Option<KmsOpening>; blame_kms(facts: &mut CopyFacts) -> ();
        broke_off(stage: CopyStage, by: Cause, why: String) -> (); stop_reading() -> Option<ReadSoFar>; was_upgraded() -> bool;
        find_leak(folder: &RunFolder) -> io::Result<Option<String>>; memory_until(node: &NodeId, moment: Instant) -> Option<u64>;
        read_logs() -> ();
    }
    forward! { async:
        look_through(cluster: &dyn Cluster, progress: &dyn Progress) -> Result<Inventory, BootstrapError>;
        try_way_back(cluster: &dyn Cluster, progress: &dyn Progress) -> (); is_untouched(cluster: &dyn Cluster) -> bool;
        look_again(cluster: &dyn Cluster, prefix: &str, progress: &dyn Progress) -> Result<(), BootstrapError>;
    }
}
