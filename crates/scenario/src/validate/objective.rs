//! Checks objectives, those of a blueprint and those of a scenario alike: known ids, fitting units, no
//! promise twice.

use crate::error_collector::{ErrorCollector, check_all, optional};
use crate::raw::blueprint::RawObjective;
use crate::spanned::Spanned;
use crate::suggest::list;
use crate::yaml::{Text, shorten};
use vaultquake_model::{
    Bound, Comparison, LevelFigure, Objective, ObjectiveId, RoutedObjective, ServiceLevel, Unit,
};

/// `source` is the source of objectives that name none.
pub(crate) fn check(
    checker: &mut ErrorCollector,
    raw: &Spanned<Vec<RawObjective>>,
    source: &str,
) -> Option<Vec<Objective>> {
    let help = "name at least one promise, such as `- { id: read.p99, target: \"< 5 ms\" }`";
    checker.not_empty(raw, "objectives", help)?;
    let lines = &raw.value;
    let ids: Vec<Text> = lines.iter().map(|objective| normalise_percentile_id(&objective.id)).collect();
    checker.no_duplicates(&ids, "objective");
    check_all(lines, |line| objective(checker, line, source))
}

fn objective(checker: &mut ErrorCollector, raw: &RawObjective, document: &str) -> Option<Objective> {
    let id = normalise_percentile_id(&raw.id);
    let is_known = is_known(checker, &id, "objective", &ObjectiveId::ALL.map(ObjectiveId::name));
    let target = checker.quantity::<Bound>(&raw.target);
    let source =
        raw.source.as_ref().map_or(Some(document.to_string()), |text| checker.not_blank(text, "source"));
    let quotation = optional(&raw.words, |text| checker.not_blank(text, "document's words"));
    if !is_known {
        return None;
    }
    let id = id.value.as_str();
    let target = target?;
    let counts_errors = ServiceLevel::of(id).is_some_and(|level| level.figure == LevelFigure::Errors);
    let is_none = target.comparison == Comparison::Equal && target.value == 0.0;
    if counts_errors && is_none && matches!(target.unit, Unit::Count | Unit::Percent) {
        let target = Bound { unit: Unit::Count, ..target };
        return Some(Objective { id: id.to_string(), target, source: source?, words: quotation? });
    }
    let fitting = fitting_units(id);
    if !fitting.contains(&target.unit) {
        let units: Vec<&str> = fitting.iter().map(|unit| unit.name()).collect();
        let help = match units[..] {
            [""] => "it is a plain number, without a unit".to_string(),
            _ => format!("it is measured in {}", list(units)),
        };
        return checker.reject(&raw.target, format!("`{target}` is not a valid bound for `{id}`"), help);
    }
    if let Some(help) = ServiceLevel::of(id).and_then(|level| undecidable(&level, &target)) {
        return checker.reject(&raw.target, format!("`{target}` is not a valid bound for `{id}`"), help);
    }
    Some(Objective { id: id.to_string(), target, source: source?, words: quotation? })
}

/// Many people write `read.p999` for `read.p99.9`. The id has the point, so that a metric has one name in all
/// reports.
pub(crate) fn normalise_percentile_id(text: &Text) -> Text {
    let level = ServiceLevel::of(&text.value).map(|level| level.to_string());
    let is_same = |level: &String| level.replace('.', "") == text.value.replace('.', "");
    let id = level.filter(is_same).unwrap_or_else(|| text.value.clone());
    Spanned::new(id, text.referenced)
}

/// Whether the text is one of the `known` ids or names a service level. Reports it if it is neither.
pub(crate) fn is_known(checker: &mut ErrorCollector, text: &Text, what: &str, known: &[&str]) -> bool {
    let id = text.value.as_str();
    if known.contains(&id) || RoutedObjective::from_id(id).is_some() {
        return true;
    }
    match ServiceLevel::of(id).map(|level| level.to_string()) {
        Some(level) if level == id => return true,
        // With two names for one metric, reports and comparisons would not find it.
        Some(level) => {
            let message = format!("`{}` has another name here", shorten(id));
            checker.error(text, message, format!("write `{level}`"));
        }
        None if ServiceLevel::operation(id).is_some() => {
            let help = "an operation is followed by a percentile, `errors` or `availability`, as in \
                        `read.p99.9` or `write.errors`; a route and a phase can stand between them, as in \
                        `read.leader.fault.p95`";
            checker.error(text, format!("unknown {what} `{}`", shorten(id)), help);
        }
        None if RoutedObjective::OBJECTIVES.iter().any(|it| id.starts_with(&format!("{}.", it.name()))) => {
            let help = "only a route can follow this objective, as in `failover.mttr.leader` or \
                        `failover.mttr.service:haproxy`";
            checker.error(text, format!("unknown {what} `{}`", shorten(id)), help);
        }
        None => checker.unknown_word(text, what, known),
    }
    false
}

/// Why no run can decide the bound of a share, or why the bound means the opposite.
fn undecidable(level: &ServiceLevel, target: &Bound) -> Option<&'static str> {
    let is_upper = matches!(target.comparison, Comparison::Less | Comparison::AtMost);
    let is_lower = matches!(target.comparison, Comparison::More | Comparison::AtLeast);
    let is_share = target.value > 0.0 && target.value < 100.0;
    match level.figure {
        LevelFigure::Errors if !(is_upper && is_share) => {
            Some("write for example `< 0.1 %`, or `= 0` if no request of this run may fail")
        }
        LevelFigure::Availability if !(is_lower && is_share) => {
            Some("write for example `>= 99.9 %`; no run can show that a request never fails")
        }
        _ => None,
    }
}

/// The units in which an objective can be promised.
fn fitting_units(id: &str) -> &'static [Unit] {
    match ObjectiveId::from_id(id) {
        Some(objective) => objective.criterion().units,
        None if ServiceLevel::of(id).is_some_and(|level| !level.is_latency()) => &[Unit::Percent],
        None => &Unit::TIMES,
    }
}

/// An objective with this id, as an example.
pub(crate) fn example(id: &str) -> String {
    let is_errors = ServiceLevel::of(id).is_some_and(|level| level.figure == LevelFigure::Errors);
    let target = match fitting_units(id) {
        _ if is_errors => "< 0.1 %",
        _ if id == ObjectiveId::ClientStaleness.name() => "< 10 s",
        [Unit::Percent, ..] => ">= 99.9 %",
        [Unit::PerSecond, ..] => ">= 1000 /s",
        [Unit::Count, ..] => "= 0",
        _ => "< 10 ms",
    };
    format!("{{ id: {id}, target: \"{target}\" }}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_example_is_a_valid_bound() {
        for id in ["read.p95", "write.errors", "login.availability", "auth.success", "failover.rpo"] {
            let example = example(id);
            let target: Bound = example.split('"').nth(1).unwrap().parse().unwrap();
            assert!(fitting_units(id).contains(&target.unit), "{example}");
            let level = ServiceLevel::of(id);
            assert_eq!(level.and_then(|level| undecidable(&level, &target)), None, "{example}");
        }
    }
}
