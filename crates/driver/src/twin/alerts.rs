//! The team's alert rules and scrape jobs on a twin, and how they differ from the given ones.

use vaultquake_intake::Rules;
use vaultquake_model::error::Result;
use vaultquake_model::{AlertWatch, ConfigFile, FaultKind, FileDifference, RuleExtras, Scenario, Span, bail};
use vaultquake_scenario::RuleSet;

/// The rules are sped up until the slowest waits this long.
const WAIT_S: f64 = 8.0;
const SCALE_MIN: f64 = 0.05;

/// Puts the team's rules in the place of a built-in blueprint's, which say nothing about the team's monitoring. Their names are not
/// known, so any of them may page for a lost node.
///
/// # Errors
/// Why the scenario cannot test them.
pub(super) fn use_rules_of_team(scenario: &mut Scenario, rules: Option<&Rules>) -> Result<()> {
    let Some(watch) = scenario.alerts.take() else { return Ok(()) };
    let Some(rules) = rules else { bail!("it tests alert rules, and your files have none") };
    if !scenario.timeline.iter().all(|step| matches!(step.fault, FaultKind::Kill | FaultKind::Seal)) {
        bail!("it expects a certain alert; name yours under `alerts` in a copy of the scenario");
    }
    let RuleSet { alerts, extras, .. } = RuleSet::parse("rules.yml", &rules.for_drills)?;
    let scrape = rules
        .scrape
        .as_ref()
        .map(|jobs| ConfigFile { path: jobs.place.file.clone(), text: jobs.for_drills.clone() });
    let files = rules.sources.iter().map(|source| source.file.display().to_string()).collect();
    let (target_labels, any_may_fire, scale) = (rules.labels.clone(), !watch.fires.is_empty(), scale(rules));
    scenario.blueprint.alerts = alerts;
    scenario.deployment.rules = RuleExtras { files, target_labels, scrape, any_may_fire, ..extras };
    scenario.alerts = Some(AlertWatch { scale, fires: Vec::new() });
    let retention = &mut scenario.server.metrics_retention;
    *retention = retention.map(|span| Span(span.0.mul_f64(scale / watch.scale)));
    scenario.deployment.twin.iter_mut().for_each(|twin| twin.differences.extend(differences(rules)));
    Ok(())
}

pub fn scale(rules: &Rules) -> f64 {
    let longest_s = rules.alerts.iter().map(|alert| alert.value.1.0.as_secs_f64()).fold(0.0, f64::max);
    ((WAIT_S / longest_s).clamp(SCALE_MIN, 1.0) * 100.0).round() / 100.0
}

pub fn differences(rules: &Rules) -> Vec<FileDifference> {
    let done = format!(
        "The rules were evaluated once a second, with {:.0} % of their times, without annotations and \
         without the labels that route alerts.",
        scale(rules) * 100.0
    );
    let scaled = FileDifference::minor(done, "who is notified, and with what text");
    let mut all = Vec::from_iter(rules.sources.iter().map(|source| scaled.clone().in_file(&source.file)));
    if rules.scrape.is_none() {
        let mut labels = rules.labels.clone();
        labels.entry("job".to_owned()).or_insert_with(|| "vault".to_owned());
        let labels =
            Vec::from_iter(labels.iter().map(|(name, value)| format!("`{name}={value}`"))).join(" and ");
        let done =
            format!("Each node was scraped with {labels}, and without a token if a listener allows it.");
        all.push(FileDifference::minor(done, "the jobs of your prometheus.yml"));
    }
    for difference in &rules.differences {
        match all.iter_mut().find(|known| known.file == difference.file && known.done == difference.done) {
            Some(known) => {
                known.lines.extend(&difference.lines);
                known.lines.sort_unstable();
                known.lines.dedup();
            }
            None => all.push(difference.clone()),
        }
    }
    all
}
