//! `single-leader`: two nodes never act as leader at the same time.
//!
//! An isolated old leader may claim to lead for a while, but it cannot commit anything. So as long as an
//! election can explain the two claims, a violation needs acknowledged writes:
//!
//! * Both nodes acknowledged writes while polls saw both of them active. In addition, this lasted too long
//!   for a change of leaders, or the Raft indices of the writes cannot come from one log.
//! * Or both nodes acknowledged the same version of the same key, in a run without `force-restore`.
//!
//! Two claims that last longer than an election are a violation without any write: the old leader has not
//! noticed its successor, and clients that use it are not served.

use super::{Checked, line, line_at, listed, violation};
use crate::facts::{Facts, FaultFact, POLL_GAP_MIN_MS, RoleTrack};
use crate::history::{First, Request};
use std::collections::BTreeMap;
use vaultquake_model::{Entry, Event, FaultKind, NodeId, Role, Violation, ViolationCode as Code};

/// A change of leaders can make two nodes look active for a moment. Above this limit, several polls have seen
/// both of them active.
const OVERLAP_MAX_MS: f64 = 100.0;
/// The election timeout at the fastest timing. An old leader gives up if it has not heard from a majority for
/// half of it. So two claims for the whole time are no change of leaders, however slow the machine is.
const ELECTION_MS: f64 = 1_000.0;
const CLAIMS_MIN_MS: f64 = 3_000.0;
/// The server's default, if the scenario sets none.
const MULTIPLIER: u8 = 5;
/// If a running node was not polled for longer than this, it may have led unseen. Polls are recorded about
/// once a second.
const UNWATCHED_MAX_MS: f64 = 3_000.0;
const _: () = assert!(UNWATCHED_MAX_MS >= POLL_GAP_MIN_MS);

pub fn has_data(facts: &Facts) -> bool {
    facts.roles.iter().any(|track| !track.segments.is_empty()) && facts.acknowledged_writes() > 0
}

pub fn check(facts: &Facts) -> Checked {
    let acks = facts.acknowledged_writes();
    // The snapshot of another cluster lacks the secrets of the load, so their versions begin again.
    let versions_repeat = facts.run.info.scenario.has_fault(FaultKind::ForceRestore);
    let mut violations = if versions_repeat { Vec::new() } else { doubly_acknowledged(facts) };
    let mut claims_only = 0;
    for (i, a) in facts.roles.iter().enumerate() {
        for b in &facts.roles[i + 1..] {
            for (start_ms, end_ms) in overlaps(a, b) {
                match judge_overlap(facts, &a.node, &b.node, start_ms, end_ms) {
                    Some(found) => violations.push(found),
                    None if end_ms - start_ms > claims_max_ms(facts) => {
                        violations.push(claimed(facts, &a.node, &b.node, start_ms, end_ms));
                    }
                    None => claims_only += 1,
                }
            }
        }
    }

    let unseen: Vec<&str> = facts
        .roles
        .iter()
        .filter(|track| track.segments.is_empty())
        .map(|track| track.node.as_str())
        .collect();
    let mut uncertainties = Vec::new();
    if acks == 0 {
        uncertainties.push("no write was acknowledged".to_owned());
    }
    if !unseen.is_empty() || facts.roles.is_empty() {
        uncertainties.push(format!("the role of {} was never observed", unseen.join(", ")));
    }
    let from_ms = facts.loaded_from_ms();
    let until_ms = facts.watched_until_ms();
    let blind = facts.roles.iter().filter(|track| !track.segments.is_empty()).filter_map(|track| {
        // A node that joins is watched from its start on.
        let is_new = !facts.running_at(from_ms).contains(&&track.node);
        let from_ms = if is_new { track.segments[0].start_ms } else { from_ms };
        let gap_after = |t_ms| track.unwatched(t_ms, until_ms, UNWATCHED_MAX_MS);
        let mut gaps = std::iter::successors(gap_after(from_ms), |(_, end_ms)| gap_after(*end_ms));
        let (start_ms, end_ms) = gaps.find(|gap| !fails_polls_in_a_fault(facts, track, *gap))?;
        Some(format!("{} was not seen from {:.1} s to {:.1} s", track.node, start_ms / 1e3, end_ms / 1e3))
    });
    uncertainties.extend(blind);
    let claims = if claims_only > 0 {
        Some(format!(
            "two nodes claimed to be active at once {claims_only} times, \
             without contradicting acknowledgements"
        ))
    } else {
        None
    };
    Checked::new(acks, uncertainties, violations).noted(claims)
}

