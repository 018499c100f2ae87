//! From the shape of one stretch to its trend: what the load explains, which limit is reached, and when.

use super::from_load::{self, LEASE_BYTES, YoungLeases};
use super::samples::{Samples, Stretch};
use super::shape::{self, Kind, POINTS_MIN, Shape};
use super::words::{DAY_MS, HOUR_MS, rate, span};
use jiff::{SignedDuration, Timestamp};
use vaultquake_model::{Gauge, GaugeLimit, GrowthTrend as Trend, RunInfo};

pub const HORIZON_MS: f64 = 30.0 * DAY_MS;
const DATED_MAX_MS: f64 = 365.0 * DAY_MS;
/// `maxLeaseThreshold` in the server's source.
const LEASE_WARNING: u64 = 256_000;
const FULL: f64 = 0.98;
const MIB: f64 = 1_048_576.0;

/// The shortest stretch that is judged. Go collects garbage at least every two minutes.
pub fn span_min_ms(gauge: Gauge) -> f64 {
    if gauge.is_in_bytes() { 300e3 } else { 120e3 }
}

/// The smallest change that counts at this value.
pub fn material(gauge: Gauge, value: f64) -> f64 {
    let least = match gauge {
        Gauge::Memory => 2.0 * MIB,
        Gauge::Store | Gauge::RaftLog => MIB / 2.0,
        Gauge::Goroutines => 10.0,
        Gauge::OpenFiles => 8.0,
        Gauge::Leases => 20.0,
    };
    let share = if matches!(gauge, Gauge::Goroutines | Gauge::OpenFiles) { 0.01 } else { 0.03 };
    f64::max(least, value * share)
}

/// A smaller change may not move the gauge at all.
fn resolution(gauge: Gauge) -> f64 {
    match gauge {
        Gauge::Memory => MIB / 8.0,
        Gauge::Store | Gauge::RaftLog => MIB / 2.0,
        Gauge::Goroutines | Gauge::OpenFiles | Gauge::Leases => 1.0,
    }
}

pub struct Judged {
    pub trend: Trend,
    pub note: String,
    pub shape: Shape,
    pub limit: GaugeLimit,
    pub reaches_limit_at: Option<Timestamp>,
}

pub struct Judge<'a> {
    pub info: &'a RunInfo,
    pub samples: &'a Samples<'a>,
}

