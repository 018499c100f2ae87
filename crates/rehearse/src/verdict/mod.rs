//! From the facts of a rehearsal on a copy to the upgrade report that says GO or NO-GO.
//!
//! The old version is judged as it was after its own restart. What did not work then is not blamed on the
//! upgrade.

mod accepted;
mod clients;
pub(crate) mod counted;
mod coverage;
mod edits;
pub(crate) mod findings;
mod headline;
mod inventory_changes;
mod inventory_rows;
mod new_log_messages;
mod plugins;
mod redact;
mod resource_usage;
pub(crate) mod rollback;
pub(crate) mod store_paths;
mod untested;
mod upgrade_plan;
mod user_scripts;
mod version_notes;

pub(crate) use version_notes::emergency_step;

use accepted::Acceptances;
use findings::Findings;
use redact::Names;
use vaultquake_model::policy::{Observation, decide};
use vaultquake_model::rehearsal::{
    COPY_SHEET_VERSION, CopyFacts, CopyStep, KmsOpening, RehearsalFacts, RehearsalReport, Rehearsed, Seen,
    UpgradeReport,
};
use vaultquake_model::{Acceptance, Accepted, CheckOutcome, UsedExcuse, Verdict};

/// Judges only what the copy holds. With `hide_paths`, paths and names of the cluster are replaced by tokens
/// that are the same in the whole report.
pub fn judge(facts: &CopyFacts, hide_paths: bool) -> UpgradeReport {
    let (mut report, Findings { undecided, obstacles, .. }) =
        of_contents(facts, &RehearsalFacts::default(), &Names::new(facts, hide_paths));
    report.undecided = undecided.len() as u64;
    report.copy.findings.extend(obstacles.into_iter().chain(undecided).map(|(_, finding)| finding));
    conclude(&mut report, Vec::new());
    report.copy
}

/// Judges what the copy holds and what its clients get. What the operator has accepted decides nothing.
pub fn judge_rehearsal(
    facts: &CopyFacts,
    seen: &RehearsalFacts,
    accepted: &[Acceptance],
    hide_paths: bool,
) -> RehearsalReport {
    let names = Names::new(facts, hide_paths);
    seen.clients.iter().for_each(|clients| clients::register(clients, &names));
    let mut accepted = Acceptances::new(accepted);
    let facts = accepted.without_what_is_gone(facts);
    let (mut report, Findings { undecided, obstacles, .. }) = of_contents(&facts, seen, &names);
    report.rehearsed = seen.rehearsed;
    report.checks = seen.checks.clone();
    report.kms_opening = seen
        .kms_opening
        .clone()
        .map(|opening| KmsOpening { address: names.path(&opening.address), ..opening });
    if let Some(changes) = &seen.config_changes {
        untested::of_config(&mut report.copy.not_tested, changes);
    }
    let mut found = Findings { gate: seen.gate, ..Findings::default() };
    if let Some(seal) = &seen.replaced_seal {
        report.copy.not_tested.push(untested::of_seal(seal));
        found.undecided.extend(version_notes::seal_becomes_plugin(seal, &facts.from, &facts.to));
    }
    if let Some(clients) = &seen.clients {
        let mut open = Vec::new();
        let mut judged = clients::judge(clients, (&mut accepted, &mut open), &names, &mut found);
        let taken_at = facts.snapshot.taken_at.unwrap_or(facts.began_at);
        report.change =
            edits::judge((clients, taken_at), &open, &mut judged, &mut accepted, &names, &mut found);
        let old = facts.control.as_ref().or(facts.before.as_ref());
        judged.things_used = coverage::things_used(clients, &report.copy.things, old, &names);
        coverage::judge(clients, &judged, &mut report.copy, &mut accepted, &names, &mut found);
        report.clients = Some(judged);
    }
    user_scripts::judge(&facts, seen, &names, &mut found);
    upgrade_plan::judge(seen, &mut report, &names, &mut found);
    if seen.lacks_snapshot {
        report.copy.not_tested.insert(0, untested::of_data());
        report.copy.isolation = "The cluster had none of your data.".into();
    }
    let mut open: Vec<_> =
        found.obstacles.drain(..).chain(obstacles).filter(|(name, _)| !accepted.has_obstacle(name)).collect();
    for (name, finding) in
        found.undecided.drain(..).chain(undecided).filter(|(name, _)| !accepted.has_difference(name))
    {
        report.undecided += u64::from(finding.verdict == Verdict::Inconclusive);
        open.push((name, finding));
    }
    for (name, finding) in open {
        if finding.verdict != Verdict::Pass {
            found.to_accept.push((Accepted::Difference { name }, finding.what.clone()));
        }
        found.all.push(finding);
    }
    accepted.report(&names, &mut found);
    seen.usage.iter().for_each(|usage| resource_usage::judge(usage, &mut report.copy));
    // Whom it concerns comes before why.
    report.copy.findings.splice(..0, found.all);
    report.to_accept = if hide_paths { Vec::new() } else { found.to_accept };
    conclude(&mut report, [accepted.observations(&names), found.let_through].concat());
    report.excuses.extend(
        seen.excuses_of_run
            .iter()
            .map(|used| UsedExcuse { evidence: names.text(&used.evidence), ..used.clone() }),
    );
    report
}

