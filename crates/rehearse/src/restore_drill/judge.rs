//! Turns the facts of a restore drill into its report. An entry that nobody has read is never counted as
//! readable.

use super::compare;
use super::facts::{DrillFacts, UNREAD_KEYS, Unread, VOTERS};
use super::loss::Loss;
use super::mount_names::name_of;
use super::refusal::panic_in;
use super::wording::{check, entries, file_name, first_sentence, time};
use crate::backups::Condition;
use crate::copy::KeyShares;
use crate::sandbox::RestoreDrill;
use vaultquake_model::policy::{Observation, decide};
use vaultquake_model::rehearsal::{CopyServer, EntryProblem, RESTORE_VERSION, RestoreCheck, RestoreReport};
use vaultquake_model::{Verdict, thousands};

const NAMED_MAX: usize = 3;

pub fn judge_restore(
    plan: &RestoreDrill,
    facts: &DrillFacts,
    server: CopyServer,
    took_ms: f64,
) -> RestoreReport {
    let backups = &plan.backups;
    let read = &facts.read;
    let loss = Loss::estimate(plan);
    let problems = problems(facts);
    let is_whole = backups.contents().is_some();
    let entries = backups.contents().map_or(0, |contents| contents.entries());
    let unreadable = problems.iter().filter(|it| it.verdict == Verdict::Fail).map(|it| it.count).sum();
    let previous = backups.previous.as_ref().map(|(file, _)| file.path.clone());
    let mut report = RestoreReport {
        twin: None,
        version: RESTORE_VERSION,
        verdict: Verdict::Inconclusive,
        headline: String::new(),
        findings: Vec::new(),
        checks: vec![file_whole(plan)],
        server,
        began_at: plan.began_at,
        took_ms,
        snapshot: backups.newest.path.clone(),
        bytes: backups.newest.bytes,
        newest_whole: if is_whole { None } else { previous.clone() },
        taken_at: Some(backups.newest.taken_at),
        taken_at_source: Some(backups.newest.taken_at_source),
        // A file that is not whole saves nothing, however new it is.
        age_ms: if is_whole { loss.age_ms } else { None },
        rpo_ms: plan.rpo.map(|rpo| rpo.as_ms()),
        restore_ms: facts.served.as_ref().map(|served| served.took_ms),
        voters: VOTERS,
        steps: facts.served.as_ref().map(|served| served.steps.clone()).unwrap_or_default(),
        rto_ms: plan.rto.map(|rto| rto.as_ms()),
        entries,
        readable: read.readable,
        of_the_seal: read.of_the_seal,
        unreadable,
        undecided: entries.saturating_sub(read.readable + read.of_the_seal + unreadable),
        problems,
        mounts: compare::mounts(backups, facts),
        previous: if is_whole { previous } else { None },
        interval_ms: compare::interval_ms(backups),
        writes_per_second: loss.rate.as_ref().map(|rate| rate.per_second),
        write_rate_source: loss.rate.as_ref().map(|rate| rate.source),
        lost_writes: if is_whole { loss.writes() } else { None },
    };
    if is_whole {
        report.checks.extend([restores(plan, facts), entries_readable(&report, plan), loss.check(plan)]);
        report.checks.extend(facts.shares.as_ref().map(key_shares));
        report.checks.extend(compare::checks(backups, &report.mounts, &facts.names));
    }
    let with =
        |verdict| report.checks.iter().filter(move |it| it.verdict == verdict).map(|it| it.text.clone());
    report.findings = with(Verdict::Fail).chain(with(Verdict::Inconclusive)).collect();
    report.verdict = verdict_of_checks(&report.checks);
    report.headline = headline(&report, &loss);
    report
}

/// No excuse applies to a restore drill or a storage migration.
pub(crate) fn verdict_of_checks(checks: &[RestoreCheck]) -> Verdict {
    let observations: Vec<Observation> =
        checks.iter().map(|check| Observation::judged(&check.name, check.verdict)).collect();
    decide(&observations).verdict
}

fn headline(report: &RestoreReport, loss: &Loss) -> String {
    match (report.findings.first(), report.restore_ms) {
        (None, Some(ms)) => {
            let took = time(ms);
            let loss = loss.in_short().unwrap_or_default();
            format!("The snapshot restores to {VOTERS} voters in {took}, and no entry is unreadable. {loss}")
        }
        (first, _) => first_sentence(first.map_or("", String::as_str)),
    }
}

fn file_whole(plan: &RestoreDrill) -> RestoreCheck {
    let backups = &plan.backups;
    let name = file_name(&backups.newest.path);
    let (verdict, mut text) = match (&backups.condition, &backups.previous) {
        (Condition::Whole(_), _) => (Verdict::Pass, format!("{name} is whole, and its checksums are valid.")),
        (Condition::Broken { why: reason }, Some((whole, _))) => {
            let age = time(plan.began_at.duration_since(whole.taken_at).as_millis_f64().max(0.0));
            let whole = whole.path.display();
            let text = format!(
                "The newest snapshot, {name}, cannot be restored: {reason}. The newest whole one is {whole}, \
                 which is {age} old; pass it as --snapshot to test it."
            );
            (Verdict::Fail, text)
        }
        (Condition::Broken { why: reason }, None) => {
            (Verdict::Fail, format!("{name} cannot be restored: {reason}."))
        }
    };
    if let Some(first) = backups.broken.first() {
        let more = match backups.broken.len() - 1 {
            0 => String::new(),
            more => format!(", nor are {more} more"),
        };
        text += &format!(" The older {} is not whole or cannot be opened{more}.", file_name(first));
    }
    if let Some(file) = &backups.newer_file {
        text += &format!(" {} is newer, but was not taken for a snapshot.", file_name(file));
    }
    check("file-whole", verdict, text)
}

