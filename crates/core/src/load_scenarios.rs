//! Reads and checks the scenario files of a command line before anything is started.

use crate::cluster_description::{self, ClusterDescription};
use crate::error::{CommandError, usage};
use crate::options::RunOptions;
use std::path::PathBuf;
use std::sync::Arc;
use vaultquake_judge::verdict::{latencies_before_actions, thin_load};
use vaultquake_model::error::Result;
use vaultquake_model::{KnownFinding, Scenario};
use vaultquake_run::runner::{RunError, check_scenario};
use vaultquake_scenario::shrink::ScenarioSource;
use vaultquake_scenario::{
    RuleSet, find_known_findings, find_scenarios, load_known_findings, load_rules, load_scenario_given,
    stretch, with_faults_drawn,
};

#[derive(Clone)]
pub struct LoadedScenario {
    pub path: PathBuf,
    pub source: Option<ScenarioSource>,
    pub scenario: Scenario,
    pub known_findings: Vec<KnownFinding>,
    /// The rules of `--rules`, with which it was read.
    pub rules: Option<RuleSet>,
    /// What `--for` has changed.
    pub stretched: Vec<String>,
    /// The cluster that it runs on.
    pub twin: Arc<dyn ClusterDescription>,
}

impl LoadedScenario {
    /// For a scenario that a program has made.
    pub fn without_file(scenario: Scenario) -> Self {
        Self {
            path: format!("{}.yaml", scenario.name).into(),
            source: None,
            scenario,
            known_findings: Vec::new(),
            rules: None,
            stretched: Vec::new(),
            twin: cluster_description::of_blueprints(),
        }
    }

    /// The schedule of a run brings the entries that the run accepted. Those of `--accept` replace all of
    /// them.
    pub fn accept(&mut self, accepted: &[KnownFinding]) {
        self.known_findings.retain(|known| known.accepted_for.is_none());
        self.known_findings.extend_from_slice(accepted);
    }

    /// Why every run with this seed would be refused, formatted for the terminal.
    pub fn refusal(&self, seed: u64) -> Option<String> {
        let reason = match check_scenario(&with_faults_drawn(&self.scenario, seed)).err()? {
            RunError::Unsupported { what, .. } => what,
            error => error.to_string(),
        };
        Some(format!("error: {}: {reason}", self.path.display()))
    }

    /// Why a run with this seed may get no verdict, or judge less than it seems to, formatted for the
    /// terminal.
    pub fn warnings(&self, seed: u64) -> Vec<String> {
        let mut warnings = thin_load(&with_faults_drawn(&self.scenario, seed));
        warnings.extend(latencies_before_actions(&self.scenario));
        warnings.iter().map(|reason| format!("warning: {}: {reason}", self.path.display())).collect()
    }

    /// # Errors
    /// What the scenario needs and the twin does not have, such as TLS or unseal keys.
    pub fn use_twin(&mut self, twin: Arc<dyn ClusterDescription>) -> Result<()> {
        if let Some(scenario) = twin.load(&self.path, self.rules.as_ref())? {
            self.scenario = scenario;
        }
        self.twin = twin;
        Ok(())
    }
}

/// Applies `--for`.
pub fn stretch_all(options: &RunOptions, planned: &mut [LoadedScenario]) -> Result<(), CommandError> {
    let Some(length) = options.length else { return Ok(()) };
    for LoadedScenario { scenario, stretched, .. } in planned {
        *stretched =
            stretch(scenario, length).map_err(|error| usage(format!("{}: {error}", scenario.name)))?;
    }
    Ok(())
}

/// # Errors
/// All errors in all files, formatted for the terminal.
pub fn load_scenarios(paths: &[PathBuf], tag: Option<&str>) -> Result<Vec<LoadedScenario>> {
    load_scenarios_with(paths, tag, &[])
}

/// The same with the files of `--rules`.
pub fn load_scenarios_with(
    paths: &[PathBuf],
    tag: Option<&str>,
    rules: &[PathBuf],
) -> Result<Vec<LoadedScenario>> {
    let rules = if !rules.is_empty() { Some(load_rules(rules)?) } else { None };
    let files = find_scenarios(paths)?;
    let mut planned = Vec::new();
    let mut errors = Vec::new();
    for path in files {
        let read = load_scenario_given(&path, None, rules.as_ref()).and_then(|scenario| {
            let findings = find_known_findings(&path).map(|path| load_known_findings(&path)).transpose();
            findings.map(|findings| (scenario, findings.unwrap_or_default()))
        });
        match read {
            Ok((scenario, known_findings)) => planned.push(LoadedScenario {
                source: ScenarioSource::read(&path),
                path,
                scenario,
                known_findings,
                rules: rules.clone(),
                stretched: Vec::new(),
                twin: cluster_description::of_blueprints(),
            }),
            Err(error) => errors.push(error.to_string()),
        }
    }
    if !errors.is_empty() {
        errors.dedup();
        return Err(errors.join("\n").into());
    }
    planned.retain(|planned| {
        tag.is_none_or(|tag| planned.scenario.tags.iter().any(|candidate| candidate == tag))
    });
    Ok(planned)
}
