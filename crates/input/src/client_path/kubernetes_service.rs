//! The service of Kubernetes for which an HAProxy stands in. A comment in that HAProxy's file describes it,
//! so a drill that is saved needs no further file.

use super::rewritten::STAND_IN_MARK;
use serde::{Deserialize, Serialize};
use vaultquake_model::{BalancerKind, Scenario, Span};

const MARK: &str = "# Its servers follow the endpoints of this service of Kubernetes: ";

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct KubernetesService {
    /// Whether it selects only the pods that have labelled themselves as active.
    pub selects_active: bool,
    /// `None` if it also has the pods that are not ready.
    pub readiness: Option<ReadinessProbe>,
    /// How long the `preStop` hook of a deleted pod sleeps before the server is stopped.
    pub pre_stop: Span,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ReadinessProbe {
    /// With its query. `None` for a probe that only connects.
    pub path: Option<String>,
    pub initial_delay: Span,
    pub period: Span,
    pub timeout: Span,
    pub failures: u32,
    pub successes: u32,
}

impl KubernetesService {
    /// How long the pods of a lost machine stay ready: the default of `--node-monitor-grace-period` since
    /// Kubernetes 1.32.
    pub const NODE_GRACE: Span = Span::from_secs(50);

    pub fn to_comment(&self) -> String {
        format!("{MARK}{}", serde_json::json!(self))
    }

    pub fn of_stand_in(text: &str) -> Option<Self> {
        let described = text.strip_prefix(STAND_IN_MARK)?.lines().find_map(|line| line.strip_prefix(MARK))?;
        serde_json::from_str(described).ok()
    }

    pub fn of_balancer(kind: &BalancerKind) -> Option<Self> {
        Self::of_stand_in(&kind.file()?.0.text)
    }

    pub fn of_scenario(scenario: &Scenario) -> Option<Self> {
        scenario
            .deployment
            .client_path
            .balancers
            .iter()
            .find_map(|balancer| Self::of_balancer(&balancer.kind))
    }
}
