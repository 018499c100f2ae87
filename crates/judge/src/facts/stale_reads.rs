//! The responses of nodes that were cut off from the majority or their storage, and how old they were.
//!
//! A response is stale if a newer version of its key had been acknowledged before the read was sent. This is
//! no violation, because a standby may respond with the data that it has. The age of the responses is
//! measured.

use super::spans::Spans;
use super::stale_sessions::Stale;
use super::{Facts, FaultFact};
use crate::history::{Request, Shape};
use std::cmp::Reverse;
use std::collections::BTreeMap;
use vaultquake_model::{NodeId, StaleReads};

/// A node that a fault had cut off, and when.
struct Cut<'f> {
    fault: &'f FaultFact,
    node: &'f NodeId,
    /// At least one.
    times: Vec<(f64, f64)>,
}

impl Cut<'_> {
    fn first_ms(&self) -> f64 {
        self.times[0].0
    }

    fn healed_ms(&self) -> f64 {
        self.times[self.times.len() - 1].1
    }

    /// From the earliest to the latest moment.
    fn extent_ms(&self) -> (f64, f64) {
        let join = |a: (f64, f64), b: &(f64, f64)| (a.0.min(b.0).min(b.1), a.1.max(b.1));
        self.times.iter().fold((f64::INFINITY, f64::NEG_INFINITY), join)
    }

    /// Sent and answered within one of the times. A read that hangs until the heal was not answered by a node
    /// that is cut off.
    fn has(&self, shape: &Shape, sent_ms: f64, done_ms: f64) -> bool {
        let lies_in = |&(from_ms, until_ms): &(f64, f64)| {
            (from_ms..=until_ms).contains(&sent_ms) && (!shape.is_ok() || done_ms <= until_ms)
        };
        shape.node.as_ref() == Some(self.node) && !shape.is_remote && self.times.iter().any(lies_in)
    }
}

pub(super) struct Cuts<'f> {
    all: Vec<Cut<'f>>,
    indices: Spans<usize>,
    /// When each node was cut off for the first time.
    first_ms: BTreeMap<&'f NodeId, f64>,
}

impl<'f> Cuts<'f> {
    pub fn from_facts(facts: &'f Facts) -> Self {
        let mut all = Vec::new();
        let mut first_ms = BTreeMap::new();
        for (fault, network) in facts.faults.iter().filter_map(|fault| Some((fault, fault.network.as_ref()?)))
        {
            let cuts = network.cut_off.iter().map(|node| Cut {
                fault,
                node,
                times: network.cut_off_ms(node, facts.load_end_ms),
            });
            all.extend(cuts.filter(|cut| !cut.times.is_empty()));
        }
        for cut in &all {
            first_ms
                .entry(cut.node)
                .and_modify(|t_ms: &mut f64| *t_ms = t_ms.min(cut.first_ms()))
                .or_insert(cut.first_ms());
        }
        let extents = all.iter().map(Cut::extent_ms).zip(0..);
        Self {
            indices: extents.map(|((from_ms, to_ms), index)| (from_ms, to_ms, index)).collect(),
            all,
            first_ms,
        }
    }

    /// Whether a request was over before its node was ever cut off.
    fn is_apart(&self, shape: &Shape, done_ms: f64) -> bool {
        let from_ms =
            if shape.is_remote { None } else { shape.node.as_ref().map(|node| self.first_ms.get(node)) };
        from_ms.is_some_and(|from_ms| from_ms.is_none_or(|from_ms| done_ms < *from_ms))
    }
}

/// What the stale responses of one row lacked.
#[derive(Clone, Copy, Default)]
struct Behind {
    stale: u64,
    versions: u64,
    /// By how many µs, and its load and id. Of several, the first one counts.
    oldest: Option<(u64, Reverse<(u16, u64)>)>,
    /// How long after the heal the node still gave a response without a write that had been acknowledged
    /// before the heal.
    after_heal_ms: Option<f64>,
}

impl Behind {
    fn add(&mut self, other: Self) {
        self.stale += other.stale;
        self.versions = self.versions.max(other.versions);
        self.oldest = self.oldest.max(other.oldest);
        self.after_heal_ms = self.after_heal_ms.into_iter().chain(other.after_heal_ms).reduce(f64::max);
    }
}

/// By the place of the cut. `None` for the other reads.
#[derive(Default)]
pub(super) struct Lacking(BTreeMap<Option<usize>, Behind>);

impl Lacking {
    pub fn add(&mut self, facts: &Facts, cuts: &Cuts, stale: &Stale) {
        let read = &stale.read;
        let shape = facts.history().shape(&stale.read);
        let is_reading = |load: &u16| {
            facts.loads.get(usize::from(*load)).is_some_and(|it| it.load.workload.reads_a_secret())
        };
        let Some(load) = shape.load.filter(|load| read.is_ok() && !cuts.all.is_empty() && is_reading(load))
        else {
            return;
        };
        let oldest = Some((stale.by_us(), Reverse((load, read.id))));
        let behind = Behind { stale: 1, versions: stale.versions, oldest, after_heal_ms: None };
        let mut add = |index, behind| self.0.entry(index).or_default().add(behind);
        let sent_ms = read.sent_ms();
        let done_ms = read.done_ms();
        let newer_ms = sent_ms - stale.by_us() as f64 / 1e3;
        for &index in cuts.indices.touching(newer_ms, sent_ms) {
            let cut = &cuts.all[index];
            let healed_ms = cuts.all[index].healed_ms();
            if cut.has(shape, sent_ms, done_ms) {
                add(Some(index), behind);
            }
            if shape.node.as_ref() == Some(cut.node) && sent_ms >= healed_ms && newer_ms < healed_ms {
                add(Some(index), Behind { after_heal_ms: Some(sent_ms - healed_ms), ..Behind::default() });
            }
        }
        if cuts.is_apart(shape, done_ms) {
            add(None, behind);
        }
    }

