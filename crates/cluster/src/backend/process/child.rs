//! How a server is started as a child process.

use crate::backend::licence::{Licence, licence};
use crate::machine::ChildProcess;
use crate::sandbox::without_network;
use crate::server::NO_CALLS_OUT;
use rustix::process::Signal;
use std::fs::OpenOptions;
use std::io;
use std::path::Path;
use std::process::Command;

/// Starts `binary server -config=…` in the configuration's folder, its output appended to `log`.
pub fn spawn_server(binary: &Path, config: &Path, log: &Path) -> io::Result<ChildProcess> {
    ChildProcess::spawn(as_server(Command::new(binary), config, log)?, Signal::KILL)
}

/// Starts a server in a network namespace of its own. It reaches nothing, and nothing reaches it.
pub fn spawn_server_without_network(binary: &Path, config: &Path, log: &Path) -> io::Result<ChildProcess> {
    let mut command = as_server(Command::new(binary), config, log)?;
    without_network(&mut command);
    ChildProcess::spawn(command, Signal::KILL)
}

/// Starts a server that sees the folder `run` as its /run, and the socket `syslog` in that folder as the
/// machine's syslog. Needs root. No other process sees these mounts.
pub fn spawn_server_with_run(
    binary: &Path,
    config: &Path,
    log: &Path,
    run: &Path,
) -> io::Result<ChildProcess> {
    const MOUNT_AND_START: &str = r#"if [ -S /dev/log ]; then mount --bind "$0/syslog" /dev/log; fi
        mount --bind "$0" /run && exec "$@""#;
    let mut command = Command::new("/usr/bin/unshare");
    command.args(["--mount", "--", "sh", "-c", MOUNT_AND_START]).arg(run).arg(binary);
    ChildProcess::spawn(as_server(command, config, log)?, Signal::KILL)
}

pub(super) fn as_server(mut command: Command, config: &Path, log: &Path) -> io::Result<Command> {
    let out = OpenOptions::new().create(true).append(true).open(log)?;
    let folder = config.parent().unwrap_or(Path::new("/"));
    command
        .arg("server")
        .arg(format!("-config={}", config.display()))
        .stdout(out.try_clone()?)
        .stderr(out)
        // Names from the user's environment would appear in the server's log, and proxy settings would
        // disturb the server.
        .env_clear()
        .env("HOME", folder)
        .current_dir(folder)
        .env("TZ", "UTC")
        .envs(NO_CALLS_OUT);
    match licence() {
        Some(Licence::Text(text)) => {
            command.env(Licence::TEXT, text);
        }
        Some(Licence::File(path)) => {
            command.env(Licence::FILE, path);
        }
        None => {}
    }
    Ok(command)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_server_does_not_report_the_use_of_its_licence() {
        let folder = tempfile::tempdir().unwrap();
        let config = folder.path().join("server.hcl");
        let log = folder.path().join("log");
        let mut shell = Command::new("/bin/sh");
        shell.args(["-c", "echo $OPTOUT_LICENSE_REPORTING"]);
        as_server(shell, &config, &log).unwrap().status().unwrap();
        assert_eq!(std::fs::read_to_string(log).unwrap(), "true\n");
    }
}
