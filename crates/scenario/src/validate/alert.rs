//! Chooses the rules that a scenario watches, and checks what it expects of them.

use super::rule::{self, RuleSet};
use crate::error_collector::{ErrorCollector, check_all};
use crate::raw::{RawAlerts, RawExpectedAlert};
use crate::spanned::Spanned;
use vaultquake_model::{
    AlertWatch, Blueprint, Bound, Comparison, ExpectedAlert, Objective, ObjectiveId, RuleExtras, Scenario,
    Unit,
};

/// The rules of the command line replace those of the scenario's files, which replace those of the blueprint.
/// `extras` are the blueprint's at first. Outer `None`: an error was found.
pub(crate) fn of_scenario(
    checker: &mut ErrorCollector,
    raw: Option<&Spanned<RawAlerts>>,
    given: Option<&RuleSet>,
    mut blueprint: Option<&mut Blueprint>,
    extras: &mut RuleExtras,
) -> Option<Option<AlertWatch>> {
    let mut rule_set = given.cloned();
    if let Some(line) = raw.filter(|line| given.is_none() && !line.value.rule_files.is_empty())
        && !rule_set.insert(RuleSet::default()).add_files(checker, &line.value.rule_files)
    {
        return None;
    }
    if let (Some(rule_set), Some(blueprint)) = (rule_set, blueprint.as_mut()) {
        blueprint.alerts = rule_set.alerts;
        *extras = rule_set.extras;
    }
    extras.any_may_fire = raw.map_or(given.is_some(), |line| line.value.fires.is_none());
    let Some(line) = raw else { return Some(given.map(|_| AlertWatch { scale: 1.0, fires: Vec::new() })) };
    let raw = &line.value;
    let scale =
        raw.scale.as_ref().map_or(Some(1.0), |text| checker.decimal(text, AlertWatch::SCALE_MIN..=1.0));
    if let Some(name) = &raw.scrape {
        extras.scrape = Some(super::client_path::read(checker, name)?);
    }
    extras.target_labels = rule::labels(checker, raw.labels.as_ref());
    if let Some(text) = raw.labels.as_ref().and_then(|labels| labels.get("instance")) {
        checker.error(text, "`instance` is the id of each node", "remove this label");
    }
    if blueprint.as_ref().is_some_and(|blueprint| blueprint.alerts.is_empty()) {
        let help = "name your rules with `rule_files: [rules.yml]`, use a blueprint with `alerts`, or \
                    remove this key";
        return checker.reject(line, "the blueprint has no alerts", help);
    }
    let fires = expected(checker, raw.fires.as_deref().unwrap_or_default(), blueprint.as_deref(), extras);
    Some(Some(AlertWatch { scale: scale?, fires: fires? }))
}

fn expected(
    checker: &mut ErrorCollector,
    raw: &[Spanned<RawExpectedAlert>],
    blueprint: Option<&Blueprint>,
    extras: &RuleExtras,
) -> Option<Vec<ExpectedAlert>> {
    checker.no_duplicates(raw.iter().map(|expected| &expected.value.alert), "alert");
    let known: Option<Vec<&str>> =
        blueprint.map(|blueprint| blueprint.alerts.iter().map(|rule| rule.name.as_str()).collect());
    let one = |expected: &Spanned<RawExpectedAlert>| {
        let text = &expected.value.alert;
        match known.as_ref().filter(|known| !known.contains(&text.value.as_str())) {
            Some(known) if extras.files.is_empty() => checker.unknown_word(text, "alert", known),
            Some(known) => {
                let message = format!("this alert is not in {}", extras.files.join(" or "));
                let names = crate::suggest::list(known.iter().copied());
                checker.error(
                    text,
                    message,
                    format!("name one of yours, if need be in a copy of the scenario: {names}"),
                );
            }
            None => {
                let within = checker.positive_span(&expected.value.within, "no alert fires immediately")?;
                return Some(ExpectedAlert { alert: text.value.clone(), within });
            }
        }
        None
    };
    check_all(raw, one)
}

