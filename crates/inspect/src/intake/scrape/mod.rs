//! Takes from a configuration of Prometheus the jobs that scrape the cluster, for `alerts.scrape` of a drill.
//!
//! The file also has the credentials of other systems, so it is not copied. A job keeps its options, and
//! each one that is left out or replaced becomes a difference.

mod job;
mod rule_files;
#[cfg(test)]
mod tests;

pub(crate) use job::typed;
pub(crate) use rule_files::keep_loaded;

use crate::intake::address::{Address, names_the_server};
use crate::intake::client_path::ServerFiles;
use crate::intake::rules::{self, difference_at};
use crate::intake::yaml_tree::{self, Node};
use crate::intake::{Deployment, FileRole, Rules, Scrape, Source, SourceLocation, Tree};
use crate::rules::details::Property;
use serde_json::{Value, json};
use vaultquake_model::{FileDifference, RuleExtras, prometheus_duration};

/// With a longer interval, one failed scrape lets a series go stale.
const INTERVAL_MAX_MS: f64 = 120_000.0;

/// The configurations of Prometheus among the texts. One that is no YAML is named as unread.
pub(crate) fn configurations<'s>(
    texts: impl Iterator<Item = &'s Source>,
    deployment: &mut Deployment,
) -> Vec<Node> {
    let mut found = Vec::new();
    for source in texts.filter(|source| source.text.lines().any(|line| line.starts_with("scrape_configs:"))) {
        match yaml_tree::documents(source) {
            // Promtail has the same key.
            Ok(documents) => found.extend(documents.into_iter().filter(|file| file.get("clients").is_none())),
            Err(location) => {
                let reason =
                    format!("{location} is no YAML; render it, and check it with `promtool check config`");
                deployment.leave(&source.file, &reason);
            }
        }
    }
    found
}

/// Tells the deployment's rules where their series come from.
pub(crate) fn add(configurations: &[Node], tree: &Tree, deployment: &mut Deployment) {
    let Some(mut rules) = deployment.rules.take() else { return };
    let mut all = Vec::new();
    for file in configurations {
        all.extend(
            file.list("scrape_configs").iter().map(|entry| (file, job::with_target_files(entry, tree))),
        );
    }
    let (mut chosen, mut others): (Vec<_>, Vec<_>) = all.iter().partition(|(_, job)| is_for_servers(job));
    if chosen.iter().any(|(_, job)| has_known_target(job, deployment)) {
        let is_foreign = |job: &Node| !job::discovers(job) && !has_known_target(job, deployment);
        others.extend(chosen.extract_if(.., |(_, job)| is_foreign(job)));
    }
    let mut jobs = Vec::<Value>::new();
    let mut first = None;
    let mut can_run = true;
    for (file, job) in &chosen {
        let written = job::for_drills(job, file, &mut rules);
        deployment.take(&job.location.file, FileRole::ScrapeConfiguration);
        rules.differences.extend(slow_intervals(job, file, &rules).into_iter().chain(undelivered(file)));
        let silent = if configurations.len() == 1 { pages_nobody(file) } else { None };
        deployment.operations.details.saw(Property::NoAlertmanager, silent);
        can_run &= written.is_some();
        let Some(written) = written else { continue };
        match jobs.iter().find(|known| known["job_name"] == written["job_name"]) {
            Some(known) if *known == written => {}
            Some(_) => {
                let done = "This job did not run, because another has its name.";
                rules.differences.push(difference_at([&job.location], FileDifference::decisive(done, "it")));
            }
            None => jobs.push(written),
        }
        first.get_or_insert(job.location.clone());
    }
    if can_run && let Some(location) = first {
        rules.labels.insert("job".to_owned(), job::label(&jobs[0]));
        for name in others.iter().filter_map(|(_, job)| job.text("job_name")) {
            if jobs.iter().all(|known| known["job_name"] != name) {
                jobs.push(json!({ "job_name": name }));
            }
        }
        rules.differences.extend(others.iter().map(|(_, job)| {
            let done = "Jobs that scrape other programs had no targets.";
            job::about(job, FileDifference::minor(done, "alerts on their metrics"))
        }));
        let for_drills = format!("{:#}\n", json!({ "scrape_configs": jobs }));
        let renames = |(_, job): &&(_, Node)| {
            job.list("metric_relabel_configs")
                .iter()
                .any(|step| step.text("target_label") == Some("__name__"))
        };
        rules.scrape = Some(Scrape { location, for_drills, renames_metrics: chosen.iter().any(renames) });
    } else if let Some(file) = configurations.first()
        && chosen.is_empty()
        && !all.iter().any(|(_, job)| job::discovers(job))
    {
        let done = "Every node was scraped, although no job of this file scrapes one.";
        let difference = FileDifference::decisive(done, "whether your alerts get any metrics");
        rules.differences.push(difference_at([&file.location_of("scrape_configs")], difference));
    }
    deployment.rules = Some(rules);
}

