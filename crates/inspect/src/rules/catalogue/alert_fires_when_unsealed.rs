//! The rule `alert-fires-when-unsealed`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::Unnoticed,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "The alert for a sealed node also fires for a healthy one.",
    explanation: "Until a node is unsealed, it knows the name of its cluster only from `cluster_name`, so \
                  it leaves a second series at 0.",
    example: "expr: vault_core_unsealed == 0",
    advice: "Alert on `up{job=\"JOB\"} == 1 unless on (instance) vault_core_unsealed == 1`, with the job \
             that scrapes only the servers.",
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    context.unless_reported(&[
        Code::MetricsNotExported,
        Code::MetricsRenamed,
        Code::MetricsNeedToken,
        Code::MetricExpiresBeforeAlert,
    ])?;
    let metrics = context.options().metrics.as_ref().filter(|metrics| !metrics.has_cluster_name)?;
    let retention_s = metrics.retention_s?;
    let alert = context
        .alerts()
        .iter()
        .find(|alert| alert.fires_for_any_sealed_series && alert.wait.0.as_secs_f64() < retention_s)?;
    let what = format!(
        "The alert {} also fires for a healthy node, which keeps `vault_core_unsealed{{cluster=\"\"}}` at 0 \
         for the `prometheus_retention_time` after each start.",
        alert.name
    );
    Some(context.report_at(what, [alert.location.clone(), metrics.location.clone()]))
}
