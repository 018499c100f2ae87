//! The actions of the timeline must succeed, or end with the status that the scenario names.
//!
//! A failure is the server's only if nothing else explains it. It is inconclusive if a fault was active and
//! the server gave no clear response, or if the server refused a request although the scenario names no
//! status: then the request may be wrong. The exit code of a command says nothing about the server, but the
//! status in its output does.

use super::{Checked, line, sentences, violation};
use crate::facts::Facts;
use vaultquake_model::{
    Action, ActionEnded, ActionKind, Entry, Event, Target, ViolationCode as Code, is_forbidden_access,
};

/// The effects of a fault can show this long after its heal.
const FELT_FOR_MS: f64 = 5_000.0;

pub fn check(facts: &Facts) -> Checked {
    let actions = &facts.run.info.scenario.actions;
    let mut uncertainties = Vec::new();
    let mut violations = Vec::new();
    let mut checked = 0;
    for (number, action) in (1..).zip(actions) {
        let id = format!("a{number}");
        let what = format!("{id} ({})", action.words());
        let Some((entry, ended)) = action_end(facts, &id) else {
            uncertainties.push(format!("{what} was not done, or did not end before the run was over"));
            continue;
        };
        checked += 1;
        if action.is_met_by(ended) {
            continue;
        }
        let through = ended.node.as_ref().map(|node| format!(" through {node}")).unwrap_or_default();
        let seconds = ended.sent_ms / 1e3;
        let (code, summary) = match action.status.zip(ended.status) {
            Some((expected, status)) if !is_incomplete(ended) => {
                let wrong = format!("{what} got {status} instead of {expected}{through} at {seconds:.1} s");
                (Code::ActionWrongStatus, sentences([wrong, ended.said.join("; ")]))
            }
            _ => (Code::ActionFailed, format!("{what} failed{through} at {seconds:.1} s: {}", ended.words())),
        };
        let mut found = violation(code, summary, vec![line(entry)]);
        found.details.subject = Some(what);
        found.details.is_forbidden_access = is_forbidden_access(action.status, ended.status);
        if is_incomplete(ended) {
            found.summary = sentences([found.summary, seal_fault(facts, ended.sent_ms, entry.t_ms)]);
            violations.push(found);
        } else if let Some(uncertainty) = uncertainty_of(facts, action, ended, entry.t_ms) {
            uncertainties.push(format!("{}; {uncertainty}", found.summary));
        } else {
            found.details.is_only_late = can_come_from_slowness(ended.status);
            violations.push(found);
        }
    }
    Checked::new(checked, uncertainties, violations)
}

/// A slow node times out, returns 5xx during an election, and 412 while it is behind.
pub(super) fn can_come_from_slowness(status: Option<u16>) -> bool {
    status.is_none_or(|status| status >= 500 || status == 412)
}

/// The server reported success, and ended its response too early. No fault excuses that.
fn is_incomplete(ended: &ActionEnded) -> bool {
    ended.status.is_some() && ended.unanswered.is_some()
}

/// Names the fault that disturbed the seal's KMS in this time. Empty without one.
fn seal_fault(facts: &Facts, from_ms: f64, until_ms: f64) -> String {
    let fault = facts.faults.iter().find(|it| it.target == Target::Kms && it.is_felt_in(from_ms, until_ms));
    fault.map_or_else(String::new, |fault| {
        format!(
            "the server needs its seal to finish a snapshot, and {} ({} kms) disturbed the seal's KMS",
            fault.id, fault.kind
        )
    })
}

pub(crate) fn action_end<'f>(facts: &Facts<'f>, id: &str) -> Option<(&'f Entry, &'f ActionEnded)> {
    facts.run.journal.iter().find_map(|entry| match &entry.event {
        Event::ActionEnded(ended) if ended.action == id => Some((entry, &**ended)),
        _ => None,
    })
}

