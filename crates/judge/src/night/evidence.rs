//! What a night is judged by: its runs, its promises, and the earlier nights.

use crate::compare::experiment::{Settings, settings};
use crate::compare::metrics::direction;
use crate::disruption::{Disruption, Meter};
use crate::verdict::{Cause, LatencySamples, Validity};
use vaultquake_model::record::SavedRun;
use vaultquake_model::{
    AcceptedCheck, ChartData, Direction, Entry, Event, FailOn, FaultKind, FindingKey, FindingKind, LoadRow,
    NightHistory, Objective, ObjectiveId, ObjectiveRow, Phase, Route, RunResult, Scenario, SuiteItem,
    SuiteReport, SuiteRun, Verdict, needs_the_whole_machine,
};

/// The words of a balancer's file that are followed by a number that times its health checks. No other part
/// is recorded.
const CHECK_TIMING: [&str; 7] =
    ["inter", "fastinter", "downinter", "fall", "rise", "max_fails", "fail_timeout"];

/// The name of the setting.
pub(super) const VERSION: &str = "version";

#[derive(Clone, Default)]
pub struct NightEvidence {
    pub fail_on: FailOn,
    pub promises: Vec<Objective>,
    /// Otherwise they are those of a built-in blueprint, and only a scenario that expects one can fail for
    /// it.
    pub are_promises_own: bool,
    pub failures_per_month: f64,
    /// The faults that are events of their own, with their rates.
    pub faults_per_month: Vec<(FaultKind, f64)>,
    /// The name of the suite's first group.
    pub benchmark: String,
    pub runs: Vec<NightRun>,
    /// The scenarios of other nights that were added because time was left.
    pub spare: Vec<SuiteItem>,
    /// The runs on the twin of the earlier files, which took turns with those of the benchmark.
    pub against: Option<Vec<NightRun>>,
    /// Whether the user has asked for that, so that the night cannot pass without it.
    pub needs_comparison: bool,
    /// The places at which tonight's files differ from the earlier ones.
    pub edits: Vec<String>,
    pub no_baseline_reason: Option<String>,
    /// Whether the earlier files are missing only because the clone is shallow, which the team can repair.
    pub is_history_cut_off: bool,
    /// The commit of the twin's files, unless they have changes that are not committed.
    pub commit: Option<String>,
    pub accepted: Vec<AcceptedCheck>,
    /// The limits on latency that built-in scenarios expect, and the team has not promised.
    pub unpromised_latencies: Vec<Objective>,
    pub history: NightHistory,
}

#[derive(Clone)]
pub struct NightRun {
    pub listed: SuiteRun,
    /// `None` if Vaultquake or the setup failed.
    pub measured: Option<Measured>,
    /// Unlike a failed setup, no repeat makes up for it: a secret in a report stays there.
    pub has_harness_failed: bool,
}

#[derive(Clone)]
pub struct Measured {
    pub result: RunResult,
    pub settings: Settings,
    /// The clients' route, and what the faults cost it. `None` unless the scenario expects the service to go
    /// on.
    pub cost: Option<(String, Disruption)>,
    /// The median read of a calm second on the slowest route. `None` for a run with faults.
    pub calm_read_ms: Option<f64>,
    /// Empty for a run with faults.
    pub latencies: LatencySamples,
    /// Whether the run went as planned, so that its rows alone decide it.
    pub is_valid: bool,
    /// Whether it is not valid because its cluster did not come back, which is a result too.
    pub has_not_recovered: bool,
    pub is_overloaded: bool,
    /// The part of the other processes' CPU time that they took at idle priority.
    pub idle_work_s: f64,
}

impl Measured {
    /// `scenario` has the text of the balancers' files, which the run has not saved. The caller adds
    /// `latencies`.
    pub fn new(
        scenario: &Scenario,
        run: &SavedRun,
        result: RunResult,
        charts: &ChartData,
        validity: &Validity,
    ) -> Self {
        let idle_s = |entry: &Entry| if let Event::IdleCpu { seconds } = entry.event { seconds } else { 0.0 };
        let cost = cost(scenario, &result, charts);
        let settings = cluster_settings(scenario, run, &result);
        Self {
            calm_read_ms: calm_read_ms(&result, charts),
            latencies: LatencySamples::new(),
            result,
            settings,
            cost,
            is_valid: validity.reasons.is_empty(),
            has_not_recovered: validity.reasons.iter().any(|reason| reason.cause == Cause::Recovery),
            is_overloaded: validity.overload.is_some(),
            idle_work_s: run.journal.iter().map(idle_s).sum(),
        }
    }

