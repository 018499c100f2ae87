//! What a run and the hook `run-applications` say to each other: one JSON object per line, on the hook's
//! standard input and output. When its input ends, the hook removes everything that it has created.
//!
//! The messages hold keys, tokens and secrets, so they have no `Debug`.

use serde::{Deserialize, Serialize};

/// The pods that one client has at most: its own, and those that start during faults.
pub const PODS_PER_CLIENT: u8 = 4;

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PodCommand {
    /// Comes first, and creates the service account. `files` are the names and contents of the files for TLS.
    Prepare { files: Vec<(String, String)> },
    /// `slot` counts from 1 and decides the pod's name. It is free again after [`PodStatus::Gone`].
    Start {
        slot: u8,
        /// The Agent's configuration.
        config: String,
        /// Whether it stays after its init container, and its files are read.
        keeps_running: bool,
    },
    /// The response is the pod's log, or that it is lost. Then the pod is removed.
    Remove { slot: u8 },
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PodReport {
    /// `api_url` is where the servers reach the API of Kubernetes.
    Prepared {
        namespace: String,
        account: String,
        api_url: String,
    },
    Pod {
        slot: u8,
        status: PodStatus,
    },
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PodStatus {
    /// No container runs yet, with the message of Kubernetes.
    Pending {
        reason: String,
    },
    /// Its init container started this long ago.
    Started {
        ago_ms: f64,
    },
    /// The init container has the secret, this long after its first start by the clock of its node.
    HasSecret {
        waited_ms: f64,
        restarts: u32,
    },
    /// One look of the application container at its files.
    Files {
        secret: String,
        token: String,
    },
    /// The end of the Agent's log.
    Log {
        text: String,
    },
    /// The sidecar ended by itself.
    Exited {
        how: String,
    },
    /// Kubernetes refused, ended or lost the pod, which says nothing about the servers.
    Lost {
        reason: String,
    },
    Gone,
}
