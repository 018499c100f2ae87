//! How few nodes can acknowledge a write, as seen while the cluster was partitioned.

use super::measurement::{Judged, Measurement};
use crate::facts::{Facts, FaultFact};
use vaultquake_model::{Bound, Operation};

/// Fewer attempts do not show that a group acknowledges nothing.
const ATTEMPTS_MIN: usize = 10;

/// The size of the smallest partition that acknowledged a write, over all partitions of the run.
pub fn judge(facts: &Facts, bound: Bound) -> Judged {
    let cuts = facts.faults.iter().filter(|fault| fault.applied.is_some());
    let parts = cuts.filter_map(|cut| Some((cut.id.clone(), figure(facts, cut, &bound)?))).collect();
    Judged::worst(&bound, parts, "no fault partitioned the nodes; the scenarios `partition/*` do")
}

/// `None` if no node was cut off from a majority.
fn figure(facts: &Facts, cut: &FaultFact, bound: &Bound) -> Option<Measurement> {
    let network = cut.network.as_ref().filter(|network| !network.without_quorum.is_empty())?;
    let all = facts.nodes();
    let times = network.cut_off_ms(&network.without_quorum[0], facts.end_ms);
    let during = |op: &&&Operation| {
        let fits = |(from_ms, until_ms): &(f64, f64)| op.sent_ms() >= *from_ms && op.done_ms() <= *until_ms;
        op.node.is_some() && times.iter().any(fits)
    };
    let is_cut_off = |op: &&Operation| op.node.iter().any(|node| network.without_quorum.contains(node));
    let (few, many): (Vec<&Operation>, Vec<&Operation>) =
        facts.writes.iter().filter(during).copied().partition(is_cut_off);
    let acknowledges = |ops: &[&Operation]| ops.iter().any(|op| op.is_ok());
    let figure = if acknowledges(&few) {
        // A node without a majority is in a group of at most this size.
        Measurement::exact(bound, ((all - 1) / 2) as f64)
    } else if few.len() < ATTEMPTS_MIN {
        Measurement::unknown(format!("only {} writes were sent to nodes that were cut off", few.len()))
    } else if acknowledges(&many) {
        Measurement::exact(bound, (all - network.without_quorum.len()) as f64)
    } else {
        Measurement::unknown("no node acknowledged a write during that time")
    };
    Some(Measurement { samples: (few.len() + many.len()) as u64, ..figure })
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::record::SavedRun;
    use vaultquake_model::testing::*;
    use vaultquake_model::{Outcome, Verdict};

    fn judged(run: &SavedRun) -> (Verdict, Option<f64>, String) {
        let figure = judge(&Facts::of(run), ">= 2".parse().unwrap()).figure;
        (figure.verdict, figure.measured, figure.note)
    }

    #[test]
    fn two_of_three_suffice_where_the_third_alone_acknowledges_nothing() {
        assert_eq!(judged(&isolated_run().build()), (Verdict::Pass, Some(2.0), String::new()));
    }

    #[test]
    fn one_acknowledgement_by_a_minority_fails() {
        let mut run = isolated_run().build();
        let alone = |op: &&mut Operation| {
            op.op.stores_a_version()
                && op.node == Some(node("n1"))
                && op.sent_ms() > 13e3
                && op.done_ms() < 39e3
        };
        run.history.iter_mut().find(alone).unwrap().outcome = Outcome::Ok;
        assert_eq!(judged(&run), (Verdict::Fail, Some(1.0), "f1".into()));
    }

    #[test]
    fn inconclusive_without_a_partition_or_writes() {
        assert_eq!(judged(&kill_run().build()).0, Verdict::Inconclusive);
        let mut unasked = isolated_run().build();
        unasked.history.retain(|op| op.node != Some(node("n1")) || op.sent_ms() < 12e3);
        let (verdict, measured, note) = judged(&unasked);
        assert_eq!((verdict, measured), (Verdict::Inconclusive, None));
        assert!(note.contains("only 0 writes"), "{note}");
    }
}
