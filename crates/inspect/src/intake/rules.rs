//! Reads the rules for Prometheus that are about the cluster.

use crate::intake::address::names_the_server;
use crate::intake::label_matchers::{Matcher, matchers};
use crate::intake::{Located, Rules, Source, SourceLocation};
use serde::Deserialize;
use serde_json::json;
use serde_saphyr::Spanned;
use std::collections::{BTreeMap, BTreeSet};
use vaultquake_input::client_path::is_in;
use vaultquake_model::error::Result;
use vaultquake_model::{
    FileDifference, Product, RuleExtras, Selector, Span, bail, prometheus_duration, scaled_expression,
};

/// The labels that a scrape adds, unlike those that the server exports.
const TARGET_LABELS: &str = "app app_kubernetes_io_instance app_kubernetes_io_name cluster container \
                             datacenter dc endpoint env environment job kubernetes_namespace namespace pod \
                             region service site stage team";

/// The labels that name the program of a target.
const PROGRAM_LABELS: &str = "job app app_kubernetes_io_name container service";

const URGENT: &str = "page critical emergency high error";
const NOT_URGENT: &str = "ticket warning warn info low none";
/// What an alert is about that cannot tell of an outage.
const UNRELATED: &str = "backup snapshot dump certificate";

#[derive(Deserialize)]
struct File {
    groups: Option<Vec<Group>>,
    spec: Option<Spec>,
    items: Option<Vec<File>>,
}

#[derive(Deserialize)]
struct Spec {
    groups: Option<Vec<Group>>,
}

#[derive(Deserialize)]
struct Group {
    rules: Option<Vec<Spanned<RawRule>>>,
}

/// Labels matter only for a recorded series. Those of an alert route its notifications, and may have secrets.
#[derive(Deserialize)]
struct RawRule {
    alert: Option<String>,
    record: Option<String>,
    expr: String,
    #[serde(rename = "for")]
    wait: Option<String>,
    keep_firing_for: Option<String>,
    labels: Option<BTreeMap<String, Option<String>>>,
}

/// An alert about the cluster.
pub(crate) struct Alert {
    pub name: String,
    pub expr: String,
    pub wait: Span,
    pub metrics: BTreeSet<String>,
}

pub(crate) fn is_rule_file(source: &Source) -> bool {
    let has_key = |key: &str| {
        let mut lines = source.text.lines().map(|line| line.trim_start_matches([' ', '-', '"']));
        lines.any(|line| line.strip_prefix(key).is_some_and(|rest| rest.starts_with([':', '"'])))
    };
    if !has_key("groups") || !source.text.contains("expr") {
        return false;
    }
    match parse(source) {
        Ok(rules) => rules.iter().any(|rule| is_named(&rule.value)),
        // Reading it then tells what is wrong.
        Err(_) => {
            has_key("alert")
                && names_the_server(&source.text)
                && !source.file.to_string_lossy().ends_with(".md")
        }
    }
}

fn is_named(rule: &RawRule) -> bool {
    // `up{job!="vault"}` is about everything else.
    let excluding = matchers(&rule.expr).into_iter().filter(|matcher| matcher.is_negated);
    let selecting = excluding.fold(rule.expr.clone(), |expr, matcher| expr.replace(matcher.text, ""));
    names_the_server(&selecting) || rule.alert.as_deref().is_some_and(names_the_server)
}

pub(crate) fn read(sources: Vec<Source>) -> Result<Rules> {
    let rules = about_the_cluster(&sources)?;
    if rules.is_empty() {
        bail!("no rule reads a metric of Vault or OpenBao; add the file with those rules");
    }
    let (kept, left_out) = those_that_page(rules);
    let rules = kept;
    let left_out = left_out.into_iter().filter_map(|rule| rule.value.alert).collect();
    let for_drills = rules.iter().map(|rule| written(&rule.value)).collect::<String>();
    let alerts = alerts_of(&rules)
        .into_iter()
        .map(|alert| Located { value: (alert.value.name, alert.value.wait), location: alert.location });
    let mut differences = Vec::new();
    for source in &sources {
        let unused =
            parse(source)?.into_iter().filter(|rule| rules.iter().all(|kept| kept.location != rule.location));
        let done =
            "The rules that begin here were left out, because they page nobody for an outage of the cluster.";
        let difference = FileDifference::minor(done, "whether they fire");
        differences.extend(unused.map(|rule| difference_at([&rule.location], difference.clone())));
    }
    Ok(Rules {
        scrape: None,
        differences,
        for_drills: format!("groups:\n  - name: deployment\n    rules:\n{for_drills}"),
        labels: target_labels(&rules),
        alerts: alerts.collect(),
        left_out,
        sources,
    })
}

