//! How long the servers waited for a core. That is all which a busy machine can explain.
//!
//! A run records the kernel's count of that time in each busy second. It counts every thread, so it is cut to
//! the share of the machine that went to anything but one server. Where the count is missing, that share is
//! the estimate.

use super::Facts;
use super::overload::{DOMINANT_SHARE, FULL_SHARE};
use vaultquake_model::Event;

/// An estimate leaves a server a quarter of its speed, as if it shared each core with three busy threads.
const ESTIMATED_SHARE_MAX: f64 = 0.75;

struct Window {
    start_ms: f64,
    end_ms: f64,
    /// The part of its length for which the servers waited.
    share: f64,
    /// The waiting in all earlier windows.
    earlier_ms: f64,
}

impl Window {
    fn waited_ms(&self) -> f64 {
        self.share * (self.end_ms - self.start_ms)
    }
}

/// Empty for an attached cluster, whose CPU time is not known.
#[derive(Default)]
pub(crate) struct Waiting {
    /// Sorted by time.
    windows: Vec<Window>,
}

impl Waiting {
    pub fn of(facts: &Facts) -> Self {
        let Some(cores) = facts.shared_cores() else { return Self::default() };
        // The nodes and the load compete with each other too.
        let own_competitors = facts.nodes() as f64 / (facts.nodes() + 1) as f64;
        let mut windows = Vec::new();
        let mut idle_s = 0.0;
        let mut recorded_s = None;
        for (t_ms, event) in facts.events() {
            match *event {
                Event::IdleCpu { seconds } => idle_s = seconds,
                Event::CpuWait { seconds } => recorded_s = Some(seconds),
                Event::Cpu { window_ms, servers, harness, siblings, other, steal } if window_ms > 0.0 => {
                    let capacity_s = f64::from(cores) * window_ms / 1e3;
                    let others_s = other - std::mem::take(&mut idle_s) + steal;
                    let taken_s = if servers + harness + siblings + others_s >= FULL_SHARE * capacity_s {
                        others_s + siblings + (servers + harness) * own_competitors
                    } else if others_s > DOMINANT_SHARE * capacity_s {
                        others_s
                    } else {
                        0.0
                    };
                    let share_max = match recorded_s.take() {
                        // A guest's kernel does not see that its own cores wait.
                        Some(waited_s) => ((waited_s + steal) * 1e3 / window_ms).min(1.0),
                        None => ESTIMATED_SHARE_MAX,
                    };
                    let share = (taken_s / capacity_s).min(share_max);
                    windows.push(Window { start_ms: t_ms - window_ms, end_ms: t_ms, share, earlier_ms: 0.0 });
                }
                _ => {}
            }
        }
        windows.sort_by(|a, b| a.start_ms.total_cmp(&b.start_ms));
        let mut total_ms = 0.0;
        for window in &mut windows {
            window.earlier_ms = total_ms;
            total_ms += window.waited_ms();
        }
        Self { windows }
    }

    /// The waiting from the start of the run until this moment.
    fn until_ms(&self, t_ms: f64) -> f64 {
        let begun = self.windows.partition_point(|window| window.start_ms < t_ms);
        let Some(last) = self.windows[..begun].last() else { return 0.0 };
        last.earlier_ms + last.share * (t_ms.min(last.end_ms) - last.start_ms)
    }

    pub fn between_ms(&self, from_ms: f64, until_ms: f64) -> f64 {
        self.until_ms(until_ms) - self.until_ms(from_ms)
    }

    /// The part of this time for which the servers waited.
    pub fn share_between(&self, from_ms: f64, until_ms: f64) -> f64 {
        self.between_ms(from_ms, until_ms) / (until_ms - from_ms).max(1.0)
    }

    /// The most waiting in any time of this length that begins after `from_ms`. It is not known when within
    /// its window a server waited, so the first window counts whole.
    pub fn most_within_ms(&self, length_ms: f64, from_ms: f64) -> f64 {
        let later = self.windows.iter().filter(|window| window.end_ms > from_ms);
        let waited = later.map(|window| self.between_ms(window.start_ms, window.end_ms + length_ms));
        waited.fold(0.0, f64::max).min(length_ms)
    }
}
