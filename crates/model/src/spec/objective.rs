//! Objectives: what a document promises, as a number with a comparison and a unit.

use crate::QuantityError;
use crate::quantity::{leading_number, unit_ms};
use serde::{Deserialize, Serialize};
use std::fmt;
use std::str::FromStr;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Comparison {
    Less,
    AtMost,
    AtLeast,
    More,
    Equal,
}

impl Comparison {
    pub fn symbol(self) -> &'static str {
        match self {
            Comparison::Less => "<",
            Comparison::AtMost => "≤",
            Comparison::AtLeast => "≥",
            Comparison::More => ">",
            Comparison::Equal => "=",
        }
    }
}

/// A bound such as `< 5 ms`, `≥ 1000 /s`, `99.99 %` (at least), `0 s` (exactly).
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Bound {
    pub comparison: Comparison,
    /// In `unit`.
    pub value: f64,
    pub unit: Unit,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unit {
    Ms,
    S,
    Minutes,
    Hours,
    Percent,
    PerSecond,
    /// A plain number, such as a count of lost writes.
    Count,
}

impl Unit {
    pub const TIMES: [Unit; 4] = [Unit::Ms, Unit::S, Unit::Minutes, Unit::Hours];

    pub fn name(self) -> &'static str {
        match self {
            Unit::Ms => "ms",
            Unit::S => "s",
            Unit::Minutes => "min",
            Unit::Hours => "h",
            Unit::Percent => "%",
            Unit::PerSecond => "/s",
            Unit::Count => "",
        }
    }

    pub fn from_name(name: &str) -> Option<Self> {
        Self::TIMES
            .into_iter()
            .chain([Unit::Percent, Unit::PerSecond, Unit::Count])
            .find(|unit| unit.name() == name)
    }

    /// Its length in milliseconds, if it is a unit of time.
    pub fn as_ms(self) -> Option<f64> {
        match self {
            Unit::Ms => Some(1.0),
            Unit::S => Some(1e3),
            Unit::Minutes => Some(60e3),
            Unit::Hours => Some(3.6e6),
            Unit::Percent | Unit::PerSecond | Unit::Count => None,
        }
    }
}

impl Bound {
    /// Whether `measured`, in the bound's unit, keeps it.
    pub fn holds(&self, measured: f64) -> bool {
        match self.comparison {
            Comparison::Less => measured < self.value,
            Comparison::AtMost => measured <= self.value,
            Comparison::AtLeast => measured >= self.value,
            Comparison::More => measured > self.value,
            Comparison::Equal => (measured - self.value).abs() < 1e-9,
        }
    }

    /// Its value in milliseconds, if it is a time.
    pub fn as_ms(&self) -> Option<f64> {
        Some(self.value * self.unit.as_ms()?)
    }
}

impl fmt::Display for Bound {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = format!("{} {} {}", self.comparison.symbol(), self.value, self.unit.name());
        f.pad(text.trim_end())
    }
}

impl FromStr for Bound {
    type Err = QuantityError;

    fn from_str(text: &str) -> Result<Self, QuantityError> {
        let wrong = |reason: &str| {
            QuantityError(format!(
                "`{text}` is not a bound: {reason}; write for example `< 5 ms`, `>= 1000 /s` or `>= 99.99 %`"
            ))
        };
        let trimmed = text.trim();
        let (comparison, rest) = [
            ("<=", Comparison::AtMost),
            ("≤", Comparison::AtMost),
            (">=", Comparison::AtLeast),
            ("≥", Comparison::AtLeast),
            ("<", Comparison::Less),
            (">", Comparison::More),
            ("=", Comparison::Equal),
        ]
        .iter()
        .find_map(|(symbol, comparison)| trimmed.strip_prefix(symbol).map(|rest| (*comparison, rest)))
        .ok_or_else(|| wrong("it must begin with one of < <= > >= ="))?;
        let (value, unit) = leading_number(rest.trim()).ok_or_else(|| wrong("a number is expected"))?;
        let of_time = || Unit::TIMES.into_iter().find(|time| time.as_ms() == unit_ms(unit.trim()));
        if let Some(unit) = Unit::from_name(unit.trim()).or_else(of_time) {
            return Ok(Bound { comparison, value, unit });
        }
        // A limit takes every duration, such as `1m30s`.
        let time: crate::Span =
            rest.parse().map_err(|_| wrong("the unit is not one of ms, s, min, h, %, /s"))?;
        Ok(Bound { comparison, value: time.0.as_secs_f64(), unit: Unit::S })
    }
}

impl Serialize for Bound {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Bound {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(serde::de::Error::custom)
    }
}

/// One promise of a blueprint.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Objective {
    /// Which metric: the name of an [`ObjectiveId`](crate::ObjectiveId), or a service level.
    pub id: String,
    pub target: Bound,
    /// The document that promises it.
    pub source: String,
    /// The document's own words, when they say more than the bound.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub words: Option<String>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bounds_are_read_and_written() {
        let bound: Bound = "< 5 ms".parse().unwrap();
        assert!(bound.holds(4.99) && !bound.holds(5.0));
        assert_eq!(bound.to_string(), "< 5 ms");
        assert_eq!(">=1000/s".parse::<Bound>().unwrap().to_string(), "≥ 1000 /s");
        assert!(">= 99.99 %".parse::<Bound>().unwrap().holds(99.995));
        assert!("= 0".parse::<Bound>().unwrap().holds(0.0));
        for text in ["5 ms", "< ms", "< 5 lightyears", ""] {
            assert!(text.parse::<Bound>().is_err(), "{text}");
        }
    }
}
