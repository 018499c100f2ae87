//! The fewest times of the clock that lie within the day before and the day after each date.

use crate::calendar::time::{DAY, after};
use jiff::{SignedDuration, Timestamp};

/// The clock runs on while the node is unsealed and the requests are sent.
const MARGIN: SignedDuration = SignedDuration::from_mins(10);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Side {
    Before,
    After,
}

pub struct Stop {
    pub time: Timestamp,
    /// Each with the index of its date.
    pub visits: Vec<(usize, Side)>,
}

pub fn has_day_before(date: Timestamp, snapshot: Timestamp) -> bool {
    date.duration_since(snapshot) >= MARGIN
}

/// In the order of time, and none before the snapshot.
pub fn stops(dates: impl Iterator<Item = (usize, Timestamp)>, snapshot: Timestamp) -> Vec<Stop> {
    let mut windows = Vec::new();
    for (index, date) in dates {
        windows.push((after(date, MARGIN - DAY).max(snapshot), after(date, -MARGIN), (index, Side::Before)));
        windows.push((after(date, MARGIN), after(date, DAY - MARGIN), (index, Side::After)));
    }
    windows.sort_unstable();
    let mut stops = Vec::<Stop>::new();
    let mut latest = Timestamp::MIN;
    for (from, to, visit) in windows {
        match stops.last_mut() {
            Some(stop) if from <= latest => {
                stop.time = from;
                latest = latest.min(to);
                stop.visits.push(visit);
            }
            _ => {
                latest = to;
                stops.push(Stop { time: from, visits: vec![visit] });
            }
        }
    }
    stops
}

#[cfg(test)]
mod tests {
    use super::*;
    use rand::{RngExt, SeedableRng};

    #[test]
    fn many_dates_need_about_one_stop_a_day() {
        let mut random = rand::rngs::ChaCha12Rng::seed_from_u64(1);
        let snapshot = Timestamp::UNIX_EPOCH;
        for count in [1, 5, 50, 5_000] {
            let dates: Vec<_> =
                (0..count).map(|_| snapshot + MARGIN * random.random_range(1..30 * 144)).collect();
            let stops = stops(dates.iter().copied().enumerate(), snapshot);
            assert!(
                stops.len() <= 34 && stops.is_sorted_by_key(|stop| stop.time) && stops[0].time >= snapshot
            );
            assert_eq!(stops.iter().map(|stop| stop.visits.len()).sum::<usize>(), 2 * count);
            for Stop { time, visits } in stops {
                for (index, side) in visits {
                    let distance = time.duration_since(dates[index]);
                    assert!((MARGIN..DAY).contains(&if side == Side::After { distance } else { -distance }));
                }
            }
        }
    }
}
