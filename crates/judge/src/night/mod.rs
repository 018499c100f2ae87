//! Judges the runs of a suite together: which promises hold, and what is news.

mod allowance;
mod benchmark;
mod budget;
mod costs;
mod decision;
mod evidence;
mod findings;
mod measures;
#[cfg(test)]
mod memory_tests;
mod observations;
mod pooled_latency;
mod promises;
#[cfg(test)]
mod property_tests;
#[cfg(test)]
mod regression_tests;
mod tallies;
#[cfg(test)]
mod tests;

pub use evidence::{Measured, NightEvidence, NightRun};

use crate::compare::experiment::{Settings, shown};
use evidence::{ItemRuns, Night, VERSION};
use findings::ClusterChange;
use std::collections::BTreeSet;
use vaultquake_model::{
    BenchmarkMetric, BenchmarkOutcome, FailOn, FindingKey, FindingKind, FindingStatus, FlakyFailure,
    ItemHistory, NightFinding, NightHistory, NightPoint, PromiseRow, PromiseStatus, SloReport, SuiteEnd,
    SuiteItem, SuiteReport, Verdict,
};

const CHARTED_NIGHTS_MAX: usize = 30;
/// A flaky failure that stays away for so many nights is forgotten.
const FLAKY_NIGHTS_MAX: u32 = 30;

impl NightEvidence {
    /// `suite` lists what did not run.
    pub fn judge(&self, suite: &SuiteReport) -> SloReport {
        let night = &Night::new(self, suite);
        let promises: Vec<_> = self.promises.iter().map(|promise| promises::judge(night, promise)).collect();
        let since_last_night = self.changes_from(&self.history.settings);
        let change = match self.settings(&self.runs) {
            _ if since_last_night.is_empty() => ClusterChange::None,
            Some(now) if now.get(VERSION) != self.history.settings.get(VERSION) => ClusterChange::Version,
            Some(_) => ClusterChange::Settings,
            None => ClusterChange::None,
        };
        let findings = findings::findings(night, &promises, change);
        let against = self.against.as_ref().and_then(|runs| self.settings(runs));
        let first_run = self.runs.iter().find_map(|run| run.measured.as_ref());
        let mut report = SloReport {
            version: 1,
            started_at: suite.started_at,
            fail_on: self.fail_on,
            verdict: None,
            twin: self.runs.iter().flat_map(|run| &run.measured).find_map(|run| run.result.twin.clone()),
            server: first_run.and_then(|run| run.result.server.all().first()).cloned(),
            promises: Vec::new(),
            findings: Vec::new(),
            changes: against.map_or(since_last_night, |settings| self.changes_from(settings)),
            benchmarks: night.items.iter().filter_map(|item| benchmark::compare(night, item)).collect(),
            costs: night.items.iter().filter_map(|item| costs::cost(night, item)).collect(),
            earlier_nights: self.history.nights,
            last_night_at: self.history.items.values().map(|item| item.last_run).max(),
            measures: measures::measures(night),
            are_promises_own: self.are_promises_own,
            gaps: Vec::new(),
            excuses: Vec::new(),
        };
        report.changes.extend(self.edits.iter().cloned());
        decision::conclude(night, findings, &promises, &mut report);
        findings::sort(&mut report.findings);
        report.promises =
            promises.into_iter().map(|promise| with_history(night, promise.row, &report.findings)).collect();
        report
    }

    /// Whether another run of the item could change what the night says of it.
    pub fn wants_repeat(&self, suite: &SuiteReport, item: &SuiteItem) -> bool {
        let night = Night::new(self, suite);
        let Some(item) = night.item(&item.to_string()) else { return false };
        let needs_a_run_alone = item.runs.iter().all(|run| run.is_crowded_out());
        if needs_a_run_alone || self.fail_on != FailOn::News {
            return needs_a_run_alone;
        }
        let runs_wanted = |finding: &NightFinding| match finding.status {
            _ if finding.key.kind == FindingKind::Inconclusive
                && item.judges_latency()
                && !item.is_benchmark =>
            {
                0
            }
            FindingStatus::New => tallies::RUNS_TO_CONFIRM,
            FindingStatus::Known if finding.refuted > 0 && finding.shown == 0 => {
                findings::runs_to_refute(finding, Some(item))
            }
            FindingStatus::Flaky => findings::runs_to_refute(finding, Some(item)),
            FindingStatus::Known | FindingStatus::Gone => 0,
        };
        let report = self.judge(suite);
        let concerns_item = |key: &FindingKey| match key.item.as_str() {
            "" => self
                .promises
                .iter()
                .any(|promise| promise.id == key.check && promises::is_missed_in(&night, promise, item)),
            _ => night.heir(key).is_some_and(|heir| heir.name == item.name),
        };
        report
            .findings
            .iter()
            .any(|finding| concerns_item(&finding.key) && item.runs.len() < runs_wanted(finding))
            || benchmark::wants_repeat(&night, item)
            || item.runs.len() < benchmark::CONFIRMING_RUNS_MAX
                && self.promises.iter().any(|promise| promises::needs_more_requests(&night, promise, item))
    }

