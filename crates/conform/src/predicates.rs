//! Conditions on a value, for `Response::that`. A value of another type meets none of them.

use serde_json::Value;
use std::ops::RangeBounds;
use std::time::{SystemTime, UNIX_EPOCH};

pub fn number_in(range: impl RangeBounds<f64>) -> impl Fn(&Value) -> bool {
    move |value| value.as_f64().is_some_and(|number| range.contains(&number))
}

pub fn integer_in(range: impl RangeBounds<u64>) -> impl Fn(&Value) -> bool {
    move |value| value.as_u64().is_some_and(|number| range.contains(&number))
}

/// A number that differs by less than `slack`.
pub fn near(expected: f64, slack: f64) -> impl Fn(&Value) -> bool {
    move |value| value.as_f64().is_some_and(|number| (number - expected).abs() < slack)
}

/// Another text of the same length, as the next random id is.
pub fn other_than(first: &str) -> impl Fn(&Value) -> bool {
    move |value| value.as_str().is_some_and(|text| text.len() == first.len() && text != first)
}

pub fn has_items(count: usize) -> impl Fn(&Value) -> bool {
    move |value| value.as_array().is_some_and(|items| items.len() == count)
}

/// Whether this is a time in the server's format.
pub fn is_time(value: &Value) -> bool {
    value.as_str().is_some_and(|text| text.parse::<jiff::Timestamp>().is_ok())
}

/// The current time in seconds since 1970, to compare times with.
pub fn now_s() -> f64 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs_f64()
}
