//! One version of the user's files, with its drills and what they have shown so far.

use crate::assessment::{Metric, NotRun, Paged, Takeover};
use crate::events::describe;
use crate::plan::{DrillSetting, Plan};
use crate::reading::DrillResult;
use crate::violations::Violations;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::{Arc, Mutex, OnceLock};
use vaultquake_inspect::intake::{Deployment, Event};
use vaultquake_inspect::twin::{Sources, Twin};
use vaultquake_model::error::Result;
use vaultquake_model::{FileDifference, FileFailure};

pub struct Variant {
    /// Tells its runs from those of others in the progress. The user's own files have none.
    pub label: Option<&'static str>,
    pub deployment: Deployment,
    pub plan: Plan,
    pub twin: Arc<Twin>,
    /// Where its drills are written.
    pub folder: PathBuf,
    results: Mutex<BTreeMap<Event, Results>>,
    /// The differences as its runs have reported them.
    pub differences: Mutex<BTreeSet<FileDifference>>,
    pub failures: Mutex<Vec<FailedSetup>>,
    pub violations: Violations,
    /// Set once it was measured at the size of the running cluster.
    pub takeover: OnceLock<Takeover>,
}

/// A run in which a file did not work.
#[derive(Clone)]
pub struct FailedSetup {
    pub failure: FileFailure,
    pub first_host: u8,
    /// The folder of the run, below that of the assessment.
    pub run: PathBuf,
}

#[derive(Clone, Default)]
struct Results {
    readings: Vec<DrillResult>,
    /// It stands in while there is no reading, but is never compared.
    upper_bound: Option<DrillResult>,
    last_error: Option<String>,
}

impl Variant {
    pub fn new(
        label: Option<&'static str>,
        deployment: Deployment,
        setting: &DrillSetting,
        folder: PathBuf,
    ) -> Self {
        Self {
            label,
            plan: Plan::new(&deployment, setting),
            twin: Sources::describe_drills(&deployment, &setting.equipment).into(),
            deployment,
            folder,
            results: Mutex::default(),
            differences: Mutex::default(),
            failures: Mutex::default(),
            violations: Violations::default(),
            takeover: OnceLock::new(),
        }
    }

    pub fn events(&self) -> impl Iterator<Item = Event> {
        self.plan.drills.iter().map(|drill| drill.event)
    }

    /// Whether dead voters leave the running cluster no node to lose.
    pub fn loses_quorum(&self) -> bool {
        self.deployment
            .running
            .as_ref()
            .is_some_and(|record| record.dead_voters().next().is_some() && record.failure_tolerance() == 0)
    }

    /// Whether a finding has named the cause of what this drill is meant to show.
    pub fn foresees(&self, event: Event) -> bool {
        (describe(event).is_upkeep || event == Event::ZoneLost)
            && self.deployment.findings.iter().any(|finding| finding.shown_by == Some(event))
    }

    pub fn record(&self, event: Event, result: Result<DrillResult>) {
        let mut all = self.results.lock().unwrap();
        let results = all.entry(event).or_default();
        match result {
            Ok(reading) => results.readings.push(reading),
            Err(error) => results.last_error = Some(error.to_string()),
        }
    }

    pub fn record_upper_bound(&self, event: Event, reading: DrillResult) {
        self.results.lock().unwrap().entry(event).or_default().upper_bound = Some(reading);
    }

    /// `None` once a run on a calm machine has given a reading.
    pub fn upper_bound(&self, event: Event) -> Option<DrillResult> {
        let Results { readings, upper_bound, .. } = self.results(event);
        if readings.is_empty() { upper_bound } else { None }
    }

    pub fn readings(&self, event: Event) -> Vec<DrillResult> {
        self.upper_bound(event).map_or_else(|| self.results(event).readings, |bound| vec![bound])
    }

    fn results(&self, event: Event) -> Results {
        self.results.lock().unwrap().get(&event).cloned().unwrap_or_default()
    }

    /// The readings of all planned drills.
    pub fn all_readings(&self) -> impl Iterator<Item = DrillResult> {
        self.events().flat_map(|event| self.readings(event))
    }

    /// Whether the drill was due, and gave no reading.
    pub fn has_failed(&self, event: Event) -> bool {
        self.results.lock().unwrap().get(&event).is_some_and(|results| results.readings.is_empty())
    }

    /// Takes over the readings of a variant that differs only in having more alerts. Where one of those
    /// fired, the run does not show whether anybody is paged without it.
    pub fn inherit_readings(&self, with_more_alerts: &Self) {
        let has_alert = |name: &str| {
            self.deployment.rules.iter().flat_map(|rules| &rules.alerts).any(|alert| alert.value.0 == name)
        };
        for event in self.events() {
            for mut reading in with_more_alerts.results(event).readings {
                reading.paged.take_if(|paged| matches!(paged, Paged::Alert { name, .. } if !has_alert(name)));
                self.record(event, Ok(reading));
            }
        }
    }

    /// The runs that show a metric, and its value in each.
    pub fn values(&self, event: Event, metric: &Metric) -> (Vec<PathBuf>, Vec<f64>) {
        let runs = self.results(event).readings.into_iter();
        runs.filter_map(|run| Some((run.run.clone(), run.value(metric)?))).unzip()
    }

    /// A setup can fail by chance, so a file counts once it has failed twice.
    pub fn confirmed_failures(&self) -> Vec<FailedSetup> {
        let all = self.failures.lock().unwrap();
        let count = |file: &PathBuf| all.iter().filter(|failed| failed.failure.file == *file).count();
        all.iter().filter(|failed| count(&failed.failure.file) > 1).cloned().collect()
    }

    /// Whether the files are known not to work while the first node of this drill leads.
    pub fn cannot_set_up(&self, event: Event) -> bool {
        let Some(drill) = self.plan.drill(event) else { return false };
        !describe(event).is_without_files
            && self.confirmed_failures().iter().any(|failed| failed.first_host == drill.first_host)
    }

    pub fn reason_not_run(&self, event: Event) -> String {
        self.results(event).last_error.unwrap_or_else(|| "it was not started".to_owned())
    }

    /// The drills that were not planned, and those that gave no reading.
    pub fn not_run(&self) -> Vec<NotRun> {
        let of_cluster = [Event::Takeover, Event::DeadVoters]
            .into_iter()
            .filter(|event| self.plan.drill(*event).is_some());
        let unread = self.events().chain(of_cluster).filter(|event| match event {
            Event::Takeover => self.takeover.get().is_none(),
            _ => self.readings(*event).is_empty(),
        });
        let without_reading =
            unread.map(|event| NotRun { event, is_needed: true, reason: self.reason_not_run(event) });
        without_reading.chain(self.plan.not_run.iter().cloned()).collect()
    }
}
