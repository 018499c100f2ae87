//! The testbed of a run: a cluster of any origin that is running, set up and healthy.

use super::backend_choice::BackendChoice;
use super::before_upgrade::BeforeUpgrade;
use super::origin::{self, ClientSettings, Origin, Preparation, Prepared, RunDatabase, Startup};
use super::run_error::setup_failed;
use super::seal_setup::SealSetup;
use super::{Progress, RunError, backend_limits};
use crate::journalled_steps::JournalledSteps;
use crate::site::Account;
use crate::watchdog::active_node;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};
use vaultquake_client::{Client, ProxySettings};
use vaultquake_cluster::backend::{Cluster, Credentials};
use vaultquake_cluster::bootstrap::{self, BootstrapError, CreatedResource, Formed, SavedState};
use vaultquake_cluster::services::{Collector, Database, Installation, SealKms};
use vaultquake_load::Mounts;
use vaultquake_model::record::{Journal, RecordError, RunFolder};
use vaultquake_model::{Blueprint, Event, Scenario, Seal, Server, Workload};

/// The time to find the leader of a cluster that nothing has disturbed.
const LEADER_WITHIN: Duration = Duration::from_secs(10);

#[derive(Clone)]
pub struct Testbed {
    pub cluster: Arc<dyn Cluster>,
    /// The beginning of every name that the run creates. It is empty on a cluster without data of others.
    pub prefix: String,
    /// Present when a KMS keeps the key of the seal.
    pub kms: Option<Arc<SealKms>>,
    /// Present when an audit device sends entries to a collector.
    pub collector: Option<Arc<Collector>>,
    pub(super) seal: SealSetup,
    pub(super) origin: Arc<dyn Origin>,
    pub(super) account: Account,
    /// Set in a rehearsal, for the rollback.
    pub(super) before_upgrade: Arc<OnceLock<BeforeUpgrade>>,
    pub(super) saved: Option<SavedState>,
    /// The parent folder for the files and the log of a database that the run starts.
    private: PathBuf,
}

impl Testbed {
    /// Creates folders and configurations, but starts no node. An attached cluster is only inspected.
    pub async fn prepare(
        choice: &BackendChoice,
        server: &Server,
        scenario: &Scenario,
        folder: &RunFolder,
        run_id: &str,
    ) -> Result<Self, RunError> {
        let account = &Account::default();
        Self::prepare_with(choice, Preparation { server, scenario, folder, run_id, account, seal: None })
            .await
    }

    pub(super) async fn prepare_with(
        choice: &BackendChoice,
        preparation: Preparation<'_>,
    ) -> Result<Self, RunError> {
        let Preparation { server, scenario, run_id, account, .. } = preparation;
        backend_limits::refuse_unsupported(scenario, server, choice.nodes())?;
        backend_limits::refuse_next_plugins(scenario, choice)?;
        let Prepared { cluster, origin, seal, collector } = origin::prepare(choice, preparation).await?;
        let has_data_of_others = origin.existing().is_some() || origin.snapshot_copy().is_some();
        Ok(Self {
            cluster,
            prefix: if has_data_of_others { bootstrap::prefix_of(run_id) } else { String::new() },
            kms: seal.kms.clone(),
            seal,
            collector,
            origin,
            account: account.clone(),
            before_upgrade: Arc::default(),
            saved: None,
            private: preparation.folders()?.private,
        })
    }

    /// Lets the first node start with a store that an earlier run has saved below `root`, or saves its store
    /// there.
    pub fn with_saved_states(
        mut self,
        root: &Path,
        choice: &BackendChoice,
        server: &Server,
        blueprint: &Blueprint,
    ) -> Self {
        self.saved = choice.store_key(server).map(|server| SavedState::of(root, &server, blueprint));
        self
    }

    /// Starts the cluster and sets up the blueprint, with a database if the scenario needs one.
    pub async fn bring_up(
        &self,
        scenario: &Scenario,
        postgres: Option<&Installation>,
        journal: &Journal,
        progress: &dyn Progress,
    ) -> Result<(Credentials, Option<Arc<Database>>), RunError> {
        let steps = JournalledSteps { journal, progress };
        let access = self.bring_cluster_up(scenario, journal, &steps).await?;
        if !scenario.uses_a_database() {
            return Ok((access, None));
        }
        let began = Instant::now();
        let RunDatabase { database, description } = self.origin.database(postgres, &self.private).await?;
        bootstrap::Progress::step(&steps, &description, began.elapsed());
        if let Some(hosted) = self.origin.hosts() {
            hosted.share_service(database.address()).map_err(setup_failed)?;
        }
        let database = Arc::new(database);
        let leader = active_node(self.cluster.founders(), LEADER_WITHIN).await?;
        let operator = Client::new(&leader.endpoint)?.with_token(&access.root_token);
        let blueprint = &scenario.blueprint;
        let ttl = scenario.lease_ttl;
        bootstrap::set_up_database(&operator, blueprint, &self.prefix, &database, ttl, &steps).await?;
        if scenario.has_workload(Workload::DatabaseStaticCreds) {
            bootstrap::set_up_static_role(&operator, blueprint, &self.prefix, &database).await?;
        }
        Ok((access, Some(database)))
    }