/// A node that cannot reach its storage responds to polls with an error. It was watched, and did not claim to
/// lead.
fn fails_polls_in_a_fault(facts: &Facts, track: &RoleTrack, (start_ms, end_ms): (f64, f64)) -> bool {
    let lasts = |fault: &FaultFact| {
        fault.is_felt_in(start_ms, start_ms + UNWATCHED_MAX_MS)
            && fault.is_felt_in(end_ms - UNWATCHED_MAX_MS, end_ms)
    };
    track.at(start_ms.midpoint(end_ms)) == Some(Role::Confused) && facts.faults.iter().any(lasts)
}

/// How long an election can explain two nodes that claim to lead.
fn claims_max_ms(facts: &Facts) -> f64 {
    let multiplier = facts.run.info.scenario.server.performance_multiplier.unwrap_or(MULTIPLIER);
    (ELECTION_MS * f64::from(multiplier)).max(CLAIMS_MIN_MS)
}

fn claimed(facts: &Facts, a: &NodeId, b: &NodeId, start_ms: f64, end_ms: f64) -> Violation {
    let length_s = (end_ms - start_ms) / 1e3;
    let is_claim = |entry: &&Entry| {
        matches!(&entry.event, Event::Role { node, role: Role::Active, .. } if node == a || node == b)
            && entry.t_ms <= end_ms
    };
    let evidence = facts.run.journal.iter().filter(is_claim).map(line);
    violation(
        Code::TwoLeadersClaimed,
        format!("{a} and {b} both claimed to lead for {length_s:.1} s from {:.1} s on", start_ms / 1e3),
        evidence.collect(),
    )
}

/// The times in which polls saw both nodes active.
fn overlaps(a: &RoleTrack, b: &RoleTrack) -> Vec<(f64, f64)> {
    let of_b: Vec<_> = b.seen_as(Role::Active).collect();
    let shared = a.seen_as(Role::Active).flat_map(|(a_start, a_end)| {
        of_b.iter().map(move |&(b_start, b_end)| (a_start.max(b_start), a_end.min(b_end)))
    });
    shared.filter(|(start_ms, end_ms)| start_ms < end_ms).collect()
}

fn judge_overlap(facts: &Facts, a: &NodeId, b: &NodeId, start_ms: f64, end_ms: f64) -> Option<Violation> {
    let by = |node: &NodeId| -> Vec<Request> {
        let sent = facts.history().writes().sent_within(start_ms, end_ms);
        sent.filter(|op| op.node.as_ref() == Some(node) && op.is_ok() && op.done_ms() <= end_ms).collect()
    };
    let by_a = by(a);
    let by_b = by(b);
    let (Some(first_a), Some(first_b)) = (by_a.first(), by_b.first()) else { return None };
    let length_ms = end_ms - start_ms;
    let contradiction = contradicting_indices(&by_a, &by_b);
    if contradiction.is_none() && length_ms <= OVERLAP_MAX_MS {
        return None;
    }
    let (evidence, how) = match contradiction {
        Some((one, other)) => ([one, other], "with Raft indices that cannot come from one log"),
        None => ([first_a, first_b], "and both acknowledged writes"),
    };
    Some(violation(
        Code::TwoLeadersActive,
        format!("{a} and {b} were both active for {length_ms:.0} ms from {start_ms:.0} ms on, {how}"),
        evidence.map(|op| line_at(facts, op.at)).to_vec(),
    ))
}

