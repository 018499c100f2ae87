//! What a run needs of a cluster that is the copy of a snapshot. The crate `rehearse` provides it.

use async_trait::async_trait;
use serde_json::Value;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::pin::Pin;
use std::sync::Arc;
use std::time::{Duration, Instant};
use vaultquake_client::{Client, Endpoint, PreparedRequest};
use vaultquake_cluster::backend::process::ProcessCluster;
use vaultquake_cluster::backend::{Cluster, Credentials, DataDir};
use vaultquake_cluster::bootstrap::{BootstrapError, Formed, Progress};
use vaultquake_cluster::launch::StartOptions;
use vaultquake_model::error::Result;
use vaultquake_model::record::RunFolder;
use vaultquake_model::{Blueprint, NodeId, Scenario, Server, ServerTuning, TrafficShare, Workload};

#[async_trait(?Send)]
pub trait SnapshotCopy: Send + Sync {
    /// Otherwise the copy only runs a scenario, and gets no inventories and no rollback.
    fn is_rehearsal(&self) -> bool;

    /// The keys, and the root token once the snapshot has been restored.
    fn access(&self) -> Credentials;

    /// The folder of external plugins.
    fn plugins(&self) -> Option<&Path>;

    /// What the configuration of each node needs to unseal itself.
    fn seal_stanza(&self) -> Option<&str>;

    /// Adds the options that a server needs to take the snapshot.
    fn tuned(&self, tuning: ServerTuning) -> ServerTuning;

    /// Gives the nodes the seal of the copy, and keeps them from starting where there is a route out.
    fn confine(self: Arc<Self>, nodes: ProcessCluster) -> Result<ProcessCluster>;

    /// The snapshot in a form that the seal of the copy opens. The file lasts as long as the result.
    fn snapshot_file(&self) -> Result<Box<dyn AsRef<Path> + Send + Sync>, BootstrapError>;

    /// Forms a cluster with the data of the snapshot.
    async fn start(
        &self,
        cluster: &Arc<dyn Cluster>,
        joining: Joining<'_>,
        on_formed: &(dyn for<'f> Fn(&'f Formed) + Sync),
        progress: &dyn Progress,
    ) -> Result<Credentials, BootstrapError>;

    /// Forms a cluster with the seal of the snapshot and without its data.
    async fn start_empty(
        &self,
        cluster: &dyn Cluster,
        blueprint: &Blueprint,
        options: StartOptions<'_>,
        progress: &dyn Progress,
    ) -> Result<(Credentials, Client), BootstrapError>;

    /// Restores the snapshot into the seed, and moves its store to `target`.
    async fn restore_store(
        self: Arc<Self>,
        target: DataDir,
        seed: SeedNode<'_>,
        progress: &dyn Progress,
    ) -> Result<(), BootstrapError>;

    /// How long the restore took. It is zero before the restore.
    fn restore_time(&self) -> Duration;

    /// The devices that `sys/audit` lists after the restore.
    fn audit_devices(&self) -> Option<&Value>;

    /// Lets nodes reach the KMS, if there is one, as long as the result lives.
    #[must_use]
    fn kms_open(&self) -> Box<dyn Send + Sync>;

    /// Resolves with the cause when the KMS keeps failing. Without a KMS it never resolves.
    async fn kms_fails(&self) -> String;

    /// Reads audit logs, and tries their requests on the leader.
    async fn playlist(
        &self,
        logs: AuditLogs<'_>,
        leader: &Endpoint,
        token: &str,
        progress: &dyn Progress,
    ) -> Result<Playlist>;

    /// Reads what the upgraded cluster holds. The names of all that the load has created begin with `prefix`.
    async fn take_inventory(&self, cluster: &dyn Cluster, prefix: &str, progress: &dyn Progress);

    /// Records what the old version finds in the upgraded store, or why it does not serve.
    async fn record_way_back(&self, operator: Result<Client>);

    /// Fails unless a cluster that was restored after the upgrade has every mount and secret of the copy.
    async fn check_restored(&self, operator: &Client) -> Result<()>;

    /// To be called when the last node has ended.
    fn finish(&self);
}

/// Each node, when it requested to join, and when it was a voter.
pub type Joins = Vec<(NodeId, Instant, Instant)>;

pub enum Joining<'j> {
    /// As with `operator raft join`.
    ByApi { ca_file: Option<&'j Path> },
    /// The nodes run the user's files, and the first has got a restored store. The future is polled once that
    /// node leads.
    ByOwnFiles(Pin<Box<dyn Future<Output = Result<Joins, BootstrapError>> + Send + 'j>>),
}

/// The node that restores the snapshot for nodes on hosts, whose files lack the options for that.
pub struct SeedNode<'s> {
    pub binary: &'s Path,
    pub server: &'s Server,
    /// Only the settings of its servers are used.
    pub scenario: &'s Scenario,
    pub folder: &'s RunFolder,
}

pub struct AuditLogs<'l> {
    pub files: &'l [PathBuf],
    pub reach: Reach,
}

/// How much of a log a run plays, in the log's own time.
#[derive(Clone, Copy)]
pub struct Reach {
    /// If the cluster recovers at once.
    pub usual: Duration,
    pub longest: Duration,
}

/// The requests of audit logs, as load for the copy.
pub struct Playlist {
    /// Reads, writes and logins, if the log has any.
    pub tracks: BTreeMap<Workload, Track>,
    /// The time after which the tracks begin again.
    pub period: Duration,
    pub share: TrafficShare,
    /// The copy trusts these credentials for as long as the value lives.
    pub logins: Box<dyn Send + Sync>,
}

#[derive(Default)]
pub struct Track {
    pub requests: Vec<PreparedRequest>,
    /// In their order, each with the index of its request.
    pub arrivals: Vec<(Duration, u32)>,
}
