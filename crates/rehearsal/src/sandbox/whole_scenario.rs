//! Brings a whole scenario into the sandbox, with the fields that `run.json` leaves out and the files that it names.
//!
//! A field with `#[serde(skip)]` goes into [`Unstored`], and a file that is read during the run into [`move_files`]. The
//! job goes through a pipe, so these fields may hold secrets.

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::path::{Path, PathBuf};
use vaultquake_model::error::{Context, Result};
use vaultquake_model::{BalancerKind, Program, Scenario};

/// Where the sandbox shows the folder in which the operator started the rehearsal.
pub const OPERATORS_FOLDER: &str = "/operator";

/// The fields of a scenario that serde skips.
#[derive(Default, Serialize, Deserialize)]
struct Unstored {
    blueprint_file: Option<PathBuf>,
    /// `found` and `server` of each program.
    programs: Vec<(Option<PathBuf>, Option<PathBuf>)>,
    /// The text of each configuration of a balancer or a client.
    client_configs: Vec<String>,
    scrape_jobs: String,
}

impl Unstored {
    /// Takes the fields out of a scenario, or puts them back.
    fn swap_with(&mut self, scenario: &mut Scenario) {
        use std::mem::swap;
        swap(&mut self.blueprint_file, &mut scenario.blueprint_file);
        self.programs.resize(scenario.programs_mut().count(), (None, None));
        for ((found, server), program) in self.programs.iter_mut().zip(scenario.programs_mut()) {
            swap(found, &mut program.found);
            swap(server, &mut program.server);
        }
        if let Some(file) = &mut scenario.deployment.rules.scrape {
            swap(&mut self.scrape_jobs, &mut file.text);
        }
        let path = &mut scenario.deployment.client_path;
        let of_balancers = path.balancers.iter_mut().filter_map(|balancer| match &mut balancer.kind {
            BalancerKind::HaproxyConfig { config, .. } | BalancerKind::NginxConfig { config, .. } => {
                Some(config)
            }
            _ => None,
        });
        let configs: Vec<_> =
            of_balancers.chain(path.clients.iter_mut().flat_map(|client| client.files_mut())).collect();
        self.client_configs.resize(configs.len(), String::new());
        for (text, config) in self.client_configs.iter_mut().zip(configs) {
            swap(text, &mut config.text);
        }
    }
}

pub fn serialize<S: Serializer>(scenario: &Scenario, to: S) -> Result<S::Ok, S::Error> {
    let (mut scenario, mut unstored) = (scenario.clone(), Unstored::default());
    unstored.swap_with(&mut scenario);
    (scenario, unstored).serialize(to)
}

pub fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<Scenario, D::Error> {
    let (mut scenario, mut unstored) = <(Scenario, Unstored)>::deserialize(from)?;
    unstored.swap_with(&mut scenario);
    Ok(scenario)
}

/// A run without a part of the user's deployment could pass although the deployment fails.
pub fn check_arrives(scenario: &Scenario) -> Result<(), &'static str> {
    match serialize(scenario, serde_json::value::Serializer).and_then(deserialize) {
        Ok(arrived) if arrived.deployment == scenario.deployment => Ok(()),
        _ => Err("this is a bug in Vaultquake: a part of the scenario would not reach the sandbox"),
    }
}

/// Gives the files of the scenario their paths in the sandbox. Returns each path outside with the one inside.
///
/// The user's files get new paths, where nothing that the copy is configured with finds them: an audit file, or the socket
/// of a database.
pub fn move_files(scenario: &mut Scenario) -> Result<Vec<(PathBuf, PathBuf)>> {
    let mut files = Vec::new();
    if let Some(file) = &mut scenario.blueprint_file {
        let inside = PathBuf::from("/blueprint.yaml");
        files.push((absolute(&std::mem::replace(file, inside.clone()))?, inside));
    }
    for program in scenario.programs_mut() {
        files.extend(move_program(program)?);
    }
    for log in scenario.deployment.traffic.iter_mut().flat_map(|traffic| &mut traffic.files) {
        let inside = audit_log_inside(log);
        files.push((std::mem::replace(log, inside.clone()), inside));
    }
    files.sort();
    files.dedup();
    Ok(files)
}