/// Two writes that cannot come from one log: they have the same index, or the later one does not have the
/// higher index.
fn contradicting_indices<'o>(
    by_a: &'o [Request<'o>],
    by_b: &'o [Request<'o>],
) -> Option<(&'o Request<'o>, &'o Request<'o>)> {
    let mut indexed: Vec<(&Request, u64, bool)> = Vec::new();
    indexed.extend(by_a.iter().filter_map(|op| op.number.map(|index| (op, index, true))));
    indexed.extend(by_b.iter().filter_map(|op| op.number.map(|index| (op, index, false))));

    let mut used: BTreeMap<u64, (&Request, bool)> = BTreeMap::new();
    for &(op, index, of_a) in &indexed {
        match used.insert(index, (op, of_a)) {
            Some((other, other_of_a)) if other_of_a != of_a => return Some((other, op)),
            _ => {}
        }
    }
    // Go through the writes by time and keep the highest index that each node acknowledged before a write was
    // sent.
    let mut by_sent = indexed.clone();
    by_sent.sort_by_key(|(op, ..)| (op.sent_us, op.id));
    let mut by_done = indexed;
    by_done.sort_by_key(|(op, ..)| (op.done_us, op.id));
    let mut highest: [Option<(u64, &Request)>; 2] = [None, None];
    let mut done = by_done.into_iter().peekable();
    for (op, index, of_a) in by_sent {
        while let Some((earlier, earlier_index, earlier_of_a)) =
            done.next_if(|(earlier, ..)| earlier.done_us < op.sent_us)
        {
            let side = &mut highest[usize::from(earlier_of_a)];
            if side.is_none_or(|(highest, _)| highest < earlier_index) {
                *side = Some((earlier_index, earlier));
            }
        }
        if let Some((highest, earlier)) = highest[usize::from(!of_a)]
            && highest >= index
        {
            return Some((earlier, op));
        }
    }
    None
}

