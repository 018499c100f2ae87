//! Alerts that fire late, or cannot fire with the server's configuration.

use super::server_files::ServerFiles;
use crate::rules::{self, Alert, is_of_the_server};
use crate::{Harm, Place, Placed, Rules, Weakness};
use vaultquake_model::input::Hcl;
use vaultquake_model::{Product, Span};

/// Nearly half of what an SLO of 99.95 % allows in a month.
const LATE: Span = Span::from_secs(600);
const UNSEALED: &str = "vault_core_unsealed";
const ACTIVE: &str = "vault_core_active";
/// What each metric tells of.
const OUTAGES: [(&str, &str); 3] =
    [("up", "a node that is down"), (UNSEALED, "a sealed node"), (ACTIVE, "a cluster without a leader")];

pub(super) fn weaknesses(rules: &Rules, server: &ServerFiles, product: Option<Product>) -> Vec<Weakness> {
    let alerts = rules::alerts(rules);
    let mut found: Vec<_> = late(&alerts).into_iter().collect();
    found.extend(without_metrics(&alerts, server).or_else(|| blind_to_sealed(&alerts, server, product)));
    found
}

fn unnoticed(code: &'static str, what: String, places: Vec<Place>, advice: &str) -> Weakness {
    Weakness { code, harm: Harm::Unnoticed, what, places, advice: advice.to_owned(), shown_by: None }
}

/// Those that read the present value of the metric, and do not count its changes.
fn watching<'a>(alerts: &'a [Placed<Alert>], metric: &'a str) -> impl Iterator<Item = &'a Placed<Alert>> {
    alerts.iter().filter(move |it| it.value.metrics.contains(metric) && !it.value.expr.contains("changes("))
}

/// Only the fastest alert for each kind of outage counts.
fn late(alerts: &[Placed<Alert>]) -> Option<Weakness> {
    let fastest = |(metric, outage)| Some((watching(alerts, metric).min_by_key(|it| it.value.wait)?, outage));
    let late: Vec<_> =
        OUTAGES.into_iter().filter_map(fastest).filter(|(it, _)| it.value.wait >= LATE).collect();
    let (Placed { value: Alert { name, wait, .. }, .. }, outage) =
        late.iter().max_by_key(|(it, _)| it.value.wait)?;
    let what = format!("The alert {name} waits {wait}, so {outage} pages nobody for that long.");
    let mut places: Vec<_> = late.iter().map(|(it, _)| it.place.clone()).collect();
    places.dedup();
    Some(unnoticed("alert-waits-long", what, places, "Set `for: 1m`."))
}

fn without_metrics(alerts: &[Placed<Alert>], server: &ServerFiles) -> Option<Weakness> {
    let alert = alerts.iter().find(|it| it.value.metrics.iter().any(|metric| is_of_the_server(metric)))?;
    let (why, place) = match server.get("telemetry") {
        None => ("has no stanza `telemetry`", server.place()?),
        Some(it) if retention(it.value) == Some(0.0) => ("has `prometheus_retention_time = 0`", it.place),
        Some(_) => return None,
    };
    let what =
        format!("The server {why}, so Prometheus gets no metrics for alerts such as {}.", alert.value.name);
    let advice =
        "Set `prometheus_retention_time = \"24h\"` and `disable_hostname = true` in the stanza `telemetry`.";
    Some(unnoticed("metrics-not-exported", what, vec![place, alert.place.clone()], advice))
}

/// The alert waits for a 0 that a sealed node does not deliver.
fn blind_to_sealed(
    alerts: &[Placed<Alert>],
    server: &ServerFiles,
    product: Option<Product>,
) -> Option<Weakness> {
    let sees_absence = |it: &Placed<Alert>| {
        let expr = &it.value.expr;
        ["unless", "absent", "sum", "count"].iter().any(|word| expr.contains(word))
    };
    let alert = watching(alerts, UNSEALED).min_by_key(|it| it.value.wait)?;
    if watching(alerts, UNSEALED).any(sees_absence) {
        return None;
    }
    let (Alert { name, wait, .. }, telemetry) = (&alert.value, server.get("telemetry")?);
    let places = vec![alert.place.clone(), telemetry.place];
    if !server.has_open_metrics() {
        // The scrape fails, so an alert on `up` tells of the sealed node.
        let what = format!(
            "The alert {name} cannot fire, because a sealed node cannot check the token of a scrape."
        );
        let advice = "Set `unauthenticated_metrics_access = true` in the listener's `telemetry`, or alert on `up == 0`.";
        return watching(alerts, "up")
            .next()
            .is_none()
            .then(|| unnoticed("metrics-need-token", what, places, advice));
    }
    let is_short = retention(telemetry.value).is_some_and(|seconds| seconds < wait.0.as_secs_f64());
    let what = format!(
        "The alert {name} cannot fire for a node that restarts sealed: it waits {wait}, and Vault reports \
         `{UNSEALED}` only for the shorter `prometheus_retention_time`."
    );
    let advice =
        "Alert on `up == 1 unless on (instance) vault_core_unsealed == 1`, or set a longer retention time.";
    (is_short && product != Some(Product::OpenBao))
        .then(|| unnoticed("metric-expires-before-alert", what, places, advice))
}

fn retention(telemetry: &Hcl) -> Option<f64> {
    telemetry.get("prometheus_retention_time")?.seconds()
}