/// Rules that the command line names decide the verdict, whatever the scenario expects.
pub(crate) fn let_them_decide(scenario: &mut Scenario) {
    let id = ObjectiveId::Alerts.name();
    if scenario.blueprint.objective(ObjectiveId::Alerts).is_none() {
        let target = Bound { comparison: Comparison::AtLeast, value: 100.0, unit: Unit::Percent };
        scenario.blueprint.objectives.push(Objective {
            id: id.into(),
            target,
            source: "--rules".into(),
            words: None,
        });
        scenario.replaced.objectives.insert(id.into(), None);
    }
    if !scenario.expects(id) {
        scenario.expect.push(id.into());
    }
}

#[cfg(test)]
mod tests {
    use crate::{load_rules, load_scenario_given};
    use vaultquake_model::Scenario;

    /// Beside it, `a.yml` has the alert A and `b.yml` the alert B. The blueprint `own.yaml` names `a.yml`.
    fn load(blueprint: &str, more: &str, given: Option<&str>) -> Result<Scenario, String> {
        let folder = tempfile::tempdir().unwrap();
        let write = |name: &str, text: String| std::fs::write(folder.path().join(name), text).unwrap();
        for (file, alert) in [("a.yml", "A"), ("b.yml", "B")] {
            write(file, format!("groups: [{{ name: g, rules: [{{ alert: {alert}, expr: up == 0 }}] }}]"));
        }
        let text = "rule_files: [a.yml]\nalerts: [{ record: r, expr: up }, { alert: C, expr: r == 0 }]\n";
        let documented = include_str!("../../shipped/blueprints/kv1.yaml");
        write("own.yaml", format!("{documented}{text}"));
        let load = "load: [{ workload: approle.login, route: any, rate: 1/s }]\nexpect: [server-sound]";
        write("x.yaml", format!("name: x\nsummary: X.\nblueprint: {blueprint}\n{load}\n{more}\n"));
        let given = given.map(|file| load_rules(&[folder.path().join(file)]).unwrap());
        load_scenario_given(&folder.path().join("x.yaml"), None, given.as_ref())
            .map_err(|errors| errors.to_string())
    }

    fn names(scenario: &Scenario) -> Vec<&str> {
        scenario.blueprint.alerts.iter().map(|rule| rule.name.as_str()).collect()
    }

    #[test]
    fn the_nearest_rules_are_watched() {
        let of_blueprint = load("./own.yaml", "alerts: { fires: [] }", None).unwrap();
        let rules = &of_blueprint.deployment.rules;
        assert_eq!(
            (names(&of_blueprint), rules.recordings.len(), rules.any_may_fire),
            (vec!["C", "A"], 1, false)
        );
        let of_scenario = load("./own.yaml", "alerts: { rule_files: [b.yml] }", None).unwrap();
        let rules = &of_scenario.deployment.rules;
        assert_eq!((names(&of_scenario), rules.recordings.len(), rules.any_may_fire), (vec!["B"], 0, true));
        let more = "alerts: { rule_files: [a.yml], fires: [{ alert: B, within: 9s }] }";
        assert_eq!(names(&load("voicecore", more, Some("b.yml")).unwrap()), ["B"]);
        assert!(load("voicecore", more, None).unwrap_err().contains("this alert is not in"));
    }

    #[test]
    fn rules_of_the_command_line_decide_the_verdict_of_any_scenario() {
        let scenario = load("./own.yaml", "", Some("b.yml")).unwrap();
        assert!(
            scenario.alerts.is_some() && scenario.expects("alerts") && scenario.deployment.rules.any_may_fire
        );
        assert!(scenario.blueprint.objective(vaultquake_model::ObjectiveId::Alerts).is_some());
    }

    #[test]
    fn no_label_changes_where_prometheus_scrapes() {
        for label in ["__address__", "instance"] {
            assert!(load("workflow", &format!("alerts: {{ labels: {{ {label}: x }} }}"), None).is_err());
        }
    }
}