fn doubly_acknowledged(facts: &Facts) -> Vec<Violation> {
    let mut found = First::default();
    let node_of = |op| facts.history().shape(op).node.as_ref();
    for ((key, version), writes) in &facts.survey().reused_versions {
        for op in &writes[1..] {
            if let Some((one, other)) =
                node_of(&writes[0]).zip(node_of(op)).filter(|(one, other)| one != other)
            {
                let summary = format!("{one} and {other} both acknowledged version {version} of key {key}");
                found.push((op.sent_us, op.id), (summary, [writes[0].at, op.at]));
            }
        }
    }
    listed(found, |_, (summary, indices)| {
        violation(Code::TwoLeadersSameVersion, summary, indices.map(|at| line_at(facts, at)).to_vec())
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::record::SavedRun;
    use vaultquake_model::testing::*;
    use vaultquake_model::{Operation, Verdict};

    fn verdict(run: &SavedRun) -> (Verdict, Checked) {
        let found = check(&Facts::of(run));
        (if found.violations.is_empty() { found.coverage } else { Verdict::Fail }, found)
    }

    /// Both nodes claim to be active from `from` to `to`. n1 and n2 each receive a write every 20 ms.
    fn two_claims(from_ms: f64, to_ms: f64, n2_answers: bool) -> SavedRun {
        let response = move |_| if n2_answers { Response::ok(2.0) } else { Response::refused(2.0) };
        RunBuilder::new()
            .load("kv2.write", "n1", 50.0)
            .load("kv2.write", "n2", 50.0)
            .phases(0.0, 1e3, 2e3, 5e3)
            .role("n2", from_ms, Role::Active, from_ms - 20.0)
            .role("n1", to_ms + 20.0, Role::Standby, to_ms)
            .traffic(0, 0.0, to_ms, |_| Response::ok(2.0))
            .traffic(1, from_ms, 5e3, response)
            .build()
    }

    #[test]
    fn passes_through_an_ordinary_failover() {
        let (verdict, found) = verdict(&kill_run().build());
        assert_eq!((verdict, found.note.as_str()), (Verdict::Pass, ""));
        assert!(found.checked > 500);
    }

    #[test]
    fn fails_when_both_acknowledge_for_long() {
        let (verdict, found) = verdict(&two_claims(1_000.0, 3_000.0, true));
        assert_eq!(verdict, Verdict::Fail);
        assert!(found.violations[0].summary.contains("n1 and n2 were both active for 2000 ms"));
    }

    #[test]
    fn fails_when_indices_contradict_one_log_however_short() {
        let mut run = two_claims(1_000.0, 1_060.0, true);
        // All indices of the first load are lower than those of the second. Make one of them collide.
        let taken = run.history.iter().find(|op| op.load == Some(1)).and_then(|op| op.index);
        let early = run.history.iter_mut().find(|op| op.load == Some(0) && op.due_us == 1_000_000).unwrap();
        early.index = taken.map(|index| index + 40);
        let (verdict, found) = verdict(&run);
        assert_eq!(verdict, Verdict::Fail);
        assert!(found.violations[0].summary.contains("cannot come from one log"));
    }

    #[test]
    fn claims_alone_are_noted_and_no_violation() {
        let (verdict, found) = verdict(&two_claims(1_000.0, 3_000.0, false));
        assert_eq!(verdict, Verdict::Pass);
        assert!(found.note.contains("claimed to be active at once 1 times"), "{}", found.note);
    }

    #[test]
    fn fails_when_two_claim_it_for_longer_than_an_election_explains() {
        let mut run = two_claims(1_000.0, 4_900.0, false);
        assert_eq!(verdict(&run).0, Verdict::Pass, "5 s at the default timing");
        run.info.scenario.server.performance_multiplier = Some(1);
        let (verdict, found) = verdict(&run);
        assert_eq!((verdict, found.violations.len()), (Verdict::Fail, 1));
        let summary = &found.violations[0].summary;
        assert_eq!(summary, "n1 and n2 both claimed to lead for 3.9 s from 1.0 s on");
        assert_eq!(found.violations[0].evidence.len(), 2);
    }

    #[test]
    fn fails_when_two_nodes_acknowledge_the_same_version() {
        let mut run = kill_run().build();
        let write = run.history.iter().find(|op| op.op.stores_a_version()).unwrap().clone();
        run.history.push(Operation { id: 99_999, node: Some(node("n3")), ..write });
        let (verdict, found) = verdict(&run);
        assert_eq!(verdict, Verdict::Fail);
        assert!(found.violations[0].summary.contains("both acknowledged version 1 of key"));

        run.info.scenario.timeline[0].fault = FaultKind::ForceRestore;
        assert!(self::verdict(&run).1.violations.is_empty(), "versions begin again after a restore");
    }

    #[test]
    fn inconclusive_when_a_watcher_stops_or_pauses_but_not_while_its_node_is_down() {
        let unseen = |name: &str, from_ms: f64, to_ms: f64| {
            let mut run = kill_run().build();
            run.journal.retain(|entry| match &entry.event {
                vaultquake_model::Event::Indices { node, .. } => {
                    node.0 != name || !(from_ms..to_ms).contains(&entry.t_ms)
                }
                _ => true,
            });
            verdict(&run)
        };
        let (stopped, found) = unseen("n3", 30_500.0, 1e9);
        assert_eq!(stopped, Verdict::Inconclusive);
        assert!(found.note.contains("n3 was not seen from 30.0 s to 40.0 s"), "{}", found.note);
        assert_eq!(unseen("n2", 5_500.0, 9_500.0).0, Verdict::Inconclusive);
        assert_eq!(unseen("n2", 5_500.0, 7_500.0).0, Verdict::Pass);
        assert_eq!(unseen("n1", 12_500.0, 26_000.0).0, Verdict::Pass);
    }

    #[test]
    fn a_node_that_responds_with_errors_is_watched_only_during_a_fault() {
        // The fault lasts from 12 s to 27 s.
        let confused = |from_ms: f64, to_ms: f64| {
            let run = kill_run().role("n3", from_ms, Role::Confused, from_ms - 50.0);
            let mut run = run.role("n3", to_ms, Role::Standby, to_ms - 50.0).build();
            run.journal.retain(|entry| match &entry.event {
                vaultquake_model::Event::Indices { node, .. } => {
                    node.0 != "n3" || !(from_ms + 1e3..to_ms).contains(&entry.t_ms)
                }
                _ => true,
            });
            verdict(&run).0
        };
        assert_eq!([confused(13e3, 20e3), confused(31e3, 38e3)], [Verdict::Pass, Verdict::Inconclusive]);
    }

    #[test]
    fn inconclusive_without_roles_or_writes() {
        let mut blind = kill_run().build();
        blind
            .journal
            .retain(|e| !matches!(&e.event, vaultquake_model::Event::Role { node, .. } if node.0 == "n3"));
        let mut silent = kill_run().build();
        silent.history.clear();
        for run in [blind, silent] {
            assert_eq!(verdict(&run).0, Verdict::Inconclusive);
        }
    }
}