/// Gives a difference the file of the first place, and the lines of all places in that file.
pub fn difference_at<'p>(
    locations: impl IntoIterator<Item = &'p SourceLocation>,
    difference: FileDifference,
) -> FileDifference {
    let mut locations = locations.into_iter().peekable();
    let file = locations.peek().map(|location| location.file.clone());
    let lines =
        locations.filter(|location| Some(&location.file) == file.as_ref()).map(|location| location.line);
    FileDifference { lines: lines.collect::<BTreeSet<_>>().into_iter().collect(), file, ..difference }
}

/// The rules that may page somebody for an outage, and the others. If none may, all are kept.
fn those_that_page(rules: Vec<Located<RawRule>>) -> (Vec<Located<RawRule>>, Vec<Located<RawRule>>) {
    let has_severity = |rule: &RawRule, among: &str| {
        let label = rule.labels.as_ref().and_then(|labels| labels.get("severity")?.as_ref());
        label.is_some_and(|label| among.split(' ').any(|severity| label.eq_ignore_ascii_case(severity)))
    };
    let has_urgent = rules.iter().any(|rule| has_severity(&rule.value, URGENT));
    let pages = |rule: &RawRule| {
        let is_unrelated = |selector: &Selector| {
            let text =
                format!("{} {}", rule.alert.as_deref().unwrap_or_default(), selector.metric).to_lowercase();
            selector.metric != "up" && UNRELATED.split(' ').any(|word| text.contains(word))
        };
        !(has_urgent && has_severity(rule, NOT_URGENT) || selectors(rule).iter().any(is_unrelated))
    };
    let is_any = rules.iter().any(|rule| rule.value.alert.is_some() && pages(&rule.value));
    rules.into_iter().partition(|rule| !is_any || rule.value.alert.is_none() || pages(&rule.value))
}

pub(crate) fn alerts(rules: &Rules) -> Vec<Located<Alert>> {
    alerts_of(&about_the_cluster(&rules.sources).unwrap_or_default())
}

fn alerts_of(rules: &[Located<RawRule>]) -> Vec<Located<Alert>> {
    let alert = |Located { value: rule, location }: &Located<RawRule>| {
        let value = Alert {
            name: rule.alert.clone()?,
            expr: rule.expr.clone(),
            wait: rule.wait.as_deref().and_then(|time| prometheus_duration(time).ok()).unwrap_or_default(),
            metrics: selectors(rule).into_iter().map(|selector| selector.metric).collect(),
        };
        Some(Located { value, location: location.clone() })
    };
    rules.iter().filter_map(alert).collect()
}

fn parse(source: &Source) -> Result<Vec<Located<RawRule>>> {
    // The parser's message may quote the file.
    let files: Vec<File> = vaultquake_input::yaml::from_multiple(&source.text).map_err(|error| {
        let location = source.location(error.location().map_or(1, |at| at.line() as usize));
        format!(
            "{location}: these are no valid rules; check them with `promtool check rules`, and render a \
             template first"
        )
    })?;
    let files = files.into_iter().flat_map(|mut file| file.items.take().unwrap_or_else(|| vec![file]));
    let groups = files.filter_map(|file| file.groups.or(file.spec.and_then(|spec| spec.groups))).flatten();
    let rules = groups.filter_map(|group| group.rules).flatten();
    Ok(rules
        .map(|rule| Located { location: source.location(rule.referenced.line() as usize), value: rule.value })
        .collect())
}

/// Rules on other jobs are left out: in a drill, their `absent(…)` would fire.
fn about_the_cluster(sources: &[Source]) -> Result<Vec<Located<RawRule>>> {
    let mut rules = Vec::new();
    for source in sources {
        rules.extend(parse(source)?);
    }
    let named = || rules.iter().map(|rule| &rule.value).filter(|rule| is_named(rule));
    let labels: Vec<_> = named()
        .flat_map(selectors)
        .filter(is_scraped)
        .flat_map(|selector| wanted_labels(&selector))
        .collect();
    let recorded: BTreeSet<_> = named().filter_map(|rule| rule.record.clone()).collect();
    let needed: BTreeSet<_> = named().flat_map(selectors).map(|selector| selector.metric).collect();
    rules.retain(|Located { value: rule, .. }| {
        let covers = |selector: &Selector| selector.metric == "up" && may_select_servers(selector, &labels);
        let mut words = rule.expr.split(|c: char| !c.is_ascii_alphanumeric() && !"_:".contains(c));
        is_named(rule)
            || words.any(|word| recorded.contains(word))
            || rule.record.as_ref().is_some_and(|name| needed.contains(name))
            || selectors(rule).iter().any(covers)
    });
    for Located { value: rule, location } in &rules {
        if rule.alert.is_some() == rule.record.is_some() {
            bail!("{location}: this rule needs exactly one name; write either `alert` or `record`");
        }
        if scaled_expression(&rule.expr, 1.0, Span::default()).is_err() {
            bail!("{location}: the `expr` of this rule is no PromQL; check it with `promtool check rules`");
        }
        if rule.wait.iter().chain(&rule.keep_firing_for).any(|time| prometheus_duration(time).is_err()) {
            bail!("{location}: a time of this rule is no duration; write for example `for: 1m`");
        }
    }
    Ok(rules)
}

