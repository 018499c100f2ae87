//! The facts of a run in memory. The judge works on a converted copy, and what is returned points into the
//! caller's run.

mod edits;
pub mod timing;
pub mod whole_history;

use super::results::SavedRun;
use super::twin::*;
use edits::Converted;
use std::sync::Arc;
use timing::Timing;
use vaultquake_judge::facts::{self as judge, *};
use vaultquake_model::*;

/// The operations of one load by planned send time, with a timing for each.
pub struct LoadOps<'a> {
    pub load: &'a Load,
    pub name: String,
    pub ops: Vec<&'a Operation>,
    pub timings: Arc<Vec<Timing>>,
}
/// The same for all operations of one kind through one route.
pub struct Part<'a> {
    pub op: Workload,
    pub route: Route,
    pub name: String,
    pub ops: Vec<&'a Operation>,
    pub timings: Arc<Vec<Timing>>,
}

/// The fields and methods are described at [`judge::Facts`].
///
/// Checkers see what a caller has changed in the fields. An operation that is taken out of `loads`, `parts`
/// or `writes` is missing from the whole history that they judge.
pub struct Facts<'a> {
    pub run: &'a SavedRun,
    pub loads: Vec<LoadOps<'a>>,
    pub parts: Vec<Part<'a>>,
    pub writes: Vec<&'a Operation>,
    pub phases: Vec<PhaseSpan>,
    pub faults: Vec<FaultFact>,
    pub roles: Vec<RoleTrack>,
    pub redundancy: Redundancy,
    pub control: Vec<ControlWindow>,
    pub outages: Vec<Outage>,
    pub failovers: Vec<Failover>,
    pub route_recoveries: Vec<RouteRecovery>,
    pub stages: Vec<StageFact>,
    pub end_ms: f64,
    pub load_end_ms: f64,
    leadership: Leadership,
    lists: whole_history::Lists<'a>,
    converted: Converted,
}

impl<'a> Facts<'a> {
    pub fn of(run: &'a SavedRun) -> Self {
        let converted = Converted::new(run);
        let inner = converted.unedited();
        let list = |indices: Vec<u32>| {
            let ops: Vec<_> = indices.into_iter().map(|at| &run.history[at as usize]).collect();
            (Arc::new(ops.iter().copied().map(Timing::of).collect::<Vec<_>>()), ops)
        };
        let loads = inner.loads.iter().zip(&run.info.scenario.load).map(|(it, load)| {
            let (timings, ops) = list(inner.places_of_load(it));
            LoadOps { load, name: it.name.clone(), ops, timings }
        });
        let parts = inner.parts.iter().map(|it| {
            let (timings, ops) = list(inner.places_of_part(it));
            Part { op: it.op, route: it.route.clone(), name: it.name.clone(), ops, timings }
        });
        Self {
            run,
            loads: loads.collect(),
            parts: parts.collect(),
            writes: list(inner.places_of_writes()).1,
            phases: inner.phases.clone(),
            faults: inner.faults.clone(),
            roles: inner.roles.clone(),
            redundancy: inner.redundancy.clone(),
            control: inner.control.clone(),
            outages: inner.outages.clone(),
            failovers: inner.failovers.clone(),
            route_recoveries: inner.route_recoveries.clone(),
            stages: inner.stages.clone(),
            end_ms: inner.end_ms,
            load_end_ms: inner.load_end_ms,
            leadership: Leadership(judge::Leadership::of_roles(&inner.roles)),
            lists: Default::default(),
            converted,
        }
        .remembering_lists()
    }

    forward! {
        alerts() -> Option<AlertsSeen>; contamination_ms() -> f64; shared_cores() -> Option<u32>; too_few_cores() -> Option<u32>;
        others_can_delay(start_ms: f64, end_ms: f64) -> bool; host_overload() -> Option<String>; nodes() -> usize;
        doubts_of(search: &PlaintextSearch) -> Vec<String>; forwarding() -> &[NodeId]; has_led(node: &NodeId) -> bool;
        followed(at_ms: f64) -> Vec<AppliedIndex>; rests() -> Vec<QuietPeriod>; upgrade_steps() -> Vec<UpgradeStep>;
        has_operation(is_wanted: impl Fn(Workload) -> bool) -> bool; phase(phase: Phase) -> Option<&PhaseSpan>;
        judged_from_ms() -> f64; loaded_from_ms() -> f64; watched_until_ms() -> f64;
        last_fault_over_ms() -> Option<f64>; recovers_from_ms() -> Option<f64>;
        disturbing_faults() -> impl Iterator<Item = &FaultFact>; applied(kind: FaultKind) -> impl Iterator<Item = (&FaultFact, f64)>;
        others_felt_in(fault: &FaultFact, from_ms: f64, to_ms: f64) -> impl Iterator<Item = &FaultFact>;
    }

    #[deprecated = "use `too_few_cores`"]
    pub fn cramped_on(&self) -> Option<u32> {
        self.too_few_cores()
    }
    #[deprecated = "use `host_overload`"]
    pub fn others_had_the_machine(&self) -> Option<String> {
        self.host_overload()
    }
    pub fn leadership(&self) -> &Leadership {
        &self.leadership
    }
    pub fn events(&self) -> impl Iterator<Item = (f64, &'a Event)> {
        self.run.journal.iter().map(|it| (it.t_ms, &it.event))
    }
    pub fn parts_via(&self, route: Option<&Route>) -> impl Iterator<Item = &Part<'a>> {
        self.parts.iter().filter(move |part| route.is_none_or(|route| part.route == *route))
    }
    pub fn audit_read(&self) -> Option<&'a AuditRead> {
        self.events()
            .filter_map(|(_, event)| match event {
                Event::AuditRead(read) => Some(&**read),
                _ => None,
            })
            .last()
    }
    pub fn plaintext_search(&self) -> Option<&'a PlaintextSearch> {
        self.events()
            .filter_map(|(_, event)| match event {
                Event::PlaintextSearched(it) => Some(&**it),
                _ => None,
            })
            .last()
    }
}

/// For each node, the times in which it certainly led.
pub struct Leadership(judge::Leadership);

impl Leadership {
    pub fn of(facts: &Facts) -> Self {
        Self(judge::Leadership::of_roles(&facts.roles))
    }
    pub fn answered(&self, op: &Operation) -> bool {
        self.0.answered(op)
    }
}

pub fn audit_doubts(facts: &Facts, read: &AuditRead) -> Vec<String> {
    judge::audit_doubts(facts.for_checkers(), read)
}
pub fn stale_reads(facts: &Facts) -> Vec<StaleReads> {
    judge::stale_reads(facts.for_checkers())
}
