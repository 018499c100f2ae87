//! Saved runs and their results. The released structs hold a code as a line of JSON: the last of a
//! violation's evidence, or the beginning of the text that a known finding matches.

use super::scenario::{Scenario, Step};
use super::twin::*;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use vaultquake_judge::{compare, verdict};
use vaultquake_model::record::{self, ReadError, RecordError, RunFolder};
use vaultquake_model::{self as model, *};
use vaultquake_report as report;
use vaultquake_scenario::{self as files, FileErrors, Notes, shrink};

twin! {
    #[derive(Clone, Debug, PartialEq)]
    Violation = model::Violation { summary: String, known: Option<String>, evidence: Vec<String>; }
    inner { code: None, stands_for: 0, details: ViolationDetails::default() } by NewerFields;

    #[derive(Clone, Debug, Default, PartialEq)]
    KnownFinding = model::KnownFinding {
        id: String, server: String, versions: Vec<String>, invariant: String, command: String, scenarios: Vec<String>,
        always: bool, when: FindingConditions;; matches: String
    } inner { code: None, matches: None, accepted_for: None, bounds: FindingBounds::default() } by NewerFields;

    #[derive(Clone, Debug, PartialEq)]
    InvariantRow = model::InvariantRow {
        id: String, gating: bool, verdict: Verdict, checked: u64, note: String, metrics: Option<InvariantMetrics>;
        violations: Vec<Violation>
    };

    #[derive(Clone, Debug, PartialEq)]
    RunResult = model::RunResult {
        version: u32, scenario: String, summary: String, backend: String, server: Servers, seed: u64, started_at: jiff::Timestamp,
        duration_ms: f64, verdict: Verdict, reasons: Vec<String>, objectives: Vec<ObjectiveRow>, faults: Vec<FaultRow>,
        actions: Vec<ActionRow>, failovers: Vec<Failover>, outages: Vec<Outage>, stale_reads: Vec<StaleReads>,
        rehearsal: Option<Rehearsal>, alerts: Vec<AlertRow>, load: Vec<LoadRow>, budget: Option<Budget>, control: Control,
        phases: Vec<PhaseRow>, overrides: Vec<String>, command: String; invariants: Vec<InvariantRow>
    } inner { twin: None, sites: None, excuses: Vec::new(), client_failures: ClientFailures::default(),
        account: RunAccount::default() } by NewerFields;

    #[derive(Clone, Debug, PartialEq)]
    RunInfo = model::RunInfo {
        version: u32, run_id: String, seed: u64, backend: String, server: Server, upgraded_to: Option<Server>,
        nodes: Vec<NodeInfo>, started_at: jiff::Timestamp, machine: Machine, command: String, vaultquake: String,
        overrides: Vec<String>, side_by_side: u16; scenario: Scenario, known_findings: Vec<KnownFinding>
    };

    #[derive(Debug)]
    SavedRun = record::SavedRun {
        journal: Vec<Entry>, history: Vec<Operation>, logs: Vec<(NodeId, String)>; info: RunInfo, damage: Vec<String>
    };

    #[derive(Clone, Debug)]
    PastRun = model::PastRun { folder: String; info: RunInfo, result: RunResult };

    #[derive(Clone, Debug, PartialEq)]
    Smallest = shrink::Smallest { rate: shrink::Rate; steps: Vec<Step> };
}
serde_as_inner!(Violation, KnownFinding, InvariantRow, RunResult, RunInfo);

/// The released `SavedRun` has what could not be read only as text.
impl Twin for String {
    type Inner = record::ReadProblem;

    fn inner(&self) -> Self::Inner {
        self.as_str().into()
    }

    fn from_inner(inner: &Self::Inner) -> Self {
        inner.to_string()
    }
}

/// The reason of an accepted finding is a comment after its command.
const ACCEPTED_FOR: &str = " # accepted for: ";
/// So are the bounds of a finding, as JSON.
const BOUNDS: &str = " # bounds: ";

