//! Turns `random` and a seed into a timeline. All faults are drawn before the run. Only the leader and the
//! moment at which the cluster is ready are not known by then; each step finds them out itself.
//!
//! The generator is named, because an update of `rand` may replace its standard one, and a seed must keep its
//! timeline.

use crate::validate::random::possible_aims;
use rand::rngs::ChaCha12Rng;
use rand::{RngExt, SeedableRng};
use std::time::Duration;
use vaultquake_model::{RandomFaults, ResourceFault, Scenario, Span, SpanRange, Step};

/// Times are rounded to tenths of a second, so that they are easy to read.
const GRAIN_MS: u64 = 100;
/// With larger ones, nodes reject each other's certificates after an election.
const CLOCK_OFFSETS_S: [i64; 4] = [-20, -10, 10, 20];

/// The scenario with the timeline for this seed. A scenario without `random` stays the same.
pub fn with_faults_drawn(scenario: &Scenario, seed: u64) -> Scenario {
    let timeline = match &scenario.random {
        Some(random) => draw(random, seed),
        None => scenario.timeline.clone(),
    };
    Scenario { timeline, ..scenario.clone() }
}

/// Draws faults one after the other. None starts before the previous ones are healed.
fn draw(random: &RandomFaults, seed: u64) -> Vec<Step> {
    let mut rng = ChaCha12Rng::seed_from_u64(seed ^ 0x5eed_0f50);
    let mut steps = Vec::new();
    let mut at = Span::default();
    while at <= random.lasting {
        let Some(step) = one(random, at, &mut rng) else { break };
        let healed = at.0 + step.heal_after.unwrap_or_default().0;
        at = Span((at.0 + span(&random.every, &mut rng).0).max(healed));
        steps.push(step);
    }
    steps
}

fn one(random: &RandomFaults, at: Span, rng: &mut ChaCha12Rng) -> Option<Step> {
    let kind = *pick(random.faults.iter(), rng)?;
    let target = pick(possible_aims(random, kind), rng)?.clone();
    let lasts = span(&random.lasts, rng);
    let heal_after = if kind.is_one_shot() { None } else { Some(lasts) };
    let mut step = Step { when: random.quorum.when(), ..Step::plain(at, kind, target, heal_after) };
    if let Some(ResourceFault::Clock { by_s }) = &mut step.strain {
        *by_s = CLOCK_OFFSETS_S[rng.random_range(0..CLOCK_OFFSETS_S.len())];
    }
    Some(step)
}

/// Every possible fault with every possible target. They decide what the scenario may expect.
pub(super) fn possible(random: &RandomFaults) -> Vec<Step> {
    let steps = random.faults.iter().flat_map(|(kind, _)| {
        possible_aims(random, *kind).map(|(target, _)| {
            let heal_after = if kind.is_one_shot() { None } else { Some(random.lasts.to) };
            Step {
                when: random.quorum.when(),
                ..Step::plain(random.lasting, *kind, target.clone(), heal_after)
            }
        })
    });
    steps.collect()
}

/// Maximum duration of the fault phase, if there is one and the cluster is always ready.
pub(super) fn fault_phase(scenario: &Scenario) -> Option<Span> {
    let faults = match &scenario.random {
        Some(random) => Span(random.lasting.0 + random.lasts.to.0),
        None if scenario.timeline.is_empty() && scenario.actions.is_empty() => return None,
        None => crate::validate::timeline::length(&scenario.timeline, scenario.blueprint.nodes),
    };
    Some(faults.max(scenario.actions_over()))
}

fn pick<'a, T>(weighted: impl Iterator<Item = &'a (T, u16)>, rng: &mut ChaCha12Rng) -> Option<&'a T> {
    let weighted: Vec<_> = weighted.collect();
    let total: u32 = weighted.iter().map(|(_, weight)| u32::from(*weight)).sum();
    let mut left = rng.random_range(0..total.max(1));
    for (what, weight) in weighted {
        match left.checked_sub(u32::from(*weight)) {
            Some(rest) => left = rest,
            None => return Some(what),
        }
    }
    None
}

