//! `served-through-every-node`: between the steps of an upgrade, every node serves every kind of request.
//!
//! Two versions side by side can pass every health check although one of them no longer handles what the
//! other forwards to it. Standbys still serve what they can serve alone, but forwarded requests fail. So each
//! kind of request is counted separately, on each node, in each pause between the steps.

use super::Checked;
use super::no_ack_window::Sent;
use super::unserved_requests::Service;
use crate::facts::{Facts, QuietPeriod};
use std::collections::{BTreeMap, BTreeSet};
use vaultquake_model::{FaultKind, NodeId, ViolationCode as Code, Workload};

/// Fewer requests of one kind say nothing about a node.
const REQUESTS_MIN: usize = 3;
/// A request that took longer counts as never answered.
const NEVER_ANSWERED_US: u64 = 5_000_000;

pub fn has_data(facts: &Facts) -> bool {
    facts.disturbing_faults().any(|fault| facts.installs(fault).is_some())
}

pub fn check(facts: &Facts) -> Checked {
    // A machine leaves by a stop and a removal, and the next one may join at once.
    let rests = facts.rests();
    let mut steps: Vec<_> = facts.disturbing_faults().collect();
    let last = steps.last().map(|last| &last.id);
    let leaving: Vec<_> = steps
        .extract_if(.., |step| {
            (step.stays_down() || step.kind == FaultKind::RemovePeer) && Some(&step.id) != last
        })
        .collect();
    let is_required = |rest: &&QuietPeriod| leaving.iter().all(|step| rest.after.as_ref() != Some(&step.id));
    let mut checked = 0;
    let mut violations = Vec::new();
    let mut thin = Vec::new();
    let mut rare = BTreeSet::new();
    for rest in &rests {
        let requests = requests_in(facts, rest);
        thin.extend(hidden_by_quota(facts, rest, &requests));
        for running in facts.running_at(rest.start_ms) {
            let of_node = requests.iter().filter(|((node, _), _)| *node == running);
            if is_required(&rest) && !of_node.clone().any(|(_, ops)| ops.requests >= REQUESTS_MIN) {
                thin.push(format!("{running} received too few requests {}", rest.when));
            }
            for (kind, ops) in of_node {
                if ops.requests < REQUESTS_MIN {
                    if is_required(&rest) {
                        rare.insert(kind.1);
                    }
                    continue;
                }
                checked += ops.requests as u64;
                violations.extend(ops.violation(facts, Code::NodeNotServing, *kind, &rest.when));
            }
        }
    }
    // There is a pause before the first step, after the last one, and between two steps.
    let required = rests.iter().filter(is_required).count();
    if required <= steps.len() {
        let missed = steps.len() + 1 - required;
        thin.push(format!("{missed} times the cluster had not recovered before the next step"));
    }
    let rare =
        rare.into_iter().map(|kind| format!("{kind} was too rare to be judged on every node in every pause"));
    Checked::new(checked, thin, violations).noted(rare)
}

/// The kinds of requests of which a quota admitted too few to a node.
fn hidden_by_quota<'f>(facts: &'f Facts, rest: &QuietPeriod, asked: &Requests<'f>) -> BTreeSet<String> {
    let ops = facts.of_loads(|_| true).within(rest.start_ms, rest.end_ms);
    let refused = ops.filter(|op| op.is_refused_by_quota() && !op.route.is_service());
    let kinds = refused.filter_map(|op| Some((op.shape.node.as_ref()?, op.op)));
    let hidden = kinds.filter(|kind| asked.get(kind).is_none_or(|ops| ops.requests < REQUESTS_MIN));
    hidden
        .map(|(node, workload)| format!("a quota refused {workload} through {node} {}", rest.when))
        .collect()
}

/// The requests to each node, by kind.
type Requests<'f> = BTreeMap<(&'f NodeId, Workload), Service>;

