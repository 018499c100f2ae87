//! How the servers' use of resources developed in a run. It is in the metrics of the row `no-leak`.

use crate::{Gauge, GaugeLimit, NodeId, Role, RunResult};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Growth {
    /// The time between two `points` of a series. The first begins with the run.
    pub step_ms: f64,
    pub series: Vec<GrowthSeries>,
    /// What could not be measured, each with the reason.
    pub not_measured: Vec<String>,
    /// The median of the active node in the second half of the load, for comparisons of runs. A process that
    /// is older than the run has none.
    pub levels: BTreeMap<Gauge, u64>,
    /// Present when nodes were upgraded.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub versions: Option<VersionUsage>,
}

/// One gauge of one node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct GrowthSeries {
    pub gauge: Gauge,
    /// Null for leases, which belong to the cluster.
    pub node: Option<NodeId>,
    pub trend: GrowthTrend,
    /// The trend in a sentence.
    pub note: String,
    pub last: u64,
    pub max: u64,
    /// The part of the run from which the trend was taken.
    pub judged_ms: Option<[f64; 2]>,
    pub per_hour: Option<f64>,
    pub limit: Option<GaugeLimit>,
    /// When the limit is reached if the growth goes on; null if that is more than a year away.
    pub reaches_limit_at: Option<jiff::Timestamp>,
    /// The median of each step; null without a sample.
    pub points: Vec<Option<u64>>,
}

/// From the best to the worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum GrowthTrend {
    /// It does not grow, or no longer.
    Level,
    /// It grows, but reaches no limit within the horizon.
    Slow,
    /// It grows with the data that the load adds.
    FromLoad,
    /// The run, or each process in it, was too short to tell.
    TooShort,
    /// It grows, and the run does not show whether that ends.
    Undecided,
    /// It grows steadily and reaches a limit within the horizon.
    Leak,
}

impl GrowthTrend {
    pub fn words(self) -> &'static str {
        match self {
            Self::Level => "level",
            Self::Slow => "grows slowly",
            Self::FromLoad => "grows with the load",
            Self::TooShort => "too short to tell",
            Self::Undecided => "undecided",
            Self::Leak => "leak",
        }
    }
}

/// What the two versions of an upgrade used for the same load.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct VersionUsage {
    /// The result in one sentence, or why there is none.
    pub summary: String,
    pub rows: Vec<VersionUsageRow>,
}

/// Processes in the same role, after the same time under load.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct VersionUsageRow {
    pub gauge: Gauge,
    pub role: Role,
    pub after_ms: f64,
    /// The medians of the samples.
    pub old: u64,
    pub new: u64,
    pub needs_more: bool,
}

impl RunResult {
    /// `None` for a run without samples.
    pub fn growth(&self) -> Option<&Growth> {
        self.invariants.iter().find_map(|row| row.metrics.as_ref()?.growth.as_deref())
    }

    /// `None` unless the run has compared two versions.
    pub fn version_cost(&self) -> Option<crate::VersionCost> {
        self.invariants.iter().find_map(|row| row.metrics.as_ref()?.version_cost)
    }
}
