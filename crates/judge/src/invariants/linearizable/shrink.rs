//! Finds the smallest part of a history that still cannot be ordered.
//!
//! A step is removed by allowing more, never less. Steps that only observe are dropped. Steps with an effect
//! stay, but may take effect at any time. So the remaining part breaks for the same reason as the whole
//! history.

use super::decide::{Decision, decide_within};
use super::step::{OPEN, Step};

/// The total number of steps to look at. A longer history is not shrunk.
const WORK: usize = 20_000_000;
/// Steps that may take effect at any time make a search long. If it gives up after so few configurations, the
/// part that it examined is kept.
const CONFIGURATIONS: usize = 4_000;

/// The steps that cannot be removed, as places in `steps`, by the time at which they were sent. `None` if it
/// would take too long to find them.
pub fn shrink(steps: &[Step]) -> Option<Vec<usize>> {
    let mut work = 0;
    let mut kept: Vec<usize> = (0..steps.len()).collect();
    kept.sort_by_key(|&i| steps[i].sent_us);
    let mut still_breaks = |kept: &[usize]| {
        let decision = decide_within(&only(steps, kept), CONFIGURATIONS, &mut work);
        if work <= WORK { Some(matches!(decision, Decision::Violation(_))) } else { None }
    };
    // Try to remove large pieces first, then single steps, until none can be removed.
    let mut piece = kept.len().div_ceil(2).max(1);
    loop {
        let before = kept.len();
        let mut from = 0;
        while from < kept.len() {
            let to = (from + piece).min(kept.len());
            let without = [&kept[..from], &kept[to..]].concat();
            if still_breaks(&without)? {
                kept = without;
            } else {
                from = to;
            }
        }
        if piece == 1 && kept.len() == before {
            return Some(kept);
        }
        piece = piece.div_ceil(2);
    }
}

/// The history in which only the `kept` steps must keep their times.
pub(super) fn only(steps: &[Step], kept: &[usize]) -> Vec<Step> {
    let mut is_kept = vec![false; steps.len()];
    kept.iter().for_each(|&i| is_kept[i] = true);
    let relaxed = |(step, kept): (&Step, &bool)| match (kept, step.only_observes()) {
        (true, _) => Some(*step),
        (false, true) => None,
        // An acknowledged step did take effect, at whatever time.
        (false, false) => Some(Step { sent_us: 0, done_us: step.done_us.max(OPEN - 1), ..*step }),
    };
    steps.iter().zip(&is_kept).filter_map(relaxed).collect()
}