fn tag(code: &str) -> String {
    format!(r#"{{"code":"{code}"}}"#)
}

/// The code with which a text begins, and the rest.
fn split_tag(text: &str) -> Option<(&str, &str)> {
    text.strip_prefix(r#"{"code":""#)?.split_once(r#""}"#)
}

/// The description of a twin is the last of the overrides, as JSON after these words.
const OF_TWIN: &str = "twin: ";
/// The excuses come before it, in the same way.
const OF_EXCUSES: &str = "excuses: ";
const OF_ACCOUNT: &str = "account: ";
/// The failures of clients come before the excuses.
const OF_CLIENT_FAILURES: &str = "client failures: ";
/// The results of sites come first.
const OF_SITES: &str = "sites: ";
/// The details of a violation are the line of its evidence before the code, as JSON after these words.
const OF_DETAILS: &str = "details: ";

/// Removes the last line if it is JSON after the prefix.
fn pop_json<T: serde::de::DeserializeOwned>(lines: &mut Vec<String>, prefix: &str) -> Option<T> {
    let value = serde_json::from_str(lines.last()?.strip_prefix(prefix)?).ok()?;
    lines.pop();
    Some(value)
}

impl NewerFields for RunResult {
    fn pack(&mut self, inner: &model::RunResult) {
        self.overrides
            .extend(inner.sites.iter().map(|sites| format!("{OF_SITES}{}", serde_json::json!(sites))));
        if !inner.client_failures.is_empty() {
            self.overrides.push(format!("{OF_CLIENT_FAILURES}{}", serde_json::json!(inner.client_failures)));
        }
        if !inner.account.is_empty() {
            self.overrides.push(format!("{OF_ACCOUNT}{}", serde_json::json!(inner.account)));
        }
        if !inner.excuses.is_empty() {
            self.overrides.push(format!("{OF_EXCUSES}{}", serde_json::json!(inner.excuses)));
        }
        self.overrides.extend(inner.twin.iter().map(|twin| format!("{OF_TWIN}{}", serde_json::json!(twin))));
    }
    fn unpack(&self, inner: &mut model::RunResult) {
        inner.twin = pop_json(&mut inner.overrides, OF_TWIN);
        inner.excuses = pop_json(&mut inner.overrides, OF_EXCUSES).unwrap_or_default();
        inner.account = pop_json(&mut inner.overrides, OF_ACCOUNT).unwrap_or_default();
        inner.client_failures = pop_json(&mut inner.overrides, OF_CLIENT_FAILURES).unwrap_or_default();
        inner.sites = pop_json(&mut inner.overrides, OF_SITES);
    }
}

impl NewerFields for Violation {
    fn pack(&mut self, inner: &model::Violation) {
        // A released violation is the same whether a checker or the judge returns it. The result lists the
        // excuses.
        let details = ViolationDetails { excused_by: None, ..inner.details.clone() };
        if !details.is_empty() {
            self.evidence.push(format!("{OF_DETAILS}{}", serde_json::json!(details)));
        }
        self.evidence.extend(inner.code().map(tag))
    }
    fn unpack(&self, inner: &mut model::Violation) {
        inner.code = self.code().map(Into::into);
        inner.evidence = self.without_code().into();
        inner.details = pop_json(&mut inner.evidence, OF_DETAILS).unwrap_or_default();
        let count =
            if self.evidence.is_empty() { self.summary.strip_suffix(" more violations") } else { None };
        inner.stands_for = count.and_then(|count| count.parse().ok()).unwrap_or(0);
    }
}

impl Violation {
    pub fn new(code: ViolationCode, summary: String, evidence: Vec<String>) -> Self {
        released(model::Violation::new(code, summary, evidence))
    }
    /// Results of older versions have none.
    pub fn code(&self) -> Option<&str> {
        split_tag(self.evidence.last()?).and_then(|(code, rest)| rest.is_empty().then_some(code))
    }
    /// The evidence without the code and the details.
    pub fn evidence_lines(&self) -> &[String] {
        match self.without_code() {
            [lines @ .., last] if last.starts_with(OF_DETAILS) => lines,
            lines => lines,
        }
    }
    fn without_code(&self) -> &[String] {
        &self.evidence[..self.evidence.len() - usize::from(self.code().is_some())]
    }
}

impl NewerFields for KnownFinding {
    fn pack(&mut self, inner: &model::KnownFinding) {
        // An empty text would excuse every violation, and no violation has an empty code.
        let code = inner.code.as_deref().or(inner.matches.is_none().then_some(""));
        self.matches = code.map(tag).unwrap_or_default() + inner.matches.as_deref().unwrap_or_default();
        self.command.extend(inner.accepted_for.iter().flat_map(|reason| [ACCEPTED_FOR, reason]));
        if inner.bounds != FindingBounds::default() {
            self.command += &format!("{BOUNDS}{}", serde_json::json!(inner.bounds));
        }
    }

    fn unpack(&self, inner: &mut model::KnownFinding) {
        let mut command = self.command.as_str();
        if let Some((before, json)) = command.rsplit_once(BOUNDS)
            && let Ok(bounds) = serde_json::from_str(json)
        {
            command = before;
            inner.command = before.into();
            inner.bounds = bounds;
        }
        if let Some((command, reason)) = command.split_once(ACCEPTED_FOR) {
            inner.command = command.into();
            inner.accepted_for = Some(reason.into());
        }
        (inner.code, inner.matches) = match split_tag(&self.matches) {
            Some((code, text)) => (Some(code.into()), (!text.is_empty()).then(|| text.into())),
            None => (None, Some(self.matches.clone())),
        };
    }
}

impl KnownFinding {
    pub fn concerns(&self, server: &Server) -> bool {
        self.inner().concerns(server)
    }
    pub fn describes(&self, violation: &Violation) -> bool {
        self.inner().describes(&violation.inner())
    }
    pub fn pattern(code: Option<ViolationCode>, text: &str) -> String {
        code.map(|it| tag(it.name())).unwrap_or_default() + text
    }
}

impl RunResult {
    pub fn growth(&self) -> Option<&Growth> {
        self.invariants.iter().find_map(|row| row.metrics.as_ref()?.growth.as_deref())
    }
}

impl RunInfo {
    forward! { backend_kind() -> BackendKind; servers() -> Servers; }
}

impl SavedRun {
    pub fn ended(&self) -> bool {
        self.journal.iter().any(|entry| matches!(entry.event, Event::Ended))
    }
}

/// Reads all of a run into memory. That takes about 300 bytes for each request, and twice as much while it is
/// judged.
pub fn read_run(folder: &RunFolder) -> Result<SavedRun, ReadError> {
    record::read_run(folder).map(released)
}
pub fn find_past_runs(path: &Path) -> (Vec<PastRun>, Vec<String>) {
    let (runs, unreadable) = record::find_past_runs(path);
    (released(runs), unreadable)
}
pub fn load_known_findings(path: &Path) -> Result<Vec<KnownFinding>, FileErrors> {
    files::load_known_findings(path).map(released)
}
pub fn known_findings_from_text(path: &Path, text: &str) -> Result<Vec<KnownFinding>, FileErrors> {
    files::known_findings_from_text(path, text).map(released)
}

/// The verdict of a run, with a row for each objective and invariant. The same run always gives the same
/// result.
pub fn judge(run: &SavedRun) -> RunResult {
    released(verdict::judge(&run.inner()))
}
/// The data of the charts in the HTML report.
pub fn picture(run: &SavedRun) -> ChartData {
    verdict::picture(&run.inner())
}
pub fn judge_and_picture(run: &SavedRun) -> (RunResult, ChartData) {
    let (result, charts) = verdict::judge_and_picture(&run.inner());
    (released(result), charts)
}
pub fn harness_failed(run: &SavedRun) -> Option<String> {
    verdict::harness_failed(&run.inner())
}
/// Which figures differ between two sets of runs by more than their spread.
pub fn compare(a: &[PastRun], b: &[PastRun]) -> RunComparison {
    compare::compare(&all_inner(a), &all_inner(b))
}
pub fn spreads(results: &[RunResult]) -> Vec<ScenarioSpread> {
    compare::spreads(&all_inner(results))
}
pub fn trends(runs: &[PastRun]) -> Vec<ScenarioTrend> {
    compare::trends(&all_inner(runs))
}

/// The report as one page that needs no other file.
pub fn html(result: &RunResult, picture: &ChartData) -> String {
    report::html(&result.inner(), picture)
}
pub fn junit(result: &RunResult) -> String {
    report::junit(&result.inner())
}
pub fn markdown(result: &RunResult) -> String {
    report::markdown(&result.inner())
}
pub fn said(result: &RunResult) -> String {
    report::said(&result.inner())
}
pub fn terminal(result: &RunResult, colour: bool) -> String {
    report::terminal(&result.inner(), colour)
}
pub fn terminal_many(results: &[RunResult], colour: bool) -> String {
    report::terminal_many(&all_inner(results), colour)
}
pub fn index(runs: &[PastRun], trends: &[ScenarioTrend], suite: Option<&SuiteReport>) -> String {
    report::index(&all_inner(runs), trends, suite)
}

pub struct Schedule {
    pub scenario: Scenario,
    pub notes: Notes,
}
pub struct Shrunk {
    pub smallest: Option<Smallest>,
    pub runs: u32,
    pub finished: bool,
}

pub fn failed_rows(result: &RunResult) -> BTreeSet<String> {
    shrink::failed_rows(&result.inner())
}
pub fn outcome(result: &RunResult, rows: &BTreeSet<String>) -> shrink::Outcome {
    shrink::outcome(&result.inner(), rows)
}
pub fn happened(run: &SavedRun) -> Option<Schedule> {
    shrink::happened(&run.inner()).map(|it| Schedule { scenario: released(it.scenario), notes: it.notes })
}
pub fn save_schedule(folder: &RunFolder, run: &SavedRun) -> Result<Option<PathBuf>, RecordError> {
    shrink::save_schedule(folder, &run.inner())
}
pub fn save_smallest(
    folder: &RunFolder,
    schedule: &Scenario,
    smallest: &Smallest,
    rows: &BTreeSet<String>,
    shrunk: Option<&Shrunk>,
) -> Result<PathBuf, RecordError> {
    let shrunk = shrunk.map(|it| shrink::Shrunk {
        smallest: it.smallest.as_ref().map(Twin::inner),
        runs: it.runs,
        finished: it.finished,
    });
    shrink::save_smallest(folder, &schedule.inner(), &smallest.inner(), rows, shrunk.as_ref())
}
#[allow(clippy::type_complexity)]
pub fn shrink(
    steps: &[Step],
    tries: u32,
    run: &mut dyn FnMut(&[Step]) -> Option<shrink::Outcome>,
    found: &mut dyn FnMut(&Smallest, &str),
) -> Shrunk {
    let mut run = |steps: &[model::Step]| run(&released::<Vec<_>>(steps.to_vec()));
    let shrunk = shrink::shrink(&all_inner(steps), tries, &mut run, &mut |smallest, how| {
        found(&Twin::from_inner(smallest), how)
    });
    Shrunk { smallest: shrunk.smallest.map(released), runs: shrunk.runs, finished: shrunk.finished }
}
