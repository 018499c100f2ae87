//! The files of a scenario that are read during its run, and where the sandbox shows them.

use std::path::{Path, PathBuf};
use vaultquake_model::error::{Context, Result};
use vaultquake_model::{Program, Scenario};

/// Where the sandbox shows the folder in which the operator started the rehearsal.
pub const OPERATORS_FOLDER: &str = "/operator";

/// Gives the files of the scenario their paths in the sandbox. Returns each path outside with the one inside.
///
/// The user's files get new paths, where nothing that the copy is configured with finds them: an audit file,
/// or the socket of a database.
pub fn move_files(scenario: &mut Scenario) -> Result<Vec<(PathBuf, PathBuf)>> {
    let mut files = Vec::new();
    if let Some(file) = &mut scenario.blueprint_file {
        let inside = PathBuf::from("/blueprint.yaml");
        files.push((absolute(&std::mem::replace(file, inside.clone()))?, inside));
    }
    // A balancer needs its program, and no folder of the user.
    let balancers = std::mem::take(&mut scenario.deployment.client_path.balancers);
    for program in scenario.programs_mut() {
        files.extend(move_program(program)?);
    }
    let programs = balancers.iter().filter_map(|balancer| balancer.program.found.clone());
    files.extend(programs.filter(|found| !is_of_the_machine(found)).map(|found| (found.clone(), found)));
    scenario.deployment.client_path.balancers = balancers;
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
        _ if is_of_the_machine(found) => {}
        _ => {
            let environment = found.ancestors().nth(2).filter(|root| root.join("pyvenv.cfg").is_file());
            let shown = environment.unwrap_or(found).to_owned();
            files.push((shown.clone(), shown));
        }
    }
    Ok(files)
}

/// The sandbox has these programs anyway.
fn is_of_the_machine(program: &Path) -> bool {
    ["/usr", "/bin", "/sbin"].iter().any(|folder| program.starts_with(folder))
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
            program.command[0] = word.into();
            program.folder = "/tests".into();
            program.found = Some(found.into());
            program.server = Some("/opt/bao".into());
        }
        scenario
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
