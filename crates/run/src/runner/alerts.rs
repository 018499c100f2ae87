//! Starts a Prometheus with the scenario's rules for the cluster, if the scenario expects alerts.

use super::run_error::setup_failed;
use super::{RunError, RunRequest, Testbed};
use crate::observe::{AlertObserver, AlertSources};
use std::path::{Path, absolute};
use std::sync::Arc;
use vaultquake_cluster::backend::ClusterView;
use vaultquake_cluster::backend::attach::connection_remarks;
use vaultquake_cluster::services::{Prometheus, SCRAPE_EVERY, Watched};
use vaultquake_model::record::{Journal, RunFolder};
use vaultquake_model::{AlertRule, LoadedRule, RuleExtras, Scenario, Span, scaled_expression};

/// The minimum window of an expression, because a rate needs several samples.
const WINDOW_MIN: Span = Span(SCRAPE_EVERY.0.saturating_mul(4));

/// Refuses rules whose times cannot be scaled.
pub(super) fn check_rules(scenario: &Scenario) -> Result<(), RunError> {
    let Some(expected) = &scenario.alerts else { return Ok(()) };
    scenario.blueprint.alerts.iter().try_for_each(|rule| loaded(rule, expected.scale).map(drop))?;
    scaled(&scenario.deployment.rules, expected.scale).map(drop)
}

pub(super) async fn watch(
    request: &RunRequest,
    testbed: &Testbed,
    view: &Arc<ClusterView>,
    folder: &RunFolder,
    token: &str,
    journal: &Journal,
) -> Result<Option<AlertObserver>, RunError> {
    let scenario = &request.scenario;
    let Some(expected) = &scenario.alerts else { return Ok(None) };
    let none = || RunError::SetUp("no Prometheus was looked for".to_owned());
    let program = request.prometheus.as_deref().ok_or_else(none)?;
    let rules = scenario.blueprint.alerts.iter().map(|rule| loaded(rule, expected.scale));
    let rules: Vec<_> = rules.collect::<Result<Vec<_>, _>>()?.concat();
    let extras = scaled(&scenario.deployment.rules, expected.scale)?;
    let nodes = testbed.cluster.nodes().iter();
    let nodes: Vec<_> = nodes.map(|node| (node.id.as_str().to_owned(), node.endpoint.url.clone())).collect();
    if let Some(remark) = connection_remarks(testbed.cluster.nodes()).first() {
        return Err(RunError::SetUp(format!(
            "alerts are not supported here, because Prometheus connects directly and verifies certificates: {remark}"
        )));
    }
    let (ca_file, client) = testbed.trust();
    let watched = Watched {
        nodes: nodes[..nodes.len() - scenario.joining_nodes()].to_vec(),
        ca_file: ca_file.as_deref(),
        client: client.as_ref().map(|(certificate, key)| (certificate.as_path(), key.as_path())),
        token: (!scenario.server.open_metrics).then_some(token),
        rules: &rules,
    };
    let private = absolute(folder.private()).map_err(setup_failed)?;
    let started = Prometheus::start_with(program, Path::new(&private), &watched, &extras).await;
    let prometheus = started.map_err(setup_failed)?;
    let later = nodes.into_iter().enumerate().skip(watched.nodes.len());
    let sources = AlertSources { extras, later: Some((view.clone(), later.collect())) };
    Ok(Some(AlertObserver::start_with(prometheus, rules, sources, expected.scale, journal.clone())))
}

fn scaled(extras: &RuleExtras, scale: f64) -> Result<RuleExtras, RunError> {
    let mut extras = extras.clone();
    for rule in &mut extras.recordings {
        rule.expr = scaled_expression(&rule.expr, scale, WINDOW_MIN)
            .map_err(|why| RunError::SetUp(format!("recording rule {}: {why}", rule.record)))?;
    }
    for span in extras.options.values_mut().filter_map(|options| options.keep_firing_for.as_mut()) {
        *span = Span(span.0.mul_f64(scale));
    }
    Ok(extras)
}

/// Each form of a rule, with scaled times.
fn loaded(rule: &AlertRule, scale: f64) -> Result<Vec<LoadedRule>, RunError> {
    let one = |(form, expr): (_, &str)| {
        let expr = scaled_expression(expr, scale, WINDOW_MIN)
            .map_err(|why| RunError::SetUp(format!("alert {}: {why}", rule.name)))?;
        let documented_wait_ms = rule.wait.as_ms();
        let wait_ms = documented_wait_ms * scale;
        Ok(LoadedRule { alert: rule.name.clone(), form, expr, wait_ms, documented_wait_ms })
    };
    rule.forms().map(one).collect()
}
