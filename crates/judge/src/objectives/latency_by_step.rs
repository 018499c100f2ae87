//! The latency during each fault and action. One figure for the whole fault phase hides which of them was
//! costly.

use crate::facts::{Facts, Latencies, PhaseSpan};
use vaultquake_model::Event;

/// A note names at most this many steps.
const NAMED_MAX: usize = 8;

/// The time of one fault or action.
pub(crate) struct StepSpan {
    pub name: String,
    pub start_ms: f64,
    pub end_ms: f64,
}

/// Sorted by time. A step without a heal lasts until the next one begins.
pub(crate) fn step_spans(facts: &Facts, phase: &PhaseSpan) -> Vec<StepSpan> {
    let mut steps = Vec::new();
    for fault in facts.faults.iter().filter(|fault| fault.applied.is_some()) {
        steps.push((fault.requested_ms, fault.healed_ms(), format!("{} ({})", fault.id, fault.kind)));
    }
    for (t_ms, event) in facts.events() {
        if let Event::ActionRequested { action, .. } = event {
            steps.push((t_ms, None, action.clone()));
        }
    }
    steps.sort_by(|a, b| a.0.total_cmp(&b.0));
    let mut spans = Vec::new();
    for (index, (start_ms, healed_ms, name)) in steps.iter().enumerate() {
        let next_ms = steps.get(index + 1).map(|next| next.0);
        let end_ms = healed_ms.or(next_ms).unwrap_or(phase.end_ms).min(phase.end_ms);
        spans.push(StepSpan { name: name.clone(), start_ms: *start_ms, end_ms });
    }
    spans
}

/// `None` for a single step, whose figure is that of the row.
pub(super) fn note(
    steps: &[StepSpan],
    quantile: f64,
    latencies: impl Fn(&StepSpan) -> Latencies,
) -> Option<String> {
    if steps.len() < 2 {
        return None;
    }
    let describe = |step: &StepSpan| {
        let latencies = latencies(step);
        match latencies.count() {
            0 => format!("{} no request", step.name),
            count => {
                let ms = latencies.quantile_us(quantile) as f64 / 1e3;
                format!("{} {ms:.1} ms of {count} requests", step.name)
            }
        }
    };
    let mut figures: Vec<String> = steps.iter().take(NAMED_MAX).map(describe).collect();
    if steps.len() > NAMED_MAX {
        figures.push(format!("and {} more steps", steps.len() - NAMED_MAX));
    }
    Some(format!("by step: {}", figures.join(", ")))
}