    pub(super) async fn bring_cluster_up(
        &self,
        scenario: &Scenario,
        journal: &Journal,
        steps: &dyn bootstrap::Progress,
    ) -> Result<Credentials, RunError> {
        let began = Instant::now();
        let startup = Startup {
            scenario,
            cluster: &self.cluster,
            prefix: &self.prefix,
            saved: self.saved.as_ref(),
            collector: self.collector.as_deref(),
            on_formed: &|formed| record_forming(formed, began, journal),
            steps,
        };
        self.origin.bring_up(&startup).await
    }

    pub(super) fn is_rehearsal(&self) -> bool {
        self.origin.snapshot_copy().is_some_and(|copy| copy.is_rehearsal())
    }

    /// Starts the nodes and forms an empty cluster.
    pub async fn form(&self, seal: &Seal, steps: &dyn bootstrap::Progress) -> Result<Formed, BootstrapError> {
        bootstrap::form(self.cluster.as_ref(), seal, self.cluster.ca_file(), self.saved.as_ref(), steps).await
    }

    /// The version that an attached cluster reports; `None` for other clusters, whose version is known.
    pub fn server_version(&self) -> Option<&str> {
        self.origin.existing().map(|existing| existing.version)
    }

    /// The product of an attached cluster; `None` for other clusters, whose product is known.
    pub fn server_product(&self) -> Option<&'static str> {
        self.origin.existing().map(|existing| existing.product)
    }

    pub fn may_move(&self) -> bool {
        self.origin.existing().is_some_and(|existing| existing.may_move)
    }

    fn client_settings(&self) -> ClientSettings {
        self.origin.client_settings(self.cluster.ca_file())
    }

    /// The CA by which clients trust the nodes, and the files by which nodes recognise a client.
    pub fn trust(&self) -> (Option<PathBuf>, Option<(PathBuf, PathBuf)>) {
        let ClientSettings { ca_file, certificate, .. } = self.client_settings();
        (ca_file, certificate)
    }

    /// Further variables for clients of an attached cluster, by the last part of their names.
    pub fn variables(&self) -> Vec<(&'static str, String)> {
        self.client_settings().variables
    }

    /// The proxies that lead to an attached cluster. There are none to a cluster that Vaultquake started.
    pub fn proxies(&self) -> ProxySettings {
        self.client_settings().proxies
    }

    /// The mount of the load's secrets.
    pub fn kv_mount(&self, blueprint: &Blueprint) -> String {
        Mounts::of(blueprint, &self.prefix).kv.path
    }

    /// Lists what the run may create on an attached cluster, so that it is removed afterwards.
    pub fn about_to_make(&self, made: &CreatedResource) -> Result<(), RecordError> {
        self.origin.about_to_make(made)
    }

    /// Whether things that the run creates would outlive it.
    pub fn is_attached(&self) -> bool {
        self.origin.existing().is_some()
    }

    /// Ends everything that the run has started, and leaves an attached cluster as it was.
    pub async fn tear_down(&self) -> Result<(), RunError> {
        let torn_down = self.origin.tear_down(self.cluster.as_ref()).await;
        if let Some(kms) = &self.kms {
            kms.shut_down();
        }
        if let Some(collector) = &self.collector {
            collector.shut_down();
        }
        torn_down
    }

    /// Ends the nodes before a cluster that was restored from their snapshot is used. A restored Vault node
    /// forwards requests to the leader in the snapshot until its own cluster has a leader.
    pub(super) async fn end_nodes(&self) -> Result<(), RunError> {
        if self.is_attached() { Ok(()) } else { self.origin.tear_down(self.cluster.as_ref()).await }
    }
}

fn record_forming(formed: &Formed, began: Instant, journal: &Journal) {
    for (node, requested_at, voter_at) in formed.joins.iter().cloned() {
        let requested_ms = journal.ms_of(requested_at);
        let voter_ms = journal.ms_of(voter_at);
        journal.write(Event::NodeJoined { node, requested_ms, voter_ms });
    }
    let took_ms = (formed.ready_at - began).as_secs_f64() * 1e3;
    journal.write(Event::ClusterReady { took_ms, reused_state: formed.reused_state });
}
