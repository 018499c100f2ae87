//! Runs `docker`, `helm` and `kubectl` to their end.

use std::io::{self, Write};
use std::process::{Command, Stdio};
use vaultquake_cluster::machine::children::die_with_parent;
use vaultquake_model::bail;
use vaultquake_model::error::{Context, Result};

/// Its standard output. The error has the last line of its standard error.
pub fn output(command: &mut Command) -> Result<String> {
    output_with(command, |_| Ok(()))
}

/// The same for a program that gets what `write` writes.
pub fn output_with(
    command: &mut Command,
    write: impl FnOnce(&mut dyn Write) -> Result<()>,
) -> Result<String> {
    let name = command.get_program().display().to_string();
    die_with_parent(command);
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().context(&format!("cannot start `{name}`"))?;
    let written = write(&mut io::BufWriter::new(child.stdin.take().expect("it is piped")));
    let ended = child.wait_with_output()?;
    let is_cut_off = |error: &io::Error| error.kind() == io::ErrorKind::BrokenPipe;
    match written {
        Err(error) if !error.find().is_some_and(is_cut_off) => return Err(error),
        _ if ended.status.success() => return Ok(String::from_utf8_lossy(&ended.stdout).into_owned()),
        _ => {}
    }
    let errors = String::from_utf8_lossy(&ended.stderr);
    bail!("{}", errors.lines().map(str::trim).rfind(|line| !line.is_empty()).unwrap_or("it gave no reason"))
}