fn requests_in<'f>(facts: &'f Facts, rest: &QuietPeriod) -> Requests<'f> {
    let mut requests: Requests = BTreeMap::new();
    for op in Sent::of_loads(facts).within(rest.start_ms, rest.end_ms) {
        let sent_ms = op.sent_ms();
        let done_ms = op.done_ms();
        // A request that was under way when the next step began belongs to that step.
        let is_within = rest.start_ms <= sent_ms && done_ms < rest.end_ms;
        // A request that was never answered belongs to the pause in which it was sent.
        let was_begun_within =
            rest.start_ms <= sent_ms && sent_ms < rest.end_ms && op.done_us > op.sent_us + NEVER_ANSWERED_US;
        if !op.route.is_service()
            && let Some(node) = &op.shape.node
            && (is_within || was_begun_within)
        {
            requests.entry((node, op.op)).or_default().add(&op);
        }
    }
    requests
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::testing::verdict;
    use vaultquake_model::Verdict;
    use vaultquake_model::record::SavedRun;
    use vaultquake_model::testing::*;

    /// n2 is upgraded from 12 to 15 s, n1 from 25 to 28 s. The run ends at 40 s.
    fn upgraded(response: impl Fn(f64, &str) -> Response) -> SavedRun {
        RunBuilder::new()
            .load("kv2.write", "any", 30.0)
            .phases(2e3, 12e3, 28e3, 40e3)
            .requested(12_000.0, "f1.1", FaultKind::Upgrade, "each", &["n2"])
            .applied(12_001.0, "f1.1")
            .redundancy(13_000.0, 3, 2, 0)
            .healed(15_000.0, "f1.1")
            .redundancy(16_000.0, 3, 3, 1)
            .requested(25_000.0, "f1.2", FaultKind::Upgrade, "each", &["n1"])
            .applied(25_001.0, "f1.2")
            .redundancy(26_000.0, 3, 2, 0)
            .healed(28_000.0, "f1.2")
            .redundancy(29_000.0, 3, 3, 1)
            .traffic_by(0, 0.0, 40e3, response)
            .build()
    }

    #[test]
    fn passes_when_only_what_was_being_upgraded_failed() {
        let run = upgraded(|t_ms, node| match node {
            "n2" if (12e3..16e3).contains(&t_ms) => Response::refused(1.0),
            _ => Response::ok(2.0),
        });
        let (passed, found) = verdict(check, &run);
        assert_eq!(passed, Verdict::Pass, "{}", found.note);
        assert!(has_data(&Facts::of(&run)) && found.checked > 500);
    }

    #[test]
    fn fails_with_the_node_that_no_longer_passes_on_what_it_is_sent() {
        let run = upgraded(|t_ms, node| match node {
            "n2" if (12e3..25e3).contains(&t_ms) => Response::refused(1.0),
            _ => Response::ok(2.0),
        });
        let (failed, found) = verdict(check, &run);
        assert_eq!((failed, found.violations.len()), (Verdict::Fail, 1), "{:?}", found.violations);
        let summary = &found.violations[0].summary;
        assert_eq!(summary, "n2 did not serve 90 of 90 kv2.write after f1.1 (n2)");
        let silent = upgraded(|t_ms, node| match node {
            "n3" if t_ms > 30e3 => Response::timeout(),
            _ => Response::ok(2.0),
        });
        assert_eq!(verdict(check, &silent).0, Verdict::Fail);
    }

    #[test]
    fn inconclusive_when_a_node_was_not_asked_or_the_cluster_was_never_whole() {
        let mut unasked = upgraded(|_, _| Response::ok(2.0));
        unasked.history.retain(|op| op.node != Some(node("n3")));
        assert_eq!(verdict(check, &unasked).0, Verdict::Inconclusive);
        let mut broken = upgraded(|_, _| Response::ok(2.0));
        broken.journal.retain(|entry| entry.t_ms != 16_000.0 || !is_redundancy(entry));
        let (verdict, found) = verdict(check, &broken);
        assert_eq!(verdict, Verdict::Inconclusive);
        assert_eq!(found.note, "1 times the cluster had not recovered before the next step");
        assert!(!has_data(&Facts::of(&kill_run().build())));
    }

    #[test]
    fn the_pause_after_a_node_has_left_is_judged_too() {
        let mut run = upgraded(|t_ms, node| match node {
            "n3" if (12e3..25e3).contains(&t_ms) => Response::refused(1.0),
            _ => Response::ok(2.0),
        });
        for entry in run.journal.iter_mut().filter(|entry| entry.t_ms == 12e3) {
            if let vaultquake_model::Event::FaultRequested { kind, .. } = &mut entry.event {
                *kind = FaultKind::RemovePeer;
            }
        }
        assert_eq!(verdict(check, &run).0, Verdict::Fail);
    }

    fn is_redundancy(entry: &vaultquake_model::Entry) -> bool {
        matches!(entry.event, vaultquake_model::Event::Redundancy { .. })
    }

    #[test]
    fn a_kind_of_request_that_was_too_rare_is_named() {
        let mut run = upgraded(|_, _| Response::ok(2.0));
        run.history.iter_mut().find(|op| op.sent_us > 20_000_000).unwrap().op = Workload::ApproleLogin;
        let note = verdict(check, &run).1.note;
        assert!(note.starts_with("approle.login was too rare"), "{note}");
    }
}
