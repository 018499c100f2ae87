//! What rules for Prometheus can say beyond an `AlertRule`, and which series an alert depends on.

use super::promql::{Selector, lookback, selectors_of};
use crate::{ConfigFile, Span};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// How the metrics of the usual exporters beside a cluster begin: Kubernetes, machines, probes and balancers.
const OTHER_EXPORTERS: [&str; 9] =
    ["kube_", "kubelet_", "container_", "node_", "systemd_", "probe_", "aws_", "haproxy_", "nginx_"];

pub type Labels = BTreeMap<String, String>;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct RuleExtras {
    /// The files that the rules came from.
    pub files: Vec<String>,
    pub recordings: Vec<RecordingRule>,
    /// By the name of the alert.
    pub options: BTreeMap<String, AlertOptions>,
    /// The labels that every scraped series gets, such as `job`.
    pub target_labels: Labels,
    /// The user's own scrape jobs.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub scrape: Option<ConfigFile>,
    /// The scenario does not say which alerts must fire, so any may fire after a fault.
    pub any_may_fire: bool,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RecordingRule {
    pub record: String,
    pub expr: String,
    pub labels: Labels,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct AlertOptions {
    pub keep_firing_for: Option<Span>,
    pub labels: Labels,
}

impl RuleExtras {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Whether Prometheus makes this metric itself. It then has no series while its condition does not hold.
    pub fn is_derived(&self, metric: &str) -> bool {
        matches!(metric, "ALERTS" | "ALERTS_FOR_STATE")
            || self.recordings.iter().any(|rule| rule.record == metric)
    }

    /// Whether all metrics of an expression come from other exporters, so that no run can give it data.
    pub fn reads_only_other_exporters(&self, expr: &str) -> bool {
        let mut scraped = self.selectors_behind(expr);
        scraped.retain(|selector| !self.is_derived(&selector.metric));
        let is_of_another_exporter =
            |selector: &Selector| OTHER_EXPORTERS.iter().any(|prefix| selector.metric.starts_with(prefix));
        !scraped.is_empty() && scraped.iter().all(is_of_another_exporter)
    }

    /// How far an expression looks back, also through recording rules, whose windows `scale` shortens.
    pub fn lookback_ms(&self, expr: &str, scale: f64) -> f64 {
        let selectors = self.selectors_behind(expr);
        let behind =
            self.recordings.iter().filter(|rule| selectors.iter().any(|it| it.metric == rule.record));
        lookback(expr).as_ms() + behind.map(|rule| lookback(&rule.expr).as_ms() * scale).fold(0.0, f64::max)
    }

    /// The selectors of an expression, and those of the recording rules behind it.
    pub fn selectors_behind(&self, expr: &str) -> Vec<Selector> {
        let mut found: Vec<Selector> = Vec::new();
        let mut unread = vec![expr];
        while let Some(expr) = unread.pop() {
            for selector in selectors_of(expr) {
                if found.contains(&selector) {
                    continue;
                }
                let behind = self.recordings.iter().filter(|rule| rule.record == selector.metric);
                unread.extend(behind.map(|rule| rule.expr.as_str()));
                found.push(selector);
            }
        }
        found
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn recording_rules_are_followed_even_in_a_circle() {
        let rule = |record: &str, expr: &str| RecordingRule {
            record: record.into(),
            expr: expr.into(),
            labels: Labels::new(),
        };
        let recordings = vec![rule("a:b", "c:d + x"), rule("c:d", "a:b or y"), rule("unused", "z")];
        let extras = RuleExtras { recordings, ..RuleExtras::default() };
        let found: Vec<_> = extras.selectors_behind("a:b > 0").into_iter().map(|it| it.text).collect();
        assert_eq!(found, ["a:b", "c:d", "x", "y"]);
    }
}
