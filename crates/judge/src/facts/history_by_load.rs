//! The history by load, and by operation and route. The harness's own failover probe belongs to no load.

use super::Timing;
use super::sort_by_time::sort_by_time;
use std::collections::BTreeMap;
use std::sync::Arc;
use vaultquake_model::{Load, Operation, Route, Workload};

pub struct LoadOps<'a> {
    pub load: &'a Load,
    pub name: String,
    /// Sorted by planned send time.
    pub ops: Vec<&'a Operation>,
    /// One for each operation, in the same order.
    pub timings: Arc<Vec<Timing>>,
}

/// All operations of one kind through one route.
pub struct Part<'a> {
    pub op: Workload,
    pub route: Route,
    pub name: String,
    /// Sorted by planned send time.
    pub ops: Vec<&'a Operation>,
    /// One for each operation, in the same order.
    pub timings: Arc<Vec<Timing>>,
}

/// The operations whose planned send time is in `[start_ms, end_ms)`. `ops` must be sorted by it.
pub fn due_within<'s, 'a>(ops: &'s [&'a Operation], start_ms: f64, end_ms: f64) -> &'s [&'a Operation] {
    within(ops, |op| op.due_us, start_ms, end_ms)
}

/// The same for their timings.
pub fn timings_within(timings: &[Timing], start_ms: f64, end_ms: f64) -> &[Timing] {
    within(timings, |timing| timing.due_us, start_ms, end_ms)
}

fn within<T>(ops: &[T], due_us: impl Fn(&T) -> u64, start_ms: f64, end_ms: f64) -> &[T] {
    let before = |t_ms: f64| ops.partition_point(|op| (due_us(op) as f64 / 1e3) < t_ms);
    let start = before(start_ms);
    &ops[start..before(end_ms).max(start)]
}

/// Operations with their timings, in any order.
pub(super) type Timed<'a> = (Vec<&'a Operation>, Vec<Timing>);

fn sorted((mut ops, mut timings): Timed<'_>) -> (Vec<&Operation>, Arc<Vec<Timing>>) {
    sort_by_time(&mut ops, &mut timings, |timing| timing.due_us);
    (ops, Arc::new(timings))
}

impl<'a> LoadOps<'a> {
    pub(super) fn of(load: &'a Load, timed: Timed<'a>) -> Self {
        let (ops, timings) = sorted(timed);
        Self { load, name: load.name(), ops, timings }
    }
}

pub(super) fn parts<'a>(loads: &[LoadOps<'a>]) -> Vec<Part<'a>> {
    let mut alike: BTreeMap<(Workload, &Route), Vec<&LoadOps<'a>>> = BTreeMap::new();
    for load in loads {
        alike.entry((load.load.workload, &load.load.route)).or_default().push(load);
    }
    let parts = alike.into_iter().map(|((op, route), loads)| {
        let (ops, timings) = match loads[..] {
            [load] => (load.ops.clone(), load.timings.clone()),
            _ => sorted((
                loads.iter().flat_map(|load| &load.ops).copied().collect(),
                loads.iter().flat_map(|load| &*load.timings).copied().collect(),
            )),
        };
        Part { op, route: route.clone(), name: loads[0].name.clone(), ops, timings }
    });
    parts.collect()
}
