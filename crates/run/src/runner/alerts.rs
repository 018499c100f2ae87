//! Starts a Prometheus with the scenario's rules for the cluster, if the scenario expects alerts.

use super::run_context::Run;
use super::run_error::setup_failed;
use super::{RunError, Testbed};
use crate::monitoring::{Jobs, Review, collect};
use crate::observe::{AlertObserver, AlertSources};
use std::path::absolute;
use std::sync::Arc;
use vaultquake_cluster::backend::ClusterView;
use vaultquake_cluster::backend::attach::connection_remarks;
use vaultquake_cluster::services::{Prometheus, SCRAPE_EVERY, Scraping, Watched};
use vaultquake_model::{
    AlertRule, Event, FileDifference, LoadedRule, RuleExtras, Scenario, Span, scaled_expression,
};

/// The minimum window of an expression, because a rate needs several samples.
const WINDOW_MIN: Span = Span(SCRAPE_EVERY.0.saturating_mul(4));

/// Refuses rules whose times cannot be scaled, and scrape jobs that cannot be read.
pub(super) fn check_rules(scenario: &Scenario) -> Result<(), RunError> {
    let Some(expected) = &scenario.alerts else { return Ok(()) };
    scenario.blueprint.alerts.iter().try_for_each(|rule| loaded(rule, expected.scale).map(drop))?;
    jobs(scenario)?;
    scaled(&scenario.deployment.rules, expected.scale).map(drop)
}

fn jobs(scenario: &Scenario) -> Result<Jobs, RunError> {
    let Some(file) = &scenario.deployment.rules.scrape else { return Ok(Jobs::default()) };
    Jobs::parse(file).map_err(setup_failed)
}

pub(super) async fn watch(
    run: &Run<'_>,
    view: &Arc<ClusterView>,
    token: &str,
) -> Result<Option<AlertObserver>, RunError> {
    let Run { request, testbed, folder, journal, .. } = *run;
    let scenario = &request.scenario;
    let Some(expected) = &scenario.alerts else { return Ok(None) };
    let none = || RunError::SetUp("no Prometheus was looked for".to_owned());
    let program = request.prometheus.as_deref().ok_or_else(none)?;
    let rules = scenario.blueprint.alerts.iter().map(|rule| loaded(rule, expected.scale));
    let rules: Vec<_> = rules.collect::<Result<Vec<_>, _>>()?.concat();
    let mut extras = scaled(&scenario.deployment.rules, expected.scale)?;
    let nodes = testbed.cluster.nodes().iter();
    let nodes: Vec<_> = nodes.map(|node| (node.id.as_str().to_owned(), node.endpoint.url.clone())).collect();
    if testbed.origin.hosts().is_none()
        && let Some(remark) = connection_remarks(testbed.cluster.nodes()).first()
    {
        return Err(RunError::SetUp(format!(
            "alerts are not supported here, because Prometheus connects directly and verifies certificates: \
             {remark}"
        )));
    }
    let (ca_file, client) = testbed.trust();
    let watched = Watched {
        nodes: nodes[..nodes.len() - scenario.joining_nodes()].to_vec(),
        ca_file: ca_file.as_deref(),
        client: client.as_ref().map(|(certificate, key)| (certificate.as_path(), key.as_path())),
        token: if scenario.server.open_metrics { None } else { Some(token) },
        rules: &rules,
    };
    let private = absolute(folder.private()).map_err(setup_failed)?;
    let later = nodes.into_iter().enumerate().skip(watched.nodes.len());
    let mut sources =
        AlertSources { later: Some((view.clone(), later.collect())), ..AlertSources::default() };
    let prometheus = if testbed.origin.hosts().is_none() && extras.scrape.is_none() {
        Prometheus::start_with(program, &private, &watched, &extras).await.map_err(setup_failed)?
    } else {
        let jobs = jobs(scenario)?;
        let job_file = testbed.origin.hosts().and(extras.scrape.as_ref()).map(|file| file.path.clone());
        let review = Review::new(&mut extras, &jobs, job_file);
        sources.only_leader = jobs.see_only_leader();
        let expected_nodes = if sources.only_leader { 1 } else { watched.nodes.len() };
        let scraping = scraping(&jobs, scenario, testbed, view, watched, token).map_err(setup_failed)?;
        let mut prometheus =
            Prometheus::spawn(program, &private, scraping, &rules, &extras).map_err(setup_failed)?;
        prometheus.follow(Some(view.followed())).map_err(setup_failed)?;
        let targets = prometheus.first_scrapes(false).await;
        if let Some(cause) = prometheus.refusal() {
            let failure = review.of_jobs("Prometheus refuses its configuration".to_owned(), cause);
            let troubles = vec![format!("{}: {}", failure.what, failure.cause)];
            journal.write(Event::AlertRules {
                scale: expected.scale,
                scrape_ms: SCRAPE_EVERY.as_ms(),
                rules,
            });
            journal.write(Event::AlertsWatched {
                looks: 0,
                longest_gap_ms: 0.0,
                missing: Vec::new(),
                troubles,
            });
            journal.write(Event::MonitoringFailed(failure.into()));
            return Ok(None);
        }
        sources.failures = review.of_targets(&targets.map_err(setup_failed)?, expected_nodes);
        sources.review = Some(review);
        prometheus
    };
    sources.extras = extras;
    Ok(Some(AlertObserver::start_with(prometheus, rules, sources, expected.scale, journal.clone())))
}

/// The user's jobs if they can run, or else the nearest thing.
fn scraping(
    jobs: &Jobs,
    scenario: &Scenario,
    testbed: &Testbed,
    view: &Arc<ClusterView>,
    watched: Watched,
    token: &str,
) -> vaultquake_model::error::Result<Scraping> {
    let RuleExtras { scrape, target_labels, .. } = &scenario.deployment.rules;
    match (testbed.origin.hosts(), scrape) {
        (Some(hosted), Some(file)) => jobs.place(&file.path, hosted, scenario, view, token),
        (Some(hosted), None) => {
            let mut relays = Vec::new();
            let nodes = collect(hosted, testbed.cluster.nodes(), view, &mut relays)?;
            // A listener that needs no token ignores it.
            let watched = Watched { nodes, ca_file: None, token: Some(token), ..watched };
            Ok(Scraping { relays, ..Scraping::of_nodes(&watched, target_labels, false) })
        }
        (None, _) => {
            let done = "A job of Vaultquake ran in place of yours, because the nodes have no hosts.";
            let difference = FileDifference::decisive(done, "their targets, paths, tokens and relabelling");
            testbed.account.note(scrape.as_ref().map(|file| difference.in_file(&file.path)));
            Ok(Scraping::of_nodes(&watched, target_labels, jobs.see_only_leader()))
        }
    }
}

fn scaled(extras: &RuleExtras, scale: f64) -> Result<RuleExtras, RunError> {
    let mut extras = extras.clone();
    for rule in &mut extras.recordings {
        rule.expr = scaled_expression(&rule.expr, scale, WINDOW_MIN)
            .map_err(|error| RunError::SetUp(format!("recording rule {}: {error}", rule.record)))?;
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
            .map_err(|error| RunError::SetUp(format!("alert {}: {error}", rule.name)))?;
        let documented_wait_ms = rule.wait.as_ms();
        let wait_ms = documented_wait_ms * scale;
        Ok(LoadedRule { alert: rule.name.clone(), form, expr, wait_ms, documented_wait_ms })
    };
    rule.forms().map(one).collect()
}
