//! Runs a command of the operator against one server of the sandbox.

use crate::sandbox::OPERATORS_FOLDER;
use std::ffi::OsString;
use std::io::{self, Read, Seek, SeekFrom};
use std::os::unix::fs::symlink;
use std::os::unix::process::ExitStatusExt;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;
use vaultquake_cluster::backend::Credentials;
use vaultquake_cluster::machine::{ChildProcess, poll_until};
use vaultquake_cluster::server::NO_CALLS_OUT;

const WITHIN: Duration = Duration::from_secs(10 * 60);
const SHOWN_LINES: usize = 10;
const SHOWN_BYTES: i64 = 4096;

/// What a command gets. Has no `Debug`, because of the token.
pub struct Script<'s> {
    pub url: &'s str,
    pub ca_file: &'s Path,
    pub access: &'s Credentials,
    /// The server's program, which is its client too.
    pub program: &'s Path,
    /// `before` or `after`.
    pub side: &'static str,
}

pub struct Ended {
    /// `None` if it did not end in time.
    pub code: Option<i32>,
    /// The end of its standard error. Its output is dropped, because it may be a secret that was read.
    pub last_lines: Vec<String>,
}

impl Script<'_> {
    pub async fn run(&self, command: &str) -> io::Result<Ended> {
        let home = tempfile::tempdir()?;
        let mut errors = tempfile::tempfile()?;
        for name in ["vault", "bao"] {
            symlink(self.program, home.path().join(name))?;
        }
        let mut shell = self.shell(home.path());
        shell.args(["-c", command]).stdout(Stdio::null()).stderr(errors.try_clone()?);
        let mut child = ChildProcess::spawn_with_descendants(shell, Stdio::null())?;
        poll_until(WITHIN, || child.ended().is_some()).await;
        let code =
            child.ended().and_then(|status| status.code().or(status.signal().map(|signal| 128 + signal)));
        errors.seek(SeekFrom::End(-SHOWN_BYTES)).or_else(|_| errors.seek(SeekFrom::Start(0)))?;
        let mut bytes = Vec::new();
        errors.read_to_end(&mut bytes)?;
        let text = String::from_utf8_lossy(&bytes).replace(&self.access.root_token, "…");
        let lines: Vec<&str> = text.lines().filter(|line| !line.trim().is_empty()).collect();
        let last_lines =
            lines[lines.len().saturating_sub(SHOWN_LINES)..].iter().map(|line| (*line).to_owned()).collect();
        Ok(Ended { code, last_lines })
    }

    fn shell(&self, home: &Path) -> Command {
        let mut shell = Command::new("/bin/sh");
        // They would name production, or a proxy that the sandbox cannot reach.
        for (name, _) in std::env::vars_os() {
            let upper = name.to_string_lossy().to_uppercase();
            if upper.starts_with("VAULT_") || upper.starts_with("BAO_") || upper.ends_with("_PROXY") {
                shell.env_remove(name);
            }
        }
        for product in ["VAULT", "BAO"] {
            shell.env(format!("{product}_ADDR"), self.url).env(format!("{product}_CACERT"), self.ca_file);
            shell.env(format!("{product}_TOKEN"), &self.access.root_token);
        }
        shell
            .envs(["CURL_CA_BUNDLE", "REQUESTS_CA_BUNDLE", "SSL_CERT_FILE"].map(|name| (name, self.ca_file)));
        let mut path = OsString::from(home);
        path.push(":");
        path.push(std::env::var_os("PATH").unwrap_or_else(|| "/usr/bin:/bin".into()));
        shell.env("PATH", path).env("HOME", home).env("VAULTQUAKE_SIDE", self.side);
        shell.envs(NO_CALLS_OUT).current_dir(OPERATORS_FOLDER);
        shell
    }
}
