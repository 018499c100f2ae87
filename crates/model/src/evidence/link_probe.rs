//! The probe packets that prove a fault of the network.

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
