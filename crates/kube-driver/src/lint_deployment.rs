//! `vaultquake kube check` with access to a running cluster.

use crate::connect::{open, runtime};
use vaultquake_check_driver::check_deployment;
use vaultquake_driver::error::CommandError;
use vaultquake_driver::exit::Exit;
use vaultquake_driver::options::KubeCheckOptions;
use vaultquake_kubernetes::live_resources;

pub fn check(options: &KubeCheckOptions) -> Exit {
    check_deployment::check(options, &|| {
        runtime()?.block_on(async {
            let api = open(&options.location).await?;
            live_resources::read_all(&api).await.map_err(CommandError::setup)
        })
    })
}