    /// The history for the next night. Nobody may have read a night that did not end, so it adds only its
    /// safety violations.
    pub fn remember(&self, suite: &SuiteReport, report: &SloReport) -> NightHistory {
        let mut history = self.history.clone();
        let open = report.findings.iter().filter(|finding| is_open(finding)).cloned();
        if suite.end != SuiteEnd::Whole {
            let is_added = |finding: &NightFinding| {
                self.history.findings.iter().all(|earlier| earlier.key != finding.key)
            };
            history
                .findings
                .extend(open.filter(|finding| finding.key.kind == FindingKind::Violation).filter(is_added));
            return history;
        }
        for item in Night::new(self, suite).items {
            let item_history = history.items.entry(item.name.clone()).or_default();
            item_history.last_run = suite.started_at;
            item_history.was_decided |= item.decided().next().is_some();
            self.reset_accepted_baseline(item_history, &item, report);
            benchmark::update_baseline(&mut item_history.outages_ms, &item);
        }
        let is_regression = |finding: &NightFinding| {
            finding.key.kind == FindingKind::Regression && is_open(finding) && finding.accepted.is_none()
        };
        let may_be_worse = report.findings.iter().any(is_regression)
            || report.benchmarks.iter().any(|row| row.outcome == BenchmarkOutcome::Undecided)
            || report.verdict != Some(Verdict::Pass) && history.baseline_commit.is_some();
        NightHistory {
            baseline_commit: match &self.commit {
                Some(commit) if !may_be_worse => Some(commit.clone()),
                _ => history.baseline_commit,
            },
            nights: history.nights.saturating_add(1),
            promises: report.promises.clone(),
            findings: open.collect(),
            flaky: self.flaky_failures(report),
            settings: self.settings(&self.runs).cloned().unwrap_or(history.settings),
            items: history.items,
        }
    }

    /// An entry that accepts a regression begins a new baseline once, so that the next regression is news.
    fn reset_accepted_baseline(&self, item_history: &mut ItemHistory, item: &ItemRuns, report: &SloReport) {
        let key = item.key(FindingKind::Regression, BenchmarkMetric::Outage.name());
        let mut entries = self.accepted.iter().filter(|entry| allowance::names(entry, &key));
        if !entries.any(|entry| item_history.reset_for.as_ref() == Some(&entry.reason)) {
            item_history.reset_for = None;
        }
        let shown = report.findings.iter().find(|finding| finding.key == key && finding.shown > 0);
        if let Some(reason) = shown.and_then(|finding| finding.accepted.as_ref())
            && item_history.reset_for.as_ref() != Some(reason)
        {
            item_history.outages_ms.clear();
            item_history.reset_for = Some(reason.clone());
        }
    }

    /// The flaky failures of earlier nights, and every failure that came and went tonight.
    fn flaky_failures(&self, report: &SloReport) -> Vec<FlakyFailure> {
        let nights = self.history.nights;
        let mut all = self.history.flaky.clone();
        all.retain(|earlier| nights.saturating_sub(earlier.after_nights) < FLAKY_NIGHTS_MAX);
        for finding in &report.findings {
            if finding.key.kind == FindingKind::Failure && finding.shown > 0 && finding.refuted > 0 {
                all.retain(|earlier| earlier.key != finding.key);
                all.push(FlakyFailure { key: finding.key.clone(), after_nights: nights });
            }
        }
        all
    }

