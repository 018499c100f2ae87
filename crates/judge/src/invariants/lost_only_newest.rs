//! `lost-only-newest`: after the permanent loss of a majority, only the most recent writes may be lost.
//!
//! The surviving nodes may lack acknowledged writes, because the lost majority could acknowledge them alone.
//! But a node always holds an unbroken beginning of the Raft log. So if a write is missing, all later ones
//! must be missing too. A loss is a violation if a write that was sent after its acknowledgement still
//! exists, or if the lost write itself was sent after the nodes were lost, or if the only survivor had
//! returned it. The number of lost writes is reported as a metric.

use super::no_lost_writes::{self, Loss};
use super::{Checked, line, line_at, sentences, through, violation};
use crate::facts::{Facts, FaultFact, KeyOp};
use std::collections::BTreeMap;
use vaultquake_model::{FaultKind, Verdict, Violation, ViolationCode as Code};

/// The faults that left no majority.
fn losses_of_quorum<'f>(facts: &'f Facts) -> impl Iterator<Item = &'f FaultFact> {
    let leaves_none = |fault: &&FaultFact| !facts.keeps_majority_without(&fault.nodes);
    facts
        .faults
        .iter()
        .filter(|fault| fault.kind == FaultKind::Lose && fault.applied.is_some())
        .filter(leaves_none)
}

pub fn has_data(facts: &Facts) -> bool {
    losses_of_quorum(facts).next().is_some()
}

pub fn check(facts: &Facts) -> Checked {
    let found = no_lost_writes::find(facts, true);
    let mut violations = Vec::new();
    let mut lost = Vec::new();
    for (_, loss) in found.lost.finish().0 {
        match losses_of_quorum(facts).find(|fault| may_have_been_lost_by(fault, &loss.op)) {
            None => violations.push(loss.violation(facts)),
            Some(fault) => match newer_and_kept(&loss, &found.kept, fault) {
                Some(newer) => violations.push(from_the_middle(facts, &loss, newer)),
                None => lost.push((loss.op, fault)),
            },
        }
    }
    violations.extend(served_by_the_survivor(facts, &lost));
    let nobody = || "no fault left the cluster without a majority".to_owned();
    let quorum_lost = has_data(facts);
    let note = sentences([if quorum_lost { describe_losses(&lost) } else { nobody() }, found.note]);
    let coverage = if quorum_lost { found.coverage } else { Verdict::Inconclusive };
    Checked { checked: found.checked, coverage, note, violations }
}

/// Whether the fault can explain the loss. Writes that were sent later were acknowledged by the survivors,
/// who must still have them.
fn may_have_been_lost_by(fault: &FaultFact, op: &KeyOp) -> bool {
    fault.applied_ms().is_some_and(|applied_ms| op.sent_ms() < applied_ms)
        && was_done_before_repair(op, fault)
}

fn was_done_before_repair(op: &KeyOp, fault: &FaultFact) -> bool {
    fault.heal_requested_ms.is_none_or(|repair_ms| op.done_ms() < repair_ms)
}

/// The newest write that still exists, was sent after the lost one was acknowledged, and was acknowledged
/// before the repair.
fn newer_and_kept<'a>(loss: &Loss, kept: &'a [KeyOp], fault: &FaultFact) -> Option<&'a KeyOp> {
    let newer = |op: &&KeyOp| op.sent_us > loss.op.done_us && was_done_before_repair(op, fault);
    kept.iter().filter(newer).max_by_key(|op| (op.sent_us, op.at))
}

