//! The rows that say what overloaded the machine.

use crate::facts::{Facts, OverloadCause};
use crate::objectives::{Measurement, informative_row};
use vaultquake_model::{OVERLOAD_BY_LOAD_ROW, OVERLOAD_BY_OTHERS_ROW, ObjectiveRow, Phase, Unit};

/// One row for each cause of an overload. They do not decide the verdict.
pub(super) fn overload_rows(facts: &Facts) -> Vec<ObjectiveRow> {
    let steady = || facts.phase(Phase::Steady).and_then(|span| facts.overload_in(span.start_ms, span.end_ms));
    let Some(overload) = facts.overload().or_else(steady) else { return Vec::new() };
    let row = |id: &str, cause: Option<OverloadCause>, remedy: &str| {
        let OverloadCause { percent, description } = cause?;
        let figure = Measurement {
            measured: Some(percent),
            samples: overload.seconds.round() as u64,
            ..Measurement::unknown(format!("{description}; {remedy}"))
        };
        Some(informative_row(id, "this machine", Unit::Percent, figure))
    };
    let rows = [
        row(OVERLOAD_BY_OTHERS_ROW, overload.by_others, "run again when nothing else runs"),
        row(OVERLOAD_BY_LOAD_ROW, overload.by_load, "lower the rates, or use a machine with more cores"),
    ];
    rows.into_iter().flatten().collect()
}
