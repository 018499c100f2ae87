//! What a list of outages does not say about the clients' requests: which went on failing, and which were
//! bound to fail.

use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ClientFailures {
    pub lasting: Vec<LastingFailure>,
    pub aimed_at_dead_nodes: Vec<AimedRequests>,
}

impl ClientFailures {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

/// A time after a fault in which requests of one operation and route failed, although one had succeeded
/// again.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct LastingFailure {
    pub operation: String,
    pub route: String,
    pub fault: String,
    pub start_ms: f64,
    pub end_ms: f64,
    pub requests: u64,
    pub failed: u64,
    /// Whether they still failed when the fault was healed.
    pub until_heal: bool,
}

impl LastingFailure {
    pub fn length_ms(&self) -> f64 {
        self.end_ms - self.start_ms
    }

    pub fn failed_percent(&self) -> f64 {
        self.failed as f64 * 100.0 / self.requests.max(1) as f64
    }
}

/// The requests of one operation and route that failed because they were aimed at a node that a fault held
/// down.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct AimedRequests {
    pub operation: String,
    pub route: String,
    pub count: u64,
    /// The `start_ms` of each outage that they make, on a route to one node.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub outages_ms: Vec<f64>,
}
