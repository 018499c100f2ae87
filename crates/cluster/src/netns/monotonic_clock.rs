//! A clock that all processes of one machine share, in nanoseconds.

use rustix::time::{ClockId, clock_gettime};
use std::time::{Duration, Instant};

/// The monotonic clock in nanoseconds. It is the same in every namespace of this machine.
pub fn now_ns() -> u64 {
    let now = clock_gettime(ClockId::Monotonic);
    u64::try_from(now.tv_sec).unwrap_or(0) * 1_000_000_000 + u64::try_from(now.tv_nsec).unwrap_or(0)
}

/// Converts a time of the shared clock to an `Instant` of this process. A time in the future becomes the
/// present.
pub fn instant_of(moment_ns: u64) -> Instant {
    let ago = Duration::from_nanos(now_ns().saturating_sub(moment_ns));
    let now = Instant::now();
    now.checked_sub(ago).unwrap_or(now)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_clocks_tell_the_same() {
        let before = Instant::now();
        let moment_ns = now_ns();
        let after = Instant::now();
        let converted = instant_of(moment_ns);
        let slack = Duration::from_millis(1);
        assert!(converted + slack >= before && converted <= after + slack);
    }
}
