//! The history by load, and by operation and route. The harness's own failover probe belongs to no load.

use crate::history::History;
use std::collections::BTreeSet;
use vaultquake_model::record::SavedRun;
use vaultquake_model::{Load, Route, TrafficSource, Workload};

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

impl LoadOps<'_> {
    pub(crate) fn operation(&self) -> &str {
        operation_in(&self.name)
    }
}

impl Part {
    pub(super) fn has(&self, load: &LoadOps) -> bool {
        (self.op, &self.route, &self.name) == (load.load.workload, &load.load.route, &load.name)
    }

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

pub(super) fn parts(loads: &[LoadOps], history: &History) -> Vec<Part> {
    // A run may end before the first login of an audit log is due.
    let counts = |(index, load): &(usize, &LoadOps)| {
        !is_logged(&load.name) || history.of_loads([*index]).has(|_| true)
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