/// Judges a rehearsal again without what its record had against the upgrade, because `--ready` looks at the
/// cluster's present state instead.
pub fn forget_record(report: &mut RehearsalReport) {
    let of_record =
        report.plan.as_ref().map(|plan| plan.cluster.findings_of_record.clone()).unwrap_or_default();
    let findings = &mut report.copy.findings;
    if !findings.iter().any(|finding| of_record.contains(&finding.what)) {
        return;
    }
    findings.retain(|finding| !of_record.contains(&finding.what));
    let excuses = std::mem::take(&mut report.excuses);
    conclude(report, Vec::new());
    report.excuses = excuses;
}

/// `excused` is what the findings leave out or only mention, because the operator lets it pass.
fn conclude(report: &mut RehearsalReport, excused: Vec<Observation>) {
    // Stable, so that findings of the same gravity keep their order.
    report.copy.findings.sort_by_key(|finding| std::cmp::Reverse(finding.verdict));
    // What was not looked at is a finding, so a rehearsal without findings has seen everything hold.
    let mut observations = vec![Observation::new("the copy", CheckOutcome::Held)];
    let findings = report.copy.findings.iter();
    observations.extend(findings.map(|finding| Observation::judged(&finding.what, finding.verdict)));
    observations.extend(excused);
    let decision = decide(&observations);
    report.copy.verdict = decision.verdict;
    report.excuses = decision.excuses;
    report.copy.headline = headline::headline(report);
}

/// The upgrade report without its verdict and headline, and the findings that are not in it yet because they
/// can be accepted.
fn of_contents(facts: &CopyFacts, seen: &RehearsalFacts, names: &Names) -> (RehearsalReport, Findings) {
    let old = facts.control.as_ref().or(facts.before.as_ref());
    let new = facts.after.as_ref();
    let rehearsed = seen.rehearsed;
    let (logs, logs_usual) = new_log_messages::new(facts, names);
    let mut report = UpgradeReport {
        version: COPY_SHEET_VERSION,
        verdict: Verdict::Inconclusive,
        headline: String::new(),
        from: facts.from.clone(),
        to: facts.to.clone(),
        began_at: facts.began_at,
        took_ms: facts.took_ms,
        snapshot_bytes: facts.snapshot.bytes,
        snapshot_taken_at: facts.snapshot.taken_at,
        restore_ms: facts.snapshot.restore_ms,
        paths_hidden: names.are_hidden(),
        findings: Vec::new(),
        not_tested: untested::untested(facts, rehearsed, old, names),
        things: Vec::new(),
        changes: Vec::new(),
        answers_compared: 0,
        answers_changed: 0,
        secrets: Vec::new(),
        counts: Vec::new(),
        logs,
        logs_usual,
        steps: facts.steps.iter().map(|step| without_names(step, names)).collect(),
        load: facts.load.clone(),
        attempts: new_log_messages::attempts(facts, names),
        way_back: rollback::way_back(facts, old, names),
        isolation: rollback::isolation(facts).1,
        kept: facts.kept.clone(),
    };
    if let (Some(old), Some(new)) = (old, new) {
        report.things = inventory_rows::rows(facts, old, new, names);
        // Removing a mount can be the purpose of a change.
        let is_change = rehearsed == Rehearsed::Change;
        for row in report.things.iter_mut().filter(|row| is_change && row.after == Seen::Missing) {
            row.verdict = Verdict::Pass;
            row.why = "The change removes it.".to_owned();
            row.advice = String::new();
        }
        report.secrets = inventory_changes::secrets(old, new, names);
        report.counts = inventory_changes::counts(old, new, names);
        let first = facts.before.as_ref().unwrap_or(old);
        inventory_changes::settings([first, old, new], names, &mut report);
    }
    let mut found = findings::findings(facts, seen, &report, old, names);
    report.findings = std::mem::take(&mut found.all);
    (report.into(), found)
}

fn without_names(step: &CopyStep, names: &Names) -> CopyStep {
    let last_words = step.last_words.iter().map(|line| names.text(line)).collect();
    CopyStep { last_words, ..step.clone() }
}

#[cfg(test)]
mod tests;
