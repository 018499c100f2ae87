//! The scenario's own file, from which the schedules of a run are derived. So a new key of scenarios needs no
//! code here, unless the command line can change it.

use super::recorded_schedule::has_schedule;
use crate::source_file::Source;
use crate::{Node, map};
use crate::{Notes, RuleSet, emit, shipped_name};
use serde_json::{Value, json};
use std::path::{Path, PathBuf};
use vaultquake_model::record::{BLUEPRINT, RecordError, RunFolder, SCENARIO_SOURCE};
use vaultquake_model::{ActionKind, FaultKind, Scenario};

/// A scenario file as it was when the command began. It may be edited while runs go on.
#[derive(Clone)]
pub struct ScenarioSource {
    folder: PathBuf,
    text: String,
}

impl ScenarioSource {
    /// For a file that was just loaded as a scenario.
    pub fn read(path: &Path) -> Option<Self> {
        let source = Source::read(path).ok()?;
        let folder = crate::resolve::working_folder(&source, &crate::yaml::parse(&source).ok()?);
        Some(Self { folder, text: source.text })
    }

    /// Keeps the file with a run that will have a schedule. It gets what the command line has changed in
    /// `scenario`, and paths that are valid in the run folder. `rules` are those of `--rules`.
    pub fn keep(
        &self,
        run: &RunFolder,
        scenario: &Scenario,
        rules: Option<&RuleSet>,
    ) -> Result<(), RecordError> {
        let deployment = &scenario.deployment;
        // No file can name a snapshot or an audit log.
        let is_needed = has_schedule(scenario) && !deployment.from_snapshot && deployment.traffic.is_none();
        let Some(mut file) = is_needed.then(|| Node::parse(&self.text)).flatten() else { return Ok(()) };
        // Schedules are shared, so they name a path of this machine only if they need it.
        let names_rules = file.get("alerts").is_some_and(|alerts| alerts.get("rule_files").is_some());
        if names_rules || scenario.runs_programs() || !deployment.client_path.is_empty() {
            file.set("folder", absolute(&self.folder).into());
        }
        if let Some(original) = &scenario.blueprint_file {
            // The run's copy of the blueprint would not find the rules that it names.
            let blueprint = Source::read(original).ok().and_then(|source| Node::parse(&source.text));
            let names_files = blueprint.is_some_and(|it| !it.list("rule_files").is_empty());
            let copy = json!(format!("{}/{BLUEPRINT}", if has_secrets(scenario) { ".." } else { "." }));
            file.set("blueprint", if names_files { absolute(original) } else { copy }.into());
        }
        emit::set_overrides(&mut file, scenario);
        if let Some(rules) = rules {
            let mut alerts = map! {};
            alerts.merge(file.get("alerts").cloned().unwrap_or(map! {}));
            let files = rules.extras.files.iter().map(|path| absolute(path.as_ref()));
            alerts.set("rule_files", Value::from_iter(files).into());
            file.set("alerts", alerts);
        }
        let assertions = file.list("expect").into_iter().filter(|entry| matches!(entry, Node::Map(_)));
        file.set(
            "expect",
            Node::List(scenario.expect.iter().map(|id| json!(id).into()).chain(assertions).collect()),
        );
        // An attached cluster adds a load for its balancer.
        let mut loads = file.list("load");
        loads.extend((loads.len()..scenario.load.len()).filter_map(|index| emit::load(scenario, index).ok()));
        file.set("load", Node::List(loads));
        let folder = if has_secrets(scenario) { &run.make_state()? } else { run };
        folder.write_secret(SCENARIO_SOURCE, file.to_file(&Notes::default()).as_bytes()).map(drop)
    }
}

fn absolute(path: &Path) -> Value {
    let on_disk =
        if shipped_name(path).is_none() { std::path::absolute(Path::new(".").join(path)).ok() } else { None };
    on_disk.as_deref().unwrap_or(path).to_string_lossy().into()
}

/// Whether its file has data that `run.json` leaves out.
pub(super) fn has_secrets(scenario: &Scenario) -> bool {
    let has_body = scenario.requests().any(|(_, request)| {
        let mut request = request.clone();
        request.redact();
        request.is_redacted
    });
    has_body
        || !scenario.deployment.client_path.applications.is_empty()
        || scenario.actions.iter().any(|action| matches!(action.deed, ActionKind::Write { .. }))
}

/// The file at `path` with the name, the seed and the faults of `schedule`.
pub(super) fn derive(path: &Path, schedule: &Scenario, notes: &Notes) -> Option<String> {
    let mut file = Node::parse(&Source::read(path).ok()?.text)?;
    file.merge(map! { "name" => schedule.name, "seed" => schedule.seed });
    file.set("random", Value::Null.into());
    file.set("tags", json!(schedule.tags).into());
    let is_action = |entry: &Node| FaultKind::CATALOGUE.iter().all(|kind| entry.get(kind.name()).is_none());
    let actions = file.list("timeline").into_iter().filter(is_action);
    file.set("timeline", Node::List(schedule.timeline.iter().map(emit::step).chain(actions).collect()));
    Some(file.to_file(notes))
}
