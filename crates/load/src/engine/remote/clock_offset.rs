//! Translates the times of a remote runner to the clock of the run, as NTP does it: the quickest recent
//! response counts, and is wrong by half of its round trip at most.

use std::collections::VecDeque;

/// Older responses are forgotten, because clocks drift.
const KEPT: usize = 30;

/// The round trip of each response, and the offset that it shows.
#[derive(Default)]
pub struct RemoteClock(VecDeque<(u64, i64)>);

impl RemoteClock {
    pub fn answered(&mut self, asked_us: u64, remote_us: u64, heard_us: u64) {
        let offset_us = asked_us.midpoint(heard_us) as i64 - remote_us as i64;
        self.0.truncate(KEPT - 1);
        self.0.push_front((heard_us.saturating_sub(asked_us), offset_us));
    }

    /// What has to be added to a remote time.
    pub fn offset_us(&self) -> i64 {
        self.0.iter().min().map_or(0, |(_, offset_us)| *offset_us)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_late_answer_does_not_move_the_clock_but_drift_does() {
        let mut clock = RemoteClock::default();
        clock.answered(1_000, 9_100, 1_200);
        clock.answered(2_000, 10_100, 90_000);
        assert_eq!(clock.offset_us(), -8_000);
        (0..KEPT).for_each(|_| clock.answered(3_000, 11_250, 3_400));
        assert_eq!(clock.offset_us(), -8_050);
    }
}
