//! The rule `metric-expires-before-alert`.

use super::*;
use vaultquake_model::Product;

pub const RULE: Rule = Rule {
    harm: Harm::Unnoticed,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "The alert for a sealed node waits longer than its metric is kept.",
    explanation: "A Vault that starts sealed reports that only once.",
    example: "prometheus_retention_time = \"30s\"\nfor: 1m",
    advice: "Alert on `up{job=\"JOB\"} == 1 unless on (instance) vault_core_unsealed == 1`, with the job \
             that scrapes only the servers. With a longer retention time, healthy nodes would page.",
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    let (Alert { name, wait, location: index, .. }, metrics) = metrics_need_token::waiting_for_zero(context)?;
    let expires = !metrics.needs_token && metrics.retention_s? < wait.0.as_secs_f64();
    let what = format!(
        "The alert {name} cannot fire for a node that restarts sealed: it waits {wait}, and Vault reports \
         `vault_core_unsealed` only for the shorter `prometheus_retention_time`."
    );
    if expires && context.product() != Some(Product::OpenBao) {
        Some(context.report_at(what, [index.clone(), metrics.location.clone()]))
    } else {
        None
    }
}
