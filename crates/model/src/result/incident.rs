//! What happened to the cluster while Prometheus watched, and what each alert did. It is in the metrics of
//! the row [`ALERTED_ROW`].

use crate::{AlertForm, NodeId, RunResult, Verdict};
use serde::{Deserialize, Serialize};

/// The id of the row with the incidents. The objective `alerts` counts them, so this row decides nothing
/// itself.
pub const ALERTED_ROW: &str = "incidents-alerted";

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct AlertCoverage {
    pub incidents: Vec<IncidentRow>,
    /// Every time that an alert fired after the warm-up.
    pub firings: Vec<Firing>,
}

/// A time in which the cluster or a node did not serve.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Incident {
    #[serde(flatten)]
    pub kind: IncidentKind,
    pub start_ms: f64,
    pub end_ms: f64,
    /// False if it went on when the run ended.
    pub has_ended: bool,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum IncidentKind {
    /// No node was active, or these routes served nothing.
    Outage {
        is_leaderless: bool,
        routes: Vec<String>,
    },
    Node {
        node: NodeId,
        was_down: bool,
        was_sealed: bool,
    },
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct IncidentRow {
    #[serde(flatten)]
    pub incident: Incident,
    /// The firings that count for it.
    pub reported_by: Vec<Firing>,
    pub verdict: Verdict,
    /// The reason for the verdict.
    pub note: String,
}

/// One alert for one instance, from when it fired until it ended.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Firing {
    pub alert: String,
    pub form: AlertForm,
    /// Empty if the expression has none.
    pub instance: String,
    pub firing_ms: f64,
    /// Null if it still fired when the run ended.
    pub resolved_ms: Option<f64>,
}

impl Incident {
    pub fn length_ms(&self) -> f64 {
        self.end_ms - self.start_ms
    }

    pub fn node(&self) -> Option<&NodeId> {
        match &self.kind {
            IncidentKind::Node { node, .. } => Some(node),
            IncidentKind::Outage { .. } => None,
        }
    }

    /// For example `n2 sealed` or `outage without a leader`.
    pub fn subject(&self) -> String {
        match &self.kind {
            IncidentKind::Outage { is_leaderless: true, .. } => "outage without a leader".to_owned(),
            IncidentKind::Outage { routes, .. } => format!("outage via {}", routes.join(", ")),
            IncidentKind::Node { node, was_down: true, was_sealed: true } => format!("{node} down or sealed"),
            IncidentKind::Node { node, was_sealed: true, .. } => format!("{node} sealed"),
            IncidentKind::Node { node, .. } => format!("{node} down"),
        }
    }
}

impl RunResult {
    /// `None` if no alerts were watched, and in older results.
    pub fn alert_coverage(&self) -> Option<&AlertCoverage> {
        self.invariants.iter().find_map(|row| row.metrics.as_ref()?.alerts.as_deref())
    }
}
