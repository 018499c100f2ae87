//! Latency distributions as HDR histograms with three significant digits. Rows and charts use them, so both
//! show the same value.

use hdrhistogram::Histogram;
use vaultquake_model::LatencySummary;

/// No request takes longer than its deadline. Longer values count as this one.
const HIGHEST_US: u64 = 3_600_000_000;
/// The length from which a list is long, and the number of microseconds below which a value is small.
const COUNTED: usize = 1 << 15;

#[derive(Clone)]
pub struct Latencies {
    histogram: Histogram<u64>,
}

impl Default for Latencies {
    fn default() -> Self {
        // It grows with the values. At its full size it would take longer to clear and search than to fill.
        let histogram = Histogram::new(3).expect("three digits are possible");
        Self { histogram }
    }
}

/// Most values of a long list are small and occur often. Counting them is several times as fast as recording
/// them.
#[derive(Default)]
pub struct Recorder {
    latencies: Latencies,
    /// Empty while the list is short.
    counts: Vec<u32>,
}

impl Recorder {
    #[inline]
    pub fn record(&mut self, value_us: u64) {
        match self.counts.get_mut(value_us as usize) {
            Some(count) => *count += 1,
            None => self.record_directly(value_us),
        }
    }

    fn record_directly(&mut self, value_us: u64) {
        self.latencies.record(value_us);
        if self.latencies.count() == COUNTED as u64 {
            self.counts.resize(COUNTED, 0);
        }
    }

    pub fn finish(mut self) -> Latencies {
        for (value_us, count) in (0..).zip(self.counts).filter(|(_, count)| *count > 0) {
            self.latencies.histogram.record_n(value_us, count.into()).expect("the histogram grows");
        }
        self.latencies
    }
}

impl Latencies {
    pub fn of(values_us: impl IntoIterator<Item = u64>) -> Self {
        let mut recorder = Recorder::default();
        values_us.into_iter().for_each(|value_us| recorder.record(value_us));
        recorder.finish()
    }

    pub fn record(&mut self, value_us: u64) {
        self.histogram.record(value_us.min(HIGHEST_US)).expect("the histogram grows");
    }

    pub fn add(&mut self, other: &Self) {
        self.histogram.add(&other.histogram).expect("the histogram grows");
    }

    pub fn clear(&mut self) {
        self.histogram.reset();
    }

    pub fn count(&self) -> u64 {
        self.histogram.len()
    }

    /// `quantile` is in 0..=1. The result is 0 if nothing was recorded.
    pub fn quantile_us(&self, quantile: f64) -> u64 {
        // The library would search all of its empty buckets.
        if self.histogram.is_empty() {
            return 0;
        }
        self.histogram.value_at_quantile(quantile).min(self.max_us())
    }

    /// The value of the given 1-based rank.
    pub fn at_rank_us(&self, rank: u64) -> u64 {
        // The library rounds up when it turns a quantile into a rank. Half a rank less gives exactly the
        // wanted one.
        self.quantile_us((rank as f64 - 0.5) / self.count().max(1) as f64)
    }

    pub fn max_us(&self) -> u64 {
        self.histogram.max()
    }

    pub fn summary(&self) -> LatencySummary {
        LatencySummary {
            p50: self.quantile_us(0.5),
            p90: self.quantile_us(0.9),
            p99: self.quantile_us(0.99),
            p999: self.quantile_us(0.999),
            max: self.max_us(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quantiles_are_true_to_three_digits() {
        let latencies = Latencies::of(1..=1000);
        assert_eq!(
            latencies.summary(),
            LatencySummary { p50: 500, p90: 900, p99: 990, p999: 999, max: 1000 }
        );
        assert_eq!(latencies.at_rank_us(1), 1);
        assert_eq!(latencies.at_rank_us(984), 984);
        assert_eq!(latencies.at_rank_us(1000), 1000);
        assert_eq!(Latencies::default().summary(), LatencySummary::default());
        let long = Latencies::of([5_000_000]).quantile_us(0.99);
        assert!((4_995_000..=5_005_000).contains(&long), "{long}");
    }

    #[test]
    fn a_long_list_gives_the_same_as_its_single_values() {
        let values = || (0..100_000).map(|n| n * n % 70_001);
        let mut singly = Latencies::default();
        values().for_each(|value| singly.record(value));
        assert!(Latencies::of(values()).histogram == singly.histogram);
    }
}
