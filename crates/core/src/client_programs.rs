//! Finds the third-party programs that scenarios need beside the server, most of them clients, and checks
//! that they work.

use crate::extract_builtin::unpack;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;
use vaultquake_cluster::machine::{describe, find_program, run_program};
use vaultquake_cluster::server::{ProvisionOptions, cache_folder};
use vaultquake_cluster::services::{KmsError, find_kms, find_prometheus};
use vaultquake_model::error::{Context, Result};
use vaultquake_model::{Program, Requirement, Scenario, SealKind, bail};

const CHECKED_WITHIN: Duration = Duration::from_secs(20);
const OUTPUT_BYTES: usize = 400;

/// Where programs are searched for by name.
pub struct SearchPath {
    /// Searched before PATH: the folder for clients in the cache, and the examples that were built beside
    /// this program.
    first: Vec<PathBuf>,
    search_path: OsString,
}

impl SearchPath {
    pub fn of_this_machine() -> Self {
        let built = std::env::current_exe().ok().and_then(|exe| Some(exe.parent()?.join("examples")));
        let first = [clients_folder(), built].into_iter().flatten().collect();
        Self { first, search_path: std::env::var_os("PATH").unwrap_or_default() }
    }

    pub fn find(&self, name: &str) -> Option<PathBuf> {
        // Debian installs HAProxy and nginx there, and leaves it out of a user's PATH.
        let of_daemons = || find_program(name, &[], "/usr/sbin".as_ref());
        find_program(name, &self.first, &self.search_path).or_else(of_daemons)
    }
}

/// The folder in which users install clients, as `doctor` says: `bin` of a Python environment.
pub fn clients_folder() -> Option<PathBuf> {
    cache_folder().ok().map(|cache| cache.join("clients/bin"))
}

/// Finds the programs that the scenario needs. The error says what is missing and how to install it.
pub fn find_programs(scenario: &mut Scenario, server: Option<&Path>, search_path: &SearchPath) -> Result<()> {
    unpack(scenario)?;
    if scenario.alerts.is_some() {
        find_prometheus(&search_path.search_path)?;
    }
    if scenario.blueprint.seal.kind == SealKind::AwsKms {
        let options = ProvisionOptions::from_env()?;
        find_kms(&options).ok_or_else(|| KmsError::Missing.to_string())?;
    }
    for program in scenario.programs_mut() {
        let way = program.requires.as_ref().map_or("install it", |requires| requires.get.as_str()).to_owned();
        let uses_server = program.command.iter().any(|word| word.contains("{server}"));
        if uses_server && server.is_none() {
            bail!("the server's own program is not on this machine: use --server product@version");
        }
        program.server = server.map(Path::to_path_buf);
        program.found = Some(look_for(program, &program.command[0], server, search_path, &way)?);
        if let Some(Requirement { command, get }) = program.requires.clone() {
            let found = look_for(program, &command[0], server, search_path, &get)?;
            check_requirement(&found, &command[1..], Path::new(&program.folder))
                .explain(|error| format!("`{}`: {error}; to get it: {get}", command.join(" ")))?;
        }
    }
    Ok(())
}

fn look_for(
    program: &Program,
    word: &str,
    server: Option<&Path>,
    search_path: &SearchPath,
    way: &str,
) -> Result<PathBuf> {
    if word == "{server}" {
        return Ok(server.ok_or("the server's own program is not on this machine")?.to_owned());
    }
    if word.contains('/') {
        // The file was found when the scenario was checked. The program may run in another folder, so the
        // path must be absolute.
        let path = std::path::absolute(Path::new(&program.folder).join(word));
        return path.explain(|error| format!("`{word}`: {error}"));
    }
    search_path.find(word).ok_or_else(|| format!("there is no program `{word}`; to get it: {way}").into())
}

/// Runs the command with which a scenario checks its requirement.
pub fn check_requirement(program: &Path, arguments: &[String], folder: &Path) -> Result<()> {
    let mut command = Command::new(program);
    command.args(arguments).env_clear().env("PATH", std::env::var_os("PATH").unwrap_or_default());
    if !folder.as_os_str().is_empty() {
        command.current_dir(folder);
    }
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let ended = runtime.block_on(run_program(command, Vec::new(), CHECKED_WITHIN, OUTPUT_BYTES))?;
    let output = String::from_utf8_lossy(&ended.output);
    let last = output.trim().lines().last().unwrap_or_default();
    match ended.status {
        Some(status) if status.success() => Ok(()),
        Some(status) => bail!("{} ({last})", describe(status)),
        None => bail!("it did not finish within {} s", CHECKED_WITHIN.as_secs()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_scenario::scenario_from_text;

    fn found(command: &str, requires: &str, server: Option<&Path>) -> Result<Scenario> {
        let text = format!(
            "name: x\nsummary: X.\nblueprint: alphapulse\nload:\n  - workload: program\n    command: \
             {command}\n    route: any\n    rate: 1/s\n    {requires}\nexpect: [availability]\n"
        );
        let mut scenario = scenario_from_text(Path::new("x.yaml"), &text)?;
        let search_path = SearchPath { first: Vec::new(), search_path: "/usr/bin:/bin".into() };
        find_programs(&mut scenario, server, &search_path).map(|()| scenario)
    }

    #[test]
    fn a_program_is_found_by_name_or_is_that_of_the_server() {
        let mut scenario =
            found("[sh, -c, exit 0]", "requires: { command: [sh, -c, exit 0], get: it }", None).unwrap();
        let program = scenario.programs_mut().next().unwrap();
        assert!(program.found.as_deref().is_some_and(|path| path.ends_with("sh")));
        let bao = Path::new("/cache/bao");
        let mut scenario = found("['{server}', kv, get]", "timeout: 5s", Some(bao)).unwrap();
        assert_eq!(scenario.programs_mut().next().unwrap().found.as_deref(), Some(bao));
    }

    #[test]
    fn a_missing_program_is_reported_with_its_installation() {
        let reason = found("[no-such-client]", "requires: { command: [sh], get: ask somebody }", None)
            .unwrap_err()
            .to_string();
        assert!(reason.contains("no-such-client") && reason.contains("ask somebody"), "{reason}");
        let refuses = "requires: { command: [sh, -c, echo no module; exit 1], get: ask somebody }";
        let reason = found("[sh]", refuses, None).unwrap_err().to_string();
        assert!(reason.contains("exit code 1 (no module)") && reason.contains("ask somebody"), "{reason}");
        let reason = found("['{server}']", "timeout: 5s", None).unwrap_err().to_string();
        assert!(reason.contains("not on this machine"), "{reason}");
    }
}
