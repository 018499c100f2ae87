//! `retired-refused`: replaced key shares unseal no node, and a revoked root token is rejected. The run tries
//! the key shares on a node that was started after a `rekey`, and the root token on every node after
//! `revoke-root`.

use super::{Checked, line, violation};
use crate::facts::Facts;
use std::collections::BTreeMap;
use vaultquake_model::{Event, FaultKind, NodeId, ViolationCode as Code};

/// The names that the journal uses for what a fault replaces.
const REPLACED: [(FaultKind, &str); 2] =
    [(FaultKind::Rekey, "key shares"), (FaultKind::RevokeRoot, "root token")];

pub fn has_data(facts: &Facts) -> bool {
    facts.events().any(|(_, event)| matches!(event, Event::RetiredTried { .. }))
}

pub fn check(facts: &Facts) -> Checked {
    let mut checked = 0;
    let mut violations = Vec::new();
    let mut refused = Vec::new();
    // Whether the node ever gave a clear response about it.
    let mut is_clear: BTreeMap<(&str, &NodeId), bool> = BTreeMap::new();
    for (_, event) in facts.events() {
        let Event::RetiredTried { what, node, accepted, said, .. } = event else { continue };
        *is_clear.entry((what, node)).or_default() |= accepted.is_some();
        match accepted {
            Some(true) => {
                let summary = format!("{node} accepted the replaced {what} ({said})");
                violations.push(violation(Code::RetiredKeyAccepted, summary, vec![line(event)]));
            }
            Some(false) => refused.push(what.as_str()),
            None => continue,
        }
        checked += 1;
    }
    let replaced = facts.faults.iter().filter(|fault| fault.applied.is_some());
    let untried: Vec<&str> = replaced
        .filter_map(|fault| REPLACED.iter().find(|(kind, _)| *kind == fault.kind))
        .map(|(_, what)| *what)
        .filter(|what| !refused.contains(what))
        .collect();
    let unclear = is_clear.into_iter().find(|(_, is_clear)| !is_clear).map(|(tried, _)| tried);
    let uncertainty = match untried.first() {
        Some(what) => Some(format!("no node was seen to reject the replaced {what}")),
        None if checked == 0 => Some("nothing was replaced".to_owned()),
        None => {
            unclear.map(|(what, node)| format!("{node} gave no clear response about the replaced {what}"))
        }
    };
    Checked::new(checked, uncertainty, violations)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::testing::verdict;
    use vaultquake_model::Verdict;
    use vaultquake_model::testing::*;

    fn tried(what: &str, accepted: Option<bool>) -> Event {
        let what = what.to_owned();
        let node = node("n2");
        Event::RetiredTried { what, node, sent_ms: 20e3, accepted, said: "400: invalid key".to_owned() }
    }

    fn rekeyed() -> RunBuilder {
        RunBuilder::new()
            .phases(2e3, 12e3, 23e3, 40e3)
            .requested(12e3, "f1", FaultKind::Rekey, "leader", &["n1"])
            .applied(12.1e3, "f1")
    }

    #[test]
    fn what_was_replaced_must_be_refused_and_must_have_been_tried() {
        let of = |event: Option<Event>| {
            let run = event.into_iter().fold(rekeyed(), |run, event| run.event(20.1e3, event));
            verdict(check, &run.build())
        };
        assert_eq!(of(Some(tried("key shares", Some(false)))).0, Verdict::Pass);
        let (failed, found) = of(Some(tried("key shares", Some(true))));
        assert_eq!(failed, Verdict::Fail);
        assert!(found.violations[0].summary.starts_with("n2 accepted the replaced key shares"));
        for unseen in [None, Some(tried("key shares", None)), Some(tried("root token", Some(false)))] {
            assert_eq!(of(unseen).0, Verdict::Inconclusive);
        }
        assert!(!has_data(&Facts::of(&kill_run().build())));
    }

    #[test]
    fn a_node_without_a_clear_response_is_undecided() {
        let what = "key shares".to_owned();
        let said = "timeout".to_owned();
        let unclear = Event::RetiredTried { what, node: node("n3"), sent_ms: 21e3, accepted: None, said };
        let run = rekeyed().event(20.1e3, tried("key shares", Some(false))).event(21.1e3, unclear);
        let (undecided, found) = verdict(check, &run.build());
        assert_eq!(undecided, Verdict::Inconclusive);
        assert!(found.note.starts_with("n3 gave no clear response"), "{}", found.note);
    }
}