/// A node that has returned a value from its own store has it in its log, and so has the cluster that it
/// founds again.
fn served_by_the_survivor(facts: &Facts, lost: &[(KeyOp, &FaultFact)]) -> Vec<Violation> {
    let alone = lost.iter().filter(|(_, fault)| fault.nodes.len() + 1 == facts.nodes());
    let by_value: BTreeMap<u64, _> = alone.filter_map(|loss| Some((loss.0.sent_value()?, loss))).collect();
    if by_value.is_empty() || !facts.forwarding().is_empty() {
        return Vec::new();
    }
    let found = facts.history().by_secret(|first_reads: &mut BTreeMap<u64, u32>, secret| {
        secret.each(|read| {
            let Some(value) = read.found_value() else { return };
            let Some((_, fault)) = by_value.get(&value) else { return };
            let node = facts.history().shape(read).node.as_ref();
            let is_survivor =
                node.is_some_and(|node| facts.track(node).is_some() && !fault.nodes.contains(node));
            if is_survivor && read.done_ms() < fault.requested_ms {
                first_reads.entry(value).or_insert(read.at);
            }
        });
    });
    let first_reads: BTreeMap<u64, u32> = found.into_iter().flatten().collect();
    let describe = |(value, read_at): (u64, u32)| {
        let read = facts.operation(read_at);
        let key = read.key.unwrap_or_default();
        let summary = format!("a write to key {key} is lost, although it had been read{}", through(&read));
        violation(Code::ServedWriteLost, summary, vec![line_at(facts, by_value[&value].0.at), line(&read)])
    };
    first_reads.into_iter().map(describe).collect()
}

fn from_the_middle(facts: &Facts, loss: &Loss, newer: &KeyOp) -> Violation {
    let lost = loss.violation(facts);
    let after_ms = (newer.sent_us - loss.op.done_us) as f64 / 1e3;
    let summary = format!(
        "{}, but a write that was sent {after_ms:.0} ms after its acknowledgement still exists",
        lost.summary
    );
    let mut evidence = vec![line_at(facts, newer.at)];
    evidence.extend(lost.evidence.iter().cloned());
    violation(Code::OlderWriteLost, summary, evidence)
}

