//! `sealed-silent`: a sealed node serves no request.
//!
//! A sealed node cannot decrypt its data, so any response would bypass the seal. A node counts as sealed from
//! the first to the last poll that saw it sealed, whether a fault or a restart sealed it.

use super::Checked;
use super::no_ack_window::{self, Labels, Sent, Silenced};
use crate::facts::Facts;
use vaultquake_model::{Role, ViolationCode as Code};

const LABELS: Labels = Labels {
    code: Code::AcknowledgedWhileSealed,
    what: "a request",
    whom: "a node that was sealed",
    nobody: "no node was seen sealed",
};

/// Every restarted node is sealed for a moment. That moment alone is too short for a row.
pub fn has_data(facts: &Facts) -> bool {
    let found = check(facts);
    found.checked >= no_ack_window::ATTEMPTS_MIN || !found.violations.is_empty()
}

fn silenced<'f>(facts: &'f Facts) -> Vec<Silenced<'f>> {
    let of = facts.roles.iter().map(|track| {
        let times = track.seen_as(Role::Sealed).collect();
        Silenced { node: &track.node, because: "it had been seen sealed".to_owned(), times }
    });
    of.filter(|silenced| !silenced.times.is_empty()).collect()
}

pub fn check(facts: &Facts) -> Checked {
    no_ack_window::check(facts, &silenced(facts), &Sent::of_loads(facts), &LABELS)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::testing::verdict;
    use vaultquake_model::testing::*;
    use vaultquake_model::{Operation, Outcome, Verdict};

    /// n3 is sealed from 12 s to 22 s. In that time it gives `answer` to every request.
    fn sealed(answer: fn() -> Response) -> RunBuilder {
        let is_sealed = |t_ms: f64, to: &str| to == "n3" && (12e3..22e3).contains(&t_ms);
        RunBuilder::new()
            .load("kv2.read", "any", 100.0)
            .phases(2e3, 12e3, 23e3, 40e3)
            .role("n3", 12_000.0, Role::Sealed, 11_980.0)
            .role("n3", 22_000.0, Role::Standby, 21_980.0)
            .traffic_by(
                0,
                0.0,
                40e3,
                move |t_ms, to| if is_sealed(t_ms, to) { answer() } else { Response::ok(1.5) },
            )
    }

    #[test]
    fn passes_when_a_sealed_node_refuses_everything_and_fails_when_it_answers() {
        let (passed, found) = verdict(check, &sealed(|| Response::refused(1.0)).build());
        assert_eq!((passed, found.note.as_str()), (Verdict::Pass, ""));
        let (failed, found) = verdict(check, &sealed(|| Response::ok(1.0)).build());
        assert_eq!(failed, Verdict::Fail);
        let summary = &found.violations[0].summary;
        assert!(summary.ends_with("ms after it had been seen sealed"), "{summary}");
    }

    #[test]
    fn times_from_another_clock_prove_nothing() {
        let mut run = sealed(|| Response::ok(1.0)).build();
        run.history.iter_mut().for_each(|op| op.runner = Some(2));
        assert_eq!(verdict(check, &run).0, Verdict::Inconclusive);
    }

    #[test]
    fn an_answer_at_either_edge_proves_nothing() {
        let mut run = sealed(|| Response::refused(1.0)).build();
        for edge_us in [11_900_000, 21_950_000] {
            let to_n3 = |op: &&mut Operation| op.node == Some(node("n3")) && op.sent_us >= edge_us;
            let op = run.history.iter_mut().find(to_n3).unwrap();
            op.outcome = Outcome::Ok;
            op.done_us = op.sent_us + 100_000;
        }
        assert_eq!(verdict(check, &run).0, Verdict::Pass);
    }

    #[test]
    fn inconclusive_when_nobody_was_sealed_or_hardly_asked() {
        assert_eq!(verdict(check, &kill_run().build()).0, Verdict::Inconclusive);
        let mut few = sealed(|| Response::refused(1.0)).build();
        few.history.retain(|op| op.node != Some(node("n3")) || op.is_ok());
        assert!(!has_data(&Facts::of(&few)));
        assert!(verdict(check, &few).1.note.contains("only 0 requests"));
    }

    #[test]
    fn requests_to_one_sealed_node_say_nothing_about_another() {
        let second = |until_ms: f64| {
            let run = sealed(|| Response::refused(1.0)).role("n2", 25e3, Role::Sealed, 24_980.0);
            let mut run = run.role("n2", until_ms, Role::Standby, until_ms - 20.0).build();
            run.history.retain(|op| op.node != Some(node("n2")));
            assert!(has_data(&Facts::of(&run)));
            verdict(check, &run)
        };
        let (undecided, found) = second(35e3);
        assert_eq!(undecided, Verdict::Inconclusive);
        assert!(found.note.starts_with("no request was sent to n2"), "{}", found.note);
        assert_eq!(second(25.5e3).0, Verdict::Pass);
    }
}
