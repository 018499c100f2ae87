//! `minority-silent`: a node that is cut off from the majority acknowledges no write.
//!
//! Only a majority can store a write durably. A write that a minority acknowledges can be lost.

use super::Checked;
use super::no_ack_window::{self, Labels, Sent, Silenced};
use crate::facts::{Facts, FaultFact};
use vaultquake_model::ViolationCode as Code;

const LABELS: Labels = Labels {
    code: Code::AcknowledgedWhileCutOff,
    what: "a write",
    whom: "a node that was cut off",
    nobody: "no node was cut off from the majority",
};

/// A hook can return before its cut is in force: Kubernetes accepts a network policy, and the nodes apply it
/// later. A leader that is cut off leads for longer than this at the default timing, so a wrong
/// acknowledgement still shows.
const HOOK_TAKES_EFFECT_MS: f64 = 1_000.0;

pub fn has_data(facts: &Facts) -> bool {
    !silenced(facts).is_empty()
}

/// The nodes that a network fault cut off from the majority.
fn silenced<'f>(facts: &'f Facts) -> Vec<Silenced<'f>> {
    let delay_ms = if facts.run.info.backend_kind().owns_nodes() { 0.0 } else { HOOK_TAKES_EFFECT_MS };
    let of = |fault: &'f FaultFact| {
        let network = if fault.applied.is_some() { fault.network.as_ref() } else { None };
        let nodes =
            network.into_iter().flat_map(|network| network.without_quorum.iter().map(move |n| (network, n)));
        nodes.map(move |(network, node)| Silenced {
            node,
            because: format!("{} had cut it off", fault.id),
            times: (network.cut_off_ms(node, facts.end_ms).into_iter())
                .map(|(from_ms, until_ms)| (from_ms + delay_ms, until_ms))
                .collect(),
        })
    };
    facts.faults.iter().flat_map(of).filter(|silenced| !silenced.times.is_empty()).collect()
}

pub fn check(facts: &Facts) -> Checked {
    no_ack_window::check(facts, &silenced(facts), &Sent::writes(facts), &LABELS)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::testing::verdict;
    use vaultquake_model::record::SavedRun;
    use vaultquake_model::testing::*;
    use vaultquake_model::{Outcome, Verdict, Workload};

    /// The run, in which the first write sent to n1 after `sent_ms` is acknowledged at `done_ms`.
    fn acknowledged(sent_ms: f64, done_ms: f64) -> SavedRun {
        let mut run = isolated_run().build();
        let write = run
            .history
            .iter_mut()
            .find(|op| op.op == Workload::Kv2Write && op.node == Some(node("n1")) && op.sent_ms() >= sent_ms);
        let write = write.unwrap();
        write.outcome = Outcome::Ok;
        write.done_us = (done_ms * 1e3) as u64;
        run
    }

    #[test]
    fn passes_when_the_old_leader_acknowledges_nothing() {
        let (verdict, found) = verdict(check, &isolated_run().build());
        assert_eq!((verdict, found.checked, found.note.as_str()), (Verdict::Pass, 220, ""));
    }

    #[test]
    fn fails_on_one_acknowledgement_in_between_and_on_none_at_the_edges() {
        let (failed, found) = verdict(check, &acknowledged(20_000.0, 20_100.0));
        assert_eq!(failed, Verdict::Fail);
        let summary = &found.violations[0].summary;
        assert_eq!(summary, "n1 acknowledged a write 8100 ms after f1 had cut it off");
        assert_eq!(found.violations[0].evidence.len(), 1);
        // Sent before the cut, and acknowledged after the heal was requested.
        for (sent_ms, done_ms) in [(11_940.0, 12_100.0), (22_900.0, 39_995.0)] {
            assert_eq!(verdict(check, &acknowledged(sent_ms, done_ms)).0, Verdict::Pass);
        }
    }

    #[test]
    fn the_cut_of_a_hook_has_a_second_to_take_effect() {
        for (backend, sent_ms, expected) in [
            ("process", 12_100.0, Verdict::Fail),
            ("attach", 12_100.0, Verdict::Pass),
            ("attach", 13_100.0, Verdict::Fail),
        ] {
            let mut run = acknowledged(sent_ms, sent_ms + 100.0);
            run.info.backend = backend.to_owned();
            assert_eq!(verdict(check, &run).0, expected, "{backend} at {sent_ms}");
        }
    }

    #[test]
    fn inconclusive_when_nobody_was_cut_off_or_asked() {
        let killed = kill_run().build();
        assert!(!has_data(&Facts::of(&killed)));
        assert_eq!(verdict(check, &killed).0, Verdict::Inconclusive);
        let mut unasked = isolated_run().build();
        unasked.history.retain(|op| !op.op.stores_a_version() || op.node != Some(node("n1")) || op.is_ok());
        let (verdict, found) = verdict(check, &unasked);
        assert_eq!(verdict, Verdict::Inconclusive);
        assert!(found.note.contains("only 0 requests were sent"), "{}", found.note);
    }
}