    /// Whether the run went as planned, and has decided every row that counts.
    pub(super) fn has_decided_all(&self) -> bool {
        let objectives = self.result.objectives.iter().map(|row| (row.gating, row.verdict));
        let invariants = self.result.invariants.iter().map(|row| (row.gating, row.verdict));
        self.is_valid && !objectives.chain(invariants).any(|row| row == (true, Verdict::Inconclusive))
    }

    fn steady_loads(&self) -> impl Iterator<Item = &LoadRow> {
        self.result.load.iter().filter(|row| row.phase == Phase::Steady.name() && row.ok > 0)
    }

    pub(super) fn requests_per_second(&self) -> f64 {
        let steady = self.result.phases.iter().find(|row| row.phase == Phase::Steady.name());
        let planned: u64 = self.steady_loads().map(|row| row.planned).sum();
        steady.map_or(0.0, |steady| planned as f64 * 1e3 / (steady.end_ms - steady.start_ms))
    }
}

/// Other work only adds time, and comes in bursts. So the second that nine in ten are slower than varies less
/// between runs than the whole phase does.
fn calm_read_ms(result: &RunResult, charts: &ChartData) -> Option<f64> {
    let steady =
        result.phases.iter().find(|row| row.phase == Phase::Steady.name() && result.faults.is_empty())?;
    let reads =
        result.load.iter().filter(|row| row.phase == steady.phase && row.operation.ends_with(".read"));
    let of_route = |row: &LoadRow| {
        let seconds = charts.series.iter().find(|series| series.name == row.name)?.seconds.iter();
        let served = seconds.filter(|it| {
            it.served > it.failed + it.unknown && (steady.start_ms..steady.end_ms).contains(&it.start_ms)
        });
        let mut medians_us: Vec<_> = served.map(|second| second.p50_us).collect();
        medians_us.sort_unstable();
        Some(*medians_us.get(medians_us.len() / 10)? as f64 / 1e3)
    };
    reads.filter_map(of_route).reduce(f64::max)
}

/// Such an outage lasts as long as its scenario wants, so it is neither a failover nor the cost of a fault.
fn demands_an_outage(row: &ObjectiveRow) -> bool {
    let id = ObjectiveId::from_id(&row.id);
    let is_an_outage = matches!(id, Some(ObjectiveId::FailoverMttr | ObjectiveId::FailoverRto));
    row.gating && is_an_outage && direction(&row.target) == Direction::Higher
}

fn cost(scenario: &Scenario, result: &RunResult, charts: &ChartData) -> Option<(String, Disruption)> {
    if !scenario.limits_an_outage() || result.objectives.iter().any(demands_an_outage) {
        return None;
    }
    let (first, last) = result.faults.first().zip(result.faults.last())?;
    let held = scenario
        .timeline
        .last()
        .filter(|step| !step.heal_on_failover && step.fault.heals_itself_after().is_none());
    let heal_ms = held.and_then(|step| Some(last.requested_ms + step.heal_after?.as_ms()));
    let meter = Meter { result, charts, fault_ms: first.requested_ms, heal_ms, expects_pauses: false };
    let mut routes: Vec<_> = scenario.load.iter().map(|load| &load.route).collect();
    routes.sort_by_key(|route| (!route.is_service(), **route != Route::Leader));
    routes.iter().map(ToString::to_string).find_map(|route| meter.route(&route).map(|cost| (route, cost)))
}

fn cluster_settings(scenario: &Scenario, run: &SavedRun, result: &RunResult) -> Settings {
    let mut all = settings(&run.info.scenario);
    all.retain(|name, _| !name.ends_with("config.path"));
    all.extend(result.server.all().first().map(|server| (VERSION.into(), server.version.clone())));
    all.insert("nodes".into(), scenario.blueprint.nodes.to_string());
    all.insert("audit devices".into(), scenario.blueprint.audit.len().to_string());
    for balancer in &scenario.deployment.client_path.balancers {
        let text = balancer.kind.file().map_or("", |(file, _)| &file.text);
        let words: Vec<_> =
            text.split([' ', '\t', '\r', '\n', '=', ';']).filter(|word| !word.is_empty()).collect();
        for name in CHECK_TIMING {
            let is_timing = |pair: &&[&str]| {
                pair[0] == name && pair[1].trim_end_matches(['m', 's']).parse::<u32>().is_ok()
            };
            let mut values: Vec<_> = words.windows(2).filter(is_timing).map(|pair| pair[1]).collect();
            values.dedup();
            if !values.is_empty() {
                all.insert(format!("{}.{name}", balancer.id), values.join(", "));
            }
        }
    }
    all
}

