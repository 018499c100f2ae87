//! What an origin needs to start its cluster, and the setup that all new clusters get.

use crate::runner::run_error::RunError;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use vaultquake_client::Client;
use vaultquake_cluster::backend::{Cluster, Credentials};
use vaultquake_cluster::bootstrap::{self, Formed, Progress, SavedState};
use vaultquake_cluster::launch::StartOptions;
use vaultquake_cluster::services::Collector;
use vaultquake_model::{FaultKind, ObjectiveId, Scenario};

pub struct Startup<'s> {
    pub scenario: &'s Scenario,
    /// The cluster as the run sees it, which may be through the proxies of a test.
    pub cluster: &'s Arc<dyn Cluster>,
    /// The beginning of every name that the run creates.
    pub prefix: &'s str,
    pub saved: Option<&'s SavedState>,
    pub collector: Option<&'s Collector>,
    pub on_formed: &'s (dyn Fn(&Formed) + Sync),
    pub steps: &'s dyn Progress,
}

impl Startup<'_> {
    /// `host` is the address at which the nodes reach this machine.
    pub(super) fn options(&self, host: Ipv4Addr) -> StartOptions<'_> {
        StartOptions {
            saved: self.saved,
            is_measured: self.scenario.expects(ObjectiveId::ClusterInit.name()),
            collector: self.collector.map(|collector| SocketAddr::from((host, collector.port()))),
            on_formed: Some(self.on_formed),
        }
    }

    /// Creates the engines, policies and logins of the blueprint.
    pub(super) async fn apply_blueprint(
        &self,
        mut access: Credentials,
        operator: &Client,
    ) -> Result<Credentials, RunError> {
        let scenario = self.scenario;
        bootstrap::apply(operator, &scenario.blueprint, self.prefix, None, &mut access, self.steps).await?;
        if scenario.has_fault(FaultKind::ForceRestore) {
            bootstrap::choose_token_ids(operator, &mut access, None).await?;
        }
        if scenario.revokes_root() {
            let token = bootstrap::make_operator(operator).await?;
            access.initial_root = std::mem::replace(&mut access.root_token, token);
        }
        Ok(access)
    }
}
