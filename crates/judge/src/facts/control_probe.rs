//! The control probe: how long the machine held up timers and a simple echo, in windows of time.

use std::ops::Add;
use vaultquake_model::record::SavedRun;
use vaultquake_model::{Event, ObjectiveId};

/// The limit for a disturbed window if the blueprint promises no latency.
pub const DEFAULT_CONTAMINATION_MS: f64 = 5.0;

/// If more of the time was disturbed, the metric describes the machine and not the server.
pub const CONTAMINATED_SHARE_MAX: f64 = 0.1;

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct ControlWindow {
    pub start_ms: f64,
    pub end_ms: f64,
    pub stall_p99_ms: f64,
    pub stall_max_ms: f64,
    pub echo_p99_ms: f64,
}

impl ControlWindow {
    /// Whether the machine alone, without any server, took longer than `objective_ms`.
    pub fn contaminates(&self, objective_ms: f64) -> bool {
        self.stall_p99_ms.max(self.echo_p99_ms) > objective_ms
    }

    fn overlap_ms(&self, start_ms: f64, end_ms: f64) -> f64 {
        (self.end_ms.min(end_ms) - self.start_ms.max(start_ms)).max(0.0)
    }
}

/// How much of a time span the control probe recorded, and how much of that was disturbed.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Contamination {
    pub bad_ms: f64,
    pub covered_ms: f64,
}

impl Contamination {
    pub fn of(windows: &[ControlWindow], start_ms: f64, end_ms: f64, objective_ms: f64) -> Self {
        let within = |window: &ControlWindow| window.overlap_ms(start_ms, end_ms);
        let bad = windows.iter().filter(|window| window.contaminates(objective_ms));
        Self {
            bad_ms: bad.map(within).fold(0.0, f64::add),
            covered_ms: windows.iter().map(within).fold(0.0, f64::add),
        }
    }
}

/// The strictest promise for a 99th percentile in the blueprint.
pub(super) fn strictest_p99_ms(run: &SavedRun) -> f64 {
    let objectives = &run.info.scenario.blueprint.objectives;
    let ids = [ObjectiveId::ReadP99, ObjectiveId::WriteP99].map(ObjectiveId::name);
    let of_p99 = objectives.iter().filter(|objective| ids.contains(&objective.id.as_str()));
    let strictest = of_p99.filter_map(|objective| objective.target.as_ms()).min_by(f64::total_cmp);
    strictest.unwrap_or(DEFAULT_CONTAMINATION_MS)
}

impl super::Facts<'_> {
    /// The limit above which a window counts as disturbed for the whole run.
    pub fn contamination_ms(&self) -> f64 {
        strictest_p99_ms(self.run)
    }
}

/// The event is recorded at the end of its window.
pub(super) fn windows(run: &SavedRun) -> Vec<ControlWindow> {
    run.journal
        .iter()
        .filter_map(|entry| match entry.event {
            Event::Control { window_ms, stall_p99_ms, stall_max_ms, echo_p99_ms, .. } => {
                let end_ms = entry.t_ms;
                let start_ms = end_ms - window_ms;
                Some(ControlWindow { start_ms, end_ms, stall_p99_ms, stall_max_ms, echo_p99_ms })
            }
            _ => None,
        })
        .collect()
}
