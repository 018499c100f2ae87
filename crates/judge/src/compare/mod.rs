//! Compares runs: whether a change shows in their metrics, and whether the last run is in line with the
//! earlier ones. Pure: the same results give the same words.
//!
//! * **`compare` ranks the values.** Failover times are not normally distributed, and there are only a few
//!   runs. So it uses the Mann-Whitney test, with Holm's correction for the number of metrics. Below four
//!   runs on each side it reports "too few": no order of so few values would be unlikely enough.
//! * **`trend` draws its band from the median deviation**, which a single outlier does not widen.
//! * **Different machines, backends and scenarios are never mixed.** `compare` refuses them, and `trend`
//!   keeps them apart. A changed configuration is no such difference: `compare` takes it as the experiment.
//! * **Inconclusive metrics.** A metric counts when it is inconclusive only because its target lies within
//!   its interval. A metric from a disturbed machine is shown and does not count.

mod comparable_runs;
pub(crate) mod experiment;
mod metric_ranges;
pub(crate) mod metrics;
mod trends;
pub(crate) mod two_sample;

pub use metric_ranges::spreads;
pub use trends::trends;
pub use two_sample::{CHANCE_MAX, chance, compare, obstacles, runs_needed};