/// Why a failed action says nothing against the server; `None` if it does.
fn uncertainty_of(facts: &Facts, action: &Action, ended: &ActionEnded, end_ms: f64) -> Option<String> {
    if ended.unsent.is_some() {
        return Some("the server was not asked".to_owned());
    }
    if ended.status == Some(429) && ended.said.iter().any(|error| error.contains("quota")) {
        return Some("a quota refused it".to_owned());
    }
    let changes = matches!(action.deed, ActionKind::Write { .. } | ActionKind::Delete { .. });
    let is_refused_later =
        ended.attempts > 1 && ended.status.is_some_and(|status| (400..500).contains(&status));
    let first_ms = end_ms - action.within.unwrap_or_default().0.as_secs_f64() * 1e3 - FELT_FOR_MS;
    if changes && is_refused_later && facts.faults.iter().any(|fault| fault.is_felt_in(first_ms, end_ms)) {
        return Some("an earlier attempt during a fault may have done it already".to_owned());
    }
    let is_clear =
        ended.status.is_some_and(|status| (200..500).contains(&status) && ![307, 412].contains(&status));
    let from_ms = ended.sent_ms - FELT_FOR_MS;
    let fault = facts.faults.iter().find(|fault| fault.is_felt_in(from_ms, end_ms));
    if !is_clear && let Some(fault) = fault {
        return Some(format!("the fault {} was active, or had just ended", fault.id));
    }
    let is_redirect = ended.status == Some(307);
    let is_command = action.program().is_some();
    let is_refused = ended.status.is_some_and(|status| status < 500);
    match (is_command, is_refused) {
        (false, _) if is_redirect && action.status.is_none() => {
            Some("the node redirected it to the leader, and redirects are not followed".to_owned())
        }
        (true, _) if ended.status.is_none_or(|status| status < 500) => {
            Some("the command itself may be wrong".to_owned())
        }
        (false, true) if action.status.is_none() => Some("the request itself may be wrong".to_owned()),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::testing::verdict;
    use vaultquake_model::record::SavedRun;
    use vaultquake_model::testing::*;
    use vaultquake_model::{Actor, FaultKind, NodeSelector, Span, Verdict};

    fn read(status: Option<u16>) -> Action {
        let deed = ActionKind::Read { path: "old/a".into() };
        let node = NodeSelector::Leader;
        Action {
            at: Span::default(),
            deed,
            node,
            actor: Actor::Operator,
            status,
            within: None,
            timeout: None,
            disrupts: None,
        }
    }

    /// The action is sent at 13 s and gets this response 100 ms later.
    fn run(builder: RunBuilder, action: Action, response: ActionEnded) -> SavedRun {
        let requested = Event::ActionRequested { action: "a1".into(), what: action.words() };
        let ended = ActionEnded {
            action: "a1".into(),
            node: Some(node("n1")),
            attempts: 1,
            sent_ms: 13e3,
            took_ms: 100.0,
            ..response
        };
        let ended = Event::ActionEnded(Box::new(ended));
        let mut run = builder.event(13e3, requested).event(13.1e3, ended).build();
        run.info.scenario.actions = vec![action];
        run
    }

    fn answered(status: u16) -> ActionEnded {
        ActionEnded { status: Some(status), said: vec!["it is so".into()], ..ActionEnded::default() }
    }

    #[test]
    fn an_answer_decides_only_if_the_server_is_to_blame() {
        for (status, expected, judged) in [
            (200, None, Verdict::Pass),
            (500, None, Verdict::Fail),
            (404, None, Verdict::Inconclusive),
            (404, Some(404), Verdict::Pass),
            (200, Some(404), Verdict::Fail),
        ] {
            let run = run(steady_run(), read(expected), answered(status));
            let (found, row) = verdict(check, &run);
            assert_eq!(found, judged, "{status} {expected:?}: {}", row.note);
        }
    }

    #[test]
    fn a_failure_names_the_action_the_node_and_the_answer() {
        let (_, row) = verdict(check, &run(steady_run(), read(None), answered(500)));
        let summary = &row.violations[0].summary;
        assert_eq!(summary, "a1 (read old/a) failed through n1 at 13.0 s: status 500 (it is so)");
        let (_, row) = verdict(check, &run(steady_run(), read(Some(404)), answered(200)));
        let summary = &row.violations[0].summary;
        assert_eq!(summary, "a1 (read old/a) got 200 instead of 404 through n1 at 13.0 s; it is so");
    }

    #[test]
    fn no_answer_under_a_fault_says_nothing_against_the_server() {
        let silent = ActionEnded { unanswered: Some("timed out".into()), ..ActionEnded::default() };
        let faulty = || {
            let run = steady_run().requested(12e3, "f1", FaultKind::Kill, "leader", &["n1"]);
            run.applied(12.1e3, "f1")
        };
        let (under_fault, row) = verdict(check, &run(faulty(), read(None), silent.clone()));
        assert_eq!(under_fault, Verdict::Inconclusive);
        assert!(row.note.contains("the fault f1 was active"), "{}", row.note);
        let mut alone = run(steady_run(), read(None), silent);
        assert_eq!(verdict(check, &alone).0, Verdict::Fail);
        alone.info.side_by_side = 2;
        let (beside_others, row) = verdict(check, &alone);
        assert_eq!(beside_others, Verdict::Fail, "only measured waiting excuses it");
        assert!(row.violations[0].details.is_only_late);
    }

    #[test]
    fn an_action_that_was_not_done_is_inconclusive() {
        let mut run = steady_run().build();
        run.info.scenario.actions = vec![read(None)];
        let (found, row) = verdict(check, &run);
        assert_eq!((found, row.checked), (Verdict::Inconclusive, 0));
        assert!(row.note.starts_with("a1 (read old/a) was not done"), "{}", row.note);
    }

    #[test]
    fn a_snapshot_that_is_cut_off_fails_and_names_the_seal() {
        for status in [None, Some(200)] {
            let action = Action { deed: ActionKind::Snapshot { name: "nightly".into() }, ..read(status) };
            let cut = ActionEnded { unanswered: Some("the snapshot is damaged".into()), ..answered(200) };
            let sealed =
                steady_run().requested(12e3, "f1", FaultKind::Seal, "kms", &[]).applied(12.1e3, "f1");
            let (found, row) = verdict(check, &run(sealed, action, cut));
            assert_eq!(found, Verdict::Fail);
            let summary = &row.violations[0].summary;
            assert!(
                summary.contains("status 200, but the snapshot is damaged; the server needs its seal"),
                "{summary}"
            );
        }
    }
}
