//! Alerts as data: the documented rules, what a scenario expects of them, and what Prometheus reported.

use crate::Span;
use serde::{Deserialize, Serialize};

/// An alert that a document requires.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct AlertRule {
    pub name: String,
    /// The expression in the document; `None` where the document describes the condition only in words.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub documented: Option<String>,
    /// An expression that detects the same condition on a real server, where the document has none or one
    /// that never fires.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub working: Option<WorkingExpression>,
    /// How long the condition must hold before the alert fires.
    pub wait: Span,
    pub source: String,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct WorkingExpression {
    pub expr: String,
    pub why: String,
}

/// Which of the two expressions of an alert.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AlertForm {
    Documented,
    Working,
}

impl AlertForm {
    pub fn name(self) -> &'static str {
        match self {
            AlertForm::Documented => "documented",
            AlertForm::Working => "working",
        }
    }
}

impl AlertRule {
    /// Each form that the alert has, with its expression.
    pub fn forms(&self) -> impl Iterator<Item = (AlertForm, &str)> {
        let documented = self.documented.as_deref().map(|expr| (AlertForm::Documented, expr));
        let working = self.working.as_ref().map(|working| (AlertForm::Working, working.expr.as_str()));
        documented.into_iter().chain(working)
    }

    /// All quantiles that the server exports are durations.
    pub fn reads_latency(expression: &str) -> bool {
        expression.contains("quantile")
    }

    /// The form by which the alert is judged.
    pub fn judged_form(&self) -> AlertForm {
        match self.working {
            Some(_) => AlertForm::Working,
            None => AlertForm::Documented,
        }
    }
}

/// What a scenario expects of its blueprint's alerts. Alerts that it does not name must not fire.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct AlertWatch {
    /// The factor that shortens waiting times, windows of expressions and the server's retention of metrics.
    pub scale: f64,
    pub fires: Vec<ExpectedAlert>,
}

impl AlertWatch {
    /// With a smaller scale, the windows of the expressions would contain too few samples.
    pub const SCALE_MIN: f64 = 0.05;
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ExpectedAlert {
    pub alert: String,
    /// Counted from the first fault, in real time.
    pub within: Span,
}

/// A rule as it was loaded into Prometheus.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct LoadedRule {
    pub alert: String,
    pub form: AlertForm,
    /// With scaled windows.
    pub expr: String,
    pub wait_ms: f64,
    pub documented_wait_ms: f64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AlertState {
    Inactive,
    Pending,
    Firing,
}

impl AlertState {
    pub fn name(self) -> &'static str {
        match self {
            AlertState::Inactive => "inactive",
            AlertState::Pending => "pending",
            AlertState::Firing => "firing",
        }
    }
}

/// The result of one rule in a run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct AlertRow {
    pub alert: String,
    pub form: AlertForm,
    pub expr: String,
    pub wait_ms: f64,
    pub documented_wait_ms: f64,
    /// The alert had to fire within this time; null where it must not fire.
    pub within_ms: Option<f64>,
    /// Times on the run's clock; null when the event did not happen.
    pub fault_ms: Option<f64>,
    pub pending_ms: Option<f64>,
    pub firing_ms: Option<f64>,
    pub resolved_ms: Option<f64>,
    /// The instance of the first alert that fired, such as `n2`; empty where the expression has none.
    pub instance: String,
    /// Metrics of the expression that no node exported during the run, and selectors whose labels matched no
    /// series.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub missing_metrics: Vec<String>,
}
