//! `node-agreement`: all nodes return the same data once replication has caught up.
//!
//! Standbys respond from their own caches. A standby that missed a change returns old data to every client
//! that queries it. So the harness reads everything readable from every node, and repeats for a few seconds
//! what differs. A difference that remains is a violation. The note lists the responses that agreed late. A
//! standby may be behind for a moment, but a leader never.
//!
//! Standbys of Vault's community edition forward every request to the leader, so their responses always
//! agree. For them the applied Raft index is compared: it must reach the index that the leader had committed.

use super::{Checked, line, line_at, violation};
use crate::facts::{AppliedIndex, Facts, KeyOp};
use std::collections::BTreeMap;
use vaultquake_model::{
    COMPARED_PATHS_MAX, ComparisonDetails, Event, LateAgreement, NodeDifference, Role, ShortList, Violation,
    ViolationCode as Code,
};

/// With fewer responses, most of the server's paths were not read.
const COMPARED_MIN: u32 = 50;
/// The load has ended, and a standby receives a change within a tenth of a second. The documents allow one
/// second.
const BEHIND_MAX_MS: f64 = 2_000.0;
/// The note names this many late responses.
const NAMED_MAX: usize = 3;

pub fn has_data(facts: &Facts) -> bool {
    comparison(facts).is_some()
}

fn comparison<'f>(facts: &Facts<'f>) -> Option<(f64, &'f Event)> {
    facts.events().find(|(_, event)| matches!(event, Event::NodesCompared { .. }))
}

pub fn check(facts: &Facts) -> Checked {
    let Some((t_ms, Event::NodesCompared { compared, settled_late, differences, details, .. })) =
        comparison(facts)
    else {
        return Checked::undecided("the nodes were not compared");
    };
    let ComparisonDetails { absent, late, short_lists } = details;
    // A node that does not respond is silent, not different.
    let unanswered =
        |difference: &NodeDifference| difference.answers.iter().any(|response| response.status == 0);
    let (silent, disagreeing): (Vec<_>, Vec<_>) =
        differences.iter().partition(|difference| unanswered(difference));
    let mut violations: Vec<Violation> = disagreeing.into_iter().map(lasting_difference).collect();
    violations.extend(late.iter().filter_map(|late| late_difference(facts, t_ms, late)));
    violations.extend(short_lists.iter().filter_map(|list| short_list(facts, list)));
    let mut uncertainties: Vec<String> = absent
        .iter()
        .map(|absent| format!("{} could not be asked: {}", absent.node, absent.reason))
        .collect();
    if *compared < COMPARED_MIN {
        uncertainties.push(format!("only {compared} answers could be compared; {COMPARED_MIN} are needed"));
    }
    if !silent.is_empty() {
        uncertainties.push(format!("{} were not answered by every node", silent.len()));
    }
    let followed = facts.followed(t_ms);
    let forwarded = match followed.first() {
        _ if facts.forwarding().is_empty() => String::new(),
        // Only a leader without Raft has committed nothing.
        Some(AppliedIndex { goal: 0, .. }) => SHARED.to_owned(),
        _ => FORWARDED.to_owned(),
    };
    violations.extend(followed.iter().filter_map(lagging));
    if !forwarded.is_empty() && (followed.is_empty() || followed.iter().any(|one| one.applied.is_none())) {
        uncertainties.push("not every follower reported its applied Raft index".to_owned());
    }
    let sampled = if *compared >= COMPARED_PATHS_MAX {
        Some(format!("a sample: at most {COMPARED_PATHS_MAX} paths are compared"))
    } else {
        None
    };
    let notes = sampled.into_iter().chain([settled(*settled_late, late), forwarded]);
    Checked::new((*compared).into(), uncertainties, violations).noted(notes)
}

const FORWARDED: &str = "followers forwarded every request to the leader, so their data could not be \
                         compared; their applied Raft index was compared instead";

const SHARED: &str = "followers forwarded every request to the leader, and have no storage of their own";

/// A standby that forwards requests and did not apply what the leader had committed.
fn lagging(AppliedIndex { node, goal, applied }: &AppliedIndex) -> Option<Violation> {
    let applied = (*applied)?;
    let summary = format!("{node} applied Raft index {applied}, but the leader had committed {goal}");
    if applied < *goal { Some(violation(Code::RaftIndexBehind, summary, Vec::new())) } else { None }
}

fn about(difference: &NodeDifference) -> String {
    format!("{} ({})", difference.path, difference.fields.join(", "))
}

fn lasting_difference(difference: &NodeDifference) -> Violation {
    let summary = format!("nodes do not agree about {}", about(difference));
    let mut found = violation(Code::NodesDisagree, summary, vec![line(difference)]);
    found.details.subject = Some(difference.path.clone());
    found.details.fields = difference.fields.clone();
    found
}

