//! How an application depends on the cluster, as its recording shows.

use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Dependency {
    pub application: String,
    pub kind: DependencyKind,
    /// The usual time between two of its requests for secrets, if it repeats them.
    pub interval_ms: Option<f64>,
    /// The longest outage that its leases and certificates outlast at the real TTLs, if it renews them at the
    /// same share of the TTL as in the run.
    pub survives_ms: Option<f64>,
    /// Whether it reads all of its static secrets again. `None` if it reads none.
    pub sees_changed_secrets: Option<bool>,
    /// All of this in whole sentences, of which the first begins with the application's name.
    pub summary: String,
}

/// If several fit, the first counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DependencyKind {
    /// It needs the cluster whenever it runs.
    Job,
    /// It holds leases or certificates.
    Leases,
    /// It sends a request when it gets one.
    EachRequest,
    Polling,
    /// It reads its secrets only when it starts.
    Start,
    /// It reads no secret, and holds a token for others.
    Token,
}