fn restores(plan: &RestoreDrill, facts: &DrillFacts) -> RestoreCheck {
    let (verdict, text) = match (&facts.served, &facts.not_restored) {
        (Some(served), _) => {
            let took = format!("{VOTERS} voters serve after {} on this machine", time(served.took_ms));
            let hung =
                if served.has_hung { " The server hung, and the restore was started again." } else { "" };
            match plan.rto.map(|rto| rto.as_ms()) {
                None => (Verdict::Pass, format!("{took}.{hung}")),
                Some(rto) if served.took_ms <= rto => {
                    (Verdict::Pass, format!("{took}, within the RTO of {}.{hung}", time(rto)))
                }
                Some(rto) => (
                    if served.has_hung { Verdict::Inconclusive } else { Verdict::Fail },
                    format!("{took}, which is over the RTO of {}.{hung}", time(rto)),
                ),
            }
        }
        (None, Some(not)) if not.is_damaged => (
            Verdict::Fail,
            format!(
                "The snapshot does not restore, because it holds a damaged entry. In the copy, {}.",
                not.reason
            ),
        ),
        (None, not) => {
            let reason = not.as_ref().map_or("no server was started", |not| not.reason.trim_end_matches('.'));
            match panic_in(reason) {
                Some(panic) => (
                    Verdict::Fail,
                    format!(
                        "The snapshot does not restore, because the server crashes on it. It ended with \
                         `{panic}`."
                    ),
                ),
                None => (
                    Verdict::Inconclusive,
                    format!("The drill did not get {VOTERS} voters to serve. The cause: {reason}."),
                ),
            }
        }
    };
    check("restores", verdict, text)
}

fn key_shares(KeyShares { needed, issued, given, wrong, .. }: &KeyShares) -> RestoreCheck {
    let working = given - wrong.len();
    let (verdict, text) = if wrong.is_empty() {
        let rest = if working < *issued { " The others were not in --keys, and were not tried." } else { "" };
        (
            Verdict::Pass,
            format!("A root token was made with each of {working} of the {issued} key shares.{rest}"),
        )
    } else {
        let positions = wrong.iter().map(usize::to_string).collect::<Vec<_>>().join(" and ");
        let which = if wrong.len() == 1 {
            format!("Key share {positions} in --keys does")
        } else {
            format!("Key shares {positions} in --keys do")
        };
        (
            Verdict::Fail,
            format!(
                "{which} not open this snapshot. That leaves {working}, and it needs {needed}. Ask the \
                 holders for the right ones."
            ),
        )
    };
    check("key-shares", verdict, text)
}

fn entries_readable(report: &RestoreReport, plan: &RestoreDrill) -> RestoreCheck {
    let all = entries(report.entries);
    let paths = |verdict| {
        let problems: Vec<_> = report.problems.iter().filter(|problem| problem.verdict == verdict).collect();
        let named =
            problems.iter().take(NAMED_MAX).map(|it| format!("{} in {}", thousands(it.count), it.mount));
        let more = if problems.len() > NAMED_MAX { ", and more" } else { "" };
        named.collect::<Vec<_>>().join(", ") + more
    };
    let keys = format!("They are listed in {UNREAD_KEYS} in the run's state folder.");
    let undecided = format!("{} of {all} could not be checked", thousands(report.undecided));
    let (verdict, text) = if report.unreadable > 0 {
        let count = thousands(report.unreadable);
        let paths = paths(Verdict::Fail);
        let rest = if report.undecided > 0 { format!(" Another {undecided}.") } else { String::new() };
        let text = format!(
            "{count} of {all} cannot be decrypted: {paths}. The checksums are valid, so the node that made \
             the snapshot may have the same damage; take one while another node leads. {keys}{rest}"
        );
        (Verdict::Fail, text)
    } else if report.undecided > 0 && report.problems.is_empty() {
        (Verdict::Inconclusive, format!("{undecided}, because no server served them."))
    } else if report.undecided > 0 {
        let clock = plan.fixed_clock.as_ref().map(|reason| {
            format!(
                " The server deletes what has expired, and this machine cannot set its clock back: {reason}."
            )
        });
        let paths = paths(Verdict::Inconclusive);
        let clock = clock.unwrap_or_default();
        let reason = &report.problems[0].reason;
        (Verdict::Inconclusive, format!("{undecided}. They are {paths}. The first: {reason} {keys}{clock}"))
    } else {
        let text = format!(
            "The server decrypted {} of {all}. The other {} belong to the seal or to earlier leaders, and \
             no API returns them.",
            thousands(report.readable),
            report.of_the_seal
        );
        (Verdict::Pass, text)
    };
    check("entries-readable", verdict, text)
}

/// Damage first.
fn problems(facts: &DrillFacts) -> Vec<EntryProblem> {
    let problems = facts.read.unread.iter().map(|((reason, folder), entries)| EntryProblem {
        verdict: if *reason == Unread::Damaged { Verdict::Fail } else { Verdict::Inconclusive },
        mount: name_of(folder, &facts.names),
        count: entries.count,
        first_key: entries.first_key.clone(),
        first_position: entries.first_position,
        reason: match reason {
            Unread::Damaged => "The server cannot decrypt it.".to_owned(),
            Unread::Gone => "It is in the snapshot, but the restored server no longer has it.".to_owned(),
            Unread::OwnSeal => {
                "Its namespace, or one above it, has its own seal; pass --namespace-keys.".to_owned()
            }
            Unread::NoUrl => "No URL can name its key.".to_owned(),
            Unread::Refused { status } => format!("The server responded with status {status}."),
            Unread::NoResponse => "The server did not respond.".to_owned(),
        },
    });
    problems.collect()
}
