//! Scenarios. What the released structs lack is in `scenario.server.deployment`, whose type callers cannot
//! name.

use super::twin::*;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::collections::BTreeMap;
use std::ops::{Deref, DerefMut};
use std::path::{Path, PathBuf};
use vaultquake_cluster::backend::LinkNeeds;
use vaultquake_model::{self as model, *};
use vaultquake_run::fault::{self, Fault};
use vaultquake_scenario::{self as files, Notes, ScenarioErrors};

twin! {
    #[derive(Clone, Debug, PartialEq)]
    Step = model::Step {
        at: Span, jitter: Span, fault: FaultKind, target: Target, heal_after: Option<Span>, times: u16, every: Span,
        ttl: Option<Span>, link: Option<LinkFault>, strain: Option<ResourceFault>, rest: Option<Span>,
        hand_over: Option<HandOver>, when: When, count: Option<u32>;
    } inner { ..model::Step::plain(Span::default(), FaultKind::Kill, Target::Leader, None) };

    #[derive(Clone, Debug, Default, PartialEq)]
    ServerTuning = model::ServerTuning {
        performance_multiplier: Option<u8>, trailing_logs: Option<u32>, open_metrics: bool, metrics_retention: Option<Span>,
        audit_by_api: bool, takes_a_copy: bool, plugins: Option<PathBuf>, storage_addresses: BTreeMap<String, String>;;
        deployment: Extras
    };

    #[derive(Clone, Debug, PartialEq)]
    Scenario = model::Scenario {
        name: String, summary: String, blueprint: Blueprint, replaced: Replaced, blueprint_file: Option<PathBuf>,
        seed: Option<u64>, load: Vec<Load>, keys: Option<u32>, lease_ttl: Option<Span>, warm_up: Span, steady: Span,
        actions: Vec<Action>, random: Option<RandomFaults>, recovery: Recovery, alerts: Option<AlertWatch>,
        abort_when: Option<AbortWhen>, expect: Vec<String>, own_expectations: Vec<Assertion>, tags: Vec<String>;
        server: ServerTuning, timeline: Vec<Step>
    } inner { deployment: Deployment::default() } by NewerFields;
}
serde_as_inner!(Step, Scenario);

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Extras {
    deployment: Deployment,
    /// The steps that have newer options. Each keeps them for as long as the caller does not edit it.
    #[serde(skip)]
    steps: Vec<model::Step>,
}

impl Deref for Extras {
    type Target = Deployment;
    fn deref(&self) -> &Deployment {
        &self.deployment
    }
}

impl DerefMut for Extras {
    fn deref_mut(&mut self) -> &mut Deployment {
        &mut self.deployment
    }
}

impl NewerFields for Scenario {
    fn pack(&mut self, inner: &model::Scenario) {
        let steps =
            inner.timeline.iter().filter(|step| Step::from_inner(step).inner() != **step).cloned().collect();
        self.server.deployment = Extras { deployment: inner.deployment.clone(), steps };
    }

    fn unpack(&self, inner: &mut model::Scenario) {
        inner.deployment = self.deployment().clone();
        for whole in &self.server.deployment.steps {
            let stripped = Step::from_inner(whole).inner();
            if let Some(step) = inner.timeline.iter_mut().find(|step| **step == stripped) {
                *step = whole.clone();
            }
        }
    }
}

#[derive(Serialize, Deserialize)]
struct TuningKeys {
    #[serde(flatten)]
    tuning: model::ServerTuning,
    #[serde(default, skip_serializing_if = "Deployment::is_empty")]
    deployment: Extras,
}

impl Serialize for ServerTuning {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        TuningKeys { tuning: self.inner(), deployment: self.deployment.clone() }.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for ServerTuning {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        TuningKeys::deserialize(deserializer)
            .map(|keys| Self { deployment: keys.deployment, ..released(keys.tuning) })
    }
}

impl Step {
    forward! { disturbs_storage() -> bool; restarts_nodes() -> bool; stays_down() -> bool; changes_members() -> bool; }

