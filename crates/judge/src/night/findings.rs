//! Tells news from what earlier nights have reported.
//!
//! * **A failure** that a repeat does not show is flaky, once. A known one is gone after two passes. It is
//!   new again if it grows by half, spreads to another load or alert rule, or is no longer accepted.
//! * **A safety violation** needs no confirmation, and passes do not refute it: a race is rarely hit twice.
//!   It is gone only once its scenario passes on another version, or after the team has accepted it. If every
//!   run showed it, a changed setting suffices.
//! * **A night that is run again** has the same news, so that retrying a job does not turn it green.

use super::allowance::{Claim, allowance};
use super::benchmark;
use super::evidence::{ItemRuns, Night};
use super::observations::NightObservation;
use super::promises::JudgedPromise;
use super::tallies::{NightTally, RUNS_TO_CONFIRM, tallies};
use vaultquake_model::FindingKind::{Error, Failure, Inconclusive, Regression, Violation};
use vaultquake_model::FindingStatus::{Flaky, Gone, Known, New};
use vaultquake_model::{Excuse, FailOn, FindingKey, FindingStatus, NightFinding, SuiteItem};

const GROWTH_THAT_IS_NEWS: f64 = 1.5;

/// Since the last night.
#[derive(Clone, Copy)]
pub(super) enum ClusterChange {
    None,
    Settings,
    Version,
}

/// A finding with the excuses that it claims, the most lasting first. Whether it decides is still open.
pub(super) struct Classified {
    pub finding: NightFinding,
    pub claims: Vec<Claim>,
}

pub(super) fn findings(night: &Night, promises: &[JudgedPromise], change: ClusterChange) -> Vec<Classified> {
    let classify = |(key, tally): (FindingKey, NightTally)| {
        let allowance = allowance(night, &key, &tally);
        let accepted = allowance.as_ref().map(|(_, reason)| reason.clone());
        let finding = match tally.observations.first() {
            Some(first) => shown(night, key, &tally, first, accepted),
            None => not_shown(night, key, &tally, change, accepted)?,
        };
        let claims = allowance.into_iter().chain(claim_of_status(&finding, &tally)).collect();
        Some(Classified { finding, claims })
    };
    tallies(night, promises).into_iter().filter_map(classify).collect()
}

pub(super) fn sort(findings: &mut [NightFinding]) {
    findings.sort_by_key(|finding| (!finding.decides, finding.status, finding.key.kind));
}

fn claim_of_status(finding: &NightFinding, tally: &NightTally) -> Option<Claim> {
    let runs = finding.shown + finding.refuted;
    let since = finding.since.strftime("%Y-%m-%d");
    match finding.status {
        Flaky => Some((Excuse::Flaky, format!("it occurred in {} of {runs} runs", finding.shown))),
        Known if tally.observations.iter().any(|seen| has_grown(finding, seen)) => {
            Some((Excuse::Flaky, format!("it is known since {since}, and was larger in 1 of {runs} runs")))
        }
        Known => Some((Excuse::ReportedBefore, format!("it is known since {since}"))),
        New | Gone => None,
    }
}

fn status(night: &Night, since_night: u64, accepted: Option<&String>) -> FindingStatus {
    if since_night == night.suite.night && accepted.is_none() { New } else { Known }
}

fn not_shown(
    night: &Night,
    key: FindingKey,
    tally: &NightTally,
    change: ClusterChange,
    accepted: Option<String>,
) -> Option<NightFinding> {
    let earlier = tally.earlier?;
    let has_cluster_changed = earlier.has_cluster_changed
        || match change {
            ClusterChange::None => false,
            ClusterChange::Settings => earlier.is_reproducible,
            ClusterChange::Version => true,
        };
    let can_go = key.kind != Violation || has_cluster_changed || accepted.is_some();
    if can_go && !is_in_suite(night, &key) {
        return None;
    }
    let needs_confirmation =
        night.evidence.fail_on == FailOn::News && !matches!(key.kind, Error | Inconclusive);
    let passes_needed = if needs_confirmation { runs_to_refute(earlier, night.item(&key.item)) } else { 1 };
    let is_gone = can_go && tally.refuted >= passes_needed;
    let has_acceptance_ended = earlier.accepted.is_some() && accepted.is_none();
    let since_night = if has_acceptance_ended { night.suite.night } else { earlier.since_night };
    Some(NightFinding {
        key,
        status: if is_gone { Gone } else { status(night, since_night, accepted.as_ref()) },
        shown: 0,
        refuted: tally.refuted,
        folder: None,
        since_night,
        has_cluster_changed,
        is_reproducible: earlier.is_reproducible && (tally.refuted == 0 || has_cluster_changed),
        accepted,
        ..earlier.clone()
    })
}

