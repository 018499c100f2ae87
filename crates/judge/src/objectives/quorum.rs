//! How few nodes can acknowledge a write, as seen while the cluster was partitioned.

use super::measurement::{Judged, Measurement};
use crate::facts::{Facts, FaultFact};
use crate::history::Request;
use vaultquake_model::Bound;

/// Fewer attempts do not show that a group acknowledges nothing.
const ATTEMPTS_MIN: u64 = 10;

/// The writes to the nodes on one side of a partition.
#[derive(Default)]
struct Group {
    attempts: u64,
    acknowledges: bool,
}

/// The size of the smallest partition that acknowledged a write, over all partitions of the run.
pub fn judge(facts: &Facts, bound: Bound) -> Judged {
    let cuts = facts.faults.iter().filter(|fault| fault.applied.is_some());
    let parts = cuts.filter_map(|cut| Some((cut.id.clone(), figure(facts, cut, &bound)?))).collect();
    Judged::worst(&bound, parts, "no fault partitioned the nodes; the scenarios `partition/*` do")
}

/// `None` if no node was cut off from a majority.
fn figure(facts: &Facts, cut: &FaultFact, bound: &Bound) -> Option<Measurement> {
    let network = cut.network.as_ref().filter(|network| !network.without_quorum.is_empty())?;
    let all = facts.voter_count();
    let times = network.cut_off_ms(&network.without_quorum[0], facts.end_ms);
    let fits = |op: &Request, (from_ms, until_ms): &(f64, f64)| {
        op.sent_ms() >= *from_ms && op.done_ms() <= *until_ms
    };
    let from_ms = times.iter().map(|time| time.0).fold(f64::INFINITY, f64::min);
    let until_ms = times.iter().map(|time| time.1).fold(0.0, f64::max);
    let during = facts.history().writes().sent_within(from_ms, until_ms);
    let mut few = Group::default();
    let mut many = Group::default();
    for op in during.filter(|op| times.iter().any(|time| fits(op, time))) {
        let Some(node) = &op.node else { continue };
        let group = if network.without_quorum.contains(node) { &mut few } else { &mut many };
        group.attempts += 1;
        group.acknowledges |= op.is_ok();
    }
    let figure = if few.acknowledges {
        // A node without a majority is in a group of at most this size.
        Measurement::exact(bound, ((all - 1) / 2) as f64)
    } else if few.attempts < ATTEMPTS_MIN {
        Measurement::unknown(format!("only {} writes were sent to nodes that were cut off", few.attempts))
    } else if many.acknowledges {
        Measurement::exact(bound, all.saturating_sub(facts.voters_among(&network.without_quorum)) as f64)
    } else {
        Measurement::unknown("no node acknowledged a write during that time")
    };
    Some(Measurement { samples: few.attempts + many.attempts, ..figure })
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::record::SavedRun;
    use vaultquake_model::testing::*;
    use vaultquake_model::{Operation, Outcome, Verdict};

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
