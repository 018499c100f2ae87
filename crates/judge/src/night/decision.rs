//! Lists what a night has seen for the policy, with the excuses that it claims, and takes the policy's
//! verdict.

use super::allowance::allowance;
use super::benchmark;
use super::evidence::{ItemRuns, Night, NightRun};
use super::findings::{Classified, has_grown};
use super::promises::JudgedPromise;
use super::tallies::NightTally;
use vaultquake_model::policy::{Observation, decide};
use vaultquake_model::{
    BenchmarkOutcome, BenchmarkRow, CheckOutcome, Excuse, FailOn, FindingKind, FindingStatus, LeftOutFor,
    NightFinding, PromiseStatus, SloReport, SuiteEnd, SuiteItem, UsedExcuse, Verdict, counted,
};

/// One in this many scenarios may have no verdict.
const SCENARIOS_PER_UNDECIDED: usize = 10;

/// Gives the report its findings, its excuses and its verdict.
pub(super) fn conclude(
    night: &Night,
    classified: Vec<Classified>,
    promises: &[JudgedPromise],
    report: &mut SloReport,
) {
    let coverage = Coverage::of(night);
    let mut observations = Vec::new();
    for Classified { mut finding, claims } in classified {
        let mut observation = Observation::new(finding.key.name(), outcome(night, &finding));
        if night.evidence.fail_on == FailOn::News {
            for (excuse, evidence) in
                claims.into_iter().filter(|(excuse, _)| can_claim(night, &finding, *excuse))
            {
                observation.claim(excuse, evidence);
            }
            if let Some(item) = night.item(&finding.key.item)
                && is_only_undecided(night, item, &finding)
            {
                coverage.claim_for(item.item, &mut observation);
            }
        } else if finding.key.item.is_empty() {
            observation.claim(Excuse::NotUnderTest, "no scenario of tonight expects this promise");
        }
        finding.decides = observation.verdict() != Verdict::Pass;
        report.findings.push(finding);
        observations.push(observation);
    }
    for item in &coverage.not_started {
        let mut observation = Observation::new(format!("start of {item}"), CheckOutcome::Undecided);
        coverage.claim_for(item, &mut observation);
        observations.push(observation);
    }
    for item in &coverage.derailed {
        let mut observation = Observation::new(format!("course of {item}"), CheckOutcome::Undecided);
        coverage.claim_for(item, &mut observation);
        observations.push(observation);
    }
    report.gaps = coverage.gaps();
    for row in &report.benchmarks {
        let Some(observation) = suspected_regression(night, row) else { continue };
        if observation.verdict() != Verdict::Pass {
            report.gaps.push(format!("{} may be worse, and its runs do not settle it", row.item));
        }
        observations.push(observation);
    }
    if is_uncompared(night, &report.benchmarks) {
        report.gaps.push("the benchmark was not compared with the files of --against".into());
    }
    if night.evidence.is_history_cut_off {
        report.gaps.push(
            "the benchmark was not compared with your earlier files, because this Git clone is shallow; clone \
             with `fetch-depth: 0` on GitHub or `GIT_DEPTH: 0` on GitLab"
                .into(),
        );
    }
    observations.extend(promises.iter().filter_map(borrowed_promise));
    observations.extend(crowded_out_runs(night));
    let is_complete = night.suite.end == SuiteEnd::Whole && !night.items.is_empty() && report.gaps.is_empty();
    let completeness = if is_complete { CheckOutcome::Held } else { CheckOutcome::Undecided };
    observations.push(Observation::new("night", completeness));

    let decision = decide(&observations);
    let has_error = report.findings.iter().any(|it| it.decides && it.key.kind == FindingKind::Error);
    report.verdict = if has_error { None } else { Some(decision.verdict) };
    report.excuses = decision.excuses;
    report.excuses.extend(night.items.iter().flat_map(excused_violations));
}

