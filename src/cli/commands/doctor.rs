//! `vaultquake doctor`.

use std::path::Path;
use vaultquake_cluster::server::ProvisionOptions;
use vaultquake_core::error::CommandError;
use vaultquake_core::exit::Exit;
use vaultquake_core::frontend::{outln, print_json};
use vaultquake_machine::doctor::{Diagnosis, State, examine, exit_code, render};

pub fn doctor() -> Result<Exit, CommandError> {
    let diagnoses =
        examine(&ProvisionOptions::from_env().map_err(CommandError::setup)?, Path::new("reports"));
    outln!("{}", render(&diagnoses));
    let as_json = |it: &Diagnosis| serde_json::json!({ "name": it.name, "works": it.state == State::Works, "detail": it.detail, "fix": it.way_out });
    print_json(&diagnoses.iter().map(as_json).collect::<Vec<_>>());
    Ok(if exit_code(&diagnoses) == 0 { Exit::Pass } else { Exit::Trouble })
}