    /// A step that happens once and has no options.
    pub fn plain(at: Span, fault: FaultKind, target: Target, heal_after: Option<Span>) -> Self {
        released(model::Step::plain(at, fault, target, heal_after))
    }
}

impl Scenario {
    forward! {
        storage() -> Storage; storage_conflicts() -> Vec<StorageConflict>; asks_for_exclusive_use() -> bool;
        stretched_to() -> Option<Span>; documented_blueprint() -> Blueprint; uses_a_database() -> bool; uses_a_kms() -> bool;
        revokes_root() -> bool; replaces_versions() -> bool; runs_programs() -> bool; actions_over() -> Span;
        expects(id: &str) -> bool; changes_members() -> bool; joining_nodes() -> usize; load_name(index: usize) -> String;
        is_from_audit_log(index: usize) -> bool; secret_size() -> Option<ByteCount>;
    }

    fn edit<T>(&mut self, edit: impl FnOnce(&mut model::Scenario) -> T) -> T {
        let mut inner = self.inner();
        let result = edit(&mut inner);
        *self = released(inner);
        result
    }

    pub fn use_storage(&mut self, storage: Storage) -> bool {
        self.edit(|inner| inner.use_storage(storage))
    }
    pub fn keep_documented_nodes(&mut self) {
        self.edit(model::Scenario::keep_documented_nodes)
    }
    pub fn deployment(&self) -> &Deployment {
        &self.server.deployment
    }
    pub fn deployment_mut(&mut self) -> &mut Deployment {
        &mut self.server.deployment
    }
    pub fn load_options(&self, load: usize) -> Option<&LoadOptions> {
        self.deployment().load.iter().find(|it| it.load == load)
    }
    pub fn possible_steps(&self) -> impl Iterator<Item = Step> {
        self.inner().possible_steps().map(released).collect::<Vec<_>>().into_iter()
    }
    pub fn requests(&self) -> impl Iterator<Item = (&Load, &RequestSpec)> {
        self.deployment()
            .load
            .iter()
            .filter_map(|options| self.load.get(options.load).zip(options.request.as_ref()))
    }
    pub fn programs_mut(&mut self) -> impl Iterator<Item = &mut Program> {
        programs_in(&mut self.load, &mut self.actions, &mut self.server.deployment)
    }
}

/// Reads and validates a scenario file, and fills in every default.
pub fn load_scenario(path: &Path) -> Result<Scenario, ScenarioErrors> {
    files::load_scenario(path).map(released)
}
/// The same for the text of a file. Other files are found beside `path`.
pub fn scenario_from_text(path: &Path, text: &str) -> Result<Scenario, ScenarioErrors> {
    files::scenario_from_text(path, text).map(released)
}
/// What a run of the scenario will do, in words.
pub fn describe(scenario: &Scenario) -> String {
    files::plan::describe(&scenario.inner())
}
pub fn overrides(scenario: &Scenario) -> Vec<String> {
    files::overrides(&scenario.inner())
}
pub fn with_faults_drawn(scenario: &Scenario, seed: u64) -> Scenario {
    released(files::with_faults_drawn(&scenario.inner(), seed))
}
pub fn estimated_duration(scenario: &Scenario, backend: SuiteBackend) -> Span {
    files::estimated_duration(&scenario.inner(), backend)
}
pub fn as_file(scenario: &Scenario, blueprint_beside: &str, notes: &Notes) -> Result<String, String> {
    Ok(files::as_file(&scenario.inner(), blueprint_beside, notes)?)
}
pub fn disk_needs(timeline: &[Step]) -> Vec<Disk> {
    fault::disk_needs(&all_inner(timeline))
}
pub fn link_needs(timeline: &[Step]) -> LinkNeeds {
    fault::link_needs(&all_inner(timeline))
}
pub fn of_step(step: &Step) -> Box<dyn Fault> {
    fault::of_step(&step.inner())
}