fn outcome(night: &Night, finding: &NightFinding) -> CheckOutcome {
    let kind = finding.key.kind;
    let counts = match (night.evidence.fail_on, kind) {
        // Such a suite is judged by the runs of tonight alone.
        (FailOn::Failure, FindingKind::Regression) => false,
        (FailOn::Failure, FindingKind::Inconclusive) => {
            finding.shown > 0 && night.item(&finding.key.item).is_some()
        }
        (FailOn::Failure, _) | (FailOn::News, FindingKind::Error | FindingKind::Inconclusive) => {
            finding.shown > 0
        }
        (FailOn::News, _) => finding.status != FindingStatus::Gone,
    };
    match kind {
        _ if !counts => CheckOutcome::Held,
        FindingKind::Violation => CheckOutcome::Violated,
        FindingKind::Failure | FindingKind::Regression => CheckOutcome::Missed,
        FindingKind::Error | FindingKind::Inconclusive => CheckOutcome::Undecided,
    }
}

/// A run that gives no verdict tonight leaves the same gap, however often it has done so before.
fn can_claim(night: &Night, finding: &NightFinding, excuse: Excuse) -> bool {
    let is_gap = matches!(finding.key.kind, FindingKind::Error | FindingKind::Inconclusive)
        && night.item(&finding.key.item).is_some();
    !(is_gap && excuse == Excuse::ReportedBefore)
}

/// It is news instead if a scenario has lost its verdict on a calm machine.
fn is_only_undecided(night: &Night, item: &ItemRuns, finding: &NightFinding) -> bool {
    let alone = item.runs.iter().filter(|run| !run.is_crowded_out());
    let is_calm = alone.flat_map(|run| &run.measured).any(|run| !run.is_overloaded);
    let is_news = finding.status == FindingStatus::New
        && night.was_decided(&item.name)
        && is_calm
        && !item.judges_latency();
    finding.key.kind == FindingKind::Inconclusive && !is_news
}

/// How much of its plan the night has decided. What takes turns, is unsupported, or only fills spare time is
/// not in the plan.
struct Coverage<'n> {
    night: &'n Night<'n>,
    planned: usize,
    undecided: Vec<&'n SuiteItem>,
    not_started: Vec<&'n SuiteItem>,
    /// The scenarios that failed in runs that left something undecided. A known failure must not hide that
    /// the rest was not tested.
    derailed: Vec<&'n SuiteItem>,
}

impl<'n> Coverage<'n> {
    fn of(night: &'n Night<'n>) -> Self {
        let is_planned = |item: &SuiteItem| !night.evidence.spare.contains(item);
        let mut not_started = Vec::new();
        for left in night.suite.left_out.iter().filter(|left| is_planned(&left.item)) {
            let is_missing = match left.reason {
                LeftOutFor::Budget | LeftOutFor::Interrupted | LeftOutFor::NotReached => true,
                // `--deny-skips` is for the others.
                LeftOutFor::Skipped => night.is_benchmark(&left.item),
                LeftOutFor::Unsupported | LeftOutFor::Rotation => false,
            };
            if is_missing
                && night.item(&left.item.to_string()).is_none()
                && !not_started.contains(&&left.item)
            {
                not_started.push(&left.item);
            }
        }
        let started: Vec<_> = night.items.iter().filter(|item| is_planned(item.item)).collect();
        let undecided = started.iter().filter(|item| item.decided().next().is_none());
        let derailed = started.iter().filter(|item| {
            item.decided().next().is_some()
                && item.decided().all(|run| !run.has_decided_all() && !run.has_not_recovered)
        });
        Self {
            night,
            derailed: derailed.map(|item| item.item).collect(),
            planned: started.len() + not_started.len(),
            undecided: undecided.map(|item| item.item).collect(),
            not_started,
        }
    }

    fn missing(&self) -> usize {
        self.undecided.len() + self.not_started.len() + self.derailed.len()
    }

    fn are_few_missing(&self) -> bool {
        self.missing() * SCENARIOS_PER_UNDECIDED <= self.planned
    }

    fn share(&self) -> String {
        format!("no verdict for {} of {}", self.missing(), counted(self.planned as u64, "planned scenario"))
    }

