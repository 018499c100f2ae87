//! Times and durations as servers write them, and arithmetic that cannot overflow.

use jiff::{SignedDuration, Timestamp};
use serde_json::Value;

pub const MINUTE: SignedDuration = SignedDuration::from_mins(1);
pub const HOUR: SignedDuration = SignedDuration::from_hours(1);
pub const DAY: SignedDuration = SignedDuration::from_hours(24);
pub const WEEK: SignedDuration = SignedDuration::from_hours(7 * 24);

pub fn after(time: Timestamp, duration: SignedDuration) -> Timestamp {
    time.saturating_add(duration).unwrap_or(Timestamp::MAX)
}

/// `None` also for Go's zero time, which means never.
pub fn timestamp(value: &Value) -> Option<Timestamp> {
    value.as_str()?.parse().ok().filter(|time| *time > Timestamp::UNIX_EPOCH)
}

pub fn unix_time(second: i64) -> Timestamp {
    Timestamp::from_second(second.max(0)).unwrap_or(Timestamp::MAX)
}

/// A duration of the API. `None` also for 0, which means that it is not set.
pub fn seconds(value: &Value) -> Option<SignedDuration> {
    value.as_i64().filter(|seconds| *seconds > 0).map(SignedDuration::from_secs)
}

/// The same for a duration in the store.
pub fn nanoseconds(value: &Value) -> Option<SignedDuration> {
    value.as_i64().filter(|nanoseconds| *nanoseconds > 0).map(SignedDuration::from_nanos)
}
