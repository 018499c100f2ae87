//! What the distances between sites were in a run, and what they cost the clients.

use crate::{Distance, Sites};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SiteResults {
    pub sites: Sites,
    /// Measured before the first request.
    pub distances: Vec<Distance>,
    /// Measured after the recovery. Empty if the run did not get so far.
    pub distances_at_end: Vec<Distance>,
    pub latencies: Vec<SiteLatency>,
}

/// The successful requests of one load in one period, while the leader was in one site.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SiteLatency {
    pub load: String,
    pub from: String,
    /// A phase, a fault, an action, or [`SiteLatency::WHOLE_RUN`].
    pub period: String,
    pub leader_site: String,
    pub requests: u64,
    pub p50_us: u64,
    pub p99_us: u64,
}

impl SiteLatency {
    /// The period from the end of the warm-up on.
    pub const WHOLE_RUN: &str = "all";
}
