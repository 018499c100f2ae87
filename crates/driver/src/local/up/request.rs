//! The cluster that `up` starts: that of a blueprint, or a twin.

use crate::client_programs::{SearchPath, find_programs};
use crate::error::{CommandError, usage};
use crate::options::{LikeOptions, ServerChoice};
use crate::server_under_test::server_binary;
use crate::twin::{Sources, TwinFlags};
use serde::{Deserialize, Serialize};
use std::path::PathBuf;
use vaultquake_cluster::server::query_version;
use vaultquake_model::error::{Context, Result};
use vaultquake_model::{Blueprint, Deployment, Product, Scenario, Server, ServerTuning, SuiteBackend};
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
fn steady_scenario() -> Result<PathBuf> {
    Ok(find_named(&["steady/read-latency".into()])?.remove(0))
}

impl UpRequest {
    /// The twin gets no data of production, because it can be reached from outside a sandbox.
    pub fn of_twin(
        like: &LikeOptions,
        choice: &ServerChoice,
        progress: &mut dyn FnMut(&str),
    ) -> Result<Self, CommandError> {
        let flags = TwinFlags { like: like.clone(), server: choice.typed(), ..TwinFlags::default() };
        let twin = Sources::read(flags)?.without_data().describe(None, None)?;
        let fitted = steady_scenario().and_then(|path| {
            let mut scenario = twin.load(&path, None)?.ok_or("it names no cluster")?;
            twin.fit(&mut scenario, SuiteBackend::Process).map(|()| without_load(scenario))
        });
        let mut scenario = fitted.context("--like").map_err(usage)?;
        let choice = ServerChoice { server: twin.spec.server.clone().unwrap_or_default(), ..choice.clone() };
        let found = server_binary(&choice, progress)?;
        find_programs(&mut scenario, Some(&found.path), &SearchPath::of_this_machine())
            .map_err(CommandError::setup)?;
        twin.place(
            &mut scenario,
            true,
            &Server { product: found.product.to_string(), version: found.version },
        );
        let Scenario { blueprint, server: tuning, deployment, .. } = scenario;
        Ok(Self { blueprint, tuning, deployment, binary: found.path })
    }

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

fn without_load(scenario: Scenario) -> Scenario {
    Scenario { load: Vec::new(), expect: Vec::new(), ..scenario }
}