fn move_program(program: &mut Program) -> Result<Vec<(PathBuf, PathBuf)>> {
    let folder = std::mem::replace(&mut program.folder, OPERATORS_FOLDER.to_owned());
    let folder = absolute(&Path::new(".").join(folder))?;
    let mut files = vec![(folder.clone(), OPERATORS_FOLDER.into())];
    let Some(found) = &mut program.found else { return Ok(files) };
    *found = absolute(found)?;
    let is_of_the_folder = program.command[0].contains('/') && Path::new(&program.command[0]).is_relative();
    match found.strip_prefix(&folder) {
        Ok(below) if is_of_the_folder && !below.starts_with("..") => {
            *found = Path::new(OPERATORS_FOLDER).join(below)
        }
        // The sandbox has the programs of the machine.
        _ if found.starts_with("/usr") || found.starts_with("/bin") => {}
        _ => {
            let environment = found.ancestors().nth(2).filter(|root| root.join("pyvenv.cfg").is_file());
            let shown = environment.unwrap_or(found).to_owned();
            files.push((shown.clone(), shown));
        }
    }
    Ok(files)
}

fn absolute(path: &Path) -> Result<PathBuf> {
    std::path::absolute(path).explain(|error| format!("{}: {error}", path.display()))
}

/// Where the sandbox shows an audit log. At its own path, the audit devices of the copy would write to it.
pub(super) fn audit_log_inside(log: &Path) -> PathBuf {
    Path::new("/audit-logs").join(log.strip_prefix("/").unwrap_or(log))
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_scenario::{find_named, load_scenario};

    fn with_program(word: &str, found: &str) -> Scenario {
        let mut scenario = load_scenario(&find_named(&["hvac-leader-kill".into()]).unwrap()[0]).unwrap();
        scenario.blueprint_file = Some("/tests/mine.yaml".into());
        for program in scenario.programs_mut() {
            (program.command[0], program.folder) = (word.into(), "/tests".into());
            (program.found, program.server) = (Some(found.into()), Some("/opt/bao".into()));
        }
        scenario
    }

    #[test]
    fn what_run_json_leaves_out_arrives() {
        let scenario = with_program("client", "/opt/client");
        let sent = serialize(&scenario, serde_json::value::Serializer).unwrap();
        assert_eq!(deserialize(sent).unwrap(), scenario);
        assert!(!serde_json::to_string(&scenario).unwrap().contains("/opt/client"));
    }

    #[test]
    fn the_configuration_of_a_client_arrives() {
        let mut scenario = with_program("client", "/opt/client");
        let mut client = vaultquake_model::testing::running_client("app");
        client.config =
            Some(vaultquake_model::ConfigFile { path: "agent.hcl".into(), text: "cache {}".into() });
        scenario.deployment.client_path.clients.push(client);
        assert_eq!(check_arrives(&scenario), Ok(()));
    }

    #[test]
    fn the_folder_of_programs_is_never_shown_at_its_own_path() {
        let moved = |word, found| {
            let mut scenario = with_program(word, found);
            let inside = move_files(&mut scenario)
                .unwrap()
                .into_iter()
                .map(|(_, inside)| inside.display().to_string());
            let found = scenario.programs_mut().next().unwrap().found.clone().unwrap();
            format!("{}: {}", found.display(), inside.collect::<Vec<_>>().join(" "))
        };
        assert_eq!(moved("./a.sh", "/tests/./a.sh"), "/operator/a.sh: /operator /blueprint.yaml");
        assert_eq!(moved("sh", "/usr/bin/sh"), "/usr/bin/sh: /operator /blueprint.yaml");
        assert_eq!(moved("client", "/opt/client"), "/opt/client: /opt/client /operator /blueprint.yaml");
    }
}
