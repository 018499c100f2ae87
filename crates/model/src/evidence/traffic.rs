//! How much of an audit log can be sent as load.

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The id of the row that says how much of the log was sent.
pub const TRAFFIC_ROW: &str = "traffic.sent";

/// Why a request of the log is not sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Omission {
    FailedInLog,
    Disruptive,
    NoClient,
    NoCredential,
    NotFound,
    Denied,
    FailsOnCopy,
    Unsupported,
}

impl Omission {
    /// Follows a number of requests.
    pub fn words(self) -> &'static str {
        match self {
            Self::FailedInLog => "failed in the log too",
            Self::Disruptive => "delete, revoke or reconfigure",
            Self::NoClient => "come from a client that the copy lacks",
            Self::NoCredential => "log in by a method or role for which no credential can be made",
            Self::NotFound => "find nothing on the copy (404)",
            Self::Denied => "are denied on the copy (403)",
            Self::FailsOnCopy => "fail on the copy without any fault",
            Self::Unsupported => "cannot be repeated from what a log keeps",
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct TrafficShare {
    /// All requests of the log, and the time that they span.
    pub requests: u64,
    pub span_s: f64,
    /// The same from its busiest time on, as far as the run can get.
    pub considered: u64,
    pub considered_s: f64,
    /// How far into the log that begins.
    pub begins_s: f64,
    /// Only so many of the earliest requests could be put in order. 0 if all were.
    pub cut_at: u64,
    /// How many of the considered requests were left out, by the reason.
    pub left_out: BTreeMap<Omission, u64>,
    /// The number of clients and roles that send.
    pub clients: u64,
    pub damaged_lines: u64,
}

impl TrafficShare {
    pub fn playable(&self) -> u64 {
        self.considered.saturating_sub(self.left_out.values().sum())
    }

    /// `12 failed in the log too, 3 find nothing on the copy (404)`.
    pub fn omissions(&self) -> String {
        let counts = self.left_out.iter().map(|(reason, count)| format!("{count} {}", reason.words()));
        counts.collect::<Vec<_>>().join("; ")
    }
}