/// One sign is enough, because the others may be the mistake.
fn is_for_servers(job: &Node) -> bool {
    let path = job.text("metrics_path").unwrap_or_default();
    let name = job.text("job_name").unwrap_or_default();
    let is_other_program =
        job.mentions("__param_target") || path.contains("agent/") || path.contains("proxy/");
    let has_port = job::targets(job).any(|target| target.port == Some(Address::API_PORT));
    let is_named = names_the_server(name) && job.at("params.format").is_some()
        || job::discovers(job) && ["vault", "openbao", "bao"].contains(&name);
    !is_other_program && (job.mentions("sys/metrics") || has_port || is_named || job.mentions(job::NODES))
}

/// Whether it scrapes a node, or an address that clients use.
fn has_known_target(job: &Node, deployment: &Deployment) -> bool {
    let nodes = ServerFiles::of(&deployment.server).node_addresses();
    let clients = deployment.clients.iter().map(|client| &client.source);
    let texts: Vec<_> =
        clients.chain(deployment.balancer.as_ref().map(|balancer| &balancer.source)).collect();
    job::targets(job).any(|target| {
        nodes.iter().any(|node| Address { port: target.port, ..node.clone() }.is_same_as(&target))
            || !target.is_local()
                && texts.iter().any(|source| source.text.contains(&format!("{}:", target.host)))
    })
}

/// Drills scrape once a second, which hides an interval that is too long for the rules.
fn slow_intervals(job: &Node, file: &Node, rules: &Rules) -> Option<FileDifference> {
    let length_ms = |node: &Node| prometheus_duration(&node.plain_text()).map_or(0.0, |span| span.as_ms());
    let alerts = rules::alerts(rules);
    let rates = alerts.iter().map(|alert| &alert.value.expr).filter(|expr| !expr.contains("_over_time"));
    let windows_ms = rates.map(|expr| RuleExtras::default().lookback_ms(expr, 1.0));
    let shortest_ms = windows_ms.filter(|ms| *ms > 0.0).fold(f64::INFINITY, f64::min);
    let scrape = job.get("scrape_interval").or(file.at("global.scrape_interval"));
    let mut both = scrape.into_iter().chain(file.at("global.evaluation_interval"));
    let slow = both.find(|interval| length_ms(interval) > INTERVAL_MAX_MS);
    let slow = slow.or(scrape.filter(|interval| length_ms(interval) >= shortest_ms))?;
    let done = "This interval was shortened, although it is over 2 min or as long as the window of an alert.";
    Some(difference_at([&slow.location], FileDifference::decisive(done, "whether alerts fire in time")))
}

/// With `remote_write`, another system may evaluate the same rules.
fn pages_nobody(file: &Node) -> Option<SourceLocation> {
    if file.get("alerting").or(file.get("remote_write")).is_some() {
        return None;
    }
    let rule_files = file.get("rule_files")?;
    Some(rule_files.location.clone())
}

fn undelivered(file: &Node) -> Option<FileDifference> {
    let filters = |step: &Node| matches!(step.text("action"), Some("drop" | "keep"));
    let untested = "whether it reaches anybody";
    let despite = |cause: &str| {
        FileDifference::decisive(format!("A firing alert counted as a page, although {cause}."), untested)
    };
    let difference = if file.list("alerting.alertmanagers").is_empty() {
        despite("no Alertmanager is named")
    } else if file.list("alerting.alert_relabel_configs").iter().any(filters) {
        despite("some are dropped here")
    } else {
        FileDifference::minor("No Alertmanager ran, so a firing alert counted as a page.", untested)
    };
    let rule_files = file.get("rule_files")?;
    Some(job::about(file.get("alerting").unwrap_or(rule_files), difference))
}
