//! What was seen of a client that runs for the whole scenario. Values of its secret are numbered in the order
//! in which they were sent. Neither a value nor a token is recorded.

use crate::counted;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ClientSeen {
    /// The cluster acknowledged a new value of the client's secret.
    Written { value: u32, sent_ms: f64 },
    /// The client delivers another value than at the look that began at `previous_ms`. A look that fails or
    /// finds none of the values changes nothing.
    Delivered { value: u32, previous_ms: f64 },
    /// The client has a token that it did not have before, which includes its first.
    NewToken,
    /// The process ended by itself. `errors` are the last ones in the log of an Agent or Proxy.
    Exited { how: String, errors: String },
    /// The last look. The client had from `awaited_ms` until now to deliver a value that was written in this
    /// time. `token_valid` is `None` if its token is unknown, or if the cluster gave no clear response.
    Watched { awaited_ms: f64, token_valid: Option<bool>, errors: String },
    /// The client could not be watched to the end, for example because its pod was evicted.
    Unwatched { reason: String },
    /// The start of one of its pods. Pod 0 is the client itself.
    Pod { pod: u32, step: PodStep },
    /// In a trial before the load, its policy refused the secret of one template.
    Repeats { refused: String, repetition: Repetition },
}

/// What an Agent did for its other templates while one failed.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Repetition {
    pub certificates: u64,
    pub commands: u64,
    pub seconds: u64,
}

impl std::fmt::Display for Repetition {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "had {} issued", counted(self.certificates, "certificate"))?;
        if self.commands > 0 {
            write!(f, " and ran its command {}", counted(self.commands, "time"))?;
        }
        write!(f, " in {} s", self.seconds)
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PodStep {
    /// Kubernetes is asked for the pod, during this fault or before all faults.
    Requested { fault: Option<String> },
    /// Its init container was seen to run. `started_ms` is when it started, converted from the clock of its
    /// node.
    Started { started_ms: f64 },
    /// It has its secret, this long after the start of its init container.
    HasSecret { waited_ms: f64, restarts: u32 },
    /// It still waits when it is removed. `errors` are the last ones in its log.
    WithoutSecret { errors: String },
    /// Kubernetes refused, did not start, or lost it.
    Lost { reason: String },
}
