//! Alerts that fire late, or cannot fire with the server's configuration.

use super::server_files::ServerFiles;
use super::telemetry::DEFAULT_PREFIX;
use crate::rules::{self, Alert, is_of_the_server};
use crate::{Code, Finding, Harm, Place, Placed, Rules};
use regex_lite::Regex;
use vaultquake_model::{FileDifference, Product, Span};

/// Nearly half of what an SLO of 99.95 % allows in a month.
const LATE: Span = Span::from_secs(600);
const UNSEALED: &str = "vault_core_unsealed";
const ACTIVE: &str = "vault_core_active";
/// What each metric tells of.
const OUTAGES: [(&str, &str); 3] =
    [("up", "a node that is down"), (UNSEALED, "a sealed node"), (ACTIVE, "a cluster without a leader")];
/// How the names of the gauges begin that alerts use. Counters and summaries never get the name of the host.
const GAUGES: [&str; 7] = [
    UNSEALED,
    ACTIVE,
    "vault_autopilot_",
    "vault_expire_num_",
    "vault_raft_peers",
    "vault_raft_storage_stats_",
    "vault_runtime_num_",
];
/// Without the job, it would fire for every other target of that Prometheus.
const SEALED_RULE: &str = "`up{job=\"JOB\"} == 1 unless on (instance) vault_core_unsealed == 1`, with the \
                           job that scrapes only the servers";

