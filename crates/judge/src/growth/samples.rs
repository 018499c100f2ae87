//! The samples of a run, sorted by node, process and role.

use super::shape::Point;
use std::collections::BTreeMap;
use std::ops::Range;
use vaultquake_model::{Entry, Event, Gauge, NodeId, NodeUsage, Phase, Role, RunInfo, UpgradeSide};

/// A longer pause between two samples is time in which the node was not watched, or had another role.
const PAUSE_MAX_MS: f64 = 25e3;

#[derive(Clone, Copy)]
pub struct Sample<'r> {
    pub t_ms: f64,
    pub usage: &'r NodeUsage,
    /// The process runs the version to which its node was upgraded.
    pub is_upgraded: bool,
}

impl Sample<'_> {
    pub fn value(&self, gauge: Gauge) -> Option<f64> {
        self.usage.used.get(&gauge).map(|value| *value as f64)
    }
}

pub struct Samples<'r> {
    /// In order of time.
    pub all: Vec<Sample<'r>>,
    /// The samples under load while no fault waited for its heal. What piles up during a fault is no leak.
    pub calm: Vec<Sample<'r>>,
    pub load_from_ms: f64,
    pub load_until_ms: f64,
    /// When the load ended, even if the samples ended earlier. `None` if the run did not get so far.
    pub collect_ms: Option<f64>,
}

/// The samples of one gauge that belong on one line.
pub struct Stretch<'r> {
    pub gauge: Gauge,
    /// Never empty.
    pub samples: Vec<Sample<'r>>,
}

impl<'r> Samples<'r> {
    pub fn from_journal(info: &RunInfo, journal: &'r [Entry]) -> Self {
        let mut all: Vec<Sample> = Vec::new();
        let mut upgraded: BTreeMap<&NodeId, Vec<(f64, bool)>> = BTreeMap::new();
        let mut requested: BTreeMap<&str, f64> = BTreeMap::new();
        let mut faults: Vec<Range<f64>> = Vec::new();
        let mut load_from_ms = f64::INFINITY;
        let mut load_until_ms = f64::INFINITY;
        for Entry { t_ms, event } in journal {
            match event {
                Event::Usage(usage) => all.push(Sample { t_ms: *t_ms, usage, is_upgraded: false }),
                Event::Phase { phase: Phase::Collect } => load_until_ms = *t_ms,
                Event::Phase { phase } if *phase != Phase::Setup => load_from_ms = load_from_ms.min(*t_ms),
                Event::FaultRequested { fault, kind, nodes, .. } => {
                    requested.insert(fault, *t_ms);
                    if info.upgraded_to.is_some()
                        && let Some(side) = kind.installs()
                    {
                        let is_new = side == UpgradeSide::To;
                        for node in nodes {
                            upgraded.entry(node).or_default().push((*t_ms, is_new));
                        }
                    }
                }
                Event::Healed { fault, .. } => {
                    faults.extend(requested.remove(fault.as_str()).map(|from| from..*t_ms))
                }
                _ => {}
            }
        }
        all.sort_by(|one, other| one.t_ms.total_cmp(&other.t_ms));
        for sample in &mut all {
            let mut installs = upgraded.get(&sample.usage.node).into_iter().flatten();
            sample.is_upgraded =
                installs.rfind(|(t_ms, _)| *t_ms <= sample.usage.started_ms).is_some_and(|it| it.1);
        }
        let collect_ms = if load_until_ms.is_finite() { Some(load_until_ms) } else { None };
        let load_until_ms = load_until_ms.min(all.last().map_or(0.0, |sample| sample.t_ms));
        faults.sort_by(|one, other| one.start.total_cmp(&other.start));
        let mut faults = faults.into_iter().peekable();
        let mut disturbed_until_ms = 0.0_f64;
        let calm = all.iter().copied().filter(|sample| {
            while let Some(fault) = faults.next_if(|fault| fault.start <= sample.t_ms) {
                disturbed_until_ms = disturbed_until_ms.max(fault.end);
            }
            (load_from_ms.max(disturbed_until_ms)..=load_until_ms).contains(&sample.t_ms)
        });
        Self { calm: calm.collect(), all, load_from_ms, load_until_ms, collect_ms }
    }

    /// Memory, goroutines and open files begin again with each process, and depend on its role. Raft's log is
    /// cut by a timer of the process. The store outlives its processes, and leases outlive their leader.
    pub fn stretches(&self, gauge: Gauge, node: Option<&NodeId>) -> Vec<Stretch<'r>> {
        let mut stretches: BTreeMap<_, Vec<Sample>> = BTreeMap::new();
        for sample in self.calm.iter().filter(|sample| belongs(sample, gauge, node)) {
            let NodeUsage { node, role, started_ms, .. } = sample.usage;
            let key = match gauge {
                Gauge::Store | Gauge::Leases => None,
                Gauge::RaftLog => Some((node, *started_ms as i64, false)),
                _ => Some((node, *started_ms as i64, *role == Role::Active)),
            };
            stretches.entry(key).or_default().push(*sample);
        }
        stretches.into_values().map(|samples| Stretch { gauge, samples }).collect()
    }
}

/// Whether the sample has the gauge, and is of the node if one is named.
pub fn belongs(sample: &Sample, gauge: Gauge, node: Option<&NodeId>) -> bool {
    sample.usage.used.contains_key(&gauge) && node.is_none_or(|node| *node == sample.usage.node)
}

impl<'r> Stretch<'r> {
    pub fn first(&self) -> &Sample<'r> {
        &self.samples[0]
    }

    pub fn points(&self) -> Vec<Point> {
        self.samples.iter().filter_map(|sample| Some((sample.t_ms, sample.value(self.gauge)?))).collect()
    }

    pub fn watched_ms(&self) -> f64 {
        self.samples.windows(2).map(|pair| (pair[1].t_ms - pair[0].t_ms).min(PAUSE_MAX_MS)).sum()
    }
}
