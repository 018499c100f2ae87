//! Throughput from the stages of a ramp: the limit of the cluster, and the highest rate that one node
//! sustained.

use super::latency::cpu;
use super::measurement::{Judged, Measurement};
use crate::facts::{Facts, StageFact};
use vaultquake_model::{Bound, Unit, Verdict};

/// The highest rate that was sustained, and the lowest rate above it at which the server certainly failed: of
/// one node or of the whole cluster. A lower rate that failed was not too high, but disturbed.
struct Knee {
    held: Option<f64>,
    broken: Option<f64>,
    samples: u64,
    /// Why failed stages between the two rates say nothing about the server.
    uncertainty: Option<&'static str>,
}

/// Whose rate is judged.
#[derive(Clone, Copy, PartialEq)]
enum RateOf {
    Node,
    Cluster,
}

fn knee_of(stages: &[&StageFact], rate_of: RateOf) -> Knee {
    let rate = |stage: &StageFact| match rate_of {
        RateOf::Node => stage.rate / stage.nodes.max(1) as f64,
        RateOf::Cluster => stage.rate,
    };
    // A ramp returns to lower rates when it looks more closely.
    let mut stages = stages.to_vec();
    stages.sort_by(|a, b| a.rate.total_cmp(&b.rate));
    let held = stages.iter().rposition(|stage| stage.holds);
    let above = &stages[held.map_or(0, |held| held + 1)..];
    let broke = above.iter().position(|stage| stage.doubt.is_none());
    let uncertainty = above[..broke.unwrap_or(above.len())].iter().find_map(|stage| stage.doubt);
    let samples = stages.iter().map(|stage| stage.samples).sum();
    let held = held.map(|held| rate(stages[held]));
    let broken = broke.map(|broke| rate(above[broke]));
    Knee { held, broken, samples, uncertainty }
}

fn ramps<'f>(facts: &'f Facts) -> Vec<(String, Vec<&'f StageFact>)> {
    let of = |index: usize| facts.stages.iter().filter(move |stage| stage.load == index).collect::<Vec<_>>();
    let loads = facts.loads.iter().enumerate();
    loads.map(|(i, load)| (load.name.clone(), of(i))).filter(|(_, stages)| !stages.is_empty()).collect()
}

const NO_RAMP: &str = "the scenario has no ramp";

/// Says which processes used the CPU, from the first stage to the last.
fn cpu_of(facts: &Facts, stages: &[&StageFact]) -> String {
    let start_ms = stages.iter().map(|stage| stage.start_ms).fold(f64::INFINITY, f64::min);
    let end_ms = stages.iter().map(|stage| stage.end_ms).fold(0.0, f64::max);
    cpu(facts, start_ms, end_ms)
}

/// Whether the ramp reached a rate at which an objective was missed.
pub fn knee(facts: &Facts, bound: Bound) -> Judged {
    let parts = ramps(facts)
        .into_iter()
        .map(|(name, stages)| {
            let Knee { held, broken, samples, uncertainty } = knee_of(&stages, RateOf::Cluster);
            let (verdict, found) = match (held, broken, uncertainty) {
                (Some(held), Some(broken), uncertainty) => {
                    let between = uncertainty
                        .map(|uncertainty| format!("; rates in between are unclear, since {uncertainty}"));
                    let between = between.unwrap_or_default();
                    (Verdict::Pass, format!("{held:.0} /s was sustained and {broken:.0} /s was not{between}"))
                }
                (_, None, Some(uncertainty)) => {
                    (Verdict::Inconclusive, format!("{uncertainty}, and no stage clearly failed"))
                }
                (Some(held), None, None) => (
                    Verdict::Inconclusive,
                    format!("every rate up to {held:.0} /s was sustained: the ramp must go higher"),
                ),
                (None, _, _) => (
                    Verdict::Inconclusive,
                    "even the first stage was not sustained: the ramp must start lower".into(),
                ),
            };
            let note = format!("{found}; {}", cpu_of(facts, &stages));
            let interval = held.zip(broken).map(|(held, broken)| [held, broken]);
            (name, Measurement { measured: held, interval, samples, verdict, note })
        })
        .collect();
    Judged::worst_route(&bound, parts, NO_RAMP)
}

/// Compares the highest rate that one node sustained with the promised one.
pub fn node(facts: &Facts, bound: Bound) -> Judged {
    carried(facts, bound, RateOf::Node)
}

/// The same for all nodes together. A ramp through one node says nothing about it.
pub fn cluster(facts: &Facts, bound: Bound) -> Judged {
    carried(facts, bound, RateOf::Cluster)
}

fn carried(facts: &Facts, bound: Bound, rate_of: RateOf) -> Judged {
    if bound.unit != Unit::PerSecond {
        return Measurement::unknown(format!("the promise `{bound}` is not a rate per second")).into();
    }
    let is_in_scope = |stages: &[&StageFact]| {
        rate_of == RateOf::Node
            || stages.iter().any(|stage| !facts.loads[stage.load].load.route.is_one_node())
    };
    let parts = ramps(facts)
        .into_iter()
        .filter(|(_, stages)| is_in_scope(stages))
        .map(|(name, stages)| {
            let Knee { held, broken, samples, uncertainty } = knee_of(&stages, rate_of);
            let interval = held.zip(broken).map(|(held, broken)| [held, broken]);
            let (verdict, note) = if held.is_some_and(|held| bound.holds(held)) {
                (Verdict::Pass, String::new())
            } else if let Some(broken) = broken.filter(|broken| *broken <= bound.value) {
                let cpu = cpu_of(facts, &stages);
                let of = if rate_of == RateOf::Node { " per node" } else { "" };
                (Verdict::Fail, format!("{broken:.0} /s{of} was not sustained; {cpu}"))
            } else if let Some(uncertainty) = uncertainty {
                (Verdict::Inconclusive, format!("{uncertainty} before the promised rate was reached"))
            } else {
                (Verdict::Inconclusive, "the ramp did not reach the promised rate".into())
            };
            (name, Measurement { measured: held, interval, samples, verdict, note })
        })
        .collect();
    Judged::worst_route(&bound, parts, NO_RAMP)
}
