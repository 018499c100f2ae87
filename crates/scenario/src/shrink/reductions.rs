//! The ways to make a schedule smaller: shorter faults, shorter gaps, weaker faults, weaker targets.

use std::time::Duration;
use vaultquake_model::{FaultKind, ResourceFault, Span, Step, Target};

/// A shorter fault would be healed before its evidence is complete.
const HELD_MIN: Duration = Duration::from_secs(1);
/// Probe packets must cross every link during the fault.
const CUT_MIN: Duration = Duration::from_secs(2);
/// A node reports its time in whole seconds, so a much smaller offset cannot be proven.
const OFFSET_MIN_S: i64 = 10;

/// Schedules that take less time than this one. The biggest change comes first.
pub(super) fn shorter(steps: &[Step]) -> Vec<Vec<Step>> {
    let mut all = vec![closed_up(steps)];
    let halves: Vec<Step> = steps.iter().map(|step| halved(step).unwrap_or_else(|| step.clone())).collect();
    all.push(halves);
    all.extend((0..steps.len()).filter_map(|index| Some(with(steps, index, halved(&steps[index])?))));
    all.retain(|candidate| candidate != steps);
    all.dedup();
    all
}

/// Moves the first fault to the start, and each other fault directly after the previous one is healed.
fn closed_up(steps: &[Step]) -> Vec<Step> {
    let mut at = Span::default();
    let moved = |step: &Step| {
        let placed = Step { at, ..step.clone() };
        at = Span(at.0 + step.heal_after.unwrap_or_default().0);
        placed
    };
    steps.iter().map(moved).collect()
}

/// The fault with half its duration, in tenths of a second. `None` if that is too short to prove it.
fn halved(step: &Step) -> Option<Step> {
    let least = if step.fault.is_of_links() { CUT_MIN } else { HELD_MIN };
    let held = step.heal_after.filter(|held| held.0 > least)?;
    let tenths = (held.0.as_millis() as u64 / 200) * 100;
    let heal_after = Some(Span(Duration::from_millis(tenths).max(least)));
    Some(Step { heal_after, ..step.clone() })
}

/// Schedules in which one fault does less harm.
pub(super) fn weaker(steps: &[Step]) -> Vec<Vec<Step>> {
    let of = |(index, step): (usize, &Step)| {
        weaker_than(step).into_iter().map(move |weaker| with(steps, index, weaker)).collect::<Vec<_>>()
    };
    steps.iter().enumerate().flat_map(of).collect()
}

fn weaker_than(step: &Step) -> Vec<Step> {
    let kind = match step.fault {
        FaultKind::PowerLoss | FaultKind::FailDisk => Some(FaultKind::Kill),
        FaultKind::Corrupt => Some(FaultKind::Restart),
        FaultKind::Kill => Some(FaultKind::Stop),
        FaultKind::Stop | FaultKind::Restart if step.target == Target::Leader => Some(FaultKind::StepDown),
        FaultKind::Isolate
            if matches!(step.target, Target::Leader | Target::Follower) && !step.disturbs_storage() =>
        {
            Some(FaultKind::CannotSpeak)
        }
        _ => None,
    };
    let target = match (step.fault, &step.target) {
        (FaultKind::StepDown, _) => None,
        _ if step.corrupts_a_snapshot() => None,
        (FaultKind::Isolate, Target::All) => Some(Target::Majority),
        (FaultKind::Isolate, Target::Majority) => Some(Target::Minority),
        (kind, Target::All) if !kind.aims().words.contains(&"majority") => Some(Target::Leader),
        (_, Target::All) => Some(Target::Majority),
        (_, Target::Majority | Target::Minority) => Some(Target::Leader),
        (_, Target::Leader) => Some(Target::Follower),
        _ => None,
    };
    let as_kind = |fault: FaultKind, target: Target| {
        let heal_after = if fault.is_one_shot() { None } else { step.heal_after };
        Step { when: step.when, ..Step::plain(step.at, fault, target, heal_after) }
    };
    let kinds = kind.map(|kind| as_kind(kind, step.target.clone()));
    let targets = target.map(|target| match step.link {
        Some(_) => as_kind(step.fault, target),
        None => Step { target, ..step.clone() },
    });
    let smaller_offset = match step.strain {
        Some(ResourceFault::Clock { by_s }) if by_s.abs() / 2 >= OFFSET_MIN_S => {
            Some(Step { strain: Some(ResourceFault::Clock { by_s: by_s / 2 }), ..step.clone() })
        }
        _ => None,
    };
    kinds.into_iter().chain(targets).chain(smaller_offset).collect()
}

fn with(steps: &[Step], index: usize, step: Step) -> Vec<Step> {
    let mut changed = steps.to_vec();
    changed[index] = step;
    changed
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::RandomFaults;

    fn step(kind: FaultKind, target: Target) -> Step {
        Step::plain(Span::default(), kind, target, Some(Span::from_secs(5)))
    }

    #[test]
    fn a_weaker_fault_has_a_target_that_it_allows() {
        for &kind in RandomFaults::POSSIBLE {
            for &word in kind.aims().words.iter().filter(|word| crate::schema_values::AIMS.contains(word)) {
                for Step { fault, target, .. } in weaker_than(&step(kind, word.into())) {
                    assert!(fault.aims().words.contains(&&*target.to_string()), "{fault}: {target}");
                }
            }
        }
    }

    #[test]
    fn a_power_loss_becomes_a_kill_and_a_clock_keeps_its_direction() {
        assert_eq!(
            weaker_than(&step(FaultKind::PowerLoss, Target::All))[0],
            step(FaultKind::Kill, Target::All)
        );
        let clock = |target, by_s| Step {
            strain: Some(ResourceFault::Clock { by_s }),
            ..step(FaultKind::Clock, target)
        };
        assert_eq!(
            weaker_than(&clock(Target::Leader, -60)),
            [clock(Target::Follower, -60), clock(Target::Leader, -30)]
        );
        assert_eq!(weaker_than(&clock(Target::Follower, 15)), []);
    }
}
