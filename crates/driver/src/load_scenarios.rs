//! Reads and checks the scenario files of a command line before anything is started.

use std::path::PathBuf;
use vaultquake_model::{KnownFinding, Scenario};
use vaultquake_scenario::{find_known_findings, find_scenarios, load_known_findings, load_scenario};

#[derive(Clone)]
pub struct LoadedScenario {
    pub path: PathBuf,
    pub scenario: Scenario,
    pub known_findings: Vec<KnownFinding>,
}

/// # Errors
/// All errors in all files, formatted for the terminal.
pub fn load_scenarios(paths: &[PathBuf], tag: Option<&str>) -> Result<Vec<LoadedScenario>, String> {
    let files = find_scenarios(paths).map_err(|errors| errors.to_string())?;
    let mut planned = Vec::new();
    let mut errors = Vec::new();
    for path in files {
        let read = load_scenario(&path).map_err(|error| error.to_string()).and_then(|scenario| {
            let findings = find_known_findings(&path).map(|path| load_known_findings(&path)).transpose();
            findings
                .map_err(|error| error.to_string())
                .map(|findings| (scenario, findings.unwrap_or_default()))
        });
        match read {
            Ok((scenario, known_findings)) => planned.push(LoadedScenario { path, scenario, known_findings }),
            Err(error) => errors.push(error),
        }
    }
    if !errors.is_empty() {
        errors.dedup();
        return Err(errors.join("\n"));
    }
    planned.retain(|planned| tag.is_none_or(|tag| planned.scenario.tags.iter().any(|own| own == tag)));
    Ok(planned)
}
