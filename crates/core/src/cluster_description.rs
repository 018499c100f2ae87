//! The cluster on which scenarios run: that of their blueprints, or a twin, which `inspect::twin` describes.

use std::path::Path;
use std::sync::Arc;
use vaultquake_model::error::Result;
use vaultquake_model::{Product, Provenance, Scenario, Server, SuiteBackend};
use vaultquake_run::site::choose_placement;
use vaultquake_scenario::{ClusterSpec, RuleSet};

/// The defaults leave every scenario as it is.
pub trait ClusterDescription: Send + Sync {
    fn spec(&self) -> &ClusterSpec;

    /// The name of the cluster, if `--like` describes it.
    fn name(&self) -> Option<&str> {
        None
    }

    /// Reads the scenario for this cluster. Returns `None` if that changes nothing.
    ///
    /// # Errors
    /// What the scenario needs and the cluster does not have, such as TLS or unseal keys.
    fn load(&self, _path: &Path, _rules: Option<&RuleSet>) -> Result<Option<Scenario>> {
        Ok(None)
    }

    /// Takes out of the scenario what a snapshot decides.
    ///
    /// # Errors
    /// Why it cannot run on this cluster with this backend.
    fn fit(&self, _: &mut Scenario, _: SuiteBackend) -> Result<()> {
        Ok(())
    }

    /// The scenario must have been placed.
    fn provenance(&self, _: &Scenario, _: &Server) -> Option<Provenance> {
        None
    }

    /// Chooses how the user's files run, and records what is the user's. `has_processes` tells whether the
    /// nodes are new child processes.
    fn place(&self, scenario: &mut Scenario, has_processes: bool, server: &Server) {
        let has_listed_hosts = !scenario.deployment.hosts.listed.is_empty();
        choose_placement(scenario, has_processes);
        let is_rewritten = has_listed_hosts && !scenario.deployment.hosts.are_used();
        if is_rewritten
            && server.is_vault()
            && let Some(config) = &mut scenario.deployment.config
        {
            config.disable_mlock();
        }
        scenario.deployment.provenance = self.provenance(scenario, server);
    }

    /// Whether `--like` describes the cluster.
    fn is_whole(&self) -> bool {
        self.spec().twin.is_some()
    }

    /// The server as far as its name shows it, before the program has been looked for.
    fn named_server(&self) -> Server {
        server_named(self.spec().server.as_deref().unwrap_or_default())
    }
}

/// The server as far as a name such as `vault@1.21.4` shows it.
pub fn server_named(name: &str) -> Server {
    if let Some(image) = name.strip_prefix("image:") {
        return Server { product: "the image".into(), version: image.into() };
    }
    let product =
        Product::from_name(name.split(['@', '=']).next().unwrap_or_default()).unwrap_or(Product::OpenBao);
    let version = name.strip_prefix(product.name()).and_then(|rest| rest.strip_prefix('@'));
    Server { product: product.name().into(), version: version.unwrap_or("of --server").into() }
}

struct BlueprintCluster(ClusterSpec);

impl ClusterDescription for BlueprintCluster {
    fn spec(&self) -> &ClusterSpec {
        &self.0
    }
}

/// Each scenario runs on the cluster of its blueprint.
pub fn of_blueprints() -> Arc<dyn ClusterDescription> {
    Arc::new(BlueprintCluster(ClusterSpec::default()))
}
