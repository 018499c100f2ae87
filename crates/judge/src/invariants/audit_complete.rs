//! `audit-complete`: every acknowledged request is in an audit file, with its request and its response.
//!
//! When a standby forwards a write, its own audit entries show a failed attempt, so the leader's entries
//! count. Responses without a request id are counted for each path: there must not be more responses than
//! audited requests. If the files of a node could not be read, missing entries prove nothing. If two
//! responses share an id, it cannot show that both were audited.
//!
//! What a power loss took is one violation with a code of its own, so that accepting it excuses no other
//! missing entry.

use super::{Checked, line, listed, not_listed, sentences, through, violation, when};
use crate::facts::{Facts, FaultFact, audit_doubts, seconds};
use std::collections::BTreeMap;
use vaultquake_model::{
    AuditMatch, AuditRead, FaultKind, InvariantId, NodeId, Operation, Unaudited, Verdict, Violation,
    ViolationCode as Code, Workload, counted,
};

const DESCRIBED_MAX: usize = 50;
const SHOWN_MAX: usize = 5;
/// With its defaults, Linux writes a page back within 35 s, and ext4 records the new length of the file
/// within 5 s more.
const WRITTEN_BACK_WITHIN_MS: f64 = 45_000.0;

pub fn has_data(facts: &Facts) -> bool {
    let Some(read) = facts.audit_read() else {
        return facts.writes_audit_files() && facts.had_files_to_check();
    };
    let has_files = facts.writes_audit_files() || !read.files.is_empty();
    has_files && read.acknowledged > without_id_by_design(facts, read)
}

/// Responses without a body have no id. Requests of the user and of presets can have such a response.
fn without_id_by_design(facts: &Facts, read: &AuditRead) -> u64 {
    let may_lack_id = |op: Workload| {
        op.is_user_defined() || op.is_preset() || !matches!(op.audit_match(), AuditMatch::RequestId)
    };
    read.unjoinable.min(facts.history().count(|op| op.is_ok() && may_lack_id(op.op)))
}

pub fn check(facts: &Facts) -> Checked {
    let Some(read) = facts.audit_read() else {
        return Checked::undecided("the audit files were not read");
    };
    let mut uncertainties = audit_doubts(facts, read);
    let checked = read.acknowledged.saturating_sub(read.unjoinable);
    let (missing, unlisted) = missing(facts, read);
    if read.missing_total > 0 && missing.is_empty() {
        uncertainties.insert(0, format!("{} acknowledged requests were not found", read.missing_total));
    }
    if checked == 0 {
        uncertainties.push("no acknowledged request could be searched for".into());
    }
    let is_expected = facts.run.info.scenario.expects(InvariantId::AuditComplete.name());
    let tolerated = if is_expected { 0 } else { without_id_by_design(facts, read) };
    let is_whole = uncertainties.is_empty() && unlisted == 0 && read.unjoinable == tolerated;
    let coverage = if is_whole { Verdict::Pass } else { Verdict::Inconclusive };
    if read.unjoinable > 0 {
        uncertainties
            .push(format!("{} acknowledged requests have no unique id to search for", read.unjoinable));
    }
    let more = not_listed("violations", unlisted);
    let violations = missing.into_iter().chain(repeated(facts)).collect();
    let note = sentences(uncertainties.into_iter().chain(more).chain([broken(read), lacking(read)]));
    Checked { checked, coverage, note, violations }
}

/// How many missing requests the run counted without listing them.
pub fn unlisted(facts: &Facts) -> usize {
    facts.audit_read().map_or(0, |read| missing(facts, read).1)
}

