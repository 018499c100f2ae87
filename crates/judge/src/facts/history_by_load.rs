//! The history by load, and by operation and route. The harness's own failover probe belongs to no load.

use super::{Facts, Timing};
use crate::history::History;
use std::collections::BTreeSet;
use std::sync::Arc;
use vaultquake_model::record::SavedRun;
use vaultquake_model::{Load, Operation, Route, Workload};

pub struct LoadOps<'a> {
    pub load: &'a Load,
    pub name: String,
    /// Sorted by planned send time. Only [`Facts::of`] fills it.
    pub ops: Vec<&'a Operation>,
    /// One for each operation, in the same order.
    pub timings: Arc<Vec<Timing>>,
}

/// All operations of one kind through one route.
pub struct Part<'a> {
    pub op: Workload,
    pub route: Route,
    pub name: String,
    /// Sorted by planned send time. Only [`Facts::of`] fills it.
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

pub(super) fn loads(run: &SavedRun) -> Vec<LoadOps<'_>> {
    let scenario = &run.info.scenario;
    let of = |(index, load)| LoadOps {
        load,
        name: scenario.load_name(index),
        ops: Vec::new(),
        timings: Arc::default(),
    };
    scenario.load.iter().enumerate().map(of).collect()
}

impl Part<'_> {
    pub(super) fn has(&self, load: &LoadOps) -> bool {
        (self.op, &self.route, &self.name) == (load.load.workload, &load.load.route, &load.name)
    }

    /// The place in the scenario of the first of its loads.
    pub(super) fn load_index(&self, facts: &Facts) -> usize {
        facts.loads.iter().position(|load| self.has(load)).expect("a part is made from its loads")
    }

    pub(crate) fn operation(&self, facts: &Facts) -> String {
        facts.operation_name(self.load_index(facts))
    }
}

impl Facts<'_> {
    /// The workload of a load, and its own name if it has one.
    pub(crate) fn operation_name(&self, load: usize) -> String {
        let scenario = &self.run.info.scenario;
        let workload = scenario.load[load].workload;
        let name = scenario.load_options(load).and_then(|options| options.name.as_ref());
        name.map_or_else(|| workload.to_string(), |name| format!("{workload} {name}"))
    }
}

pub(super) fn parts<'a>(run: &SavedRun, loads: &[LoadOps], history: &History) -> Vec<Part<'a>> {
    // A run may end before the first login of an audit log is due.
    let counts = |(index, _): &(usize, &LoadOps)| {
        !run.info.scenario.is_from_audit_log(*index) || history.of_loads([*index]).has(|_| true)
    };
    let loads = loads.iter().enumerate().filter(counts).map(|(_, load)| load);
    let alike: BTreeSet<_> = loads.map(|load| (load.load.workload, &load.load.route, &load.name)).collect();
    let part = |(op, route, name): (Workload, &Route, &String)| Part {
        op,
        route: route.clone(),
        name: name.clone(),
        ops: Vec::new(),
        timings: Arc::default(),
    };
    alike.into_iter().map(part).collect()
}
