//! `cluster-stable`: no election happens and no node goes down without a cause. `facts::account` finds the
//! causes.

use super::{Checked, line, listed, violation};
use crate::facts::{Facts, seconds};
use crate::history::First;
use vaultquake_model::{Election, Event, NodeDown, NodeId, Violation, ViolationCode as Code, counted};

pub fn has_data(facts: &Facts) -> bool {
    !facts.loads.is_empty() || facts.roles.iter().any(|track| !track.segments.is_empty())
}

enum Unexplained<'a> {
    Election(&'a Election),
    NodeDown(&'a NodeDown),
}

pub fn check(facts: &Facts) -> Checked {
    let account = facts.account();
    let elections = account.elections.iter().filter(|it| it.cause.is_none()).map(Unexplained::Election);
    let nodes = account.nodes_down.iter().filter(|it| it.cause.is_none()).map(Unexplained::NodeDown);
    let mut found = First::default();
    nodes.chain(elections).enumerate().for_each(|(order, it)| found.push(order, it));
    let violations = listed(found, |_, it| match it {
        Unexplained::Election(election) => of_election(facts, election),
        Unexplained::NodeDown(down) => of_node(facts, down),
    });
    let is_unwatched = |node: &&NodeId| facts.track(node).is_none_or(|track| track.segments.is_empty());
    let unwatched = facts.running_at(0.0).into_iter().filter(is_unwatched);
    let unwatched = unwatched.map(|node| format!("the role of {node} was never polled"));
    let happened = format!(
        "{}, and {} in which a node was down",
        counted(account.elections.len() as u64, "election"),
        counted(account.nodes_down.len() as u64, "period")
    );
    Checked::new(facts.roles.len() as u64, unwatched, violations).noted([happened])
}

fn of_election(facts: &Facts, Election { t_ms, previous, leader, .. }: &Election) -> Violation {
    let change = match previous {
        Some(previous) if previous != leader => format!("the leader changed from {previous} to {leader}"),
        _ => format!("{leader} lost the leadership and was elected again"),
    };
    let summary = format!("{change} at {}, although no fault affected the leader", seconds(*t_ms));
    let mut found = violation(Code::UnexplainedElection, summary, evidence(facts, [*t_ms]));
    found.details.is_only_late = true;
    found
}

fn of_node(facts: &Facts, down: &NodeDown) -> Violation {
    let NodeDown { node, start_ms, end_ms, was_sealed, .. } = down;
    let summary = format!(
        "{node} was {} for {} from {} on, although no fault affected it",
        if *was_sealed { "sealed" } else { "unreachable" },
        seconds(end_ms - start_ms),
        seconds(*start_ms)
    );
    let mut found = violation(Code::UnexplainedNodeDown, summary, evidence(facts, [*start_ms, *end_ms]));
    found.details.is_only_late = !was_sealed;
    found
}

/// The polls that showed a change at these moments.
fn evidence<const N: usize>(facts: &Facts, moments_ms: [f64; N]) -> Vec<String> {
    let polls =
        facts.run.journal.iter().filter(|it| matches!(it.event, Event::Role { .. } | Event::Term { .. }));
    polls.filter(|entry| moments_ms.contains(&entry.t_ms)).map(line).collect()
}