fn written(rule: &RawRule) -> String {
    let texts = [("alert", &rule.alert), ("record", &rule.record)].into_iter();
    let expr = Some(rule.expr.trim().to_owned());
    let texts =
        texts.chain([("expr", &expr), ("for", &rule.wait), ("keep_firing_for", &rule.keep_firing_for)]);
    let mut lines: Vec<_> =
        texts.filter_map(|(key, text)| Some(format!("{key}: {}", json!(text.as_ref()?)))).collect();
    let labels =
        rule.labels.iter().flatten().filter(|(name, _)| rule.record.is_some() || *name == "severity");
    let labels: BTreeMap<_, _> = labels.filter(|(_, value)| value.is_some()).collect();
    if !labels.is_empty() {
        lines.push(format!("labels: {}", json!(labels)));
    }
    format!("      - {}\n", lines.join("\n        "))
}

fn selectors(rule: &RawRule) -> Vec<Selector> {
    RuleExtras::default().selectors_behind(&rule.expr)
}

fn is_scraped(selector: &Selector) -> bool {
    selector.metric == "up" || is_of_the_server(&selector.metric)
}

pub(crate) fn is_of_the_server(metric: &str) -> bool {
    ["vault_", "bao_", "openbao_"].iter().any(|prefix| metric.starts_with(prefix))
}

/// `labels` are those that other rules expect on the servers' series. Where they have none that names the
/// program, it is taken to have the name of the product.
fn may_select_servers(selector: &Selector, labels: &[(String, String)]) -> bool {
    let lets_pass = |matcher: &Matcher| {
        let of_label = labels.iter().filter(|(label, _)| label == matcher.label);
        let known: Vec<_> = of_label.map(|(_, value)| value.as_str()).collect();
        if !known.is_empty() {
            known.iter().any(|value| matcher.accepts(value))
        } else if !is_in(PROGRAM_LABELS, matcher.label) {
            true
        } else if matcher.is_negated {
            !names_the_server(matcher.value)
        } else {
            Product::ALL.iter().any(|product| matcher.accepts(product.name()))
        }
    };
    matchers(&selector.text).iter().all(lets_pass)
}

/// For each label, the value that most selectors ask for.
fn target_labels(rules: &[Located<RawRule>]) -> BTreeMap<String, String> {
    let mut counts = BTreeMap::new();
    for selector in rules.iter().flat_map(|rule| selectors(&rule.value)).filter(is_scraped) {
        for label in wanted_labels(&selector) {
            *counts.entry(label).or_insert(0) += 1;
        }
    }
    let mut labels: Vec<_> = counts.into_iter().collect();
    labels.sort_by_key(|((_, value), count)| (names_the_server(value), *count));
    labels.into_iter().map(|(label, _)| label).collect()
}

/// The target labels that a series needs for this selector.
fn wanted_labels(selector: &Selector) -> Vec<(String, String)> {
    let label = |matcher: Matcher| {
        let value = if matcher.is_pattern { example_of(matcher.value)? } else { matcher.value.to_owned() };
        let is_wanted = !matcher.is_negated && is_in(TARGET_LABELS, matcher.label) && !value.is_empty();
        if is_wanted { Some((matcher.label.to_owned(), value)) } else { None }
    };
    matchers(&selector.text).into_iter().filter_map(label).collect()
}

/// A text that a simple regular expression matches.
fn example_of(pattern: &str) -> Option<String> {
    let whole = pattern.trim_start_matches('^').trim_end_matches('$');
    let whole = whole.strip_circumfix('(', ')').unwrap_or(whole);
    let branch = whole.split('|').find(|branch| names_the_server(branch)).or(whole.split('|').next())?;
    let text = if branch == ".*" || branch == ".+" { "vault" } else { branch };
    let text = text.replace(".*", "").replace(".+", "0").replace("[0-9]+", "0").replace("[0-9]", "0");
    if text.chars().all(|c| c.is_ascii_alphanumeric() || "-_./".contains(c)) { Some(text) } else { None }
}

#[cfg(test)]
mod tests {
    use super::*;

