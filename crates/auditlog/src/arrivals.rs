//! When each request came, in bounded memory.

use std::time::Duration;

/// Later requests have no arrival.
pub const ARRIVALS_MAX: usize = 5_000_000;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Arrival {
    /// Counted from the earliest request. It is the time of the entry, which is written with the response.
    pub at: Duration,
    /// An index in `Traffic::requests`; none for a request over the limit.
    pub request: Option<u32>,
}

/// Files come in any order, and those of several nodes overlap.
pub(crate) struct Arrivals {
    limit: usize,
    found: Vec<(i64, Option<u32>)>,
}

impl Arrivals {
    pub fn new(limit: usize) -> Self {
        Self { limit, found: Vec::new() }
    }

    pub fn add(&mut self, time: jiff::Timestamp, request: Option<u32>) {
        self.found.push((time.as_microsecond(), request));
        if self.found.len() == 2 * self.limit {
            self.found.select_nth_unstable(self.limit);
            self.found.truncate(self.limit);
        }
    }

    /// The earliest ones in their order. `new_indices` has the final index of each request.
    pub fn finish(mut self, new_indices: &[u32]) -> Vec<Arrival> {
        self.found.sort_unstable();
        let first_us = self.found.first().map_or(0, |(us, _)| *us);
        let arrival = |(us, request): (i64, Option<u32>)| Arrival {
            at: Duration::from_micros(us.abs_diff(first_us)),
            request: request.map(|index| new_indices[index as usize]),
        };
        self.found.into_iter().take(self.limit).map(arrival).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::entry;
    use serde_json::json;

    #[test]
    fn the_earliest_are_kept_in_whatever_order_they_come() {
        let mut arrivals = Arrivals::new(3);
        for second in [9, 8, 2, 7, 6, 5, 1, 10, 4] {
            arrivals.add(jiff::Timestamp::from_second(second).unwrap(), None);
        }
        assert_eq!(arrivals.finish(&[]).iter().map(|it| it.at.as_secs()).collect::<Vec<_>>(), [0, 1, 3]);
    }

    #[test]
    fn an_arrival_names_its_request_after_they_are_sorted() {
        let line = |(second, path): (u8, &str)| {
            entry(&[("/time", json!(format!("2026-01-02T03:04:0{second}Z"))), ("/request/path", json!(path))])
        };
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, [(5, "rare"), (2, "often"), (7, "often")].map(line).concat()).unwrap();
        let (traffic, arrivals) =
            crate::read_timed(&[file.path().to_owned()], &Default::default(), &mut |_, _| ()).unwrap();
        let pair =
            |it: &Arrival| (it.at.as_secs(), traffic.requests[it.request.unwrap() as usize].path.as_str());
        assert_eq!(arrivals.iter().map(pair).collect::<Vec<_>>(), [(0, "often"), (3, "rare"), (5, "often")]);
    }
}
