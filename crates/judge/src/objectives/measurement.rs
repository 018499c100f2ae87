//! A measured metric with its verdict, and the row that combines the metrics of its parts.

use super::verdict_of;
use std::cmp::Ordering;
use vaultquake_model::{Bound, Breakdown, Comparison, Route, Unit, Verdict};

#[derive(Clone, Debug, PartialEq)]
pub struct Measurement {
    /// In the unit of the promise.
    pub measured: Option<f64>,
    pub interval: Option<[f64; 2]>,
    pub samples: u64,
    pub verdict: Verdict,
    pub note: String,
}

impl Measurement {
    /// A metric without a measurement.
    pub fn unknown(reason: impl Into<String>) -> Self {
        Self {
            measured: None,
            interval: None,
            samples: 0,
            verdict: Verdict::Inconclusive,
            note: reason.into(),
        }
    }

    /// A single event whose time is exactly known.
    pub fn exact(bound: &Bound, measured: f64) -> Self {
        let verdict = if bound.holds(measured) { Verdict::Pass } else { Verdict::Fail };
        Self { measured: Some(measured), interval: None, samples: 1, verdict, note: String::new() }
    }

    /// A single event that was seen by polling. It happened at most `resolution` before it was seen.
    pub fn polled(bound: &Bound, measured: f64, resolution: f64) -> Self {
        let interval = [(measured - resolution).max(0.0), measured];
        let verdict = verdict_of(bound, interval);
        let note = match verdict {
            Verdict::Inconclusive => {
                "the difference from the limit is smaller than the resolution of one poll".into()
            }
            _ => String::new(),
        };
        Self { measured: Some(measured), interval: Some(interval), samples: 1, verdict, note }
    }

    /// Keeps the value and makes the verdict inconclusive.
    pub fn doubted(self, reason: String) -> Self {
        Self { verdict: Verdict::Inconclusive, note: reason, ..self }
    }

    /// Adds to the note.
    pub fn noted(mut self, note: &str) -> Self {
        let separator = if self.note.is_empty() { "" } else { "; " };
        self.note += &format!("{separator}{note}");
        self
    }

    pub fn breakdown(&self, part: &str) -> Breakdown {
        let Self { measured, interval, samples, verdict, .. } = self;
        let measured = *measured;
        let interval = *interval;
        Breakdown { part: part.into(), measured, interval, samples: *samples, verdict: *verdict }
    }
}

/// The metric of a row and those of its parts.
pub struct Judged {
    pub figure: Measurement,
    pub breakdown: Vec<Breakdown>,
}

impl From<Measurement> for Judged {
    fn from(figure: Measurement) -> Self {
        Self { figure, breakdown: Vec::new() }
    }
}

impl Judged {
    /// Keeps the values and makes the verdicts inconclusive, also those of the parts.
    pub fn doubted(mut self, reason: String) -> Self {
        self.breakdown.iter_mut().for_each(|part| part.verdict = Verdict::Inconclusive);
        Self { figure: self.figure.doubted(reason), ..self }
    }

    /// The worst part gives the row its value, by verdict and then by value. Unless the row simply passes,
    /// its note names the part.
    pub fn worst(bound: &Bound, parts: Vec<(String, Measurement)>, none: &str) -> Self {
        Self::of_parts(bound, parts, none, false)
    }

    /// The same for the parts of routes. Of several, the worst one is named even if the row passes.
    pub fn worst_route(bound: &Bound, parts: Vec<(String, Measurement)>, none: &str) -> Self {
        let are_several = parts.len() > 1;
        Self::of_parts(bound, parts, none, are_several)
    }

    fn of_parts(bound: &Bound, parts: Vec<(String, Measurement)>, none: &str, always_named: bool) -> Self {
        let breakdown = parts.iter().map(|(name, figure)| figure.breakdown(name)).collect();
        let worse = |a: &Measurement, b: &Measurement| {
            a.verdict.cmp(&b.verdict).then_with(|| match (a.measured, b.measured) {
                (Some(a), Some(b)) => match bound.comparison {
                    Comparison::AtLeast | Comparison::More => b.total_cmp(&a),
                    _ => a.total_cmp(&b),
                },
                (None, Some(_)) => Ordering::Greater,
                (Some(_), None) => Ordering::Less,
                (None, None) => Ordering::Equal,
            })
        };
        let Some((name, mut figure)) = parts.into_iter().max_by(|(_, a), (_, b)| worse(a, b)) else {
            return Measurement::unknown(none).into();
        };
        figure.note = match (figure.note.is_empty(), figure.verdict) {
            (true, Verdict::Pass) if !always_named => String::new(),
            (true, _) => name,
            (false, _) => format!("{name}: {}", figure.note),
        };
        Self { figure, breakdown }
    }
}

/// Converts milliseconds to the unit of a bound. `None` if the bound is no time.
pub fn ms_in(unit: Unit, ms: f64) -> Option<f64> {
    Some(ms / unit.as_ms()?)
}

/// The end of a sentence about loads, if a promise names their route.
pub fn via(route: Option<&Route>) -> String {
    route.map(|route| format!(" via {route}")).unwrap_or_default()
}

pub fn not_a_time(bound: &Bound) -> Judged {
    Measurement::unknown(format!("the promise `{bound}` is not a time, but this objective is")).into()
}

/// Rounded for people, for example `45 s`, `12 min`, `3.4 h` or `5.0 d`.
pub fn human_duration(seconds: f64) -> String {
    match seconds {
        s if s < 120.0 => format!("{s:.0} s"),
        s if s < 7_200.0 => format!("{:.0} min", s / 60.0),
        s if s < 172_800.0 => format!("{:.1} h", s / 3_600.0),
        s => format!("{:.1} d", s / 86_400.0),
    }
}