impl NightRun {
    /// Whether parallel runs may be why it has no verdict. They excuse no failure, because the run's own
    /// verdict has allowed for the time that its servers waited.
    pub(super) fn is_crowded_out(&self) -> bool {
        let item =
            ItemRuns { name: String::new(), item: &self.listed.item, is_benchmark: false, runs: Vec::new() };
        self.measured.as_ref().is_some_and(|run| {
            run.result.control.side_by_side > 1
                && run.result.verdict == Verdict::Inconclusive
                && item.sightings(self).keys().all(|key| key.kind == FindingKind::Inconclusive)
        })
    }

    /// `None` unless it has passed or failed.
    pub(super) fn decided(&self) -> Option<&Measured> {
        self.measured.as_ref().filter(|measured| measured.result.verdict != Verdict::Inconclusive)
    }
}

/// The runs of one scenario on one backend.
pub(super) struct ItemRuns<'n> {
    pub name: String,
    pub item: &'n SuiteItem,
    pub is_benchmark: bool,
    pub runs: Vec<&'n NightRun>,
}

impl<'n> ItemRuns<'n> {
    /// On a small machine its verdict comes and goes, so a run without one is neither news nor worth a
    /// repeat.
    pub fn judges_latency(&self) -> bool {
        let mut rows = self.runs.iter().flat_map(|run| &run.measured).flat_map(|run| &run.result.objectives);
        rows.any(|row| row.gating && needs_the_whole_machine(&row.id))
    }

    pub fn decided(&self) -> impl Iterator<Item = &'n Measured> {
        self.runs.iter().filter_map(|run| run.decided())
    }
}

pub(super) struct Night<'n> {
    pub evidence: &'n NightEvidence,
    pub suite: &'n SuiteReport,
    /// In the order of their first runs.
    pub items: Vec<ItemRuns<'n>>,
    /// The parallel runs that are in no item, because a later run counts in their place.
    pub replaced: Vec<&'n NightRun>,
}

impl<'n> Night<'n> {
    pub fn new(evidence: &'n NightEvidence, suite: &'n SuiteReport) -> Self {
        let mut items: Vec<ItemRuns> = Vec::new();
        let failed_turns = evidence.against.iter().flatten().filter(|run| run.has_harness_failed);
        for run in evidence.runs.iter().chain(failed_turns) {
            let item = &run.listed.item;
            let name = run.listed.item.to_string();
            match items.iter_mut().find(|other| other.name == name) {
                Some(other) => other.runs.push(run),
                None => items.push(ItemRuns {
                    name,
                    item,
                    is_benchmark: item.group == evidence.benchmark,
                    runs: vec![run],
                }),
            }
        }
        let mut replaced = Vec::new();
        for item in items.iter_mut().filter(|item| !item.runs.iter().all(|run| run.is_crowded_out())) {
            replaced.extend(item.runs.extract_if(.., |run| run.is_crowded_out()));
        }
        Self { evidence, suite, items, replaced }
    }

    pub fn is_benchmark(&self, item: &SuiteItem) -> bool {
        item.group == self.evidence.benchmark
    }

    /// Whether a run of an earlier night has passed or failed.
    pub fn was_decided(&self, item: &str) -> bool {
        self.evidence.history.items.get(item).is_some_and(|item| item.was_decided)
    }

    /// The runs that can refute a finding. The name of an upgrade has its versions, so the next upgrade on
    /// the same backend inherits a violation.
    pub fn heir(&self, key: &FindingKey) -> Option<&ItemRuns<'n>> {
        let is_orphan = key.kind == FindingKind::Violation
            && self.suite.left_out.iter().all(|left| left.item.to_string() != key.item);
        self.item(&key.item).or_else(|| {
            self.items
                .iter()
                .find(|item| is_orphan && item.name.split(',').next() == key.item.split(',').next())
        })
    }

    pub fn item(&self, name: &str) -> Option<&ItemRuns<'n>> {
        self.items.iter().find(|item| item.name == name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::verdict::judge_and_picture;
    use vaultquake_model::testing::kill_run;

    #[test]
    fn an_outage_that_a_scenario_demands_is_no_cost() {
        let has_cost = |target: &str| {
            let mut run = kill_run().promise("failover.rto", target).build();
            run.info.scenario.expect = vec!["failover.rto".into()];
            let (result, charts) = judge_and_picture(&run);
            cost(&run.info.scenario, &result, &charts).is_some()
        };
        assert!(has_cost("< 60 s") && has_cost("= 0 s"));
        assert!(!has_cost(">= 1 s"));
    }
}