fn shown(
    night: &Night,
    key: FindingKey,
    tally: &NightTally,
    first: &NightObservation,
    accepted: Option<String>,
) -> NightFinding {
    let shown = tally.observations.len();
    let is_flaky = is_flaky(night, &key, tally);
    let mut finding = NightFinding {
        key,
        status: if is_flaky { Flaky } else { status(night, night.suite.night, accepted.as_ref()) },
        decides: false,
        summary: first.summary.clone(),
        shown,
        refuted: tally.refuted,
        folder: first.folder.clone(),
        since: night.suite.started_at,
        since_night: night.suite.night,
        size: tally.observations.iter().filter_map(|seen| seen.size).reduce(f64::max),
        unit: first.unit.name().into(),
        parts: tally.observations.iter().flat_map(|seen| seen.parts.iter().cloned()).collect(),
        has_details: true,
        has_grown_once: false,
        has_cluster_changed: false,
        is_reproducible: tally.refuted == 0 && shown >= RUNS_TO_CONFIRM,
        accepted,
    };
    let Some(earlier) = tally.earlier else { return finding };
    let larger: Vec<_> = tally.observations.iter().filter(|seen| has_grown(earlier, seen)).collect();
    let is_larger = !larger.is_empty()
        && (tally.refuted == 0 || larger.len() >= RUNS_TO_CONFIRM || earlier.has_grown_once);
    let has_acceptance_ended = earlier.accepted.is_some() && finding.accepted.is_none();
    if has_acceptance_ended {
        return finding;
    }
    if is_larger {
        finding.summary = format!("worse than before: {}", larger[0].summary);
        finding.folder.clone_from(&larger[0].folder);
        finding.size = finding.size.map(|size| earlier.size.map_or(size, |before| before.max(size)));
        finding.parts.extend(earlier.parts.iter().cloned());
        return finding;
    }
    finding.since = earlier.since;
    finding.since_night = earlier.since_night;
    if !is_flaky {
        finding.status = status(night, earlier.since_night, finding.accepted.as_ref());
    }
    // It keeps the size with which it was reported, because one that moved along would hide a slow growth.
    if earlier.has_details || earlier.size.is_some() {
        finding.size = earlier.size;
    }
    if earlier.has_details {
        finding.parts.clone_from(&earlier.parts);
    }
    finding.has_grown_once = earlier.has_grown_once || !larger.is_empty();
    finding.is_reproducible = tally.refuted == 0 && earlier.is_reproducible;
    finding
}

pub(super) fn has_grown(earlier: &NightFinding, seen: &NightObservation) -> bool {
    let is_larger =
        earlier.size.is_some_and(|before| seen.size.is_none_or(|size| size > GROWTH_THAT_IS_NEWS * before));
    is_larger || earlier.has_details && !seen.parts.is_subset(&earlier.parts)
}

fn is_flaky(night: &Night, key: &FindingKey, tally: &NightTally) -> bool {
    let has_returned = night.evidence.history.flaky.iter().any(|earlier| earlier.key == *key);
    let can_be_flaky = match key.kind {
        Violation | Regression => false,
        Failure => tally.observations.len() < RUNS_TO_CONFIRM && tally.earlier.is_none() && !has_returned,
        Error => {
            night.item(&key.item).is_some_and(|item| item.runs.iter().all(|run| !run.has_harness_failed))
        }
        Inconclusive => true,
    };
    can_be_flaky && tally.refuted > 0
}

/// A failure that comes and goes can depend on which node wins the election. Only the benchmark has the time
/// to find out.
pub(super) fn runs_to_refute(finding: &NightFinding, item: Option<&ItemRuns>) -> usize {
    let is_intermittent = finding.key.kind == Failure && !finding.is_reproducible;
    if is_intermittent && item.is_some_and(|item| item.is_benchmark) {
        benchmark::CONFIRMING_RUNS_MAX
    } else {
        RUNS_TO_CONFIRM
    }
}

fn is_in_suite(night: &Night, key: &FindingKey) -> bool {
    match key.item.as_str() {
        "" => night.evidence.promises.iter().any(|promise| promise.id == key.check),
        name => {
            let may_inherit = |item: &SuiteItem| key.kind == Violation && item.scenario == key.scenario;
            night.heir(key).is_some()
                || night
                    .suite
                    .left_out
                    .iter()
                    .any(|left| left.item.to_string() == name || may_inherit(&left.item))
        }
    }
}
