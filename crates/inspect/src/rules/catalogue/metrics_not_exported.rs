//! The rule `metrics-not-exported`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::Unnoticed,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "Prometheus gets no metrics from a server.",
    explanation: "Alerts that compare a metric with a value then never fire.",
    example: "telemetry { prometheus_retention_time = 0 }",
    advice: "In the stanza `telemetry`, set `disable_hostname = true` and a `prometheus_retention_time` of \
             twice the scrape interval. For sealed nodes, alert on `up{job=\"JOB\"} == 1 unless on \
             (instance) vault_core_unsealed == 1`, with the job that scrapes only the servers.",
    checks: &[Check::One(check), Check::External(&[])],
};

fn check(context: &Context) -> Option<Finding> {
    let alert = context.alerts().iter().find(|alert| alert.needs_server_metrics)?;
    let metrics = context.options().metrics.as_ref()?;
    let reason = if metrics.has_stanza {
        (metrics.retention_s? == 0.0).then_some("has `prometheus_retention_time = 0`")?
    } else {
        "has no stanza `telemetry`"
    };
    let what =
        format!("The server {reason}, so Prometheus gets no metrics for alerts such as {}.", alert.name);
    Some(context.report_at(what, [metrics.location.clone(), alert.location.clone()]))
}
