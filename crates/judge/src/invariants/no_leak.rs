//! `no-leak`: nothing that a server uses grows steadily towards a limit. The module `growth` judges the
//! trends.

use super::{Checked, line, sentences, violation};
use crate::facts::Facts;
use crate::growth::{Assessment, assess, subject};
use vaultquake_model::{
    Entry, Event, Gauge, GrowthSeries, GrowthTrend, InvariantRow, NodeUsage, Verdict, Violation,
    ViolationCode as Code,
};

const DECIDES_AFTER_MS: f64 = 600e3;

pub fn has_data(facts: &Facts) -> bool {
    samples(facts).next().is_some()
}

pub fn check(facts: &Facts) -> Checked {
    let Assessment { growth, account, gaps, sensitivity } = assessment(facts);
    let gaps = if has_data(facts) {
        gaps.clone()
    } else {
        vec!["the run has no samples of what the servers use".to_owned()]
    };
    let leaks = growth.series.iter().filter(|series| series.trend == GrowthTrend::Leak);
    let violations = leaks.map(|series| leak(facts, series)).collect();
    let coverage =
        if gaps.is_empty() && account.undecided == 0 { Verdict::Pass } else { Verdict::Inconclusive };
    let unmeasured = if has_data(facts) { growth.not_measured.iter() } else { Default::default() };
    let unmeasured = unmeasured.map(|what| format!("not measured: {what}"));
    let undecided = if has_data(facts) { account.undecided_clause("gauge") } else { None };
    let note = sentences(undecided.into_iter().chain(gaps).chain(unmeasured).chain([sensitivity.clone()]));
    Checked { checked: samples(facts).count() as u64, coverage, note, violations }
}

/// Adds the series to the row. With `--for`, a leak that went on for long decides the verdict, whatever the
/// scenario expects.
pub fn complete(facts: &Facts, row: &mut InvariantRow) {
    let growth = &assessment(facts).growth;
    let mut leaks = growth.series.iter().filter(|series| series.trend == GrowthTrend::Leak);
    let is_long = |series: &GrowthSeries| {
        series.judged_ms.is_some_and(|[from, until]| until - from >= DECIDES_AFTER_MS)
    };
    let is_stretched = facts.run.info.scenario.stretched_to().is_some();
    row.gating |= is_stretched && row.verdict == Verdict::Fail && leaks.any(is_long);
    let metrics = row.metrics.get_or_insert_default();
    // Memory needs the longest time. A run that is too short for it cannot rule out a leak.
    let has_memory = growth.series.iter().any(|series| series.gauge == Gauge::Memory);
    let mut slowest = growth.series.iter().filter(|series| !has_memory || series.gauge == Gauge::Memory);
    let is_too_short = slowest.all(|series| series.judged_ms.is_none());
    metrics.does_not_apply = is_too_short && row.verdict != Verdict::Fail && !row.gating;
    metrics.growth = if has_data(facts) { Some(Box::new(growth.clone())) } else { None };
}

fn assessment<'f>(facts: &'f Facts) -> &'f Assessment {
    facts.growth.get_or_init(|| assess(&facts.run.info, &facts.run.journal))
}

fn samples<'f>(facts: &'f Facts) -> impl Iterator<Item = &'f Entry> {
    facts.run.journal.iter().filter(|entry| matches!(entry.event, Event::Usage(_)))
}

/// The evidence is the first and the last sample of the rise.
fn leak(facts: &Facts, series: &GrowthSeries) -> Violation {
    let code = match series.gauge {
        Gauge::Memory => Code::MemoryLeak,
        Gauge::Goroutines => Code::GoroutineLeak,
        Gauge::OpenFiles => Code::OpenFileLeak,
        Gauge::Store | Gauge::RaftLog => Code::DiskLeak,
        Gauge::Leases => Code::LeaseLeak,
    };
    let ends = samples(facts).filter(|entry| {
        let is_of = |usage: &NodeUsage| series.node.as_ref().is_none_or(|node| *node == usage.node);
        series.judged_ms.is_some_and(|ends| ends.contains(&entry.t_ms))
            && matches!(&entry.event, Event::Usage(usage) if is_of(usage))
    });
    violation(code, format!("{} {}", subject(series), series.note), ends.map(line).collect())
}