    /// The settings of the first scenario, because others set the cluster up in their own ways.
    fn settings<'r>(&self, runs: &'r [NightRun]) -> Option<&'r Settings> {
        let first = Some(&runs.first()?.listed.item).filter(|item| item.group == self.benchmark)?;
        runs.iter()
            .filter(|run| run.listed.item == *first)
            .find_map(|run| Some(&run.measured.as_ref()?.settings))
    }

    fn changes_from(&self, before: &Settings) -> Vec<String> {
        if before.is_empty() {
            return Vec::new();
        }
        let Some(now) = self.settings(&self.runs) else { return Vec::new() };
        let names: BTreeSet<_> =
            before.keys().chain(now.keys()).filter(|name| before.get(*name) != now.get(*name)).collect();
        names
            .into_iter()
            .map(|name| format!("{name}: {} → {}", shown(before.get(name)), shown(now.get(name))))
            .collect()
    }
}

fn is_open(finding: &NightFinding) -> bool {
    matches!(finding.status, FindingStatus::New | FindingStatus::Known)
}

/// A promise stays missed until it holds where it was missed.
fn with_history(night: &Night, mut row: PromiseRow, findings: &[NightFinding]) -> PromiseRow {
    let earlier = night.evidence.history.promises.iter().find(|earlier| earlier.is_same_promise(&row));
    row.nights = earlier.map(|earlier| earlier.nights.clone()).unwrap_or_default();
    let started_at = night.suite.started_at;
    let verdict = row.status.verdict();
    row.nights.extend(row.measured.filter(|value| value.is_finite()).map(|value| NightPoint {
        started_at,
        value,
        verdict,
    }));
    row.nights.drain(..row.nights.len().saturating_sub(CHARTED_NIGHTS_MAX));
    let open: Vec<_> =
        findings.iter().filter(|finding| finding.key.check == row.id && is_open(finding)).collect();
    let was_missed = earlier.is_some_and(|earlier| earlier.status == PromiseStatus::Missed);
    let stays_missed = match row.status {
        PromiseStatus::Missed => false,
        PromiseStatus::Holds => was_missed && !open.is_empty(),
        PromiseStatus::Undecided => was_missed || !open.is_empty(),
        PromiseStatus::Untested => was_missed,
    };
    if stays_missed {
        let scenario = open.first().map(|finding| &*finding.key.scenario).filter(|name| !name.is_empty());
        let tonight = if row.note.is_empty() { "not tested" } else { &row.note };
        row.note = format!("missed in {}; tonight {tonight}", scenario.unwrap_or("an earlier night"));
        row.status = PromiseStatus::Missed;
    }
    if row.status == PromiseStatus::Missed && open.iter().all(|finding| finding.accepted.is_some()) {
        let mut entries = night.evidence.accepted.iter().filter(|entry| entry.at_most.is_none());
        let entry = entries.find(|entry| entry.check == row.id && entry.scenario.is_none());
        row.accepted = open
            .first()
            .and_then(|finding| finding.accepted.clone())
            .or(entry.map(|entry| entry.reason.clone()));
    }
    row
}

/// One report for two shards. Each promise has the row of the shard in which it fared worst.
pub fn merge_shards(mut all: SloReport, other: SloReport) -> SloReport {
    all.verdict = all.verdict.zip(other.verdict).map(|(one, other)| one.max(other));
    all.started_at = all.started_at.min(other.started_at);
    all.earlier_nights = all.earlier_nights.min(other.earlier_nights);
    all.last_night_at = all.last_night_at.min(other.last_night_at);
    all.measures = measures::worst(all.measures, other.measures);
    for row in other.promises {
        let sign = if crate::compare::metrics::direction(&row.target) == vaultquake_model::Direction::Higher {
            1.0
        } else {
            -1.0
        };
        let rank =
            |row: &PromiseRow| (row.status, row.accepted.is_some(), row.measured.map(|value| sign * value));
        match all.promises.iter_mut().find(|known_row| known_row.is_same_promise(&row)) {
            Some(known_row) if rank(&row) < rank(known_row) => *known_row = row,
            Some(_) => {}
            None => all.promises.push(row),
        }
    }
    all.findings.extend(other.findings);
    findings::sort(&mut all.findings);
    all.changes = all.changes.into_iter().chain(other.changes).collect::<BTreeSet<_>>().into_iter().collect();
    all.benchmarks.extend(other.benchmarks);
    all.costs.extend(other.costs);
    all.are_promises_own |= other.are_promises_own;
    all.gaps.extend(other.gaps);
    all.excuses.extend(other.excuses);
    all
}
