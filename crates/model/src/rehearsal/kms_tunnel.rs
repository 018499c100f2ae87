//! What went through the sandbox's only tunnel, to the KMS that unseals the copied cluster.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct KmsOpening {
    /// The type of the seal, such as `transit`.
    pub seal: String,
    /// Scheme, host and port of the KMS. It is a name of the operator's.
    pub address: String,
    /// All times together in which requests could pass.
    pub open_ms: f64,
    /// In the order of their first request. Each request had a connection of its own.
    pub requests: Vec<KmsRequests>,
}

/// Requests of one kind with the same outcome.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct KmsRequests {
    /// For example `decrypt` or `another key`. Never contains a name or any other part of a request.
    pub what: String,
    pub outcome: KmsOutcome,
    pub count: u64,
    pub first_at: Timestamp,
    pub last_at: Timestamp,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum KmsOutcome {
    /// Sent to the KMS, which gave the expected response.
    Passed,
    /// Sent to the KMS, which gave an error or no response.
    Failed,
    /// Not sent, because the seal does not need it.
    Refused,
    /// Not sent, because the opening was closed.
    Closed,
}