    fn claim_for(&self, item: &SuiteItem, observation: &mut Observation) {
        if self.night.evidence.spare.contains(item) {
            observation.claim(Excuse::FewUndecided, "it only filled spare time");
        } else if self.are_few_missing() && !self.night.is_benchmark(item) {
            observation.claim(Excuse::FewUndecided, self.share());
        }
    }

    fn gaps(&self) -> Vec<String> {
        let of_benchmark = self.not_started.iter().filter(|item| self.night.is_benchmark(item));
        let mut gaps: Vec<_> =
            of_benchmark.map(|item| format!("{item}, of the benchmark, did not run")).collect();
        for item in self.derailed.iter().filter(|item| self.night.is_benchmark(item)) {
            gaps.push(format!("{item}, of the benchmark, did not go as planned"));
        }
        if !self.are_few_missing() {
            gaps.push(format!("there is {}, which is more than a tenth", self.share()));
        }
        gaps
    }
}

/// Without this, a night that has no time for the repeats would pass with any regression.
fn suspected_regression(night: &Night, row: &BenchmarkRow) -> Option<Observation> {
    if !row.is_unsettled || night.evidence.fail_on != FailOn::News {
        return None;
    }
    let item = night.item(&row.item)?;
    let key = item.key(FindingKind::Regression, row.metric.name());
    let seen = benchmark::observation_of(item, row);
    let earlier = night.evidence.history.findings.iter().find(|earlier| earlier.key == key);
    let is_known = earlier.is_some_and(|earlier| !has_grown(earlier, &seen));
    let mut observation = Observation::new(key.name(), CheckOutcome::Undecided);
    if let Some((excuse, evidence)) =
        allowance(night, &key, &NightTally { observations: vec![seen], refuted: 0, earlier })
    {
        observation.claim(excuse, evidence);
    }
    if is_known {
        observation.claim(Excuse::ReportedBefore, "it is known, and its runs of tonight are no worse");
    }
    Some(observation)
}

fn is_uncompared(night: &Night, benchmarks: &[BenchmarkRow]) -> bool {
    night.evidence.needs_comparison
        && (benchmarks.is_empty() || benchmarks.iter().any(|row| row.outcome == BenchmarkOutcome::NoBaseline))
}

/// A missed promise of a built-in blueprint that no scenario expects.
fn borrowed_promise(promise: &JudgedPromise) -> Option<Observation> {
    if promise.row.status != PromiseStatus::Missed || promise.needs_finding || promise.is_expected {
        return None;
    }
    let mut observation = Observation::new(&promise.row.id, CheckOutcome::Missed);
    observation
        .claim(Excuse::NotUnderTest, "it is a built-in blueprint's promise, and no scenario expects it");
    Some(observation)
}

/// The runs that a run alone has replaced.
fn crowded_out_runs(night: &Night) -> Vec<Observation> {
    let observe = |run: &&NightRun| {
        let mut observation =
            Observation::new(format!("run in {}", run.listed.item), CheckOutcome::Undecided);
        observation.claim(Excuse::CrowdedOut, &run.listed.said);
        observation
    };
    night.replaced.iter().map(observe).collect()
}

/// The excuses of the runs themselves that can cover a safety violation, each from the first run that used
/// it. The page of each run has all others.
fn excused_violations(item: &ItemRuns) -> Vec<UsedExcuse> {
    let mut all: Vec<UsedExcuse> = Vec::new();
    for run in item.runs.iter().flat_map(|run| &run.measured) {
        let of_violations = run
            .result
            .excuses
            .iter()
            .filter(|used| used.excuse.rule().outcomes.contains(&CheckOutcome::Violated));
        let further: Vec<_> = of_violations
            .map(|used| UsedExcuse { check: format!("{} in {}", used.check, item.name), ..used.clone() })
            .filter(|used| all.iter().all(|other| other.excuse != used.excuse || other.check != used.check))
            .collect();
        all.extend(further);
    }
    all
}
