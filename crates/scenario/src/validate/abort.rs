//! Checks `abort_when`, the conditions under which a run stops early.

use crate::error_collector::ErrorCollector;
use crate::raw::RawAbortWhen;
use crate::spanned::Spanned;
use crate::yaml::Text;
use vaultquake_model::{AbortWhen, Bound, Comparison, ErrorLimits, Load, Unit, Workload};

/// Outer `None`: an error was found.
pub(crate) fn outage(
    checker: &mut ErrorCollector,
    raw: Option<&Spanned<RawAbortWhen>>,
    load: Option<&[Load]>,
) -> Option<Option<AbortWhen>> {
    let Some(raw) = raw else { return Some(None) };
    let Some(outage) = &raw.value.outage else {
        if raw.value.read_errors.is_none() && raw.value.write_errors.is_none() {
            checker.error(raw, "`abort_when` has no condition", "add one, such as `outage: 90s`");
        }
        return Some(None);
    };
    if load.is_some_and(|load| !load.iter().any(|line| line.workload.stores_a_version())) {
        let help = "it counts the time without an acknowledged write; add a write load, or remove it";
        checker.error(raw, "`abort_when` needs a write load", help);
    }
    let outage = checker.positive_span(outage, "every run would stop immediately")?;
    Some(Some(AbortWhen { outage }))
}

pub(crate) fn error_limits(
    checker: &mut ErrorCollector,
    raw: &RawAbortWhen,
    load: Option<&[Load]>,
) -> ErrorLimits {
    let mut percent = |text: Option<&Text>, counts: fn(Workload) -> bool| {
        let text = text?;
        let bound = checker.quantity::<Bound>(text)?;
        let is_share = bound.unit == Unit::Percent && (0.0..100.0).contains(&bound.value);
        if !is_share || !matches!(bound.comparison, Comparison::More | Comparison::AtLeast) {
            checker.error(
                text,
                "this is no share of errors that a run can exceed",
                "write for example `\"> 5 %\"`",
            );
        } else if load.is_some_and(|load| !load.iter().any(|line| counts(line.workload))) {
            checker.error(text, "no load sends such requests", "add such a load, or remove this condition");
        }
        Some(bound.value)
    };
    ErrorLimits {
        reads: percent(raw.read_errors.as_ref(), Workload::reads_a_secret),
        writes: percent(raw.write_errors.as_ref(), Workload::stores_a_version),
    }
}
