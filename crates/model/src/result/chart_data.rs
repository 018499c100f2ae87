//! The data of the charts in a report. It is computed from the run folder, like the result.

use crate::{NodeId, Role};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ChartData {
    pub end_ms: f64,
    /// One per load, in the scenario's order.
    pub series: Vec<Series>,
    pub lanes: Vec<Lane>,
    pub percentile_curves: Vec<PercentileCurve>,
    pub errors: Vec<ErrorCount>,
    pub contaminated_ms: Vec<(f64, f64)>,
    /// (time, term) at about 1 Hz.
    pub terms: Vec<(f64, u64)>,
    pub ramp: Vec<RampStage>,
    pub deviations: Vec<crate::Deviation>,
    pub machine: Option<crate::Machine>,
}

/// Per-second metrics of one load.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Series {
    pub name: String,
    pub seconds: Vec<Second>,
}

/// Operations whose intended start lies in `[start_ms, start_ms + 1000)`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Second {
    pub start_ms: f64,
    /// Acknowledged, or correctly rejected.
    pub served: u64,
    pub failed: u64,
    pub unknown: u64,
    pub p50_us: u64,
    pub p99_us: u64,
    pub max_us: u64,
}

/// The roles of a node over time. Each segment lasts until the next one starts.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Lane {
    pub node: NodeId,
    pub segments: Vec<(f64, Role)>,
}

/// The latency by percentile, for one phase of one load.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PercentileCurve {
    pub name: String,
    pub phase: String,
    /// (percentile in 0..=100, latency in µs)
    pub points: Vec<(f64, u64)>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ErrorCount {
    pub load: String,
    pub node: String,
    /// The kind of error, with the status where there is one: `status 500`.
    pub error: String,
    pub outcome: crate::Outcome,
    pub count: u64,
    pub first_ms: f64,
    pub last_ms: f64,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RampStage {
    pub load: String,
    pub rate: f64,
    pub achieved: f64,
    pub p99_us: u64,
    pub error_percent: f64,
    pub holds: bool,
}