/// The violations, and the number of missing requests for which none of them stands.
fn missing(facts: &Facts, read: &AuditRead) -> (Vec<Violation>, usize) {
    if read.missing.is_empty() || !audit_doubts(facts, read).is_empty() {
        return (Vec::new(), 0);
    }
    let ids: foldhash::HashSet<u64> = read.missing.iter().flat_map(|it| &it.operations).copied().collect();
    let all = facts.history().all();
    let indices: BTreeMap<u64, u32> =
        all.iter().filter(|op| ids.contains(&op.id)).map(|op| (op.id, op.at)).collect();
    let mut with_power: BTreeMap<usize, (Operation, u64)> = BTreeMap::new();
    let mut violations = Vec::new();
    let mut unlisted = read.missing_total;
    for missing in &read.missing {
        let ops: Vec<_> = missing
            .operations
            .iter()
            .filter_map(|id| indices.get(id))
            .map(|at| facts.operation(*at).into_owned())
            .collect();
        let count = missing.acknowledged.saturating_sub(missing.whole);
        let taken = |op| Some((facts.faults.iter().position(|fault| may_have_taken(facts, fault, op))?, op));
        // Requests without an id are only counted, so enough of them must have come before a power loss.
        let mut explained = ops.iter().rev().filter_map(taken);
        if let Some((fault, op)) = explained.nth((count as usize).saturating_sub(1)) {
            let (first, lost) = with_power.entry(fault).or_insert_with(|| (op.clone(), 0));
            *lost += count;
            if op.sent_us < first.sent_us {
                first.clone_from(op);
            }
        } else if violations.len() < DESCRIBED_MAX {
            violations.push(describe(&ops, missing));
        } else {
            continue;
        }
        unlisted = unlisted.saturating_sub(count);
    }
    for (fault, (first, count)) in with_power {
        let FaultFact { id, kind, target, requested_ms, .. } = &facts.faults[fault];
        let within = seconds((requested_ms - first.sent_ms()).max(0.0));
        let requests = counted(count, "acknowledged request");
        let summary = format!(
            "{id} ({kind} {target}) took the audit entries of {requests} from the {within} before it"
        );
        violations.push(violation(Code::AuditLostWithPower, summary, vec![line(&first)]));
    }
    (violations, unlisted as usize)
}

/// Whether the request came shortly before this power loss, to one of its nodes or while one of them led.
fn may_have_taken(facts: &Facts, fault: &FaultFact, op: &Operation) -> bool {
    let led = |node: &NodeId| facts.may_have_led(node, op.sent_ms(), op.done_ms());
    fault.kind == FaultKind::PowerLoss
        && fault.requested_ms - op.done_ms() <= WRITTEN_BACK_WITHIN_MS
        && fault.heal_requested_ms.is_none_or(|heal_ms| op.sent_ms() < heal_ms)
        && fault.nodes.iter().any(|node| op.node.as_ref() == Some(node) || led(node))
}

fn describe(ops: &[Operation], missing: &Unaudited) -> Violation {
    let Unaudited { acknowledged, requests, answers, whole, .. } = missing;
    let what = ops.first().map_or("a request", |op| op.op.name());
    let through = ops.first().map(through).unwrap_or_default();
    let summary = match (acknowledged, requests, answers) {
        (1, 0, 0) => format!("no audit file contains an acknowledged {what}{through}"),
        (1, _, 0) => {
            format!("an acknowledged {what}{through} is in the audit files without a successful answer")
        }
        (1, 0, _) => format!("an acknowledged {what}{through} is in the audit files without its request"),
        _ => format!(
            "{acknowledged} {what} on one path were acknowledged, but only {whole} are in the audit files"
        ),
    };
    let operations = missing.operations.iter().copied().take(SHOWN_MAX).collect();
    let evidence = ops.iter().take(SHOWN_MAX).map(line).chain([line(&Unaudited { operations, ..*missing })]);
    violation(Code::AuditEntryMissing, summary, evidence.collect())
}

/// Two responses with the same request id.
fn repeated(facts: &Facts) -> Vec<Violation> {
    listed(facts.history().repeated_request_ids(), |at, earlier_at| {
        let earlier = facts.operation(earlier_at);
        let op = facts.operation(at);
        let one = earlier.op.name();
        let other = op.op.name();
        let summary = format!("the answers to a {one} and to a {other} have the same request id");
        // Two ids can have the same hash.
        if earlier.request == op.request {
            Some(violation(Code::RequestIdReused, summary, vec![line(&earlier), line(&op)]))
        } else {
            None
        }
    })
}