fn describe_losses(lost: &[(KeyOp, &FaultFact)]) -> String {
    // A write that is missing on several nodes counts once.
    let count = lost.iter().map(|(op, _)| op.id).collect::<std::collections::BTreeSet<_>>().len();
    let before_ms = |(op, fault): &(KeyOp, &FaultFact)| Some(fault.applied_ms()? - op.done_ms());
    match lost.iter().filter_map(before_ms).reduce(f64::max) {
        None => "no acknowledged write is lost: the remaining nodes had all of them".to_owned(),
        Some(oldest_ms) => format!(
            "{count} acknowledged writes are lost, the newest: the first of them had been acknowledged \
             {:.0} ms before the nodes were lost",
            oldest_ms.max(0.0)
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::testing::verdict;
    use vaultquake_model::record::SavedRun;
    use vaultquake_model::testing::*;
    use vaultquake_model::{Event, NodeId, Operation};

    /// Ten writes a second, each acknowledged after 2 ms. `nodes` are lost at 5 s, and the repair starts at
    /// 15 s.
    fn lost_run(nodes: &[&str]) -> SavedRun {
        RunBuilder::new()
            .load("kv2.write", "leader", 10.0)
            .phases(0.0, 5e3, 18e3, 20e3)
            .traffic(0, 0.0, 5e3, |_| Response::ok(2.0))
            .requested(4_990.0, "f1", FaultKind::Lose, "majority", nodes)
            .applied(5_001.0, "f1")
            .event(15_000.0, Event::HealRequested { fault: "f1".into() })
            .healed(18_000.0, "f1")
            .build()
    }

    const MAJORITY: [&str; 2] = ["n1", "n2"];

    /// The run, with these of its fifty writes missing at the end.
    fn without(mut run: SavedRun, missing: &[usize]) -> SavedRun {
        for number in missing {
            let op = run.history[*number].clone();
            for entry in &mut run.journal {
                if let Event::ReadBack { key, current, versions, .. } = &mut entry.event
                    && Some(*key) == op.key
                {
                    versions.retain(|(version, _)| Some(*version) != op.version);
                    *current = versions.last().map(|(version, _)| *version);
                }
            }
        }
        run
    }

    #[test]
    fn passes_when_nothing_or_only_the_newest_is_lost_and_says_how_much() {
        let (passed, found) = verdict(check, &lost_run(&MAJORITY));
        assert_eq!((passed, found.checked), (Verdict::Pass, 50));
        assert!(found.note.starts_with("no acknowledged write is lost"), "{}", found.note);
        let (passed, found) = verdict(check, &without(lost_run(&MAJORITY), &[48, 49]));
        assert_eq!(passed, Verdict::Pass);
        let expected = "2 acknowledged writes are lost, the newest: the first of them had been acknowledged \
                        199 ms before the nodes were lost";
        assert_eq!(found.note, expected);
    }

    #[test]
    fn fails_when_the_survivor_had_returned_what_is_lost() {
        for (reader, expected) in [("n3", Verdict::Fail), ("n2", Verdict::Pass)] {
            let mut run = without(lost_run(&MAJORITY), &[48, 49]);
            let write = run.history[48].clone();
            let sent_us = write.done_us + 1_000;
            let op = vaultquake_model::Workload::Kv2Read;
            let node = Some(node(reader));
            run.history.push(Operation {
                id: 50,
                op,
                node,
                due_us: sent_us,
                sent_us,
                done_us: sent_us + 900,
                ..write
            });
            assert_eq!(verdict(check, &run).0, expected, "{reader}");
        }
    }

    #[test]
    fn fails_when_something_newer_is_there() {
        let (failed, found) = verdict(check, &without(lost_run(&MAJORITY), &[48]));
        assert_eq!((failed, found.violations.len()), (Verdict::Fail, 1));
        let summary = &found.violations[0].summary;
        assert!(
            summary.ends_with("but a write that was sent 98 ms after its acknowledgement still exists"),
            "{summary}"
        );
        assert_eq!(found.violations[0].evidence.len(), 3);
    }

    #[test]
    fn fails_when_what_was_sent_after_the_loss_is_lost() {
        for at_ms in [4_850.0, 19_000.0] {
            let mut run = lost_run(&MAJORITY);
            let last = run.history.last_mut().unwrap();
            last.sent_us = at_ms as u64 * 1_000;
            last.done_us = at_ms as u64 * 1_000 + 2_000;
            for entry in &mut run.journal {
                if matches!(entry.event, Event::FaultApplied { .. }) {
                    entry.t_ms = 4_840.0;
                }
            }
            assert_eq!(verdict(check, &without(run, &[49])).0, Verdict::Fail, "{at_ms}");
        }
    }

    #[test]
    fn a_version_that_was_given_away_again_is_lost_once() {
        let mut run = lost_run(&MAJORITY);
        let lost = run.history[49].clone();
        let again = Operation {
            id: 900,
            sent_us: 19_000_000,
            done_us: 19_002_000,
            node: Some(NodeId::new("n3")),
            digest: Some("ffff".into()),
            ..lost.clone()
        };
        run.history.push(again);
        for entry in &mut run.journal {
            if let Event::ReadBack { key, versions, .. } = &mut entry.event
                && Some(*key) == lost.key
            {
                versions.last_mut().unwrap().1 = "ffff".into();
            }
        }
        let (passed, found) = verdict(check, &run);
        assert_eq!(passed, Verdict::Pass, "{:?}", found.violations);
        assert!(found.note.starts_with("1 acknowledged writes are lost"), "{}", found.note);
    }

    #[test]
    fn inconclusive_where_a_majority_was_left_and_then_every_loss_counts() {
        let run = lost_run(&["n1"]);
        assert!(!has_data(&Facts::of(&run)) && has_data(&Facts::of(&lost_run(&MAJORITY))));
        assert_eq!(verdict(check, &run).0, Verdict::Inconclusive);
        assert_eq!(verdict(check, &without(run, &[49])).0, Verdict::Fail);
    }
}
