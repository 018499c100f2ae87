//! Sorts the history by load and by kind, in one pass. A long history does not fit into the processor's cache, so
//! each further pass would cost as much as a checker.

use super::history_by_load::Timed;
use super::sort_by_time::sort_by_time;
use super::{Facts, LoadOps, Timing};
use vaultquake_model::record::SavedRun;
use vaultquake_model::{Operation, Workload};

/// What the history contains, and how much of it.
#[derive(Default)]
pub(crate) struct Contents {
    /// The kind of each operation, in the order of the history.
    kinds: Vec<Workload>,
    has_kind: [bool; Workload::VARIANTS.len()],
    pub acknowledged_writes: u64,
    /// The number of operations whose load is not in the scenario.
    pub of_unknown_loads: u64,
    /// When the last operation of a load was answered or given up.
    pub load_end_us: u64,
}

/// The plain list is that of the writes, by the time at which they were sent.
pub(super) fn index_history(run: &SavedRun) -> (Vec<LoadOps<'_>>, Vec<&Operation>, Contents) {
    let planned = &run.info.scenario.load;
    // A list that grows leaves its old memory behind, and room that is not used costs nothing.
    let room = run.history.len();
    let mut loads: Vec<Timed> =
        planned.iter().map(|_| (Vec::with_capacity(room), Vec::with_capacity(room))).collect();
    let (mut writes, mut sent_us) = (Vec::with_capacity(room), Vec::with_capacity(room));
    let mut contents = Contents { kinds: Vec::with_capacity(room), ..Contents::default() };
    for op in &run.history {
        contents.kinds.push(op.op);
        contents.has_kind[op.op as usize] = true;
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
    let loads = planned.iter().zip(loads).enumerate();
    let loads = loads.map(|(at, (load, timed))| LoadOps::of(load, run.info.scenario.load_name(at), timed));
    (loads.collect(), writes, contents)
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
        Workload::VARIANTS.into_iter().any(|kind| self.contents.has_kind[kind as usize] && is_wanted(kind))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::testing::*;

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
