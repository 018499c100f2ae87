//! Times and rates in the sentences about growth.

use vaultquake_model::Gauge;

pub const HOUR_MS: f64 = 3_600e3;
pub const DAY_MS: f64 = 24.0 * HOUR_MS;

/// `40 s`, `12 min`, `5 h` or `17 days`. An extrapolation is no more exact than that.
pub fn span(ms: f64) -> String {
    let (unit_ms, unit) = match ms {
        ..120e3 => (1e3, "s"),
        ms if ms < 2.0 * HOUR_MS => (60e3, "min"),
        ms if ms < 2.0 * DAY_MS => (HOUR_MS, "h"),
        _ => (DAY_MS, "days"),
    };
    format!("{:.0} {unit}", ms / unit_ms)
}

/// `3,600 an hour`, or `2.4 MiB a day` for what is slow.
pub fn rate(gauge: Gauge, per_ms: f64) -> String {
    let readable = if gauge.is_in_bytes() { 1_048_576.0 } else { 10.0 };
    if per_ms * HOUR_MS < readable {
        format!("{} a day", gauge.amount(per_ms * DAY_MS))
    } else {
        format!("{} an hour", gauge.amount(per_ms * HOUR_MS))
    }
}
