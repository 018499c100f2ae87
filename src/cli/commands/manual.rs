//! `vaultquake manual`.

use crate::cli::args;
use std::path::Path;
use vaultquake_core::error::CommandError;
use vaultquake_core::exit::Exit;
use vaultquake_core::frontend::outln;

/// Writes one page for the program, and one for each command that is not hidden.
pub fn manual(folder: &Path) -> Result<Exit, CommandError> {
    let shown = folder.display();
    std::fs::create_dir_all(folder)
        .and_then(|()| clap_mangen::generate_to(args::definition(), folder))
        .map_err(|error| CommandError::setup(format!("cannot write manual pages into {shown}: {error}")))?;
    outln!("manual pages: {shown}");
    Ok(Exit::Pass)
}
