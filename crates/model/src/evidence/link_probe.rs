//! The probe packets that prove a fault of the network, or the distance between sites.

use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ProbeWhen {
    Before,
    During,
    After,
}

/// Delays of probe packets in milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct DelayMs {
    pub min: f64,
    pub median: f64,
    pub max: f64,
}

/// The round trip from one site to the nodes of another.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Distance {
    pub sender: Sender,
    pub from: String,
    pub to: String,
    pub requested_ms: f64,
    /// The median of what was measured.
    pub reached_ms: f64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Sender {
    Nodes,
    Clients,
}
