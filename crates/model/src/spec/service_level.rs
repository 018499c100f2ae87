//! Service levels: objectives whose id names an operation and a metric, such as `read.p95`,
//! `write.leader.p99.9` or `login.fault.errors`.

use crate::{Phase, Route, Workload};
use std::fmt;

/// Workloads with a short name. All others have the name that they have in `load`. The names of KV version 2
/// include version 1, because a run has only one of them.
const SHORT_NAMES: [(&str, Workload); 3] =
    [("read", Workload::Kv2Read), ("write", Workload::Kv2Write), ("login", Workload::ApproleLogin)];

/// What is promised for one kind of request.
#[derive(Clone, Debug, PartialEq)]
pub struct ServiceLevel {
    pub workload: Workload,
    /// `None` for every route. The worst one counts.
    pub route: Option<Route>,
    /// `None` for the usual time: the steady phase for a latency, everything after the warm-up for a share.
    pub phase: Option<Phase>,
    pub figure: LevelFigure,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum LevelFigure {
    /// A percentile of the latency, above 0 and below 100.
    Percentile(f64),
    /// The share of requests without a correct response.
    Errors,
    /// The share of requests with a correct response.
    Availability,
}

impl ServiceLevel {
    /// The phases that an id can name.
    pub const PHASES: [Phase; 3] = [Phase::Steady, Phase::Fault, Phase::Recovery];

    /// `None` if the id names no service level. Other spellings are read too: `kv2.read.p99` is `read.p99`.
    /// Only the spelling that `Display` gives is an id.
    pub fn of(id: &str) -> Option<Self> {
        let (workload, rest) = Self::operation(id)?;
        // The id of a service may contain points.
        let routed = rest.match_indices('.').find_map(|(end, _)| {
            Some((Some(Route::named(&rest[..end])?), phase_and_figure(&rest[end + 1..])?))
        });
        let (route, (phase, figure)) = routed.or_else(|| Some((None, phase_and_figure(rest)?)))?;
        let level = Self { workload, route, phase, figure };
        let says_the_usual = level.is_latency() && phase == Some(Phase::Steady);
        Some(if says_the_usual { Self { phase: None, ..level } } else { level })
    }

    /// The operation with which an id begins, and what follows it.
    pub fn operation(id: &str) -> Option<(Workload, &str)> {
        let full_names = Workload::CATALOGUE.iter().map(|&workload| (workload.name(), workload));
        let mut names = SHORT_NAMES.into_iter().chain(full_names);
        names.find_map(|(name, workload)| {
            let rest = id.strip_prefix(name)?.strip_prefix('.')?;
            Some((workload.in_kv_version(2).unwrap_or(workload), rest))
        })
    }

    /// The name of an operation in ids.
    pub fn name_of(workload: Workload) -> &'static str {
        let short = SHORT_NAMES.into_iter().find(|(_, named)| *named == workload);
        short.map_or(workload.name(), |(name, _)| name)
    }

    /// Whether it is a time. Otherwise it is a share of requests.
    pub fn is_latency(&self) -> bool {
        matches!(self.figure, LevelFigure::Percentile(_))
    }

    /// Whether it includes the requests of a load.
    pub fn includes(&self, workload: Workload, route: &Route) -> bool {
        let is_named = match self.workload {
            Workload::Request => workload.is_user_defined(),
            named => named == workload || named == workload.counts_as(),
        };
        is_named && self.route.as_ref().is_none_or(|only| only == route)
    }

    /// The requests, as reports name a load: `kv2.read via leader`.
    pub fn requests(&self) -> String {
        match &self.route {
            Some(route) => format!("{} via {route}", self.workload),
            None => self.workload.to_string(),
        }
    }
}

/// The first word of an id, if `known` accepts it, and what follows it.
fn first_word<T>(text: &str, known: fn(&str) -> Option<T>) -> (Option<T>, &str) {
    match text.split_once('.').and_then(|(word, rest)| Some((known(word)?, rest))) {
        Some((word, rest)) => (Some(word), rest),
        None => (None, text),
    }
}

/// What follows the route: perhaps a phase, and the figure.
fn phase_and_figure(text: &str) -> Option<(Option<Phase>, LevelFigure)> {
    let (phase, rest) = first_word(text, phase);
    let figure = match rest {
        "errors" => LevelFigure::Errors,
        "availability" => LevelFigure::Availability,
        _ => LevelFigure::Percentile(percentile(rest.strip_prefix('p')?)?),
    };
    Some((phase, figure))
}

fn phase(word: &str) -> Option<Phase> {
    ServiceLevel::PHASES.into_iter().find(|phase| phase.name() == word)
}

/// At most three decimals: no run has enough requests for more. Many people write `p999` for `p99.9`.
fn percentile(text: &str) -> Option<f64> {
    const CHARS_MAX: usize = "99.999".len();
    let with_point = text.strip_prefix("99").filter(|rest| rest.starts_with(|c: char| c.is_ascii_digit()));
    let with_point = with_point.map(|rest| format!("99.{rest}"));
    let text = with_point.as_deref().unwrap_or(text);
    let number: f64 = text.parse().ok()?;
    let is_plain = text.len() <= CHARS_MAX && number.to_string() == text;
    if is_plain && number > 0.0 && number < 100.0 { Some(number) } else { None }
}

