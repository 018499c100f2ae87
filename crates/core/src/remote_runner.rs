//! `vaultquake remote-runner`: sends a share of the reads for a run on another machine, which has started
//! this command.

use crate::error::CommandError;
use crate::exit::Exit;
use crate::frontend::errln;
use crate::runtime::runtime;
use std::io::{IsTerminal, stdin, stdout};
use std::os::fd::{AsFd, BorrowedFd};
use std::path::Path;
use tokio::fs::File;
use vaultquake_cluster::backend::attach::{nodes_of, services_of};
use vaultquake_load::serve_run;
use vaultquake_model::error::{Error, Result};
use vaultquake_scenario::load_attach_file;

pub fn remote_runner(cluster: &Path) -> Exit {
    on_standard_streams(async |input, output| {
        let file = load_attach_file(cluster)?;
        let nodes = nodes_of(&file)?;
        let services = services_of(&file)?;
        Ok(serve_run(&nodes, &services, Box::pin(input), Box::pin(output)).await?)
    })
}

/// Runs a command that talks with a run on its standard input and output.
pub fn on_standard_streams(talk: impl AsyncFnOnce(File, File) -> Result<()>) -> Exit {
    if stdin().is_terminal() {
        errln!(
            "vaultquake: a run starts this command; list it under `runners` in the attach file of the run"
        );
        return Exit::Usage;
    }
    let file = |stream: BorrowedFd| {
        stream.try_clone_to_owned().map(|descriptor| File::from_std(descriptor.into())).map_err(Error::from)
    };
    let talked = runtime().map_err(Error::from).and_then(|runtime| {
        let talked = runtime.block_on(talk(file(stdin().as_fd())?, file(stdout().as_fd())?));
        // One of its threads may wait for input that never comes.
        runtime.shutdown_background();
        talked
    });
    talked.map_or_else(|reason| CommandError::setup(reason).report(), |()| Exit::Pass)
}
