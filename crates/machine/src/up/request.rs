//! The cluster that `up` starts.

use serde::{Deserialize, Serialize};
use std::path::PathBuf;
use vaultquake_cluster::server::query_version;
use vaultquake_model::error::Result;
use vaultquake_model::{Blueprint, Deployment, Product, Scenario, Server, ServerTuning};
use vaultquake_scenario::{find_named, load_scenario};

/// The cluster to start.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct UpRequest {
    pub blueprint: Blueprint,
    pub tuning: ServerTuning,
    #[serde(default, serialize_with = "vaultquake_model::serialize_whole")]
    pub deployment: Deployment,
    /// The server binary.
    pub binary: PathBuf,
}

/// It has no fault. Only its cluster is used.
pub fn steady_scenario() -> Result<PathBuf> {
    Ok(find_named(&["steady/read-latency".into()])?.remove(0))
}

impl UpRequest {
    pub(super) fn scenario(&self) -> Result<Scenario> {
        let Self { blueprint, tuning: server, deployment, .. } = self.clone();
        Ok(without_load(Scenario { blueprint, server, deployment, ..load_scenario(&steady_scenario()?)? }))
    }

    /// A program that reports no version fails in its own words when it is started.
    pub(super) fn server(&self) -> Server {
        let (product, version) =
            query_version("the server", &self.binary).unwrap_or((Product::OpenBao, String::new()));
        Server { product: product.to_string(), version }
    }
}

pub fn without_load(scenario: Scenario) -> Scenario {
    Scenario { load: Vec::new(), expect: Vec::new(), ..scenario }
}
