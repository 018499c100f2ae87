//! The rule `metrics-need-token`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::Unnoticed,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "The alert for a sealed node cannot fire, because scrapes need a token.",
    explanation: "A sealed node cannot check the token, so it delivers no metric at all.",
    example: "expr: vault_core_unsealed == 0",
    advice: "Alert on `up == 0` for the servers' job too. Or set `unauthenticated_metrics_access = true` in \
             the listener's `telemetry`, which shows the metrics to all who reach it.",
    checks: &[Check::One(check)],
};

/// The scrape fails, so an alert on `up` tells of the sealed node.
fn check(context: &Context) -> Option<Finding> {
    let (alert, metrics) = waiting_for_zero(context)?;
    let what = format!(
        "The alert {} cannot fire, because a sealed node cannot check the token of a scrape.",
        alert.name
    );
    if metrics.needs_token && context.alerts_on("up").next().is_none() {
        Some(context.report_at(what, [alert.location.clone(), metrics.location.clone()]))
    } else {
        None
    }
}

/// The quickest alert for a sealed node, if all of them need that node to deliver a 0.
pub fn waiting_for_zero<'d>(context: &Context<'d>) -> Option<(&'d Alert, &'d Metrics)> {
    context.unless_reported(&[Code::MetricsNotExported, Code::MetricsRenamed])?;
    let alert =
        context.alerts_on("vault_core_unsealed").min_by_key(|alert| (!alert.sees_absence, alert.wait));
    alert.filter(|alert| !alert.sees_absence).zip(context.options().metrics.as_ref())
}
