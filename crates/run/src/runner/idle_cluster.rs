//! A cluster that is started as that of a run is, and gets no load and no fault. `up` keeps one.

use super::run_error::setup_failed;
use super::{BackendChoice, RunError, Testbed, membership};
use crate::client_path::{ClientEnvironment, RunningPath};
use std::path::Path;
use std::sync::Arc;
use std::time::Instant;
use vaultquake_client::Client;
use vaultquake_cluster::backend::{Cluster, Credentials, Node};
use vaultquake_cluster::bootstrap::Progress;
use vaultquake_cluster::machine::random_run_id;
use vaultquake_load::{Keyspace, KeyspacePlan, Mounts};
use vaultquake_model::record::{Journal, RunFolder};
use vaultquake_model::{Scenario, Server};

pub struct IdleCluster {
    testbed: Testbed,
    scenario: Scenario,
    folder: RunFolder,
    path: RunningPath,
}

impl IdleCluster {
    /// Starts no node yet. Only the cluster of the scenario is used.
    pub async fn prepare(
        scenario: Scenario,
        (binary, server): (&Path, &Server),
        folder: &Path,
    ) -> Result<Self, RunError> {
        let folder = RunFolder::make(std::path::absolute(folder).map_err(setup_failed)?)?;
        let backend = BackendChoice::Process { binary: binary.to_owned(), upgrade_to: None };
        let testbed = Testbed::prepare(&backend, server, &scenario, &folder, &random_run_id()).await?;
        Ok(Self { testbed, scenario, folder, path: RunningPath::default() })
    }

    /// The client is the leader's, with the root token.
    pub async fn start(&mut self, progress: &dyn Progress) -> Result<(Credentials, Client), RunError> {
        let Self { testbed, scenario, folder, path } = self;
        let journal = Journal::create(&folder.journal(), Instant::now())?;
        let access = testbed.bring_cluster_up(scenario, &journal, progress).await?;
        let cluster = testbed.cluster.as_ref();
        super::distances::put_in_force(scenario, cluster).await.map_err(setup_failed)?;
        let operator = Client::new(&cluster.nodes()[0].endpoint)?.with_token(&access.root_token);
        membership::configure_autopilot(scenario, &operator).await?;
        let plan = KeyspacePlan { shared: 0, cas: 0 };
        let mount = Mounts::of(&scenario.blueprint, "").kv;
        let setting = ClientEnvironment {
            database: None,
            scenario,
            nodes: cluster.nodes(),
            services: &[],
            attached: None,
            about_to_make: &|_| Ok(()),
            ca_file: cluster.ca_file(),
            hosted: testbed.origin.hosts().map(AsRef::as_ref),
            docker: testbed.origin.containers(),
            account: &testbed.account,
            view: &membership::first_view(scenario, cluster).into(),
            access: &access,
            keys: &Keyspace::new(plan, mount, access.tenants.clone(), String::new()).into(),
            prefix: "",
            private: &folder.private(),
            mask: folder.mask(),
            journal: &journal,
            progress,
        };
        *path = RunningPath::start(&setting).await.map_err(setup_failed)?;
        Ok((access, operator))
    }

    pub fn cluster(&self) -> &Arc<dyn Cluster> {
        &self.testbed.cluster
    }

    pub fn balancers(&self) -> &[Node] {
        &self.path.services
    }

    pub async fn shut_down(self) -> Result<(), RunError> {
        self.testbed.tear_down().await
    }
}
