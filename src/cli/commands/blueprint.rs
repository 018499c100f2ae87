//! `vaultquake blueprint`: writes a blueprint file that is like an existing cluster. It only reads from the cluster, or from
//! a copy of it.

use crate::cli::args::{BlueprintCommand, FromClusterArgs};
use std::fs::OpenOptions;
use std::io::{ErrorKind, Write};
use std::path::Path;
use vaultquake_driver::attach::client;
use vaultquake_driver::error::{CommandError, usage};
use vaultquake_driver::exit::Exit;
use vaultquake_driver::frontend::{errln, outln};
use vaultquake_driver::rehearse::blueprint_of_snapshot;
use vaultquake_driver::runtime::runtime;
use vaultquake_inventory::collect::{Options, take};
use vaultquake_model::input::shown;
use vaultquake_scenario::{blueprint_from_text, write_blueprint};

pub fn blueprint(command: BlueprintCommand) -> Exit {
    let out = &match &command {
        BlueprintCommand::FromCluster(args) => args.out.clone(),
        BlueprintCommand::FromSnapshot(args) => args.out.clone(),
    };
    // Checked before anything is asked or restored.
    let free = if out.symlink_metadata().is_ok() { Err(taken(out)) } else { Ok(()) };
    let text = free.and_then(|()| match command {
        BlueprintCommand::FromCluster(args) => from_cluster(args).map(Ok),
        BlueprintCommand::FromSnapshot(args) => blueprint_of_snapshot(&args.copy.into(), args.allow_unpinned),
    });
    let written = text.and_then(|text| match text {
        Ok(text) => write(out, &text).map(|()| Exit::Pass),
        Err(exit) => Ok(exit),
    });
    match written {
        Ok(Exit::Pass) => {
            outln!("{}", out.display());
            let here = if out.is_absolute() { "" } else { "./" };
            errln!(
                "Read the comments in the file, then name it in a scenario: blueprint: {here}{}",
                out.display()
            );
            Exit::Pass
        }
        Ok(exit) => exit,
        Err(error) => error.report(),
    }
}

fn from_cluster(args: FromClusterArgs) -> Result<String, CommandError> {
    let runtime = runtime().map_err(CommandError::setup)?;
    let client = client(&args.connection.into(), &mut |text| errln!("{text}"))?;
    // Secrets have no place in a blueprint, so none is read.
    let options = Options { secrets_max: 0, ..Options::default() };
    let inventory = runtime.block_on(take(&client, &options)).map_err(CommandError::setup)?;
    Ok(write_blueprint(&inventory))
}

/// Writes the file, unless a scenario could not use it.
pub fn write(out: &Path, text: &str) -> Result<(), CommandError> {
    blueprint_from_text(out, text).map_err(|errors| {
        CommandError::setup(format!(
            "nothing is written, because `run` would refuse the blueprint:\n{errors}"
        ))
    })?;
    let written = OpenOptions::new().write(true).create_new(true).open(out);
    written.and_then(|mut file| file.write_all(text.as_bytes())).map_err(|error| match error.kind() {
        ErrorKind::AlreadyExists => taken(out),
        _ => CommandError::setup(format!("cannot write {}: {error}", shown(out))),
    })
}

fn taken(out: &Path) -> CommandError {
    usage(format!("{} already exists and is not overwritten; choose another file with --out", shown(out)))
}
