//! Chooses the part of a log that a run plays. A log of a day begins at night, so it is the busiest part.

use vaultquake_auditlog::Arrival;
use vaultquake_run::snapshot_copy::Reach;

/// `arrivals` are in their order.
pub fn busiest(arrivals: &[Arrival], reach: Reach) -> &[Arrival] {
    let Some(last) = arrivals.last() else { return arrivals };
    let mut best = 0;
    let mut most = 0;
    let mut end = 0;
    for (start, first) in arrivals.iter().enumerate() {
        if first.at + reach.usual > last.at {
            break;
        }
        end += arrivals[end..].iter().take_while(|arrival| arrival.at < first.at + reach.usual).count();
        if end.saturating_sub(start) > most {
            best = start;
            most = end - start;
        }
    }
    // The last stretch counts too, however long the silence before it was.
    let tail = arrivals.partition_point(|arrival| arrival.at + reach.usual < last.at);
    let from = &arrivals[if arrivals.len() - tail > most + 1 { tail } else { best }..];
    &from[..from.partition_point(|arrival| arrival.at <= from[0].at + reach.longest)]
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    fn played(seconds: &[u64]) -> Vec<u64> {
        let arrival = |second: &u64| Arrival { at: Duration::from_secs(*second), request: None };
        let arrivals: Vec<_> = seconds.iter().map(arrival).collect();
        let reach = Reach { usual: Duration::from_secs(5), longest: Duration::from_secs(10) };
        busiest(&arrivals, reach).iter().map(|arrival| arrival.at.as_secs()).collect()
    }

    #[test]
    fn a_run_plays_from_the_busiest_time_on() {
        assert_eq!(played(&[0, 50, 100, 101, 102, 109, 111, 200]), [100, 101, 102, 109]);
        assert_eq!(played(&[0, 900, 901, 902]), [900, 901, 902]);
        assert_eq!(played(&[0, 1, 2]), [0, 1, 2]);
        assert_eq!((played(&[0]), played(&[])), (vec![0], vec![]));
    }
}
