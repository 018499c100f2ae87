//! The rule `metrics-renamed`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::Unnoticed,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "An alert does not find its gauges, because they have other names.",
    explanation: "`metrics_prefix` changes their beginning, and a second sink adds the host's name.",
    example: "telemetry { statsd_address = \"localhost:8125\" }",
    advice: "Rename them with `metric_relabel_configs` in Prometheus. Or set `disable_hostname = true`, \
             which also changes the names that the other sink gets.",
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    context.unless_reported(&[Code::MetricsNotExported])?;
    let alert = context.alerts().iter().find(|alert| alert.needs_gauges)?;
    let metrics = context.options().metrics.as_ref()?;
    let (reason, advice) = match metrics.renaming? {
        Renaming::HostName(sink) => {
            (format!("with `{sink}` their names contain that of the host"), RULE.advice)
        }
        Renaming::Prefix => (
            "`metrics_prefix` gives them other names".to_owned(),
            "Begin the names in your rules with that prefix.",
        ),
    };
    let what = format!("The alert {} does not find its gauges, because {reason}.", alert.name);
    Some(context.report_at(what, [alert.location.clone(), metrics.location.clone()]).advising(advice))
}
