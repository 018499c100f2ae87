//! `vaultquake server`.

use crate::cli::args::ServerCommand;
use crate::cli::server::{install, list_table, make_images};
use vaultquake_cluster::server::{ProvisionOptions, ServerSpec};
use vaultquake_core::error::{CommandError, usage};
use vaultquake_core::exit::Exit;
use vaultquake_core::frontend::{errln, outln};

pub fn server(command: &ServerCommand) -> Result<Exit, CommandError> {
    let options = ProvisionOptions::from_env().map_err(CommandError::setup)?;
    let text = match command {
        ServerCommand::List => list_table(&options),
        ServerCommand::Install { servers, allow_unpinned }
        | ServerCommand::Image { servers, allow_unpinned } => {
            let specs: Result<Vec<ServerSpec>, _> = servers.iter().map(|text| text.parse()).collect();
            let options = ProvisionOptions { allow_unpinned: *allow_unpinned, ..options };
            let progress = &mut |text: &str| errln!("{text}");
            match command {
                ServerCommand::Image { .. } => make_images(&specs.map_err(usage)?, &options, progress)?,
                _ => install(&specs.map_err(usage)?, &options, progress)?,
            }
        }
    };
    outln!("{}", text.trim_end());
    Ok(Exit::Pass)
}