    pub fn merge(mut self, other: Self) -> Self {
        other.0.into_iter().for_each(|(index, behind)| self.0.entry(index).or_default().add(behind));
        self
    }
}

/// One row for each fault and each node that it cut off. If there were other reads, one more row for them.
pub fn stale_reads(facts: &Facts) -> Vec<StaleReads> {
    let cuts = Cuts::from_facts(facts);
    let reads = facts.of_loads(|load| load.workload.reads_a_secret());
    let mut rows = Vec::new();
    for (index, cut) in cuts.all.iter().enumerate() {
        let (from_ms, to_ms) = cut.extent_ms();
        let within = reads.sent_within(from_ms, to_ms).filter(|op| cut.has(op, op.sent_ms(), op.done_ms()));
        rows.push(StaleReads {
            fault: Some(cut.fault.id.clone()),
            node: Some(cut.node.clone()),
            cut_off_ms: Some(cut.times.iter().map(|(from_ms, until_ms)| until_ms - from_ms).sum()),
            ..measure(facts, Some(index), within, cut.first_ms())
        });
    }
    if !rows.is_empty() {
        let spares_a_node = reads.has(|shape| cuts.is_apart(shape, f64::INFINITY));
        let until_ms =
            cuts.first_ms.values().copied().fold(0.0, f64::max) + reads.early_us() as f64 / 1e3 + 1.0;
        let ops = reads.within(0.0, if spares_a_node { f64::INFINITY } else { until_ms });
        let apart = ops.filter(|op| cuts.is_apart(op, op.done_ms()));
        rows.push(StaleReads { last_answer_ms: None, ..measure(facts, None, apart, 0.0) });
    }
    rows
}

fn measure<'h>(
    facts: &Facts,
    index: Option<usize>,
    reads: impl Iterator<Item = Request<'h>>,
    first_ms: f64,
) -> StaleReads {
    let mut answered = 0;
    let mut unanswered = 0;
    let mut last_us = None;
    for op in reads {
        *(if op.is_ok() { &mut answered } else { &mut unanswered }) += 1;
        last_us = last_us.max(op.is_ok().then_some(op.done_us));
    }
    let behind = facts.survey().lacking.0.get(&index).copied().unwrap_or_default();
    StaleReads {
        fault: None,
        node: None,
        cut_off_ms: None,
        answered,
        unanswered,
        last_answer_ms: last_us.map(|us| us as f64 / 1e3 - first_ms),
        stale: behind.stale,
        versions_behind_max: behind.versions,
        behind_max_ms: behind.oldest.map_or(0.0, |(us, _)| us as f64 / 1e3),
        oldest: behind.oldest.map(|(_, Reverse((_, id)))| id),
        stale_after_heal_ms: behind.after_heal_ms,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::Workload;
    use vaultquake_model::testing::*;

    #[test]
    fn an_isolated_node_answers_with_what_it_had_and_the_others_do_not() {
        let run = isolated_run().build();
        let rows = stale_reads(&Facts::of(&run));
        let [cut_off, others] = &rows[..] else { panic!("{rows:?}") };
        assert_eq!((cut_off.fault.as_deref(), cut_off.node.as_ref()), (Some("f1"), Some(&node("n1"))));
        assert_eq!(cut_off.cut_off_ms, Some(27_990.0));
        // A third of 100/s for 28 s. Nothing was written before 23 s.
        assert!((920..=940).contains(&cut_off.answered), "{cut_off:?}");
        assert!((500..600).contains(&cut_off.stale), "{cut_off:?}");
        assert!(cut_off.last_answer_ms.unwrap() > 27_900.0);
        assert!(cut_off.versions_behind_max > 40 && cut_off.behind_max_ms > 16_000.0, "{cut_off:?}");
        let oldest = run.history.iter().find(|op| Some(op.id) == cut_off.oldest).unwrap();
        assert_eq!(oldest.node, Some(node("n1")));
        assert_eq!(cut_off.stale_after_heal_ms, None);
        assert_eq!((others.fault.as_ref(), others.stale), (None, 0));
        // Two nodes all the time, and the third until it was cut off.
        assert!((4_050..4_080).contains(&others.answered), "{others:?}");
    }

    #[test]
    fn only_the_node_that_was_cut_off_is_behind_after_the_heal() {
        let run = isolated_run().frozen("n1", 12e3, 41.5e3).build();
        let rows = stale_reads(&Facts::of(&run));
        let after_ms = rows[0].stale_after_heal_ms.unwrap();
        assert!((1_400.0..=1_510.0).contains(&after_ms), "{after_ms}");
        assert_eq!(rows[1].stale, 0);
    }

    #[test]
    fn what_hangs_until_the_heal_is_no_answer_of_a_node_that_is_cut_off() {
        let mut run = isolated_run().build();
        for op in run.history.iter_mut().filter(|op| op.op == Workload::Kv2Read) {
            if op.node == Some(node("n1")) && (12_000_000..39_000_000).contains(&op.sent_us) {
                op.done_us = 40_500_000;
            }
        }
        let rows = stale_reads(&Facts::of(&run));
        assert!(rows[0].answered < 40, "{rows:?}");
    }

    #[test]
    fn a_run_in_which_nobody_was_cut_off_has_no_row() {
        assert_eq!(stale_reads(&Facts::of(&kill_run().build())), []);
    }
}
