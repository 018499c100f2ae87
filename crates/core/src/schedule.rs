//! When the next drill may start, and how long the rest will take.
//!
//! A drill mostly waits for the server's timers, so several fit on a core. But the judge does not trust a run
//! on a full machine. So drills start one by one and only while there is room, and the youngest gives way if
//! the machine stays full.

use std::time::Duration;
use vaultquake_cluster::machine;
use vaultquake_cluster::machine::cpu::{self, MachineCpu};
use vaultquake_cluster::machine::idle_work::IdleWork;

/// A server of a drill takes about a twentieth of a core, and a third of the machine has to stay free.
const SERVERS_PER_CORE: u32 = 13;
const MEMORY_PER_SERVER_MIB: u64 = 200;
const AT_ONCE_MAX: u16 = 32;
/// Shares of the machine's processor time.
const HAS_ROOM_BELOW: f64 = 0.7;
const IS_BUSY_FROM: f64 = 0.45;
const IS_FULL_FROM: f64 = 0.93;
const IS_CALM_BELOW: f64 = 0.55;
/// Starting servers fills the machine for fewer windows than these.
const WINDOWS_IN_A_ROW: u8 = 6;
/// The time over which the use of the machine is measured, and the least between two starts.
pub const WINDOW: Duration = Duration::from_millis(1_500);
/// Setup, steady load, recovery and collection of a drill.
pub const AROUND_THE_FAULT: Duration = Duration::from_secs(45);

/// Measures which share of the machine is busy. Work at idle priority leaves it free.
#[derive(Default)]
pub struct BusyShare {
    before: Option<MachineCpu>,
    idle_work: IdleWork,
}

impl BusyShare {
    pub fn watch() -> Self {
        let mut watching = Self::default();
        watching.take();
        watching
    }

    /// Returns the busy share since the last call, and begins the next window.
    pub fn take(&mut self) -> f64 {
        let now = cpu::machine().ok();
        let before = std::mem::replace(&mut self.before, now);
        let (total_s, idle_s) = match (before, now) {
            (Some(before), Some(now)) => (now.total_s - before.total_s, now.idle_s - before.idle_s),
            _ => (0.0, 0.0),
        };
        let busy_s = total_s - idle_s - self.idle_work.part_of(total_s - idle_s);
        if total_s > 0.0 { busy_s / total_s } else { 0.0 }
    }

    /// The warning to print before the first drill, if other work keeps the machine busy.
    pub fn warning() -> Option<String> {
        let mut watching = Self::watch();
        std::thread::sleep(WINDOW / 3);
        let share = watching.take();
        if share < IS_BUSY_FROM {
            return None;
        }
        Some(format!(
            "warning: other work takes {:.0} % of this machine. Drills that pass give upper bounds, and others \
             may give no result",
            share * 100.0
        ))
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    Start,
    Wait,
    StopYoungest,
}

/// How many drills may run at once.
#[derive(Clone, Copy)]
pub struct Slots {
    pub most: u16,
    pub now: u16,
    full_windows: u8,
    calm_windows: u8,
}

impl Slots {
    pub fn at_most(most: u16) -> Self {
        Self { most, now: most, full_windows: 0, calm_windows: 0 }
    }

    /// For drills that take as much of the machine as this many servers. A calm machine may get twice as
    /// many.
    pub fn of_this_machine(weight: u32) -> Self {
        let by_cores = u64::from(machine::facts().cores * SERVERS_PER_CORE / weight);
        let by_memory = machine::free_memory_mib()
            .map_or(by_cores, |mib| mib / (MEMORY_PER_SERVER_MIB * u64::from(weight)));
        let limited = |drills: u64| drills.min(by_memory).clamp(1, AT_ONCE_MAX.into()) as u16;
        Self { now: limited(by_cores), ..Self::at_most(limited(2 * by_cores)) }
    }

    /// Decides what to do after a window in which this share of the machine was busy.
    pub fn step(&mut self, busy_share: f64, running: u16) -> Step {
        let count = |windows: u8, holds: bool| if holds { windows + 1 } else { 0 };
        self.full_windows = count(self.full_windows, busy_share >= IS_FULL_FROM && running > 1);
        self.calm_windows = count(self.calm_windows, busy_share < IS_CALM_BELOW && running >= self.now);
        if self.full_windows == WINDOWS_IN_A_ROW {
            *self = Self { now: running - 1, ..Self::at_most(self.most) };
            return Step::StopYoungest;
        }
        if self.calm_windows == WINDOWS_IN_A_ROW {
            *self = Self { now: self.most.min(self.now + 1), ..Self::at_most(self.most) };
        }
        if running == 0 || running < self.now && busy_share < HAS_ROOM_BELOW {
            Step::Start
        } else {
            Step::Wait
        }
    }

    /// The judge has found the machine overloaded.
    pub fn give_up_one(&mut self) {
        self.now = (self.now - 1).max(1);
    }
}

/// How long drills of these lengths take, if each starts as soon as one of `at_once` slots is free.
pub fn time_for(lengths: impl IntoIterator<Item = Duration>, at_once: u16) -> Duration {
    let mut slots = vec![Duration::ZERO; usize::from(at_once.max(1))];
    for (length, earlier) in lengths.into_iter().zip(0..) {
        if let Some(free) = slots.iter_mut().min() {
            *free = (*free).max(WINDOW * earlier) + length;
        }
    }
    slots.into_iter().max().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn drills_side_by_side_take_little_longer_than_one() {
        let minutes = [Duration::from_secs(60); 5];
        assert_eq!([1, 3, 5].map(|at_once| time_for(minutes, at_once).as_secs()), [300, 121, 66]);
    }

    #[test]
    fn a_machine_that_stays_full_loses_a_place_until_it_is_calm() {
        let mut slots = Slots::at_most(4);
        let mut after = |windows, busy_share, running| {
            (0..windows).map(|_| slots.step(busy_share, running)).collect::<Vec<_>>().pop().unwrap()
        };
        assert_eq!(
            [after(1, 0.5, 3), after(1, 0.8, 3), after(1, 0.5, 4)],
            [Step::Start, Step::Wait, Step::Wait]
        );
        assert_eq!([after(WINDOWS_IN_A_ROW - 1, 1.0, 4), after(1, 1.0, 4)], [Step::Wait, Step::StopYoungest]);
        assert_eq!([after(20, 0.6, 3), after(WINDOWS_IN_A_ROW, 0.3, 3)], [Step::Wait, Step::Start]);
        assert_eq!([after(20, 1.0, 1), after(1, 1.0, 0)], [Step::Wait, Step::Start], "one always runs");
    }
}
