//! The one pass that sorts the history into smaller lists. A long history does not fit into the processor's cache, so
//! each further pass would cost as much as a checker.

use super::by_time::sort_by_time;
use super::loads::Timed;
use super::secrets::{Piles, Secrets};
use super::{Facts, KeyOp, Leadership, LoadOps, Timing};
use crate::model::{Operation, Workload};
use crate::record::SavedRun;

/// What the history contains, and how much of it.
#[derive(Default)]
pub(crate) struct Contents {
    /// The kind of each operation, in the order of the history.
    kinds: Vec<Workload>,
    has_kind: [bool; Workload::ALL.len()],
    pub acknowledged_writes: u64,
    /// The number of operations whose load is not in the scenario.
    pub of_unknown_loads: u64,
    /// When the last operation of a load was answered or given up.
    pub load_end_us: u64,
}

/// The plain list is that of the writes, by the time at which they were sent.
pub(super) fn sort_out<'a>(
    run: &'a SavedRun,
    leadership: &Leadership,
) -> (Vec<LoadOps<'a>>, Vec<&'a Operation>, Secrets<'a>, Contents) {
    let planned = &run.info.scenario.load;
    let mut loads = vec![Timed::default(); planned.len()];
    let (mut writes, mut sent_us) = (Vec::new(), Vec::new());
    let mut contents = Contents::default();
    let mut piles = Piles::for_operations(run.history.len());
    for (op, at) in run.history.iter().zip(0..) {
        contents.kinds.push(op.op);
        contents.has_kind[op.op as usize] = true;
        if let Some(key) = op.key {
            piles.add(key, KeyOp::of(op, at, leadership.answered(op)));
        }
        if op.op.stores_a_version() {
            writes.push(op);
            sent_us.push(op.sent_us);
            contents.acknowledged_writes += u64::from(op.is_ok());
        }
        match op.load.map(|load| loads.get_mut(usize::from(load))) {
            None => {}
            Some(None) => contents.of_unknown_loads += 1,
            Some(Some((ops, timings))) => {
                ops.push(op);
                timings.push(Timing::of(op));
                contents.load_end_us = contents.load_end_us.max(op.done_us);
            }
        }
    }
    sort_by_time(&mut writes, &mut sent_us, |us| *us);
    let loads = planned.iter().zip(loads).map(|(load, timed)| LoadOps::of(load, timed));
    (loads.collect(), writes, piles.sort(&run.history), contents)
}

impl<'a> Facts<'a> {
    /// All operations of the wanted kinds, in the order of the history.
    pub fn operations(&self, is_wanted: impl Fn(Workload) -> bool) -> Vec<&'a Operation> {
        if !self.has_operation(&is_wanted) {
            return Vec::new();
        }
        let all = self.contents.kinds.iter().zip(&self.run.history);
        all.filter(|(kind, _)| is_wanted(**kind)).map(|(_, op)| op).collect()
    }

    pub fn has_operation(&self, is_wanted: impl Fn(Workload) -> bool) -> bool {
        Workload::ALL.into_iter().any(|kind| self.contents.has_kind[kind as usize] && is_wanted(kind))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::*;

    #[test]
    fn operations_keep_the_order_of_the_history() {
        let run = kill_run().build();
        let facts = Facts::of(&run);
        let all: Vec<&Operation> = run.history.iter().collect();
        assert_eq!(facts.operations(|_| true), all);
        let writes: Vec<&Operation> = run.history.iter().filter(|op| op.op.stores_a_version()).collect();
        assert_eq!(facts.operations(Workload::stores_a_version), writes);
        assert!(!writes.is_empty() && facts.has_operation(Workload::stores_a_version));
        assert!(!facts.has_operation(|kind| kind == Workload::PkiIssue));
    }
}
