//! Rules for Prometheus before they are checked: in a blueprint, in a file of rules, or in a PrometheusRule
//! object.

use crate::spanned::Spanned;
use crate::yaml::Text;
use schemars::JsonSchema;
use serde::Deserialize;
use serde::de::IgnoredAny;
use std::collections::BTreeMap;

/// Prometheus takes a null for an empty value.
pub(crate) type RawLabels = BTreeMap<String, Spanned<Option<String>>>;

/// One alerting or recording rule, as Prometheus writes it.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(
    deny_unknown_fields,
    expecting = "a mapping such as `{ alert: VaultSealed, expr: vault_core_unsealed == 0, for: 1m }`"
)]
#[schemars(rename = "alert")]
pub(crate) struct RawRule {
    /// Name of the alert.
    pub alert: Option<Text>,
    /// The same as `alert`, with letters and digits only.
    pub name: Option<Text>,
    /// For a recording rule: the name of the metric that it makes.
    pub record: Option<Text>,
    /// The expression exactly as in the document. Leave it out if the document only describes the alert.
    pub expr: Option<Text>,
    /// An expression that works on a real server, if the documented one does not or there is none. Both are loaded, and
    /// the alert is judged by this one.
    pub working: Option<Text>,
    /// Why the documented expression does not work, or how the description was interpreted.
    #[serde(rename = "why")]
    pub reason: Option<Text>,
    /// How long the expression must hold before the alert fires. Defaults to 0s.
    #[serde(rename = "for")]
    pub wait: Option<Text>,
    /// How long the alert goes on firing after the expression has stopped holding.
    pub keep_firing_for: Option<Text>,
    /// Labels of the alert, or of the recorded series.
    #[serde(default)]
    #[schemars(with = "Option<BTreeMap<String, String>>")]
    pub labels: Option<RawLabels>,
    /// Accepted, and not used.
    #[serde(default)]
    #[schemars(with = "Option<BTreeMap<String, String>>")]
    pub annotations: Option<BTreeMap<String, IgnoredAny>>,
    /// The document that requires it. Defaults to the blueprint's document.
    pub source: Option<Text>,
}

/// A file with `groups`, an object of Kubernetes with them in its `spec`, or a list of such objects.
#[derive(Debug, Deserialize)]
#[serde(expecting = "a mapping with `groups`")]
pub(crate) struct RawRuleFile {
    groups: Option<Vec<RawRuleGroup>>,
    spec: Option<Box<RawRuleFile>>,
    items: Option<Vec<RawRuleFile>>,
}

impl RawRuleFile {
    pub fn into_groups(self) -> Vec<RawRuleGroup> {
        let inner = self.spec.map(|spec| *spec).into_iter().chain(self.items.into_iter().flatten());
        self.groups.into_iter().flatten().chain(inner.flat_map(Self::into_groups)).collect()
    }
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a mapping with `name` and `rules`")]
#[expect(dead_code, reason = "all rules are evaluated together, once a second")]
pub(crate) struct RawRuleGroup {
    pub rules: Option<Vec<Spanned<RawRule>>>,
    pub labels: Option<RawLabels>,
    name: Text,
    interval: Option<IgnoredAny>,
    limit: Option<IgnoredAny>,
    query_offset: Option<IgnoredAny>,
    partial_response_strategy: Option<IgnoredAny>,
}
