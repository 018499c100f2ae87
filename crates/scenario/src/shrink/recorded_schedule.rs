//! Reads the schedule of a run, as it happened, from its journal.

use crate::Notes;
use crate::validate::timeline::STEPS_MAX;
use std::time::Duration;
use vaultquake_model::record::SavedRun;
use vaultquake_model::{Event, NodeId, Phase, Scenario, Span, Step, Target};

/// A scenario that repeats a run, with comments for the file.
pub struct Schedule {
    pub scenario: Scenario,
    pub notes: Notes,
}

/// All faults that took effect, with their actual times. `None` for a run with fixed times, which its own
/// file repeats, and for a long run that no file can describe.
pub fn happened(run: &SavedRun) -> Option<Schedule> {
    let planned = &run.info.scenario.timeline;
    if !has_schedule(&run.info.scenario) {
        return None;
    }
    let began_ms = run.journal.iter().find_map(|entry| match entry.event {
        Event::Phase { phase: Phase::Fault } => Some(entry.t_ms),
        _ => None,
    })?;
    let mut timeline = Vec::new();
    let mut steps = Vec::new();
    let mut left_out = 0;
    for (number, step) in (1..).zip(planned) {
        match Fault::find(run, &format!("f{number}")) {
            Some(fault) => {
                let at = span(fault.requested_ms - began_ms);
                let held = fault.heal_requested_ms.map(|healed_ms| span(healed_ms - fault.requested_ms));
                let heal_after =
                    step.heal_after.map(|planned| held.map_or(planned, |held| planned.min(held)));
                timeline.push(Step { at, heal_after, ..step.clone() });
                steps.push(fault.description(&step.target));
            }
            None => left_out += 1,
        }
    }
    let mut head = vec![
        "The random faults of a run, with their actual times and nodes. To repeat the run:".to_owned(),
        format!(
            "  vaultquake run {} --server {}@{}",
            super::SCHEDULE,
            run.info.server.product,
            run.info.server.version
        ),
    ];
    if left_out > 0 {
        head.push(format!("Left out: {left_out} that did not start or did not take effect."));
    }
    let name = named(&run.info.scenario.name, &format!("seed-{}", run.info.seed));
    let mut scenario = Scenario {
        name,
        seed: Some(run.info.seed),
        timeline,
        random: None,
        tags: Vec::new(),
        ..run.info.scenario.clone()
    };
    scenario.deployment.stretched_to = None;
    Some(Schedule { scenario, notes: Notes { head, steps } })
}

pub(super) fn has_schedule(scenario: &Scenario) -> bool {
    // Then each step is one fault, and both have the same number.
    let is_gated = |step: &Step| !step.when.is_due() && step.times == 1 && step.target != Target::Each;
    // A timeline has a limited number of steps, and a scenario a limited length.
    (1..=STEPS_MAX).contains(&scenario.timeline.len())
        // No scenario file can name a twin, so a schedule would run on another cluster.
        && scenario.deployment.twin.is_none()
        && scenario.timeline.iter().all(is_gated)
        && scenario.stretched_to().is_none_or(|length| length <= Span::from_secs(3600))
}

/// Maximum length of a scenario name.
const NAME_MAX: usize = 64;

/// The name with this ending, added only once.
pub(super) fn named(name: &str, end: &str) -> String {
    let end = format!("-{end}");
    let name = name.strip_suffix(&end).unwrap_or(name);
    let room = NAME_MAX - end.len();
    let short = name.get(..room).unwrap_or(name).trim_end_matches('-');
    format!("{short}{end}")
}

struct Fault<'r> {
    nodes: &'r [NodeId],
    requested_ms: f64,
    heal_requested_ms: Option<f64>,
}

impl<'r> Fault<'r> {
    /// `None` if the fault did not start or did not take effect.
    fn find(run: &'r SavedRun, id: &str) -> Option<Self> {
        let mut found = None;
        let mut applied = false;
        let mut heal_requested_ms = None;
        for entry in &run.journal {
            match &entry.event {
                Event::FaultRequested { fault, nodes, .. } if fault == id => {
                    found = Some((nodes, entry.t_ms));
                }
                Event::FaultApplied { fault, .. } if fault == id => applied = true,
                Event::HealRequested { fault } if fault == id => heal_requested_ms = Some(entry.t_ms),
                _ => {}
            }
        }
        if !applied {
            return None;
        }
        let (nodes, requested_ms) = found?;
        Some(Self { nodes, requested_ms, heal_requested_ms })
    }

    fn description(&self, target: &Target) -> String {
        let nodes: Vec<_> = self.nodes.iter().map(NodeId::as_str).collect();
        let nodes = nodes.join(", ");
        if *target == Target::Leader { format!("{nodes}, which led") } else { nodes }
    }
}

/// Rounded up to a tenth of a second.
fn span(ms: f64) -> Span {
    Span(Duration::from_millis((ms.max(0.0) / 100.0).ceil() as u64 * 100))
}

/// The faults as they happened.
pub const SCHEDULE: &str = "schedule.yaml";
