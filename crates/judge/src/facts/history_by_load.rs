//! The history by load, and by operation and route. The harness's own failover probe belongs to no load.

use super::Timing;
use super::sort_by_time::sort_by_time;
use std::collections::BTreeMap;
use std::sync::Arc;
use vaultquake_model::{Load, Operation, Route, TrafficSource, Workload};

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
    pub(super) fn of(load: &'a Load, name: String, timed: Timed<'a>) -> Self {
        let (ops, timings) = sorted(timed);
        Self { load, name, ops, timings }
    }

    pub(crate) fn operation(&self) -> &str {
        operation_in(&self.name)
    }
}

impl Part<'_> {
    pub(crate) fn operation(&self) -> &str {
        operation_in(&self.name)
    }
}

/// Whether the name is that of a load with the requests of an audit log.
pub(super) fn is_logged(name: &str) -> bool {
    operation_in(name).split_once(' ').is_some_and(|(_, own)| own == TrafficSource::LOAD_NAME)
}

/// The workload, and the load's own name if it has one.
fn operation_in(name: &str) -> &str {
    name.rsplit_once(" via ").map_or(name, |(operation, _)| operation)
}

pub(super) fn parts<'a>(loads: &[LoadOps<'a>]) -> Vec<Part<'a>> {
    let mut alike: BTreeMap<(Workload, &Route, &str), Vec<&LoadOps<'a>>> = BTreeMap::new();
    // A run may end before the first login of an audit log is due.
    for load in loads.iter().filter(|load| !(load.ops.is_empty() && is_logged(&load.name))) {
        alike.entry((load.load.workload, &load.load.route, &load.name)).or_default().push(load);
    }
    let parts = alike.into_iter().map(|((op, route, _), loads)| {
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
