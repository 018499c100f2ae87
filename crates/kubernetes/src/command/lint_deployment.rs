//! `vaultquake kube check` with access to a running cluster.

use crate::command::connect::{open, runtime};
use crate::live_resources;
use vaultquake_core::error::CommandError;
use vaultquake_core::exit::Exit;
use vaultquake_inspect::check::check_deployment;
use vaultquake_inspect::check::options::KubeCheckOptions;

pub fn check(options: &KubeCheckOptions) -> Exit {
    check_deployment::check(options, &|| {
        runtime()?.block_on(async {
            let api = open(&options.location).await?;
            live_resources::read_all(&api).await.map_err(CommandError::setup)
        })
    })
}