fn span(range: &SpanRange, rng: &mut ChaCha12Rng) -> Span {
    let from = range.from.0.as_millis() as u64;
    let to = range.to.0.as_millis() as u64;
    let drawn = rng.random_range(from..=to);
    // Rounding must not leave the requested range.
    Span(Duration::from_millis((drawn / GRAIN_MS * GRAIN_MS).clamp(from, to)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use std::collections::BTreeMap;
    use vaultquake_model::{FaultKind, Quorum, Target, When};

    fn random() -> RandomFaults {
        RandomFaults {
            lasting: Span::from_secs(600),
            every: SpanRange { from: Span::from_secs(5), to: Span::from_secs(12) },
            lasts: SpanRange { from: Span::from_secs(3), to: Span::from_secs(10) },
            faults: vec![(FaultKind::Kill, 6), (FaultKind::Pause, 3), (FaultKind::StepDown, 1)],
            targets: vec![(Target::Leader, 1), (Target::Follower, 3)],
            quorum: Quorum::Keep,
        }
    }

    #[test]
    fn the_same_seed_draws_the_same_and_another_seed_does_not() {
        assert_eq!(draw(&random(), 7), draw(&random(), 7));
        assert_ne!(draw(&random(), 7), draw(&random(), 8));
    }

    /// Users repeat runs by their seeds. If an update of `rand` changes this timeline, do not renew it.
    #[test]
    fn a_seed_keeps_its_timeline() {
        let describe = |step: &Step| {
            let lasts = step.heal_after.unwrap_or_default();
            format!("{} {} {} for {lasts}", step.at, step.fault, step.target)
        };
        let steps: Vec<String> = draw(&random(), 7).iter().take(5).map(describe).collect();
        let released = [
            "0s kill follower for 3s100ms",
            "8s kill follower for 6s",
            "19s700ms pause follower for 9s700ms",
            "29s400ms kill follower for 6s900ms",
            "38s200ms pause leader for 9s900ms",
        ];
        assert_eq!(steps, released);
    }

    #[test]
    fn faults_with_more_weight_are_drawn_more_often() {
        let mut counts: BTreeMap<(FaultKind, String), u32> = BTreeMap::new();
        for step in (0..50).flat_map(|seed| draw(&random(), seed)) {
            *counts.entry((step.fault, step.target.to_string())).or_default() += 1;
        }
        let total: u32 = counts.values().sum();
        let share = |kind, target: &str| {
            f64::from(counts.get(&(kind, target.to_owned())).copied().unwrap_or(0)) / f64::from(total)
        };
        assert!((share(FaultKind::Kill, "follower") - 0.45).abs() < 0.05, "{counts:?}");
        assert!((share(FaultKind::Pause, "leader") - 0.075).abs() < 0.03, "{counts:?}");
        assert!((share(FaultKind::StepDown, "leader") - 0.1).abs() < 0.03, "{counts:?}");
        assert_eq!(share(FaultKind::StepDown, "follower"), 0.0, "only the leader can step down");
    }

    proptest! {
        #[test]
        fn faults_never_overlap_and_keep_to_their_times(seed: u64, every_s in 1u64..20, lasts_s in 1u64..20) {
            let random = RandomFaults {
                every: SpanRange { from: Span::from_secs(every_s), to: Span::from_secs(every_s + 7) },
                lasts: SpanRange { from: Span::from_secs(lasts_s), to: Span::from_secs(lasts_s + 7) },
                ..random()
            };
            let steps = draw(&random, seed);
            prop_assert!(!steps.is_empty());
            for (step, next) in steps.iter().zip(&steps[1..]) {
                let held = step.heal_after.unwrap_or_default();
                prop_assert!(next.at.0 >= step.at.0 + held.0.max(random.every.from.0));
            }
            for step in steps {
                prop_assert!(step.at <= random.lasting);
                prop_assert_eq!(step.when, When::Whole);
                prop_assert_eq!(step.heal_after.is_none(), step.fault == FaultKind::StepDown);
                let fits = |held| held >= random.lasts.from && held <= random.lasts.to;
                prop_assert!(step.heal_after.is_none_or(fits));
            }
        }
    }
}
