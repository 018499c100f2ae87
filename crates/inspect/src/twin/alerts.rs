//! The team's alert rules and scrape jobs on a twin, and how they differ from the given ones.

use crate::intake::Rules;
use vaultquake_model::error::Result;
use vaultquake_model::{
    AlertRule, AlertWatch, ConfigFile, FaultKind, FileDifference, RuleExtras, Scenario, Span, Step, Target,
    bail,
};
use vaultquake_scenario::RuleSet;

/// The rules are sped up until the fastest waits this long. The team's `prometheus_retention_time` is not
/// shortened, and with its usual value a node reports for so long after the setup that it is sealed.
const WAIT: Span = Span::from_secs(30);
/// The run does not wait for a rule that is slower than this even then.
const WAIT_MAX: Span = Span::from_secs(300);

/// Puts the team's rules in the place of a built-in blueprint's, which say nothing about the team's
/// monitoring. Their names are not known, so any of them may page for a lost node.
///
/// # Errors
/// Why the scenario cannot test them.
pub(super) fn use_rules_of_team(scenario: &mut Scenario, rules: Option<&Rules>) -> Result<()> {
    let Some(watch) = scenario.alerts.take() else { return Ok(()) };
    let Some(rules) = rules else { bail!("it tests alert rules, and your files have none") };
    let loses_a_follower = |step: &Step| {
        matches!(step.fault, FaultKind::Kill | FaultKind::Seal) && step.target == Target::Follower
    };
    if !scenario.timeline.iter().all(loses_a_follower) {
        bail!("it expects a certain alert; name yours under `alerts` in a copy of the scenario");
    }
    let RuleSet { mut alerts, extras, .. } = RuleSet::parse("your alert rules", &rules.for_drills)?;
    let lacks_data = |rule: &AlertRule| rule.forms().all(|(_, expr)| extras.reads_only_other_exporters(expr));
    if alerts.iter().all(lacks_data) {
        bail!("your paging rules read only metrics of other exporters, which a twin does not have");
    }
    let any_may_fire = !watch.fires.is_empty();
    // After a fault such a rule stays, because it may be the one that pages. Without it the run would fail.
    let without_data: Vec<_> = alerts.extract_if(.., |rule| !any_may_fire && lacks_data(rule)).collect();
    let scrape = rules
        .scrape
        .as_ref()
        .map(|jobs| ConfigFile { path: jobs.location.file.clone(), text: jobs.for_drills.clone() });
    let files = rules.sources.iter().map(|source| source.file.display().to_string()).collect();
    let target_labels = rules.labels.clone();
    let fastest =
        alerts.iter().map(|rule| rule.wait.0).filter(|wait| !wait.is_zero()).min().unwrap_or(WAIT.0);
    let scale = WAIT.0.div_duration_f64(fastest).clamp(AlertWatch::SCALE_MIN, 1.0);
    let (awaited, too_slow): (Vec<_>, Vec<_>) =
        alerts.iter().partition(|rule| rule.wait.0.mul_f64(scale) <= WAIT_MAX.0);
    let slowest = awaited
        .iter()
        .map(|rule| rule.wait.0)
        .max()
        .ok_or("each of your alert rules waits too long for a run")?;
    let mut differences = differences(rules, scale);
    differences.extend(too_slow.iter().map(|rule| {
        FileDifference::minor(
            format!("The run was too short for the rule {}.", rule.name),
            "whether it fires",
        )
    }));
    differences.extend(without_data.iter().map(|rule| {
        FileDifference::minor(
            format!("The rule {} was left out, because it reads metrics of other exporters.", rule.name),
            "whether it fires",
        )
    }));
    scenario.blueprint.alerts = alerts;
    scenario.deployment.rules = RuleExtras { files, target_labels, scrape, any_may_fire, ..extras };
    scenario.alerts = Some(AlertWatch { scale, fires: Vec::new() });
    scenario.summary = if any_may_fire {
        "A follower stops serving, and one of your alert rules notices it.".into()
    } else {
        "None of your alert rules fires for a healthy cluster.".into()
    };
    // A run that is too short for a rule would pass, whatever that rule does.
    let watched = Span(slowest.mul_f64(scale) + WAIT.0);
    scenario.steady = scenario.steady.max(if any_may_fire { WAIT } else { watched });
    for step in &mut scenario.timeline {
        step.heal_after = step.heal_after.max(Some(watched));
    }
    scenario.deployment.twin.iter_mut().for_each(|twin| twin.differences.append(&mut differences));
    Ok(())
}

pub fn differences(rules: &Rules, scale: f64) -> Vec<FileDifference> {
    let done = format!(
        "The rules were evaluated once a second, with {:.0} % of their times, without annotations and \
         without the labels that route alerts.",
        scale * 100.0
    );
    let scaled = FileDifference::minor(done, "who is notified, and with what text");
    let mut all: Vec<_> = rules.sources.iter().map(|source| scaled.clone().in_file(&source.file)).collect();
    if rules.scrape.is_none() {
        let mut labels = rules.labels.clone();
        labels.entry("job".to_owned()).or_insert_with(|| "vault".to_owned());
        let labels =
            labels.iter().map(|(name, value)| format!("`{name}={value}`")).collect::<Vec<_>>().join(", ");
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
