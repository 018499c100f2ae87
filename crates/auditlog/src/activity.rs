//! The time in which a log was in use, so that idle time does not dilute its rates.

use jiff::Timestamp;

const MINUTE_S: i64 = 60;
/// A minute is idle if the typical request came in a minute with this many times as many.
const IDLE_RATIO: u64 = 20;
/// A longer pause is idle time, however often it recurs.
const PAUSE_MAX_S: i64 = 3600;
/// A pause is part of the traffic's rhythm if this many pauses are at least half as long.
const RECURRING_MIN: usize = 3;

/// The part of a log that is not idle.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct ActiveTime {
    pub seconds: u64,
    pub requests: u64,
}

/// The first and the last second of a minute that have a request.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Minute {
    first_s: i64,
    last_s: i64,
    requests: u64,
}

#[derive(Default)]
pub(crate) struct Activity(foldhash::HashMap<i64, Minute>);

impl Activity {
    pub fn add(&mut self, time: Timestamp) {
        let second = time.as_second();
        let new = Minute { first_s: second, last_s: second, requests: 0 };
        let minute = self.0.entry(second.div_euclid(MINUTE_S)).or_insert(new);
        minute.first_s = minute.first_s.min(second);
        minute.last_s = minute.last_s.max(second);
        minute.requests += 1;
    }

    pub fn finish(self) -> ActiveTime {
        let mut minutes: Vec<Minute> = self.0.into_values().collect();
        let typical = typical_requests(&minutes);
        minutes.sort_unstable();
        minutes.retain(|minute| minute.requests * IDLE_RATIO >= typical);
        let mut pauses: Vec<i64> =
            minutes.windows(2).map(|pair| pair[1].first_s - pair[0].last_s - 1).collect();
        pauses.sort_unstable();
        let recurring = pauses.iter().rev().filter(|pause| **pause <= PAUSE_MAX_S).nth(RECURRING_MIN - 1);
        let longest = recurring.map_or(0, |pause| 2 * pause).clamp(MINUTE_S, PAUSE_MAX_S);
        let paused: i64 = pauses.iter().filter(|pause| **pause <= longest).sum();
        let in_use: i64 = minutes.iter().map(|minute| minute.last_s - minute.first_s + 1).sum();
        ActiveTime {
            seconds: (in_use + paused).unsigned_abs(),
            requests: minutes.iter().map(|minute| minute.requests).sum(),
        }
    }
}

/// Half of all requests came in minutes with at least this many.
fn typical_requests(minutes: &[Minute]) -> u64 {
    let mut counts: Vec<u64> = minutes.iter().map(|minute| minute.requests).collect();
    counts.sort_unstable();
    let total = counts.iter().sum::<u64>();
    let mut seen = 0;
    let is_half = |count: &u64| {
        seen += count;
        2 * seen >= total
    };
    counts.into_iter().find(is_half).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    const WEEK_S: i64 = 7 * 86_400;

    fn active(seconds: impl IntoIterator<Item = i64>) -> (u64, u64) {
        let mut activity = Activity::default();
        seconds.into_iter().for_each(|second| activity.add(Timestamp::from_second(second).unwrap()));
        let ActiveTime { seconds, requests } = activity.finish();
        (requests, seconds)
    }

    #[test]
    fn idle_time_is_left_out() {
        assert_eq!(active((0..6).chain([-WEEK_S])), (7, 7));
        assert_eq!(active((0..6).chain([-600])), (7, 7));
        assert_eq!(active((0..600).chain(WEEK_S..WEEK_S + 600)), (1200, 1200));
        let monitoring = (-WEEK_S..0).step_by(600);
        assert_eq!(active((0..3600).chain(monitoring)), (3600, 3600));
        assert_eq!(active([]), (0, 0));
    }

    #[test]
    fn the_pauses_of_slow_or_periodic_clients_count() {
        assert_eq!(active((0..=6000).step_by(600)), (11, 6001));
        assert_eq!(active((0..=1200).step_by(300).flat_map(|second| [second; 100])), (500, 1201));
        assert_eq!(active([0, 50, 100]), (3, 101));
    }
}
