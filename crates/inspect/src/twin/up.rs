//! The twin as the cluster that `up` starts.

use super::sources::{Sources, TwinFlags};
use vaultquake_core::client_programs::{SearchPath, find_programs};
use vaultquake_core::cluster_description::ClusterDescription;
use vaultquake_core::error::{CommandError, usage};
use vaultquake_core::options::{LikeOptions, ServerChoice};
use vaultquake_core::server_under_test::server_binary;
use vaultquake_machine::up::{UpRequest, steady_scenario, without_load};
use vaultquake_model::error::Context;
use vaultquake_model::{Placement, Scenario, Server, SuiteBackend};

/// With unchanged files, a node names a real server in its redirects, in `sys/leader` and in every list of
/// members. Clients of `up` are outside the sandbox, so they would send their requests and tokens there.
const REASON_TO_REWRITE: &str = "clients of `up` could follow a redirect to your real servers";

/// The twin can be reached from outside a sandbox, so it gets neither data nor addresses of production.
pub fn up_request(
    like: &LikeOptions,
    choice: &ServerChoice,
    progress: &mut dyn FnMut(&str),
) -> Result<UpRequest, CommandError> {
    let flags = TwinFlags { like: like.clone(), server: choice.typed(), ..TwinFlags::default() };
    let twin = Sources::read(flags)?.without_data().describe(None, None)?;
    let fitted = steady_scenario().and_then(|path| {
        let mut scenario = twin.load(&path, None)?.ok_or("it names no cluster")?;
        scenario.deployment.hosts.placement = Placement::Rewritten(REASON_TO_REWRITE.into());
        twin.fit(&mut scenario, SuiteBackend::Process).map(|()| without_load(scenario))
    });
    let mut scenario = fitted.context("--like").map_err(usage)?;
    let choice = ServerChoice { server: twin.spec.server.clone().unwrap_or_default(), ..choice.clone() };
    let found = server_binary(&choice, progress)?;
    find_programs(&mut scenario, Some(&found.path), &SearchPath::of_this_machine())
        .map_err(CommandError::setup)?;
    twin.place(&mut scenario, true, &Server { product: found.product.to_string(), version: found.version });
    let Scenario { blueprint, server: tuning, deployment, .. } = scenario;
    Ok(UpRequest { blueprint, tuning, deployment, binary: found.path })
}
