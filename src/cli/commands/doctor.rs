//! `vaultquake doctor`.

use std::path::Path;
use vaultquake_cluster::server::ProvisionOptions;
use vaultquake_driver::doctor::{examine, exit_code, render};
use vaultquake_driver::error::CommandError;
use vaultquake_driver::exit::Exit;
use vaultquake_driver::frontend::outln;

pub fn doctor() -> Result<Exit, CommandError> {
    let diagnoses =
        examine(&ProvisionOptions::from_env().map_err(CommandError::setup)?, Path::new("reports"));
    outln!("{}", render(&diagnoses));
    Ok(if exit_code(&diagnoses) == 0 { Exit::Pass } else { Exit::Trouble })
}
