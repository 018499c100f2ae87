//! `replicas-equal`: at the end of the run, all nodes have the same entries on disk.
//!
//! A difference fails every run, whatever it tests. A pass needs the store of every node that should run. The
//! store of a node that is down for good is compared if that is possible.

use super::damage::{damaged_by, records};
use super::{Checked, line, violation};
use crate::facts::Facts;
use std::collections::BTreeMap;
use vaultquake_model::{
    DamageEvent, EntryDifference, Event, Repair, Replica, ReplicaComparison, ReplicaState, Violation,
    ViolationCode as Code,
};

fn comparisons<'f>(facts: &'f Facts) -> impl Iterator<Item = &'f ReplicaComparison> {
    facts.run.journal.iter().filter_map(|entry| match &entry.event {
        Event::ReplicasCompared(comparison) => Some(&**comparison),
        _ => None,
    })
}

pub fn has_data(facts: &Facts) -> bool {
    comparisons(facts).next().is_some()
}

pub fn check(facts: &Facts) -> Checked {
    let mut checked = 0;
    let mut violations = Vec::new();
    let mut uncertainties = Vec::new();
    let mut notes = Vec::new();
    let running = facts.running_at_end();
    if comparisons(facts).all(|comparison| comparison.restored) {
        uncertainties.push(
            "the stores were not compared: that happens at the end, on nodes that Vaultquake started"
                .to_owned(),
        );
    }
    for comparison in comparisons(facts) {
        let cluster = if comparison.restored { "in the restored cluster, " } else { "" };
        checked += comparison.compared;
        if comparison.compared == 0 {
            uncertainties.push(format!("{cluster}no entry could be compared"));
        }
        for replica @ Replica { node, state } in &comparison.replicas {
            let gap = match state {
                ReplicaState::Compared { skipped: 0, .. } => continue,
                ReplicaState::Compared { skipped, .. } if skipped * 2 < comparison.compared => {
                    notes.push(format!(
                        "{cluster}entries not compared on {node}, which ended before their last write: \
                         {skipped}"
                    ));
                    continue;
                }
                ReplicaState::Compared { skipped, .. } => format!("it is behind in {skipped} entries"),
                ReplicaState::Empty => "its store is empty".to_owned(),
                ReplicaState::TooFarBehind { log_entries } => {
                    format!("it is {log_entries} log entries behind, and what they changed is not known")
                }
                ReplicaState::Unread { error } => {
                    uncertainties.push(format!("{cluster}the store of {node} could not be read: {error}"));
                    continue;
                }
                ReplicaState::Malformed { error } => {
                    let is_ours = !comparison.restored && damaged_by(facts, node, f64::INFINITY).is_some();
                    let code = if is_ours { Code::ReplicaKeepsDamage } else { Code::ReplicaMalformed };
                    let summary = format!("{cluster}vault.db of {node} is no valid database: {error}");
                    violations.push(violation(code, summary.clone(), vec![line(replica)]));
                    uncertainties.push(summary);
                    continue;
                }
            };
            let is_needed = comparison.restored || running.contains(&node);
            if is_needed { &mut uncertainties } else { &mut notes }
                .push(format!("{cluster}{node} was not fully compared: {gap}"));
        }
        for difference in &comparison.differences {
            let (code, summary) = describe(facts, difference);
            violations.push(violation(code, format!("{cluster}{summary}"), vec![line(difference)]));
        }
        violations.extend(Violation::standing_for(
            comparison.differing.saturating_sub(comparison.differences.len() as u64),
        ));
    }
    let is_kept = |event: &DamageEvent| match event {
        DamageEvent::Injected { corruption, .. } => corruption.repair == Repair::Never,
        other => matches!(other, DamageEvent::Repaired { .. }),
    };
    if !records(facts).any(|(_, record)| is_kept(&record.event)) {
        let ours =
            violations.extract_if(.., |it| it.code.as_deref() == Some(Code::ReplicaKeepsDamage.name()));
        uncertainties.extend(ours.map(|it| format!("the repair was not finished, and {}", it.summary)));
    }
    Checked::new(checked, uncertainties, violations).noted(notes)
}