/// Names the responses that agreed late, with the time that it took.
fn settled(settled_late: u32, late: &[LateAgreement]) -> String {
    if settled_late == 0 {
        return String::new();
    }
    let mut text = format!("{settled_late} answers agreed only when they were requested again");
    let named = late.iter().take(NAMED_MAX).map(|late| {
        let behind: Vec<_> = late.behind.iter().map(|node| node.as_str()).collect();
        let who = if behind.is_empty() { String::new() } else { format!("{} behind, ", behind.join(", ")) };
        let least_s = late.at_least_ms / 1e3;
        let most_s = late.at_most_ms / 1e3;
        format!("{} ({who}{least_s:.1} to {most_s:.1} s)", late.first.path)
    });
    let named: Vec<_> = named.collect();
    if !named.is_empty() {
        text += &format!(": {}", named.join(", "));
    }
    text
}

fn late_difference(facts: &Facts, t_ms: f64, late: &LateAgreement) -> Option<Violation> {
    let led = late.behind.iter().find(|node| {
        // It must have led all the time. A new leader may still have been a standby when it was queried.
        [t_ms - late.at_most_ms, t_ms].iter().all(|t_ms| facts.had_role(node, Role::Active, *t_ms))
    });
    let about = about(&late.first);
    let seconds = late.at_least_ms / 1e3;
    let (code, summary) = match led {
        Some(leader) => {
            (Code::LeaderBehind, format!("the leader {leader} was behind other nodes about {about}"))
        }
        None if late.at_least_ms > BEHIND_MAX_MS => (
            Code::NodesAgreedLate,
            format!("nodes did not agree about {about} for {seconds:.1} s after all had settled"),
        ),
        None => return None,
    };
    let mut found = violation(code, summary, vec![line(late)]);
    found.details.fields = late.first.fields.clone();
    found.details.duration_ms = Some(late.at_least_ms);
    Some(found)
}

