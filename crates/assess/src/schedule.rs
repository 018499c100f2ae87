//! When the next drill may start, and how long the rest will take.
//!
//! A drill mostly waits for the server's timers, so many fit on a core. Starting servers does take processor time. So drills
//! start one by one, and only while the machine has room.

use std::time::Duration;
use vaultquake_cluster::machine::cpu::{self, MachineCpu};

const DRILLS_PER_CORE: u32 = 6;
/// Three servers, a client and a Prometheus.
const MEMORY_PER_DRILL_MIB: u64 = 900;
const AT_ONCE_MAX: u16 = 32;
/// The judge takes a machine for overloaded from 85 % on.
const BUSY_SHARE_MAX: f64 = 0.65;
/// The time over which the use of the machine is measured, and the least between two starts.
pub const START_EVERY: Duration = Duration::from_millis(1_500);
/// Setup, steady load, recovery and collection of a drill.
pub const AROUND_THE_FAULT: Duration = Duration::from_secs(45);

pub fn at_once_by_default() -> u16 {
    let by_cores = u64::from(vaultquake_cluster::machine::facts().cores * DRILLS_PER_CORE);
    let by_memory =
        vaultquake_cluster::machine::free_memory_mib().map_or(by_cores, |mib| mib / MEMORY_PER_DRILL_MIB);
    by_cores.min(by_memory).clamp(1, AT_ONCE_MAX.into()) as u16
}

/// Tells whether the machine had room since it was last asked.
pub struct Room(Option<MachineCpu>);

impl Room {
    pub fn watch() -> Self {
        Self(cpu::machine().ok())
    }

    pub fn is_free(&mut self) -> bool {
        let now = cpu::machine().ok();
        let Some((before, now)) = std::mem::replace(&mut self.0, now).zip(now) else { return true };
        now.idle_s - before.idle_s >= (1.0 - BUSY_SHARE_MAX) * (now.total_s - before.total_s)
    }
}

/// How long drills of these lengths take, if each starts as soon as one of `at_once` places is free.
pub fn time_for(lengths: impl IntoIterator<Item = Duration>, at_once: u16) -> Duration {
    let mut places = vec![Duration::ZERO; usize::from(at_once.max(1))];
    for (length, earlier) in lengths.into_iter().zip(0..) {
        if let Some(free) = places.iter_mut().min() {
            *free = (*free).max(START_EVERY * earlier) + length;
        }
    }
    places.into_iter().max().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn drills_side_by_side_take_little_longer_than_one() {
        let minutes = [Duration::from_secs(60); 5];
        assert_eq!([1, 3, 5].map(|at_once| time_for(minutes, at_once).as_secs()), [300, 121, 66]);
    }
}
