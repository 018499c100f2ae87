//! A suite: which scenarios run in a night, which of them take turns, and the results. It uses no clock.

use crate::names::names;
use crate::{Span, Verdict};
use serde::{Deserialize, Serialize};
use std::fmt;
use std::path::PathBuf;

/// A file of `kind: suite` after validation.
#[derive(Clone, Debug, PartialEq)]
pub struct Suite {
    pub name: String,
    pub summary: String,
    /// The time for all runs of a night.
    pub within: Span,
    /// In the order in which they run. When time runs out, the last groups are left out.
    pub groups: Vec<Group>,
}

/// Scenarios that are run together, on one or more backends.
#[derive(Clone, Debug, PartialEq)]
pub struct Group {
    pub name: String,
    /// Files and folders, as they can be opened.
    pub scenarios: Vec<PathBuf>,
    pub backends: Vec<SuiteBackend>,
    /// `product@version`, where it differs from the server of the night.
    pub server: Option<String>,
    /// For scenarios that upgrade nodes. Empty means: from the known version before the one under test.
    pub upgrades: Vec<UpgradePair>,
    pub repeat: u16,
    /// How many items of the group run in one night; `None` for all of them.
    pub a_night: Option<u16>,
}

impl Group {
    /// After how many nights the item at `index` of `count` runs; 0 means tonight. Consecutive nights take
    /// consecutive items, so that all items run within as few nights as possible.
    pub fn turn_in(&self, index: usize, count: usize, night: u64) -> u64 {
        let Some(a_night) = self.a_night.filter(|a_night| usize::from(*a_night) < count) else { return 0 };
        let count = count as u128;
        let a_night = u128::from(a_night);
        let index = index as u128;
        let is_in = |night: u128| (index + count - night * a_night % count) % count < a_night;
        (0..count as u64).find(|later| is_in(u128::from(night) + u128::from(*later))).unwrap_or(0)
    }

    /// The number of nights until each of `count` items has run.
    pub fn nights(&self, count: usize) -> u64 {
        self.a_night.map_or(1, |a_night| count.div_ceil(usize::from(a_night)).max(1) as u64)
    }
}

/// The backends of a suite. Suites do not run on attached clusters.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum SuiteBackend {
    Process,
    Docker,
}

impl SuiteBackend {
    names!(Process = "process", Docker = "docker");
}

/// The two versions of an upgrade, each as `product@version`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct UpgradePair {
    pub from: String,
    pub to: String,
}

/// One run that a night may include.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SuiteItem {
    pub group: String,
    pub scenario: String,
    pub backend: SuiteBackend,
    /// The server, where it differs from the server of the night.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub server: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub upgrade: Option<UpgradePair>,
}

impl fmt::Display for SuiteItem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} on {}", self.scenario, self.backend.name())?;
        match (&self.upgrade, &self.server) {
            (Some(UpgradePair { from, to }), _) => write!(f, ", {from} → {to}"),
            (None, Some(server)) => write!(f, ", {server}"),
            (None, None) => Ok(()),
        }
    }
}

/// `suite.json`: what ran in a night, and what was left out. It is written again as runs end, so the
/// results survive whatever happens later.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SuiteReport {
    pub version: u32,
    pub suite: String,
    pub summary: String,
    /// The number of the night, which decides whose turn it is.
    pub night: u64,
    pub first_seed: u64,
    pub within: Span,
    /// The server under test, unless nodes are upgraded or a group names another server.
    pub server: String,
    pub started_at: jiff::Timestamp,
    pub elapsed_ms: f64,
    pub end: SuiteEnd,
    /// In the order in which the runs ended.
    pub runs: Vec<SuiteRun>,
    pub left_out: Vec<LeftOut>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum SuiteEnd {
    /// The night is still running, or its process was killed.
    UnderWay,
    Whole,
    Interrupted,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SuiteRun {
    #[serde(flatten)]
    pub item: SuiteItem,
    pub seed: u64,
    /// Null where the harness failed, which says nothing about the server.
    pub verdict: Option<Verdict>,
    /// The summary of the run, or why its verdict is not a pass.
    pub said: String,
    /// The name of the run folder next to this file; null when there is none.
    pub folder: Option<String>,
    pub took_ms: f64,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct LeftOut {
    #[serde(flatten)]
    pub item: SuiteItem,
    pub reason: LeftOutFor,
    /// Details of the reason; may be empty.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub why: String,
}

/// Why a scenario did not run tonight.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum LeftOutFor {
    /// There was no time left.
    Budget,
    /// This machine does not meet the requirements of the scenario.
    Skipped,
    /// The backend or the twin cannot run it, by design.
    Unsupported,
    /// The night was interrupted.
    Interrupted,
    /// The night has not reached it yet, or was killed before it did.
    NotReached,
    /// It runs in another night.
    Rotation,
}

impl LeftOutFor {
    /// A heading for the runs that were left out for this reason.
    pub fn words(self) -> &'static str {
        match self {
            LeftOutFor::Budget => "no time left",
            LeftOutFor::Skipped => "requirements not met",
            LeftOutFor::Unsupported => "not possible on this cluster",
            LeftOutFor::Interrupted => "the night was interrupted",
            LeftOutFor::NotReached => "not reached",
            LeftOutFor::Rotation => "scheduled for another night",
        }
    }
}

impl SuiteReport {
    /// The number of runs with this verdict; `None` counts those in which the harness failed.
    pub fn count(&self, verdict: Option<Verdict>) -> usize {
        self.runs.iter().filter(|run| run.verdict == verdict).count()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn group(a_night: Option<u16>) -> Group {
        Group {
            name: "g".into(),
            scenarios: vec![],
            backends: vec![SuiteBackend::Process],
            server: None,
            upgrades: vec![],
            repeat: 1,
            a_night,
        }
    }

    #[test]
    fn every_item_runs_once_in_a_rotation_and_never_twice_a_night() {
        for (count, a_night) in [(5, 1), (5, 2), (10, 2), (7, 3), (3, 3), (1, 1)] {
            let group = group(Some(a_night));
            let nights = group.nights(count);
            for first in [0, 20_780, u64::MAX - 40] {
                let mut turns = vec![0; count];
                for night in 0..nights {
                    let tonight: Vec<usize> =
                        (0..count).filter(|index| group.turn_in(*index, count, first + night) == 0).collect();
                    assert_eq!(tonight.len(), count.min(usize::from(a_night)));
                    tonight.into_iter().for_each(|index| turns[index] += 1);
                }
                assert!(turns.iter().all(|turns| *turns >= 1), "{count} {a_night} {turns:?}");
            }
        }
        assert!((0..4).all(|place| group(None).turn_in(place, 4, 7) == 0));
    }

    #[test]
    fn an_item_knows_after_how_many_nights_it_runs() {
        let group = group(Some(1));
        let turns: Vec<u64> = (0..4).map(|index| group.turn_in(index, 4, 5)).collect();
        assert_eq!(turns, [3, 0, 1, 2]);
    }
}
