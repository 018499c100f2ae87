//! The rule `only-leader-scraped`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::Unnoticed,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "The ServiceMonitor selects only the leader's service. A server that is sealed or stands by is \
              no target, so neither `vault_core_unsealed == 0` nor `up == 0` fires for it.",
    explanation: "That is what the official charts do with `ha`.",
    example: "serverTelemetry: { serviceMonitor: { enabled: true } }",
    advice: "Scrape all servers instead, with a PodMonitor or with a ServiceMonitor of the headless \
             service. Standbys answer only with `unauthenticated_metrics_access`, which shows the metrics \
             to all who reach that listener.",
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    let finding = context.report_property(Property::OnlyLeaderSelected, RULE.summary)?;
    if context.alerts().is_empty() { None } else { Some(finding) }
}
