//! `vaultquake blueprint`: writes a blueprint file that is like an existing cluster. It only reads from the
//! cluster, or from a copy of it.

use crate::cli::args::{BlueprintCommand, FromClusterArgs};
use std::fs::OpenOptions;
use std::io::{ErrorKind, Write};
use std::path::Path;
use vaultquake_core::attach::client;
use vaultquake_core::error::{CommandError, usage};
use vaultquake_core::exit::Exit;
use vaultquake_core::frontend::{errln, outln};
use vaultquake_core::runtime::runtime;
use vaultquake_core::shell::shell_quote;
use vaultquake_input::shown;
use vaultquake_rehearse::command::blueprint_of_snapshot;
use vaultquake_rehearse::inventory::collect::{Options, take};
use vaultquake_scenario::{blueprint_from_text, write_blueprint};

const SHOWN_LINES: usize = 60;

pub fn blueprint(command: BlueprintCommand) -> Exit {
    let out = &match &command {
        BlueprintCommand::FromCluster(args) => args.out.clone(),
        BlueprintCommand::FromSnapshot(args) => args.out.clone(),
    };
    // Checked before anything is asked or restored.
    let free = if out.symlink_metadata().is_ok() { Err(taken(out)) } else { Ok(()) };
    let text = free.and_then(|()| match command {
        BlueprintCommand::FromCluster(args) => from_cluster(args).map(Ok),
        BlueprintCommand::FromSnapshot(args) => {
            blueprint_of_snapshot(&args.copy, &args.from, args.allow_unpinned)
        }
    });
    let written = text.and_then(|text| match text {
        Ok(text) => write(out, &text).map(|()| print_next_steps(out, &text)).map(|()| Exit::Pass),
        Err(exit) => Ok(exit),
    });
    written.unwrap_or_else(CommandError::report)
}

fn print_next_steps(out: &Path, text: &str) {
    let left_out: Vec<_> = text.lines().map_while(|line| line.strip_prefix('#')).skip(2).collect();
    left_out.iter().take(SHOWN_LINES).for_each(|line| errln!("{}", line.strip_prefix(' ').unwrap_or(line)));
    if left_out.len() > SHOWN_LINES {
        errln!("… and {} more lines, at the top of the file", left_out.len() - SHOWN_LINES);
    }
    outln!("{}", out.display());
    // A name that begins with a hyphen would be an option.
    let out = if out.to_string_lossy().starts_with('-') { Path::new(".").join(out) } else { out.to_owned() };
    let folder = format!("{}-tests", out.with_extension("").display());
    let [file, scenario, folder] = [out.display().to_string(), format!("{folder}/leader-kill.yaml"), folder]
        .map(|path| shell_quote(&path));
    errln!(
        "To kill the leader of such a cluster (`run --server` chooses its version):\n  vaultquake scenarios \
         copy failover/leader-kill {folder} --blueprint {file}\n  vaultquake run {scenario}"
    );
}

fn from_cluster(args: FromClusterArgs) -> Result<String, CommandError> {
    let runtime = runtime().map_err(CommandError::setup)?;
    let client = client(&args.connection, &mut |text| errln!("{text}"))?;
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
