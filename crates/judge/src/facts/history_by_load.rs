//! The history by load, and by operation and route. The harness's own failover probe belongs to no load.

use super::Facts;
use crate::history::History;
use std::collections::BTreeSet;
use vaultquake_model::record::SavedRun;
use vaultquake_model::{Load, Route, Workload};

pub struct LoadOps<'a> {
    pub load: &'a Load,
    pub name: String,
}

/// All operations of one kind through one route.
pub struct Part {
    pub op: Workload,
    pub route: Route,
    pub name: String,
}

pub(super) fn loads(run: &SavedRun) -> Vec<LoadOps<'_>> {
    let scenario = &run.info.scenario;
    let of = |(index, load)| LoadOps { load, name: scenario.load_name(index) };
    scenario.load.iter().enumerate().map(of).collect()
}

impl Part {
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
    pub(crate) fn operation_name(&self, load: usize) -> String {
        self.run.info.scenario.operation_name(load)
    }
}

pub(super) fn parts(run: &SavedRun, loads: &[LoadOps], history: &History) -> Vec<Part> {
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
    };
    alike.into_iter().map(part).collect()
}
