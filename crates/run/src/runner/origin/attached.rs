//! A cluster that exists as the origin.

use super::{ClientSettings, ExistingCluster, Origin, Preparation, Prepared, RunDatabase, Startup};
use crate::runner::attached_testbed::Attached;
use crate::runner::membership;
use crate::runner::run_error::RunError;
use async_trait::async_trait;
use std::path::Path;
use std::sync::Arc;
use vaultquake_cluster::backend::attach::proxies_of;
use vaultquake_cluster::backend::{Cluster, Credentials};
use vaultquake_cluster::bootstrap::CreatedResource;
use vaultquake_cluster::services::Installation;
use vaultquake_model::record::RecordError;
use vaultquake_model::{AttachFile, Scenario, Server};

/// `exe` is this program, which is started again as the watchdog.
pub(super) async fn prepare(
    file: &AttachFile,
    exe: &Path,
    upgrade_to: Option<String>,
    preparation: Preparation<'_>,
) -> Result<Prepared, RunError> {
    let Preparation { scenario, folder, .. } = preparation;
    if let Some(what) = refusal(scenario) {
        return Err(RunError::Unsupported { backend: "attach", what });
    }
    let attached = Attached::prepare(file, exe, upgrade_to, scenario, folder).await?;
    Ok(Prepared {
        cluster: attached.cluster.clone(),
        origin: Arc::new(attached),
        seal: Default::default(),
        collector: None,
    })
}

fn refusal(scenario: &Scenario) -> Option<String> {
    if scenario.blueprint.seal.kind.opens_itself() {
        return Some("the seal of an attached cluster cannot be changed".to_owned());
    }
    if scenario.blueprint.has_collector() {
        return Some("the audit devices of an attached cluster cannot be changed".to_owned());
    }
    membership::refusal_if_attached(scenario)
}

#[async_trait(?Send)]
impl Origin for Attached {
    async fn survey(
        &self,
        scenario: &Scenario,
        upgrade_to: Option<&Server>,
    ) -> Result<Vec<String>, RunError> {
        Self::survey(self, scenario, upgrade_to).await
    }

    async fn bring_up(&self, startup: &Startup<'_>) -> Result<Credentials, RunError> {
        Self::bring_up(self, startup.scenario, startup.prefix, startup.steps).await
    }

    async fn database(&self, _: Option<&Installation>, _private: &Path) -> Result<RunDatabase, RunError> {
        let database = Self::database(self).await?;
        Ok(RunDatabase { database, description: "PostgreSQL of the attach file".to_owned() })
    }

    async fn tear_down(&self, cluster: &dyn Cluster) -> Result<(), RunError> {
        cluster.shut_down().await;
        Self::tear_down(self).await
    }

    fn client_settings(&self, _ca_file: Option<&Path>) -> ClientSettings {
        let AttachFile { ca_cert, client_cert, client_key, .. } = &self.file;
        ClientSettings {
            ca_file: ca_cert.clone().filter(|path| !path.is_dir()),
            certificate: client_cert.clone().zip(client_key.clone()),
            variables: self.variables(),
            proxies: proxies_of(&self.file),
        }
    }

    fn about_to_make(&self, resource: &CreatedResource) -> Result<(), RecordError> {
        self.made.append(resource)
    }

    fn existing(&self) -> Option<ExistingCluster<'_>> {
        Some(ExistingCluster {
            product: self.cluster.product(),
            version: self.cluster.version(),
            may_move: self.file.allow_move,
        })
    }
}
