//! User-defined assertions: what a path must return after the timeline, and still at the end of the run.
//!
//! The nodes were queried until they responded as expected or the time was over, so the last response counts.
//! A node that did not respond at all is silent, not wrong.

use super::actions::can_come_from_slowness;
use super::{Checked, line, violation};
use crate::facts::Facts;
use std::collections::BTreeMap;
use vaultquake_model::{
    Assertion, Entry, Event, NodeAnswered, NodeId, NodeSelector, Role, Violation, ViolationCode as Code,
    is_forbidden_access,
};

type Responses<'f> = BTreeMap<&'f NodeId, (&'f Entry, &'f NodeAnswered)>;

/// `number` is the place of the expectation in the scenario.
pub fn check(facts: &Facts, number: usize, expected: &Assertion) -> Checked {
    let first = answers(facts, number, false);
    let last = answers(facts, number, true);
    let mut uncertainties = Vec::new();
    let mut violations = Vec::new();
    for (asked, when) in [(&first, "after the timeline"), (&last, "at the end of the run")] {
        if asked.is_empty() {
            uncertainties.push(format!("no node was asked {when}"));
            continue;
        }
        let nodes = facts.running_at_end().into_iter();
        let missing = nodes.filter(|id| expected.on == NodeSelector::Each && !asked.contains_key(id));
        uncertainties.extend(missing.map(|id| format!("{id} was not asked {when}")));
    }
    let silent = |response: &NodeAnswered, when: &str| {
        let node = &response.node;
        let at_s = response.sent_ms / 1e3;
        format!("{node} did not answer {when}, at {at_s:.1} s: {}", expected.describe_actual(response))
    };
    for (entry, response) in first.values() {
        if response.status.is_none() {
            uncertainties.push(silent(response, "after the timeline"));
        } else if !expected.is_met_by(response)
            && response.asked_for_ms + 1.0 < expected.within.0.as_secs_f64() * 1e3
        {
            uncertainties.push(format!("{} was not asked for long enough after the timeline", response.node));
        } else if !expected.is_met_by(response) {
            let node = &response.node;
            let at_s = response.sent_ms / 1e3;
            let for_s = response.asked_for_ms / 1e3;
            let came = expected.describe_actual(response);
            let summary = format!("{node} answered at {at_s:.1} s, after {for_s:.1} s of asking: {came}");
            let mut found = unmet(Code::ExpectationNotMet, summary, expected, (entry, response));
            found.details.duration_ms = Some(response.asked_for_ms);
            // A leader is never behind, and a standby was only behind if it has caught up.
            let has_caught_up = last.get(&response.node).is_some_and(|(_, later)| expected.is_met_by(later));
            found.details.is_only_late |=
                has_caught_up && facts.had_role(&response.node, Role::Standby, response.sent_ms);
            violations.push(found);
        }
    }
    for (node, (entry, response)) in &last {
        // What was wrong before is reported above.
        let was_wrong =
            first.get(node).is_some_and(|(_, before)| before.status.is_some() && !expected.is_met_by(before));
        if response.status.is_none() {
            uncertainties.push(silent(response, "at the end of the run"));
        } else if !expected.is_met_by(response) && !was_wrong {
            let at_s = response.sent_ms / 1e3;
            let came = expected.describe_actual(response);
            let summary = format!(
                "{node} no longer answered as expected at the end of the run, at {at_s:.1} s: {came}"
            );
            violations.push(unmet(Code::ExpectationNoLongerMet, summary, expected, (entry, response)));
        }
    }
    Checked::new((first.len() + last.len()) as u64, uncertainties, violations)
}

fn unmet(
    code: Code,
    summary: String,
    expected: &Assertion,
    (entry, response): (&Entry, &NodeAnswered),
) -> Violation {
    let mut found = violation(code, summary, vec![line(entry)]);
    found.details.subject = response.status.map(|status| {
        let fields = expected.wrong_fields(response).map(|field| format!(", {}", field.name));
        format!("status {status}{}", fields.collect::<String>())
    });
    found.details.is_forbidden_access = is_forbidden_access(expected.status, response.status);
    found.details.is_only_late = can_come_from_slowness(response.status);
    found
}

