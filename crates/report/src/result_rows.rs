//! The rows that all reports show: objectives and invariants, in words. Rows that decide the verdict come
//! first. No escaping and no markup here.

use crate::{number_format, slo_labels, violations};
use vaultquake_model::{Breakdown, InvariantRow, ObjectiveId, ObjectiveRow, RunResult, Unit, Verdict};

/// A promise with the measured value.
pub struct Row {
    pub id: String,
    pub title: String,
    pub meaning: &'static str,
    pub gating: bool,
    pub promised: String,
    pub source: String,
    /// For example `11.31 s`, or `no data`.
    pub measured: String,
    /// For example `4.1 to 4.6 ms` for many samples, `resolution 20 ms` for one event, or empty.
    pub interval: String,
    /// For example `12,000 samples`.
    pub samples: String,
    /// The same without the noun.
    pub sample_count: String,
    pub verdict: Verdict,
    pub has_limit: bool,
    /// The name of the verdict, unless there is no limit.
    pub verdict_word: &'static str,
    pub note: String,
    pub parts: Vec<Part>,
}

/// The same metric for one part of the run.
pub struct Part {
    pub name: String,
    pub measured: String,
    pub interval: String,
    pub samples: String,
    pub verdict: Verdict,
}

/// All objectives. Those that decide the verdict come first, otherwise the order is that of the result.
pub fn all_objectives(result: &RunResult) -> Vec<&ObjectiveRow> {
    let mut rows: Vec<&ObjectiveRow> = result.objectives.iter().collect();
    rows.sort_by_key(|row| !row.gating);
    rows
}

/// The objectives that decide the verdict or that the scenario exercises, in the same order.
pub fn objectives(result: &RunResult) -> Vec<Row> {
    all_objectives(result).into_iter().filter(|row| !is_unexercised(row)).map(objective).collect()
}

/// The objectives that the scenario does not exercise: the id, and why there is no data.
pub fn unexercised(result: &RunResult) -> Vec<(String, String)> {
    let rows = result.objectives.iter().filter(|row| is_unexercised(row) && row.has_limit());
    rows.map(|row| (row.id.clone(), row.note.clone())).collect()
}

/// Explains the rows without a limit, if there are any.
pub fn without_limits(result: &RunResult) -> Option<&'static str> {
    let reason = "This run used your files, so the limits of the built-in blueprint do not apply. To set your \
               own, add `objectives` to a copy of the scenario.";
    if result.objectives.iter().any(|row| !row.has_limit()) { Some(reason) } else { None }
}

fn is_unexercised(row: &ObjectiveRow) -> bool {
    !row.exercised && !row.gating && row.measured.is_none()
}

/// All invariants. Those that decide the verdict come first, otherwise the order is that of the result.
pub fn invariants(result: &RunResult) -> Vec<&InvariantRow> {
    let mut rows: Vec<&InvariantRow> = result.invariants.iter().collect();
    rows.sort_by_key(|row| !row.gating);
    rows
}

pub fn objective(row: &ObjectiveRow) -> Row {
    let precision: Precision = if is_time_of_one_event(row) { resolution } else { interval };
    Row {
        id: row.id.clone(),
        title: slo_labels::title(&row.id),
        meaning: slo_labels::meaning(&row.id),
        gating: row.gating,
        promised: row.target.clone(),
        source: row.source.clone(),
        measured: measured(row.measured, &row.unit, row.interval),
        interval: precision(row.measured, row.interval, &row.unit),
        samples: samples(row.samples),
        sample_count: number_format::count(row.samples),
        verdict: row.verdict,
        has_limit: row.has_limit(),
        verdict_word: if row.has_limit() { row.verdict.name() } else { "not judged" },
        note: row.note.clone(),
        parts: match &row.breakdown[..] {
            [only] if only.measured == row.measured && only.samples == row.samples => vec![],
            parts => parts.iter().map(|part| breakdown(part, &row.unit, precision)).collect(),
        },
    }
}

/// Words for how exact a value is, from the value, its two ends and its unit.
type Precision = fn(Option<f64>, Option<[f64; 2]>, &str) -> String;

/// The two ends of such a time say how exactly it was read, and nothing about the next run.
fn is_time_of_one_event(row: &ObjectiveRow) -> bool {
    use ObjectiveId::{FailoverMttr, FailoverRto, FailoverTakeover, UpgradeRolling};
    let is_worst_event = matches!(
        ObjectiveId::from_id(&row.id),
        Some(FailoverMttr | FailoverRto | FailoverTakeover | UpgradeRolling)
    );
    is_worst_event || row.samples == 1
}

fn resolution(value: Option<f64>, bounds: Option<[f64; 2]>, unit: &str) -> String {
    let unit_ms = Unit::from_name(unit).and_then(Unit::as_ms);
    match (value, bounds, unit_ms) {
        (Some(value), Some([low, high]), Some(unit_ms)) if low < high && high.is_finite() => {
            let ms = (high - value).max(value - low) * unit_ms;
            format!("resolution {}", number_format::duration(ms.round().max(1.0)))
        }
        _ => interval(value, bounds, unit),
    }
}

