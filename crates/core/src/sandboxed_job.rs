//! Runs one job as the first process of new namespaces. This program is started twice more for it: once to
//! leave the machine's namespaces, and once inside. The job and its result travel as JSON, through standard
//! input and output.

use crate::exit::Exit;
use crate::frontend::outln;
use crate::shell::verbosity_flag;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::json;
use std::io::{self, Write};
use std::process::{Command, Stdio};
use vaultquake_cluster::machine::children::die_with_parent;
use vaultquake_cluster::machine::{describe, own_program};
use vaultquake_cluster::sandbox::{enter, keep_no_dumps};
use vaultquake_model::error::Result;

fn own_command(arguments: &[&str]) -> Result<Command> {
    let mut command = Command::new(own_program()?);
    command.args(arguments).args(verbosity_flag());
    Ok(command)
}

/// `words` are the arguments with which this program calls [`serve`].
pub fn run<T: DeserializeOwned>(words: &[&str], job: &impl Serialize) -> Result<T> {
    let mut command = own_command(words)?;
    command.stdin(Stdio::piped()).stdout(Stdio::piped());
    die_with_parent(&mut command);
    let job = serde_json::to_vec(job)?;
    let mut child = command.spawn()?;
    // If the sandbox has already ended, its output says why.
    if let Some(mut pipe) = child.stdin.take() {
        let _ = pipe.write_all(&job);
    }
    let output = child.wait_with_output()?;
    let result: Result<T, String> = serde_json::from_slice(&output.stdout)
        .map_err(|_| format!("the sandbox failed: {}", describe(output.status)))?;
    Ok(result?)
}

/// `inside` is the flag `--inside`, which the second start gets.
pub fn serve<J: DeserializeOwned, T: Serialize>(
    words: &[&str],
    inside: bool,
    work: fn(J) -> Result<T>,
) -> Exit {
    let result = if inside { Some(read_job().and_then(work)) } else { start_inside(words).err().map(Err) };
    if let Some(result) = result {
        outln!("{}", json!(result.map_err(String::from)));
    }
    Exit::Pass
}

fn start_inside(words: &[&str]) -> Result<()> {
    let mut command = own_command(words)?;
    command.arg("--inside");
    let status = enter(command)?;
    if status.success() {
        Ok(())
    } else {
        Err(format!("the sandbox broke down: {}", describe(status)).into())
    }
}

fn read_job<J: DeserializeOwned>() -> Result<J> {
    keep_no_dumps();
    // Any process but the first of the new namespaces would change the mounts of the machine.
    let job = if std::process::id() == 1 { serde_json::from_reader(io::stdin().lock()).ok() } else { None };
    Ok(job.ok_or("this command is started by Vaultquake, not by people")?)
}