impl Judge<'_> {
    /// `None` if the stretch is too short.
    pub fn judge(&self, stretch: &Stretch) -> Option<Judged> {
        let gauge = stretch.gauge;
        let points = stretch.points();
        if points.len() < POINTS_MIN || stretch.watched_ms() < span_min_ms(gauge) {
            return None;
        }
        let usual = shape::quantile(points.iter().map(|point| point.1), 0.5);
        let mut shape = shape::classify(&points, material(gauge, usual), span_min_ms(gauge));
        shape.slope_max = shape.slope_max.max(resolution(gauge) / (shape.until_ms - shape.from_ms));
        let limit = limit(stretch, &shape);
        let room = (limit.value() as f64 - shape.value).max(0.0);
        let judged = |trend, note, left_ms: Option<f64>| {
            let reaches_limit_at = left_ms.and_then(|left_ms| self.date(shape.until_ms, left_ms));
            Some(Judged { trend, note, shape, limit, reaches_limit_at })
        };
        let limit_words = limit.words(gauge);
        let grows = format!("grows by {}", rate(gauge, shape.slope));
        let left_ms = room / shape.slope;
        let left_min_ms = room / shape.slope_max;

        // What has run into its limit is level too.
        let last = shape::quantile(points[points.len() - 3..].iter().map(|point| point.1), 0.5);
        if gauge == Gauge::OpenFiles && last >= limit.value() as f64 * FULL {
            return judged(Trend::Leak, format!("has reached {limit_words}"), Some(0.0));
        }
        if shape.kind == Kind::Level {
            let hidden = rate(gauge, shape.slope_max);
            if left_min_ms > HORIZON_MS {
                return judged(Trend::Level, format!("no growth above {hidden}"), None);
            }
            let note = format!(
                "growth of up to {hidden} cannot be ruled out, and would reach {limit_words} in {}; a \
                 longer run rules out more",
                span(left_min_ms)
            );
            return judged(Trend::TooShort, note, None);
        }
        if gauge == Gauge::Leases && from_load::may_be_uncounted_logins(self.info, self.samples, &shape) {
            let note = format!(
                "{grows}, which the test's own load can explain; set `prometheus_retention_time` in the \
                 server's `telemetry` stanza, so that its metrics show when the leases expire"
            );
            return judged(Trend::Undecided, note, None);
        }
        let young =
            if gauge == Gauge::Leases { from_load::young_leases(self.samples, &shape) } else { Vec::new() };
        if let Some(longest) = young.last() {
            let ran_ms = shape.until_ms - self.samples.load_from_ms;
            let [surely, maybe] = [0, 1].map(|bound| time_to_fill(&young, bound, ran_ms, room));
            let (trend, left_ms, proviso) = match (surely, maybe) {
                (Some(left_ms), _) if shape.kind == Kind::Steady => {
                    (Trend::Leak, left_ms, "before the leases expire")
                }
                (_, Some(left_ms)) => (Trend::Undecided, left_ms, "unless the leases expire earlier"),
                (_, None) => {
                    let ttl = if longest.ttl_ms[1] > HORIZON_MS {
                        "more than 30 days".to_owned()
                    } else {
                        format!("up to {}", span(longest.ttl_ms[1]))
                    };
                    let note = format!("{grows} until the first leases expire; their TTL is {ttl}");
                    return judged(Trend::FromLoad, note, None);
                }
            };
            let reaches = self.reaches(&limit_words, &shape, left_ms);
            return judged(trend, format!("{grows} and reaches {reaches}, {proviso}"), Some(left_ms));
        }
        if left_min_ms > HORIZON_MS {
            return judged(
                Trend::Slow,
                format!("{grows}, and stays below {limit_words} for 30 days"),
                Some(left_ms),
            );
        }
        let reaches = self.reaches(&limit_words, &shape, left_ms);
        match self.explanation(stretch, &shape) {
            Some(reason) if gauge == Gauge::Store => judged(
                Trend::FromLoad,
                format!("{grows} {reason}; at this rate it reaches {reaches}"),
                Some(left_ms),
            ),
            Some(reason) => judged(Trend::FromLoad, format!("{grows} {reason}"), None),
            None if shape.kind == Kind::Steady
                && left_ms <= HORIZON_MS
                && !from_load::has_ramp(self.info) =>
            {
                judged(Trend::Leak, format!("{grows} and reaches {reaches}"), Some(left_ms))
            }
            None => {
                let note =
                    format!("{grows} at the end; a longer run at a constant load shows whether that ends");
                judged(Trend::Undecided, note, None)
            }
        }
    }

    /// Why the load can cause this growth.
    fn explanation(&self, stretch: &Stretch, shape: &Shape) -> Option<String> {
        let info = self.info;
        let lease_slope = from_load::lease_slope(self.info, self.samples, shape);
        let after_ms = shape.middle_ms - stretch.first().t_ms;
        match stretch.gauge {
            Gauge::Memory => {
                let (cache, full_ms) = from_load::cache(info, after_ms);
                let reason = if lease_slope * LEASE_BYTES > cache {
                    "while the leases grow, which can hide a leak".to_owned()
                } else {
                    format!(
                        "while the load fills the cache, for up to {}, which can hide a leak",
                        span(full_ms)
                    )
                };
                if shape.slope <= cache + lease_slope * LEASE_BYTES { Some(reason) } else { None }
            }
            Gauge::Store if lease_slope > 0.0 || from_load::adds_data(info, after_ms) => {
                Some("because the load adds data".to_owned())
            }
            Gauge::Goroutines | Gauge::OpenFiles
                if shape.slope * (shape.until_ms - shape.from_ms) <= from_load::connections(info) =>
            {
                Some("while faults make the load open connections, which can hide a leak".to_owned())
            }
            Gauge::RaftLog if after_ms < from_load::raft_log_fills_for_ms(info) => {
                Some("until Raft has cut its log".to_owned())
            }
            Gauge::Store if !info.backend_kind().owns_nodes() => {
                Some("and other clients may add data".to_owned())
            }
            _ => None,
        }
    }

    /// `the limit of open files (1,024) after 12 min, on 2026-03-01 at 14:03 UTC`, counted from the last
    /// sample.
    fn reaches(&self, limit: &str, shape: &Shape, left_ms: f64) -> String {
        let format = if left_ms < 72.0 * HOUR_MS { "%Y-%m-%d at %H:%M UTC" } else { "%Y-%m-%d" };
        match self.date(shape.until_ms, left_ms) {
            Some(date) => format!("{limit} in {}, on {}", span(left_ms), date.strftime(format)),
            None => format!("{limit} in more than a year"),
        }
    }

    fn date(&self, t_ms: f64, left_ms: f64) -> Option<Timestamp> {
        let after = SignedDuration::from_secs(((t_ms + left_ms) / 1e3) as i64);
        if (0.0..=DATED_MAX_MS).contains(&left_ms) {
            self.info.started_at.checked_add(after).ok()
        } else {
            None
        }
    }
}

/// The usual limit in the second half of the window.
fn limit(stretch: &Stretch, shape: &Shape) -> GaugeLimit {
    let late = stretch.samples.iter().filter(|sample| sample.t_ms >= shape.middle_ms);
    let mut limits: Vec<GaugeLimit> =
        late.filter_map(|sample| sample.usage.limits.get(&stretch.gauge).copied()).collect();
    limits.sort_by_key(|limit| limit.value());
    match limits.get(limits.len() / 2) {
        Some(limit) => *limit,
        None if stretch.gauge == Gauge::Leases && shape.value < LEASE_WARNING as f64 => {
            GaugeLimit::LeaseWarning(LEASE_WARNING)
        }
        None => GaugeLimit::Tenfold((shape.value * 10.0) as u64),
    }
}

/// When `room` more leases exist, if each class grows until this bound of its TTL. `None` if not within the
/// horizon.
fn time_to_fill(young: &[YoungLeases], bound: usize, ran_ms: f64, mut room: f64) -> Option<f64> {
    let mut now_ms = 0.0;
    for (index, class) in young.iter().enumerate() {
        let slope: f64 = young[index..].iter().map(|class| class.per_ms).sum();
        let until_ms = (class.ttl_ms[bound] - ran_ms).clamp(now_ms, HORIZON_MS);
        if slope * (until_ms - now_ms) >= room {
            return Some(now_ms + room / slope);
        }
        room -= slope * (until_ms - now_ms);
        now_ms = until_ms;
    }
    None
}