fn breakdown(part: &Breakdown, unit: &str, precision: Precision) -> Part {
    Part {
        name: part.part.clone(),
        measured: measured(part.measured, unit, part.interval),
        interval: precision(part.measured, part.interval, unit),
        samples: samples(part.samples),
        verdict: part.verdict,
    }
}

pub fn measured(value: Option<f64>, unit: &str, bounds: Option<[f64; 2]>) -> String {
    let Some(value) = value else { return "no data".to_owned() };
    let (factor, unit) = number_format::readable(value, bounds, unit);
    number_format::measured(value * factor, unit, bounds.map(|ends| ends.map(|end| end * factor)))
}

fn interval(value: Option<f64>, bounds: Option<[f64; 2]>, unit: &str) -> String {
    let (factor, unit) = number_format::readable(value.unwrap_or(0.0), bounds, unit);
    bounds.and_then(|ends| number_format::interval(ends.map(|end| end * factor), unit)).unwrap_or_default()
}

fn samples(count: u64) -> String {
    number_format::counted(count, "sample")
}

/// The value of an objective in one line: `promised < 60 s, measured 11.31 s (resolution 20 ms, 1 sample)`.
pub fn objective_line(row: &Row) -> String {
    let around = if row.interval.is_empty() {
        row.samples.clone()
    } else {
        format!("{}, {}", row.interval, row.samples)
    };
    let limit = if row.has_limit { format!("promised {}", row.promised) } else { "no limit".to_owned() };
    format!("{limit}, measured {} ({around})", row.measured)
}

/// What an invariant found in one line: `1,234 checked, 2 violations, 1 known finding`.
pub fn counts_line(row: &InvariantRow) -> String {
    let checked = format!("{} checked", number_format::count(row.checked));
    if row.checked == 0 && row.violations.is_empty() {
        return checked;
    }
    format!("{checked}, {}", violations::counted(row))
}

/// The same line. In a row that fails, the worst violation comes before it.
pub fn invariant_line(row: &InvariantRow) -> String {
    let counts = counts_line(row);
    match violations::headline(row) {
        Some(worst) => format!("{worst}. {counts}"),
        None => counts,
    }
}

/// Whether there is any row.
pub fn nothing_was_judged(result: &RunResult) -> bool {
    result.objectives.is_empty() && result.invariants.is_empty()
}

/// The reasons from the result. If there are none although the run did not pass, a sentence that says so.
pub fn reasons(result: &RunResult) -> Vec<String> {
    if result.reasons.is_empty() && result.verdict != Verdict::Pass {
        let reason = if nothing_was_judged(result) {
            "There is no data for any objective or invariant."
        } else {
            "The result names no reason."
        };
        return vec![reason.to_owned()];
    }
    result.reasons.iter().map(|reason| with_all_violations(result, reason)).collect()
}

/// The result gives one violation as the reason. Reports also say how many there were.
fn with_all_violations(result: &RunResult, reason: &str) -> String {
    let headline = result.invariants.iter().find_map(|row| {
        let name = format!("{} {}: ", row.id, row.verdict);
        reason.starts_with(&name).then(|| violations::headline(row))?.map(|worst| name + &worst)
    });
    headline.unwrap_or_else(|| reason.to_owned())
}

/// The items by their key, in the order in which the keys first occur.
pub fn grouped<'a, T>(
    items: impl IntoIterator<Item = &'a T>,
    key: fn(&T) -> &str,
) -> Vec<(&'a str, Vec<&'a T>)> {
    let mut groups: Vec<(&str, Vec<&T>)> = Vec::new();
    for item in items {
        match groups.iter_mut().find(|(known, _)| *known == key(item)) {
            Some((_, group)) => group.push(item),
            None => groups.push((key(item), vec![item])),
        }
    }
    groups
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::Violation;

    fn row(verdict: Verdict, known: Option<&str>) -> InvariantRow {
        let summary = "n1 was deposed and went on".to_owned();
        let violation = Violation { summary, known: known.map(str::to_owned), ..Violation::default() };
        InvariantRow {
            id: "single-leader".into(),
            gating: true,
            verdict,
            checked: 1_234,
            note: String::new(),
            violations: vec![violation; 4],
            metrics: None,
        }
    }

    #[test]
    fn a_row_that_fails_begins_with_its_worst_violation() {
        let expected = "n1 was deposed and went on, 4 times. 1,234 checked, 4 violations";
        assert_eq!(invariant_line(&row(Verdict::Fail, None)), expected);
    }

    #[test]
    fn a_row_with_only_known_differences_has_no_violations() {
        let passed = row(Verdict::Pass, Some("K1"));
        assert_eq!(invariant_line(&passed), "1,234 checked, 4 known findings");
        let nothing = InvariantRow { violations: vec![], ..passed };
        assert_eq!(invariant_line(&nothing), "1,234 checked, no violation");
        let doubted = InvariantRow { verdict: Verdict::Inconclusive, ..nothing.clone() };
        assert_eq!(invariant_line(&doubted), "1,234 checked, undecided");
        assert_eq!(invariant_line(&InvariantRow { checked: 0, ..nothing }), "0 checked");
    }
}