/// A list without a key that had been acknowledged long before.
fn short_list(facts: &Facts, list: &ShortList) -> Option<Violation> {
    let first = facts.history().by_secret(|first: &mut BTreeMap<u32, KeyOp>, secret| {
        let is_missing = list.keys.contains(&secret.key);
        secret.each(|op| {
            if is_missing && op.is_acknowledged_write() {
                let first = first.entry(secret.key).or_insert(*op);
                *first = std::cmp::min_by_key(*first, *op, |op| (op.sent_us, op.id));
            }
        });
    });
    let before_ms = |op: &KeyOp| list.asked_ms - op.done_ms();
    let missing: BTreeMap<u32, KeyOp> =
        first.into_iter().flatten().filter(|(_, op)| before_ms(op) > BEHIND_MAX_MS).collect();
    let (_, op) = missing.first_key_value()?;
    let node = &list.node;
    let keys = missing.len();
    let before_s = before_ms(op) / 1e3;
    let summary = format!("{node} does not list {keys} keys, the first acknowledged {before_s:.1} s before");
    Some(violation(Code::KeysNotListed, summary, vec![line_at(facts, op.at), line(list)]))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::testing::verdict;
    use vaultquake_model::record::SavedRun;
    use vaultquake_model::testing::*;
    use vaultquake_model::{Entry, NodeAnswer, Unread, Verdict};

    fn difference(statuses: &[u16; 2]) -> NodeDifference {
        let response = |(number, status): (usize, &u16)| NodeAnswer {
            node: node(&format!("n{number}")),
            status: *status,
            digest: number.to_string(),
        };
        NodeDifference {
            path: "auth/approle/role/reader".into(),
            fields: vec!["/data/token_ttl".into()],
            answers: (1..).zip(statuses).map(response).collect(),
        }
    }

    fn run(compared: u32, differing: &[[u16; 2]]) -> SavedRun {
        let differences = differing.iter().map(difference).collect();
        let settled_late = 1;
        let details = ComparisonDetails::default();
        run_with(Event::NodesCompared { compared, settled_late, left_out: Vec::new(), differences, details })
    }

    fn run_with(compared: Event) -> SavedRun {
        steady_run().event(30_000.0, compared).build()
    }

    /// Enough responses without lasting differences.
    fn agreed(details: ComparisonDetails) -> SavedRun {
        let settled_late = details.late.len() as u32;
        let left_out = Vec::new();
        let differences = Vec::new();
        run_with(Event::NodesCompared { compared: 200, settled_late, left_out, differences, details })
    }

    fn late(behind: &str, at_least_ms: f64) -> SavedRun {
        let first = difference(&[200, 200]);
        let at_most_ms = at_least_ms + 600.0;
        let behind = vec![node(behind)];
        let late = vec![LateAgreement { first, at_least_ms, at_most_ms, behind }];
        agreed(ComparisonDetails { late, ..ComparisonDetails::default() })
    }

    #[test]
    fn passes_when_all_nodes_say_the_same() {
        let (passed, found) = verdict(check, &run(200, &[]));
        assert_eq!((passed, found.checked), (Verdict::Pass, 200));
        assert_eq!(found.note, "1 answers agreed only when they were requested again");
    }

    #[test]
    fn fails_with_the_field_that_differs() {
        let (failed, found) = verdict(check, &run(200, &[[200, 200]]));
        assert_eq!(failed, Verdict::Fail);
        let summary = &found.violations[0].summary;
        assert_eq!(summary, "nodes do not agree about auth/approle/role/reader (/data/token_ttl)");
    }

    #[test]
    fn standbys_that_forward_are_judged_by_the_index_that_they_apply() {
        let forwarding = |applied: &[u64]| {
            let mut run = agreed(ComparisonDetails::default());
            run.journal.retain(|entry| !matches!(entry.event, Event::Indices { .. }));
            let mut add = |t_ms, event| run.journal.push(Entry { t_ms, event });
            add(1.0, Event::StandbysForward { nodes: vec![node("n2"), node("n3")] });
            let indices =
                |node, applied, committed| Event::Indices { node, samples: vec![(25e3, applied, committed)] };
            add(25e3, indices(node("n1"), 90, 90));
            for (number, applied) in (2..).zip(applied) {
                add(25e3, indices(node(&format!("n{number}")), *applied, 90));
            }
            run
        };
        let (passed, found) = verdict(check, &forwarding(&[90, 91]));
        assert_eq!(passed, Verdict::Pass);
        assert!(found.note.contains("their data could not be compared"), "{}", found.note);
        let (failed, found) = verdict(check, &forwarding(&[90, 70]));
        assert_eq!(failed, Verdict::Fail);
        assert_eq!(found.violations[0].summary, "n3 applied Raft index 70, but the leader had committed 90");
        // This standby never reported its index.
        assert_eq!(verdict(check, &forwarding(&[90])).0, Verdict::Inconclusive);
    }

    #[test]
    fn a_standby_may_be_behind_for_a_moment_and_a_leader_never() {
        let (passed, found) = verdict(check, &late("n2", 500.0));
        assert_eq!(passed, Verdict::Pass);
        assert!(found.note.ends_with("role/reader (n2 behind, 0.5 to 1.1 s)"), "{}", found.note);
        for (run, says) in [
            (late("n2", 2_500.0), "did not agree about auth/approle/role/reader (/data/token_ttl) for 2.5 s"),
            (late("n1", 500.0), "the leader n1 was behind other nodes"),
        ] {
            let (failed, found) = verdict(check, &run);
            assert_eq!(failed, Verdict::Fail, "{says}");
            assert!(found.violations[0].summary.contains(says), "{}", found.violations[0].summary);
        }
    }

    #[test]
    fn fails_when_a_list_lacks_what_was_acknowledged_long_before_and_not_when_just_before() {
        let listed = |asked_ms| {
            let short_lists = vec![ShortList { node: node("n2"), asked_ms, keys: vec![1, 4] }];
            verdict(check, &agreed(ComparisonDetails { short_lists, ..ComparisonDetails::default() }))
        };
        let (failed, found) = listed(30e3);
        assert_eq!((failed, found.violations.len()), (Verdict::Fail, 1));
        let summary = &found.violations[0].summary;
        assert_eq!(summary, "n2 does not list 2 keys, the first acknowledged 30.0 s before");
        assert_eq!(listed(1e3).0, Verdict::Pass);
    }

    #[test]
    fn inconclusive_when_little_was_compared_or_a_node_was_silent_or_gone() {
        assert_eq!(verdict(check, &run(20, &[])).0, Verdict::Inconclusive);
        let (silent, found) = verdict(check, &run(200, &[[200, 0]]));
        assert_eq!(silent, Verdict::Inconclusive);
        assert!(found.note.starts_with("1 were not answered by every node"), "{}", found.note);
        let absent = vec![Unread { node: node("n1"), reason: "connection refused".into(), absent: false }];
        let gone = agreed(ComparisonDetails { absent, ..ComparisonDetails::default() });
        let (without_n1, found) = verdict(check, &gone);
        assert_eq!(without_n1, Verdict::Inconclusive);
        assert_eq!(found.note, "n1 could not be asked: connection refused");
        assert!(!has_data(&Facts::of(&steady_run().build())));
        assert_eq!(verdict(check, &steady_run().build()).0, Verdict::Inconclusive);
    }

    #[test]
    fn a_comparison_that_its_limit_cut_off_says_so() {
        let note = |compared| verdict(check, &run(compared, &[])).1.note;
        assert!(!note(COMPARED_PATHS_MAX - 1).contains("a sample"));
        assert!(note(COMPARED_PATHS_MAX).starts_with("a sample: at most 6000 paths"));
    }
}