impl fmt::Display for ServiceLevel {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut id = Self::name_of(self.workload).to_owned();
        if let Some(route) = &self.route {
            id += &format!(".{route}");
        }
        if let Some(phase) = self.phase {
            id += &format!(".{}", phase.name());
        }
        id += &match self.figure {
            LevelFigure::Percentile(percent) => format!(".p{percent}"),
            LevelFigure::Errors => ".errors".to_owned(),
            LevelFigure::Availability => ".availability".to_owned(),
        };
        f.pad(&id)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{ObjectiveId, needs_the_whole_machine};

    #[test]
    fn an_id_names_an_operation_a_route_a_phase_and_a_figure() {
        let level = |workload, route: Option<&str>, phase, figure| ServiceLevel {
            workload,
            route: route.map(Route::from),
            phase,
            figure,
        };
        for (id, expected) in [
            ("read.p95", level(Workload::Kv2Read, None, None, LevelFigure::Percentile(95.0))),
            ("write.p99.9", level(Workload::Kv2Write, None, None, LevelFigure::Percentile(99.9))),
            (
                "read.standby.fault.p50",
                level(Workload::Kv2Read, Some("standby"), Some(Phase::Fault), LevelFigure::Percentile(50.0)),
            ),
            (
                "write.service:lb.example.fault.p99.9",
                level(
                    Workload::Kv2Write,
                    Some("service:lb.example"),
                    Some(Phase::Fault),
                    LevelFigure::Percentile(99.9),
                ),
            ),
            ("login.n2.errors", level(Workload::ApproleLogin, Some("n2"), None, LevelFigure::Errors)),
            (
                "read.steady.availability",
                level(Workload::Kv2Read, None, Some(Phase::Steady), LevelFigure::Availability),
            ),
            (
                "database.revoke-prefix.errors",
                level(Workload::DatabaseRevokePrefix, None, None, LevelFigure::Errors),
            ),
        ] {
            assert_eq!(ServiceLevel::of(id), Some(expected), "{id}");
            assert_eq!(ServiceLevel::of(id).unwrap().to_string(), id);
        }
    }

    #[test]
    fn every_level_has_one_id() {
        for (other, id) in [
            ("kv2.read.p99", "read.p99"),
            ("approle.login.errors", "login.errors"),
            ("read.steady.p99", "read.p99"),
            ("read.p999", "read.p99.9"),
            ("kv1.read.p95", "read.p95"),
        ] {
            assert_eq!(ServiceLevel::of(other).unwrap().to_string(), id);
        }
    }

    #[test]
    fn other_words_are_no_service_levels() {
        for id in [
            "read",
            "read.",
            "read.p",
            "read.p0",
            "read.p100",
            "read.p99.0",
            "read.p+9",
            "read.pinf",
            "read.p99.9999",
            "read.p990",
            "read.p999.9",
            "read.latency",
            "read.fault.leader.p99",
            "read.n0.p99",
            "read.collect.errors",
            "reads.p99",
            "errors",
            "",
        ] {
            assert_eq!(ServiceLevel::of(id), None, "{id}");
        }
        let levels: Vec<_> =
            ObjectiveId::ALL.iter().map(|id| id.name()).filter(|id| ServiceLevel::of(id).is_some()).collect();
        assert_eq!(levels, ["read.p50", "read.p99", "write.p99"]);
    }

    #[test]
    fn reads_and_writes_are_those_of_either_kv_version() {
        let includes = |id, workload| ServiceLevel::of(id).unwrap().includes(workload, &Route::Leader);
        assert!(includes("read.p95", Workload::Kv1Read) && includes("read.p95", Workload::Kv2Read));
        assert!(includes("write.errors", Workload::Kv1Write) && !includes("write.errors", Workload::Kv1Read));
        assert!(includes("login.errors", Workload::ApproleLogin));
        assert!(includes("login.errors", Workload::JwtLogin) && !includes("write.p99", Workload::JwtLogin));
        assert!(includes("read.p95", Workload::RequestRead) && !includes("read.p95", Workload::RequestWrite));
        assert!(
            includes("request.p95", Workload::RequestWrite) && !includes("request.p95", Workload::Kv2Read)
        );
        assert!(includes("request.read.errors", Workload::RequestRead));
    }

    #[test]
    fn latencies_need_the_whole_machine_and_shares_do_not() {
        for id in ["read.p99", "read.p95", "write.fault.p99.9", "health.latency"] {
            assert!(needs_the_whole_machine(id), "{id}");
        }
        for id in ["read.errors", "login.availability", "availability", "no-lost-writes"] {
            assert!(!needs_the_whole_machine(id), "{id}");
        }
    }
}
