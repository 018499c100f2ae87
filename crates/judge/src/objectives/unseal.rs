//! Promises about nodes that unseal themselves.

use super::measurement::{Judged, Measurement};
use crate::facts::{Facts, FaultFact};
use crate::invariants::sentences;
use vaultquake_model::{Bound, Event, FaultKind, NodeId, Step, Target, Verdict};

/// A node that was down and was started again.
struct NodeRestart<'f> {
    at_ms: f64,
    node: &'f NodeId,
    opened: bool,
    starts: u32,
    exit_reason: Option<&'f str>,
    hung: bool,
}

/// How often a person had to unseal a restarted node. The harness sends no unseal request here, so a node
/// that did not unseal itself would have needed a person.
pub fn auto(facts: &Facts, bound: Bound) -> Judged {
    let scenario = &facts.run.info.scenario;
    if !scenario.blueprint.seal.kind.opens_itself()
        && !scenario.timeline.iter().any(Step::migrates_to_auto_unseal)
    {
        let reason = "the run used a Shamir seal, which needs a manual unseal, here sent by Vaultquake; `seal: \
                   transit` tests this";
        return Measurement::unknown(reason).into();
    }
    let returns: Vec<NodeRestart> =
        facts.events().filter_map(|(at_ms, event)| restart(at_ms, event)).collect();
    let parts = returns.iter().map(|back| (back.node.to_string(), figure(back, &bound))).collect();
    let mut judged = Judged::worst(&bound, parts, "no node with an automatic seal was restarted");
    judged.figure.samples = returns.len() as u64;
    let expected: usize = facts.faults.iter().filter(|fault| takes_down(fault)).map(|f| f.nodes.len()).sum();
    if returns.len() < expected && judged.figure.verdict == Verdict::Pass {
        let reason = format!("{} of {expected} nodes that were down were seen to come back", returns.len());
        judged.figure = judged.figure.doubted(reason);
    }
    let notes = returns.iter().filter_map(|back| way_back(back, facts));
    judged.figure.note = sentences([judged.figure.note].into_iter().chain(notes));
    judged
}

fn restart(at_ms: f64, event: &Event) -> Option<NodeRestart<'_>> {
    let Event::CameBack { ref node, opened, starts, ref said, hung, .. } = *event else { return None };
    Some(NodeRestart { at_ms, node, opened, starts, exit_reason: said.as_deref(), hung })
}

fn takes_down(fault: &FaultFact) -> bool {
    // A migration needs a person with keys in any case.
    fault.kind.restarts_nodes()
        && fault.kind != FaultKind::MigrateSeal
        && fault.applied.is_some()
        && !fault.target.is_external_service()
}

fn figure(back: &NodeRestart, bound: &Bound) -> Measurement {
    if back.opened {
        return Measurement::exact(bound, 0.0);
    }
    let note = "it did not unseal itself, although its key was available".to_owned();
    Measurement { note, ..Measurement::exact(bound, 1.0) }
}

/// What a node did while it could not reach its key. Empty if it could reach it at once.
fn way_back(back: &NodeRestart, facts: &Facts) -> Option<String> {
    let node = back.node;
    let did = match (back.exit_reason, back.hung) {
        (Some(reason), _) => format!(
            "{node} exited without its key and was started {} times, as a supervisor would ({reason})",
            back.starts
        ),
        (None, true) => format!("{node} waited for its key and served no request"),
        (None, false) => return None,
    };
    let kms_back_ms = facts.faults.iter().filter(|fault| fault.target == Target::Kms);
    let kms_back_ms = kms_back_ms.filter_map(FaultFact::healed_ms).reduce(f64::max);
    Some(match kms_back_ms {
        _ if !back.opened => did,
        Some(back_ms) if back.at_ms > back_ms => {
            format!("{did}, unsealed {:.1} s after the KMS was back", (back.at_ms - back_ms) / 1e3)
        }
        Some(_) => format!("{did}, unsealed as soon as the KMS was back"),
        None => did,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::SealKind;
    use vaultquake_model::record::SavedRun;
    use vaultquake_model::testing::*;

    fn came_back(node: &str, opened: bool, said: Option<&str>) -> Event {
        let node = NodeId::new(node);
        let said = said.map(str::to_owned);
        let starts = if said.is_some() { 4 } else { 1 };
        Event::CameBack { node, opened, starts, said, hung: false, took_ms: 900.0 }
    }

    fn judged(kind: SealKind, event: Option<Event>) -> Measurement {
        let mut run: SavedRun = kill_run().build();
        run.info.scenario.blueprint.seal.kind = kind;
        run.journal.extend(event.map(|event| vaultquake_model::Entry { t_ms: 90e3, event }));
        auto(&Facts::of(&run), "= 0".parse().unwrap()).figure
    }

    #[test]
    fn passes_when_a_node_unseals_itself() {
        let figure = judged(SealKind::Transit, Some(came_back("n1", true, None)));
        assert_eq!((figure.measured, figure.verdict, figure.samples), (Some(0.0), Verdict::Pass, 1));
        assert_eq!(figure.note, "");
        let ended = judged(SealKind::Transit, Some(came_back("n1", true, Some("exit code 1"))));
        assert_eq!(ended.verdict, Verdict::Pass);
        assert!(ended.note.contains("n1 exited") && ended.note.contains("started 4 times"), "{}", ended.note);
    }

    #[test]
    fn fails_when_a_node_needs_a_manual_unseal() {
        let figure = judged(SealKind::Transit, Some(came_back("n1", false, None)));
        assert_eq!((figure.measured, figure.verdict), (Some(1.0), Verdict::Fail), "{figure:?}");
    }

    #[test]
    fn inconclusive_when_no_node_was_seen_to_return() {
        let unseen = judged(SealKind::Transit, None);
        assert_eq!(
            (unseen.verdict, unseen.note.as_str()),
            (Verdict::Inconclusive, "no node with an automatic seal was restarted")
        );
        let by_hand = judged(SealKind::Shamir, Some(came_back("n1", true, None)));
        assert_eq!(by_hand.verdict, Verdict::Inconclusive);
    }
}