/// Names the odd nodes: those with a bit that a fault has flipped, or else those that differ from the
/// majority.
fn describe(facts: &Facts, EntryDifference { key_prefix, values }: &EntryDifference) -> (Code, String) {
    let mut by_digest: BTreeMap<Option<&str>, Vec<&str>> = BTreeMap::new();
    for (node, value) in values {
        by_digest.entry(value.as_ref().map(|value| value.digest.as_str())).or_default().push(node.as_str());
    }
    let flipped = records(facts).find_map(|(_, record)| match &record.event {
        DamageEvent::Injected { digest: Some(digest), .. } => {
            Some((&record.fault, by_digest.get(&Some(digest.as_str()))?))
        }
        _ => None,
    });
    if let Some((fault, nodes)) = flipped
        && by_digest.len() == 2
        && !by_digest.contains_key(&None)
    {
        let nodes = nodes.join(" and ");
        return (
            Code::ReplicaKeepsDamage,
            format!("the entry {key_prefix} differs on {nodes}: it has the bit that {fault} flipped"),
        );
    }
    let majority = by_digest.iter().find(|(_, nodes)| nodes.len() * 2 > values.len());
    let odd = by_digest.iter().filter(|group| Some(*group) != majority).map(|(digest, nodes)| {
        let how = match (digest, majority) {
            (None, _) => "is missing",
            (_, Some((None, _))) => "exists only",
            _ => "has another value",
        };
        format!("{how} on {}", nodes.join(" and "))
    });
    let others = majority
        .map_or("no majority agrees".to_owned(), |(_, nodes)| format!("{} agree", nodes.join(" and ")));
    (
        Code::ReplicasDiffer,
        format!("the entry {key_prefix} {}; {others}", odd.collect::<Vec<_>>().join(", and ")),
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::testing::verdict;
    use crate::verdict::judge;
    use vaultquake_model::record::SavedRun;
    use vaultquake_model::testing::*;
    use vaultquake_model::{Corruption, DamageRecord, StoredValue, Verdict};

    const CURRENT: ReplicaState = ReplicaState::Compared { applied_index: 9, skipped: 0 };

    /// A fault has given a value the digest `flipped`. An empty digest is a missing entry.
    fn run(of_n3: ReplicaState, digests: &[[&str; 3]]) -> SavedRun {
        let nodes = || ["n1", "n2", "n3"].map(node).into_iter();
        let value =
            |digest: &str| (!digest.is_empty()).then(|| StoredValue { digest: digest.into(), offset: 0 });
        let difference = |digests: &[&str; 3]| EntryDifference {
            key_prefix: "k".into(),
            values: nodes().zip(digests.map(value)).collect(),
        };
        let comparison = ReplicaComparison {
            replicas: nodes()
                .zip([CURRENT, CURRENT, of_n3])
                .map(|(node, state)| Replica { node, state })
                .collect(),
            compared: 100,
            differing: digests.len() as u64,
            differences: digests.iter().map(difference).collect(),
            ..Default::default()
        };
        let event = DamageEvent::Injected {
            corruption: Corruption { repair: Repair::Never, ..Corruption::default() },
            offset: 0,
            digest: Some("flipped".into()),
        };
        let damage = Event::Damage(Box::new(DamageRecord { fault: "f1".into(), node: node("n1"), event }));
        steady_run().event(9e3, damage).event(20e3, Event::ReplicasCompared(Box::new(comparison))).build()
    }

    #[test]
    fn a_difference_names_the_odd_node_and_fails_a_run_that_does_not_expect_it() {
        for (digests, summary) in [
            (["a", "b", "a"], "has another value on n2; n1 and n3 agree"),
            (["a", "a", ""], "is missing on n3; n1 and n2 agree"),
            (["a", "", ""], "exists only on n1; n2 and n3 agree"),
            (["flipped", "flipped", "a"], "differs on n1 and n2: it has the bit that f1 flipped"),
            (["flipped", "b", "a"], "no majority agrees"),
        ] {
            let result = judge(&run(CURRENT, &[digests]));
            assert_eq!(result.verdict, Verdict::Fail);
            assert!(result.reasons.iter().any(|reason| reason.ends_with(summary)), "{:?}", result.reasons);
        }
    }

    #[test]
    fn a_pass_needs_the_store_of_every_running_node() {
        for (state, expected) in [
            (ReplicaState::Compared { applied_index: 8, skipped: 2 }, Verdict::Pass),
            (ReplicaState::Compared { applied_index: 1, skipped: 90 }, Verdict::Inconclusive),
            (ReplicaState::Empty, Verdict::Inconclusive),
            (ReplicaState::TooFarBehind { log_entries: 5 }, Verdict::Inconclusive),
            (ReplicaState::Unread { error: "denied".into() }, Verdict::Inconclusive),
            (ReplicaState::Malformed { error: "cut".into() }, Verdict::Fail),
        ] {
            let (verdict, found) = verdict(check, &run(state, &[]));
            assert!(verdict == expected && found.note.contains("n3"), "{found:?}");
        }
        let old = steady_run().build();
        assert_eq!((has_data(&Facts::of(&old)), verdict(check, &old).0), (false, Verdict::Inconclusive));
    }
}