    const GROUPS: &str = r#"groups:
- name: all
  rules:
  - record: job:unsealed
    expr: sum(vault_core_unsealed{job="secrets", env=~"prod|stage", type="a", dc!="b"})
    labels: { tier: 1, team: }
  - alert: Sealed
    expr: |
      job:unsealed < 3
    for: 5m
    labels: { severity: page, key: hunter2 }
    annotations: { summary: "hunter2 {{ $value }}" }
  - { alert: Down, expr: 'up{job="secrets"} == 0' }
  - { alert: NoDatabase, expr: 'absent(up{job="postgres"})' }
"#;

    fn source(text: &str) -> Source {
        Source::whole("rules.yml".into(), text)
    }

    #[test]
    fn the_rules_about_the_cluster_become_one_file_that_a_run_takes() {
        let indented: String = GROUPS.lines().map(|line| format!("  {line}\n")).collect();
        let object = format!("kind: Service\nspec: {{}}\n---\nkind: PrometheusRule\nspec:\n{indented}");
        for (text, line) in [(GROUPS, 7), (&object, 12)] {
            assert!(is_rule_file(&source(text)));
            let rules = read(vec![source(text)]).unwrap();
            let alerts: Vec<_> = rules
                .alerts
                .iter()
                .map(|alert| (alert.value.0.as_str(), alert.value.1.0.as_secs()))
                .collect();
            assert_eq!((alerts, rules.alerts[0].location.line), (vec![("Sealed", 300), ("Down", 0)], line));
            assert_eq!(json!(rules.labels), json!({ "env": "prod", "job": "secrets" }));
            assert!(!rules.for_drills.contains("hunter2"), "{}", rules.for_drills);
            let file = tempfile::NamedTempFile::new().unwrap();
            std::fs::write(&file, &rules.for_drills).unwrap();
            let set = vaultquake_scenario::load_rules(&[file.path().into()]).unwrap();
            assert_eq!((set.alerts.len(), set.extras.recordings.len()), (2, 1));
        }
    }

    #[test]
    fn other_files_are_not_taken_and_a_broken_rule_is_an_error_with_its_place() {
        assert!(!is_rule_file(&source(&GROUPS.replace("vault_", "pg_"))));
        assert!(!is_rule_file(&source("groups: [vault]\nexpr: a")));
        for (old, new, location) in
            [("< 3", "= hunter2", ":7"), ("5m", "soon", ":7"), ("for: 5m", "for: [hunter2]", ":10")]
        {
            let source = source(&GROUPS.replace(old, new));
            assert!(is_rule_file(&source));
            let reason = read(vec![source]).err().unwrap().to_string();
            assert!(reason.contains(location) && !reason.contains("hunter2"), "{reason}");
        }
    }

    #[test]
    fn a_ticket_or_an_old_backup_pages_nobody_for_an_outage() {
        let more = "  - { alert: Slow, expr: vault_x > 1, labels: { severity: ticket } }\n  \
                    - { alert: VaultBackupStale, expr: 'absent(kube_job_done)' }\n";
        let rules = read(vec![source(&format!("{GROUPS}{more}"))]).unwrap();
        assert_eq!(
            (rules.left_out, rules.alerts.len()),
            (vec!["Slow".to_owned(), "VaultBackupStale".to_owned()], 2)
        );
        assert!(read(vec![source(&GROUPS.replace("page", "warning"))]).unwrap().left_out.is_empty());
    }

    #[test]
    fn an_alert_counts_only_if_its_selector_can_match_the_servers() {
        let unlabelled =
            "groups:\n- name: all\n  rules:\n  - { alert: Sealed, expr: vault_core_unsealed == 0 }\n";
        for (rules, matchers, counts) in [
            (unlabelled, r#"job=~"shop/(cart|checkout)""#, false),
            (unlabelled, r#"app="shop""#, false),
            (unlabelled, r#"job!~"vault.*""#, false),
            (unlabelled, r#"job!="shop""#, true),
            (unlabelled, r#"job=~".+""#, true),
            (unlabelled, r#"namespace="security""#, true),
            (GROUPS, r#"job=~"(web|secret)s?""#, true),
            (GROUPS, r#"job!="secrets""#, false),
            (GROUPS, r#"env="test""#, false),
        ] {
            let text = format!("{rules}  - {{ alert: Other, expr: 'up{{{matchers}}} < 1' }}\n");
            let alerts = read(vec![source(&text)]).unwrap().alerts;
            assert_eq!(alerts.iter().any(|alert| alert.value.0 == "Other"), counts, "{matchers}");
        }
    }

    #[test]
    fn only_a_simple_pattern_has_an_example() {
        let examples = [".*vault.*", "^(web|vault-[0-9]+)$", "vault(-a|-b)"].map(example_of);
        assert_eq!(examples, [Some("vault".to_owned()), Some("vault-0".to_owned()), None]);
    }
}
