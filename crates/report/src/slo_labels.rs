//! Headings and meanings of objectives, also of service levels that people name themselves.

use crate::labels;
use vaultquake_model::{
    CONNECTION_LIMIT_ROW, LevelFigure, Phase, QUOTA_ROW, RoutedObjective, ServiceLevel, Workload,
};

/// The heading for an objective, or the id itself if it is unknown.
pub fn title(id: &str) -> String {
    let known = match id {
        vaultquake_model::TRAFFIC_ROW => "Share of the audit log that was sent",
        vaultquake_model::ERROR_BUDGET_ROW => "Availability of a month",
        QUOTA_ROW => "Requests that a quota refused",
        CONNECTION_LIMIT_ROW => "Requests that got no connection",
        vaultquake_model::OVERLOAD_BY_LOAD_ROW => "Share of the overloaded machine that the load used",
        vaultquake_model::OVERLOAD_BY_OTHERS_ROW => {
            "Share of the overloaded machine that other processes used"
        }
        _ => labels::title(id),
    };
    if let Some(routed) = RoutedObjective::from_id(id) {
        return format!("{known}, via {}", routed.route);
    }
    match ServiceLevel::of(id) {
        Some(level) if known == id => title_of(&level),
        _ => known.to_owned(),
    }
}

/// How the metric is measured. Empty for an unknown id.
pub fn meaning(id: &str) -> &'static str {
    let known = labels::meaning(id);
    if !known.is_empty() {
        return known;
    }
    match ServiceLevel::of(id).map(|level| level.figure) {
        Some(LevelFigure::Percentile(_)) => "percentile of the latency, from the intended start",
        Some(LevelFigure::Errors) => "requests without a correct answer / attempted",
        Some(LevelFigure::Availability) => "requests with a correct answer / attempted",
        None => known,
    }
}

fn title_of(level: &ServiceLevel) -> String {
    let operation = match level.workload {
        Workload::Kv2Read => "Read",
        Workload::Kv2Write => "Write",
        Workload::ApproleLogin => "Login",
        other => other.name(),
    };
    let figure = match level.figure {
        LevelFigure::Percentile(50.0) => "latency, median".to_owned(),
        LevelFigure::Percentile(percent) => format!("latency, {} percentile", ordinal(percent)),
        LevelFigure::Errors => "errors".to_owned(),
        LevelFigure::Availability => "availability".to_owned(),
    };
    let route = level.route.as_ref().map(|route| format!(", via {route}")).unwrap_or_default();
    let phase = match level.phase {
        Some(Phase::Fault) => ", during faults",
        Some(Phase::Recovery) => ", during recovery",
        Some(_) => ", without faults",
        None => "",
    };
    format!("{operation} {figure}{route}{phase}")
}

/// `95th`, `91st`, `99.9th`.
fn ordinal(number: f64) -> String {
    let digits = number.to_string();
    let is_teen = digits.len() == 2 && digits.starts_with('1');
    let ending = match digits.chars().next_back() {
        _ if is_teen || digits.contains('.') => "th",
        Some('1') => "st",
        Some('2') => "nd",
        Some('3') => "rd",
        _ => "th",
    };
    digits + ending
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_objective_has_a_heading_and_a_meaning() {
        for (id, heading) in [
            ("read.p99", "Read latency, 99th percentile"),
            ("read.p95", "Read latency, 95th percentile"),
            ("write.p50", "Write latency, median"),
            ("write.leader.fault.p99.9", "Write latency, 99.9th percentile, via leader, during faults"),
            ("failover.mttr.service:haproxy", "Time until writes work again, via service:haproxy"),
            ("login.errors", "Login errors"),
            ("transit.encrypt.steady.availability", "transit.encrypt availability, without faults"),
        ] {
            assert_eq!(title(id), heading);
            assert!(!meaning(id).is_empty(), "{id}");
        }
        assert_eq!((title("brand.new"), meaning("brand.new")), ("brand.new".to_owned(), ""));
    }

    #[test]
    fn ordinals_end_as_in_english() {
        let ordinals = [1.0, 12.0, 13.0, 22.0, 91.0, 93.0, 95.0, 99.9].map(ordinal);
        assert_eq!(ordinals, ["1st", "12th", "13th", "22nd", "91st", "93rd", "95th", "99.9th"]);
    }
}
