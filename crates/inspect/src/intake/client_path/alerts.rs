//! What the alerts wait for, and which metrics the server's configuration gives them.

use super::server_files::ServerFiles;
use super::telemetry::DEFAULT_PREFIX;
use crate::intake::rules::{self, is_of_the_server};
use crate::intake::{Located, Rules};
use crate::rules::details::{Alert, Metrics, Renaming};
use regex_lite::Regex;
use vaultquake_model::FileDifference;

/// How the names of the gauges begin that alerts use. Counters and summaries never get the name of the host.
const GAUGES: [&str; 7] = [
    "vault_core_unsealed",
    "vault_core_active",
    "vault_autopilot_",
    "vault_expire_num_",
    "vault_raft_peers",
    "vault_raft_storage_stats_",
    "vault_runtime_num_",
];

pub(super) fn describe(rules: &Rules) -> Vec<Alert> {
    let any_series = Regex::new(r"^vault_core_unsealed\s*(\{[^}]*\})?\s*(==\s*0|<\s*1|!=\s*1)$").unwrap();
    let describe = |Located { value: rules::Alert { name, expr, wait, metrics }, location }| Alert {
        name,
        wait,
        location,
        needs_server_metrics: metrics.iter().any(|metric| is_of_the_server(metric)),
        needs_gauges: metrics.iter().any(|metric| GAUGES.iter().any(|start| metric.starts_with(start))),
        sees_absence: ["unless", "absent", "sum", "count"].iter().any(|word| expr.contains(word)),
        fires_for_any_sealed_series: any_series.is_match(expr.trim()) && !expr.contains("cluster"),
        watches: if expr.contains("changes(") { Default::default() } else { metrics },
    };
    rules::alerts(rules).into_iter().map(describe).collect()
}

pub(super) fn metrics(rules: &Rules, server: &ServerFiles) -> Option<Metrics> {
    let (telemetry, location) = server.telemetry().map(|stanza| (stanza.value, stanza.location)).unzip();
    let renaming = if are_renamed_by_job(rules) {
        None
    } else {
        telemetry.and_then(|telemetry| {
            (telemetry.prefix() != DEFAULT_PREFIX)
                .then_some(Renaming::Prefix)
                .or(telemetry.adds_host_name().map(Renaming::HostName))
        })
    };
    Some(Metrics {
        has_stanza: telemetry.is_some(),
        location: location.or(server.location())?,
        retention_s: telemetry.and_then(|telemetry| telemetry.retention_s()),
        renaming,
        needs_token: !server.has_open_metrics(),
        has_cluster_name: server.get("cluster_name").is_some(),
    })
}

fn are_renamed_by_job(rules: &Rules) -> bool {
    rules.scrape.as_ref().is_some_and(|scrape| scrape.renames_metrics)
}

/// Rewritten files have no second sink, so their gauges keep the usual names. Rules must miss them there too.
pub(super) fn miss_renamed_gauges(rules: &mut Rules, server: &ServerFiles) {
    if server.telemetry().is_some_and(|telemetry| telemetry.value.adds_host_name().is_some())
        && !are_renamed_by_job(rules)
    {
        let done = "The rules got no gauge under its usual name, because your servers add that of the host.";
        rules.differences.push(FileDifference::minor(done, "a renaming that no file shows"));
        for gauge in GAUGES {
            rules.for_drills =
                rules.for_drills.replace(gauge, &gauge.replacen('_', "_without_host_name_", 1));
        }
    }
}