pub(super) fn findings(rules: &Rules, server: &ServerFiles, product: Option<Product>) -> Vec<Finding> {
    let alerts = rules::alerts(rules);
    let of_metrics = without_metrics(&alerts, server)
        .or_else(|| renamed(&alerts, server).filter(|_| !are_renamed_by_job(rules)))
        .or_else(|| blind_to_sealed(&alerts, server, product))
        .or_else(|| fires_when_unsealed(&alerts, server));
    late(&alerts).into_iter().chain(of_metrics).collect()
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

fn unnoticed(code: Code, what: String, places: Vec<Place>, advice: impl Into<String>) -> Finding {
    Finding::of_harm(code, Harm::Unnoticed, what).at(places).advising(advice)
}

/// Those that read the present value of the metric, and do not count its changes.
fn watching<'a>(alerts: &'a [Placed<Alert>], metric: &'a str) -> impl Iterator<Item = &'a Placed<Alert>> {
    alerts.iter().filter(move |it| it.value.metrics.contains(metric) && !it.value.expr.contains("changes("))
}

/// Only the fastest alert for each kind of outage counts.
fn late(alerts: &[Placed<Alert>]) -> Option<Finding> {
    let fastest = |(metric, outage)| Some((watching(alerts, metric).min_by_key(|it| it.value.wait)?, outage));
    let late: Vec<_> =
        OUTAGES.into_iter().filter_map(fastest).filter(|(it, _)| it.value.wait >= LATE).collect();
    let (Placed { value: Alert { name, wait, .. }, .. }, outage) =
        late.iter().max_by_key(|(it, _)| it.value.wait)?;
    let what = format!("The alert {name} waits {wait}, so {outage} pages nobody for that long.");
    let mut places: Vec<_> = late.iter().map(|(it, _)| it.place.clone()).collect();
    places.dedup();
    let advice = "Let it wait only a little longer than a planned restart takes, such as with `for: 2m`.";
    Some(unnoticed(Code::AlertWaitsLong, what, places, advice))
}

fn without_metrics(alerts: &[Placed<Alert>], server: &ServerFiles) -> Option<Finding> {
    let alert = alerts.iter().find(|it| it.value.metrics.iter().any(|metric| is_of_the_server(metric)))?;
    let (why, place) = match server.telemetry() {
        None => ("has no stanza `telemetry`", server.place()?),
        Some(it) if it.value.retention_s() == Some(0.0) => ("has `prometheus_retention_time = 0`", it.place),
        Some(_) => return None,
    };
    let what =
        format!("The server {why}, so Prometheus gets no metrics for alerts such as {}.", alert.value.name);
    let advice = format!(
        "In the stanza `telemetry`, set `disable_hostname = true` and a `prometheus_retention_time` of \
         twice the scrape interval. For sealed nodes, alert on {SEALED_RULE}."
    );
    Some(unnoticed(Code::MetricsNotExported, what, vec![place, alert.place.clone()], advice))
}

fn renamed(alerts: &[Placed<Alert>], server: &ServerFiles) -> Option<Finding> {
    let Placed { value: telemetry, place } = server.telemetry()?;
    let is_a_gauge = |metric: &String| GAUGES.iter().any(|start| metric.starts_with(start));
    let alert = alerts.iter().find(|alert| alert.value.metrics.iter().any(is_a_gauge))?;
    let (why, advice) = if telemetry.prefix() == DEFAULT_PREFIX {
        let why = format!("with `{}` their names contain that of the host", telemetry.adds_host_name()?);
        let advice = "Rename them with `metric_relabel_configs` in Prometheus. Or set `disable_hostname = \
                      true`, which also changes the names that the other sink gets.";
        (why, advice)
    } else {
        let why = "`metrics_prefix` gives them other names".to_owned();
        (why, "Begin the names in your rules with that prefix.")
    };
    let what = format!("The alert {} does not find its gauges, because {why}.", alert.value.name);
    Some(unnoticed(Code::MetricsRenamed, what, vec![alert.place.clone(), place], advice))
}

/// Until a node is unsealed, it knows the name of its cluster only from `cluster_name`.
fn fires_when_unsealed(alerts: &[Placed<Alert>], server: &ServerFiles) -> Option<Finding> {
    let telemetry = server.telemetry().filter(|_| server.get("cluster_name").is_none())?;
    let retention_s = telemetry.value.retention_s()?;
    let any_series = Regex::new(r"^vault_core_unsealed\s*(\{[^}]*\})?\s*(==\s*0|<\s*1|!=\s*1)$").ok()?;
    let alert = alerts.iter().find(|Placed { value: Alert { expr, wait, .. }, .. }| {
        any_series.is_match(expr.trim()) && !expr.contains("cluster") && wait.0.as_secs_f64() < retention_s
    })?;
    let what = format!(
        "The alert {} also fires for a healthy node, which keeps `{UNSEALED}{{cluster=\"\"}}` at 0 for the \
         `prometheus_retention_time` after each start.",
        alert.value.name
    );
    let places = vec![alert.place.clone(), telemetry.place];
    Some(unnoticed(Code::AlertFiresWhenUnsealed, what, places, format!("Alert on {SEALED_RULE}.")))
}

/// The alert waits for a 0 that a sealed node does not deliver.
fn blind_to_sealed(
    alerts: &[Placed<Alert>],
    server: &ServerFiles,
    product: Option<Product>,
) -> Option<Finding> {
    let sees_absence = |it: &Placed<Alert>| {
        let expr = &it.value.expr;
        ["unless", "absent", "sum", "count"].iter().any(|word| expr.contains(word))
    };
    let alert = watching(alerts, UNSEALED).min_by_key(|it| it.value.wait)?;
    if watching(alerts, UNSEALED).any(sees_absence) {
        return None;
    }
    let (Alert { name, wait, .. }, telemetry) = (&alert.value, server.telemetry()?);
    let places = vec![alert.place.clone(), telemetry.place];
    if !server.has_open_metrics() {
        // The scrape fails, so an alert on `up` tells of the sealed node.
        let what = format!(
            "The alert {name} cannot fire, because a sealed node cannot check the token of a scrape."
        );
        let advice = "Alert on `up == 0` for the servers' job too. Or set `unauthenticated_metrics_access = \
                      true` in the listener's `telemetry`, which shows the metrics to all who reach it.";
        return watching(alerts, "up")
            .next()
            .is_none()
            .then(|| unnoticed(Code::MetricsNeedToken, what, places, advice));
    }
    let is_short = telemetry.value.retention_s().is_some_and(|seconds| seconds < wait.0.as_secs_f64());
    let what = format!(
        "The alert {name} cannot fire for a node that restarts sealed: it waits {wait}, and Vault reports \
         `{UNSEALED}` only for the shorter `prometheus_retention_time`."
    );
    let advice = format!("Alert on {SEALED_RULE}. With a longer retention time, healthy nodes would page.");
    (is_short && product != Some(Product::OpenBao))
        .then(|| unnoticed(Code::MetricExpiresBeforeAlert, what, places, advice))
}