fn broken(read: &AuditRead) -> String {
    let broken: u64 = read.files.iter().map(|file| file.broken).sum();
    if broken > 0 { format!("{broken} lines of the audit files are truncated") } else { String::new() }
}

fn lacking(read: &AuditRead) -> String {
    let fields = read.lacking.iter().map(|lacking| format!("{} in {}", lacking.field, lacking.entries));
    let fields: Vec<String> = fields.collect();
    let note = format!("of {} entries some lack {}", read.entries_of_tenants, fields.join(", "));
    when(!fields.is_empty(), note)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::testing::{operation, run_of, verdict, write};
    use vaultquake_model::record::SavedRun;
    use vaultquake_model::testing::{RunBuilder, node};
    use vaultquake_model::{AuditDevice, AuditFileRead, AuditKind, Entry, Event, Unread};

    /// Three acknowledged writes, with this result of reading the audit files.
    fn run(read: AuditRead) -> SavedRun {
        let mut run =
            run_of((1..=3).map(|version| write(version, version * 100, version * 100 + 8)).collect());
        run.journal.push(Entry { t_ms: 5_900.0, event: Event::AuditRead(Box::new(read)) });
        run
    }

    fn whole() -> AuditRead {
        let file =
            AuditFileRead { node: node("n1"), file: "audit.log".into(), bytes: 9_000, entries: 6, broken: 0 };
        AuditRead { files: vec![file], acknowledged: 3, audited: 3, ..AuditRead::default() }
    }

    fn without(requests: u64, answers: u64) -> AuditRead {
        let lost = Unaudited { operations: vec![1], acknowledged: 1, requests, answers, whole: 0 };
        AuditRead { audited: 2, missing: vec![lost], missing_total: 1, ..whole() }
    }

    fn silent_n2() -> Vec<Unread> {
        vec![Unread { node: node("n2"), reason: "audit.log: permission denied".into(), absent: false }]
    }

    #[test]
    fn passes_when_everything_was_found_wherever_it_was() {
        let (passed, found) = verdict(check, &run(whole()));
        assert_eq!((passed, found.checked, found.note.as_str()), (Verdict::Pass, 3, ""));
        let elsewhere = AuditRead { unread: silent_n2(), ..whole() };
        assert_eq!(verdict(check, &run(elsewhere)).0, Verdict::Pass);
    }

    #[test]
    fn fails_with_the_request_that_is_not_there_in_whole() {
        for (requests, answers, says) in [
            (0, 0, "no audit file contains"),
            (1, 0, "without a successful answer"),
            (0, 1, "without its request"),
        ] {
            let (failed, found) = verdict(check, &run(without(requests, answers)));
            assert_eq!(failed, Verdict::Fail);
            let violation = &found.violations[0];
            assert!(violation.summary.contains(says), "{}", violation.summary);
            assert!(violation.evidence[0].contains(r#""id":1,"#), "{:?}", violation.evidence);
        }
        let fewer =
            Unaudited { operations: vec![0, 1, 2], acknowledged: 3, requests: 4, answers: 2, whole: 2 };
        let read = AuditRead { audited: 2, missing: vec![fewer], missing_total: 1, ..whole() };
        let (_, found) = verdict(check, &run(read));
        assert_eq!(
            found.violations[0].summary,
            "3 kv2.write on one path were acknowledged, but only 2 are in the audit files"
        );
    }

    #[test]
    fn a_power_loss_explains_only_what_its_nodes_wrote_shortly_before() {
        for (kind, hit, at_ms, code) in [
            (FaultKind::PowerLoss, "n1", 1_000.0, Code::AuditLostWithPower),
            (FaultKind::PowerLoss, "n3", 1_000.0, Code::AuditEntryMissing),
            (FaultKind::PowerLoss, "n1", 50.0, Code::AuditEntryMissing),
            (FaultKind::PowerLoss, "n1", 60_000.0, Code::AuditEntryMissing),
            (FaultKind::Kill, "n1", 1_000.0, Code::AuditEntryMissing),
        ] {
            let fault = RunBuilder::new().requested(at_ms, "f1", kind, hit, &[hit]).applied(at_ms, "f1");
            let fault = fault.event(at_ms + 10.0, Event::HealRequested { fault: "f1".into() });
            let mut run = run(without(0, 0));
            run.journal.extend(fault.build().journal);
            let (failed, found) = verdict(check, &run);
            assert_eq!(
                (failed, found.violations[0].code.as_deref()),
                (Verdict::Fail, Some(code.name())),
                "{hit} {at_ms}"
            );
        }
    }

    #[test]
    fn fails_when_one_id_stands_in_two_answers() {
        let mut run = run(AuditRead { audited: 2, unjoinable: 1, ..whole() });
        for (op, id) in run.history.iter_mut().zip(["r0", "r1", "r0"]) {
            op.request = Some(id.into());
        }
        let (failed, found) = verdict(check, &run);
        assert_eq!((failed, found.violations.len()), (Verdict::Fail, 1));
        assert!(found.violations[0].summary.contains("the same request id"), "{found:?}");
        assert!(found.violations[0].evidence[1].contains(r#""id":2,"#), "{found:?}");
    }

    #[test]
    fn own_requests_without_an_id_are_a_gap_only_if_the_check_is_expected() {
        let mut run = run(AuditRead { audited: 2, unjoinable: 1, ..whole() });
        run.history[2] = operation(Workload::Request, 300, 308);
        assert_eq!(verdict(check, &run).0, Verdict::Pass);
        run.info.scenario.expect = vec!["audit-complete".into()];
        assert_eq!(verdict(check, &run).0, Verdict::Inconclusive);
    }

    #[test]
    fn it_does_not_apply_without_audit_files_or_requests() {
        assert!(has_data(&Facts::of(&run(whole()))));
        assert!(!has_data(&Facts::of(&run(AuditRead { acknowledged: 0, audited: 0, ..whole() }))));
        let mut unread = run(AuditRead { files: vec![], ..without(0, 0) });
        assert!(!has_data(&Facts::of(&unread)), "the blueprint has no audit device");
        unread
            .info
            .scenario
            .blueprint
            .audit
            .push(AuditDevice { kind: AuditKind::File, name: "audit".into() });
        assert!(has_data(&Facts::of(&unread)));
        unread.info.backend = "attach".into();
        assert!(!has_data(&Facts::of(&unread)));
    }

    #[test]
    fn inconclusive_where_not_everything_could_be_read_or_looked_for() {
        let elsewhere = AuditRead { unread: silent_n2(), ..without(0, 0) };
        let no_files = AuditRead { files: vec![], ..without(0, 0) };
        let of_another_history = AuditRead { acknowledged: 4, audited: 4, ..whole() };
        let unjoinable = AuditRead { audited: 2, unjoinable: 1, ..whole() };
        for (read, says) in [
            (elsewhere, "n2: audit.log: permission denied"),
            (no_files, "no audit file was read"),
            (of_another_history, "the history has 3"),
            (unjoinable, "1 acknowledged requests have no unique id"),
        ] {
            let (inconclusive, found) = verdict(check, &run(read));
            assert_eq!(inconclusive, Verdict::Inconclusive, "{says}");
            assert!(found.note.contains(says), "{}", found.note);
        }
        let nothing = run_of(vec![]);
        assert!(!has_data(&Facts::of(&nothing)));
        assert_eq!(verdict(check, &nothing).0, Verdict::Inconclusive);
        let (idle, _) = verdict(check, &run(AuditRead { acknowledged: 0, audited: 0, ..whole() }));
        assert_eq!(idle, Verdict::Inconclusive);
    }
}