/// The last response of each node, after the timeline or at the end of the run.
fn answers<'f>(facts: &Facts<'f>, number: usize, at_end: bool) -> Responses<'f> {
    let of_this = facts.run.journal.iter().filter_map(|entry| match &entry.event {
        Event::NodeAnswered(response) if response.expectation == number && response.at_end == at_end => {
            Some((&response.node, (entry, &**response)))
        }
        _ => None,
    });
    of_this.collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::record::SavedRun;
    use vaultquake_model::testing::*;
    use vaultquake_model::{Actor, FieldCondition, SeenField, Span, Verdict};

    fn expected() -> Assertion {
        Assertion {
            path: "new/a".into(),
            list: false,
            on: NodeSelector::Each,
            status: Some(200),
            within: Span::from_secs(5),
            actor: Actor::Operator,
            fields: vec![FieldCondition { name: "data.ttl".into(), condition: "> 0".to_owned().into() }],
        }
    }

    /// Every node responds as expected, except that `changed` may change the responses.
    fn run(changed: impl Fn(&mut NodeAnswered)) -> SavedRun {
        let mut builder = steady_run();
        for (at_end, sent_ms) in [(false, 20e3), (true, 30e3)] {
            for name in ["n1", "n2", "n3"] {
                let mut response = NodeAnswered {
                    expectation: 0,
                    node: node(name),
                    at_end,
                    sent_ms,
                    asked_for_ms: 5e3,
                    status: Some(200),
                    said: vec![],
                    seen: vec![SeenField::Number(60.0)],
                    unanswered: None,
                };
                changed(&mut response);
                builder = builder.event(sent_ms + 2.0, Event::NodeAnswered(Box::new(response)));
            }
        }
        builder.build()
    }

    fn judged(run: &SavedRun) -> (Verdict, Checked) {
        let found = check(&Facts::of(run), 0, &expected());
        (if found.violations.is_empty() { found.coverage } else { Verdict::Fail }, found)
    }

    #[test]
    fn passes_when_every_node_answers_as_expected_both_times() {
        let (verdict, found) = judged(&run(|_| {}));
        assert_eq!((verdict, found.checked, found.note.as_str()), (Verdict::Pass, 6, ""));
    }

    #[test]
    fn a_violation_names_the_node_the_time_and_what_came() {
        let gone = |response: &mut NodeAnswered| {
            if response.node == node("n2") {
                response.status = Some(404);
                response.said = vec!["no handler".into()];
            }
        };
        let (verdict, found) = judged(&run(gone));
        assert_eq!((verdict, found.violations.len()), (Verdict::Fail, 1));
        let summary = &found.violations[0].summary;
        assert_eq!(summary, "n2 answered at 20.0 s, after 5.0 s of asking: 404 (no handler)");
    }

    #[test]
    fn a_run_that_was_stopped_while_a_node_was_asked_proves_nothing() {
        let early = |response: &mut NodeAnswered| {
            if response.node == node("n2") && !response.at_end {
                response.status = Some(404);
                response.asked_for_ms = 3.0;
            }
        };
        let (verdict, found) = judged(&run(early));
        assert_eq!((verdict, found.violations.len()), (Verdict::Inconclusive, 0));
        assert!(found.note.contains("n2 was not asked for long enough"), "{}", found.note);
    }

    #[test]
    fn what_held_and_no_longer_holds_is_a_violation() {
        let expired = |response: &mut NodeAnswered| {
            if response.at_end && response.node == node("n3") {
                response.seen = vec![SeenField::Number(0.0)];
            }
        };
        let (verdict, found) = judged(&run(expired));
        assert_eq!(verdict, Verdict::Fail);
        assert!(found.violations[0].summary.ends_with("at 30.0 s: data.ttl is 0"), "{found:?}");
    }

    #[test]
    fn a_node_without_an_answer_proves_nothing() {
        let silent = |response: &mut NodeAnswered| {
            if response.node == node("n1") {
                response.status = None;
                response.unanswered = Some("connection refused".into());
            }
        };
        let (verdict, found) = judged(&run(silent));
        assert_eq!(verdict, Verdict::Inconclusive);
        assert!(found.note.contains("n1 did not answer") && found.note.contains("refused"), "{}", found.note);
        let (verdict, found) = judged(&steady_run().build());
        assert_eq!((verdict, found.checked), (Verdict::Inconclusive, 0));
    }
}
