//! Checks rules for Prometheus, in a blueprint or in files of rules, and gathers them in one set.

use crate::diagnostic::{Diagnostic, FileErrors};
use crate::error_collector::{ErrorCollector, optional};
use crate::misleading_characters::name_in_errors;
use crate::raw::blueprint::RawBlueprint;
use crate::raw::rules::{RawLabels, RawRule, RawRuleFile};
use crate::source_file::Source;
use crate::spanned::Spanned;
use crate::yaml::{self, Text, shorten};
use std::collections::HashMap;
use std::path::PathBuf;
use vaultquake_model::{
    AlertOptions, AlertRule, Labels, RecordingRule, RuleExtras, Span, WorkingExpression, prometheus_duration,
    scaled_expression,
};

const NAME_CHARS_MAX: usize = 64;

/// Alerts, and everything else that Prometheus needs to evaluate them.
#[derive(Clone, Debug, Default)]
pub struct RuleSet {
    pub alerts: Vec<AlertRule>,
    pub extras: RuleExtras,
    /// How many alerts have had each name.
    pub uses: HashMap<String, usize>,
}

/// Reads files of rules, or PrometheusRule objects.
///
/// # Errors
/// All errors in the first file that has any.
pub fn load_rules(paths: &[PathBuf]) -> Result<RuleSet, FileErrors> {
    let mut set = RuleSet::default();
    for path in paths {
        set.add_file(&Source::read(path)?)?;
    }
    Ok(set)
}

/// A set with errors is incomplete; `checker` has them.
pub(crate) fn of_blueprint(checker: &mut ErrorCollector, raw: &RawBlueprint) -> RuleSet {
    checker.no_duplicates(raw.alerts.iter().filter_map(|alert| alert.value.name.as_ref()), "alert");
    let mut set = RuleSet::default();
    for line in &raw.alerts {
        set.add(checker, line, raw.source.value.trim(), &Labels::new());
    }
    set.add_files(checker, &raw.rule_files);
    set
}

impl RuleSet {
    /// # Errors
    /// All errors in the text, as those of a file with this name.
    pub fn parse(name: &str, text: &str) -> Result<Self, FileErrors> {
        let mut set = Self::default();
        set.add_file(&Source::new(name, text)).map(|()| set)
    }

    /// The paths are relative to the file that names them. Returns whether all could be read.
    pub(crate) fn add_files(&mut self, checker: &mut ErrorCollector, names: &[Text]) -> bool {
        checker.no_duplicates(names, "file");
        let mut are_read = true;
        for name in names {
            let added = match Source::read(&checker.folder.join(&name.value)) {
                Ok(source) => self.add_file(&source),
                Err(error) => {
                    let message = format!("the rules `{}`: {}", shorten(&name.value), error.message);
                    Err(checker.source.at(name.referenced, message, error.help).into())
                }
            };
            are_read &= added.map_err(|errors| checker.absorb(errors)).is_ok();
        }
        are_read
    }

    fn add_file(&mut self, source: &Source) -> Result<(), FileErrors> {
        *self = name_in_errors(source, |source| self.clone().with_file(source))?;
        Ok(())
    }

    fn with_file(mut self, source: &Source) -> Result<Self, FileErrors> {
        let documents = yaml::parse_foreign::<RawRuleFile>(source).map_err(|error| {
            if !["condition", "refId"].iter().all(|key| source.text.contains(key)) {
                return error;
            }
            let help = "write each query and its threshold as the `expr` of a rule, in a file that \
                        `promtool check rules` accepts";
            Diagnostic::of_file(
                &source.path,
                "this is an export of Grafana's own alerts, which Prometheus cannot evaluate",
                help,
            )
        })?;
        let groups: Vec<_> = documents.into_iter().flat_map(RawRuleFile::into_groups).collect();
        if groups.iter().all(|group| group.rules.as_ref().is_none_or(Vec::is_empty)) {
            let help =
                "name a file of Prometheus with `groups` and their `rules`, or a PrometheusRule object";
            return Err(Diagnostic::of_file(&source.path, "there is no rule in this file", help).into());
        }
        let mut checker = ErrorCollector::new(source);
        let file = source.path.display().to_string();
        for group in &groups {
            let of_group = labels(&mut checker, group.labels.as_ref());
            for line in group.rules.iter().flatten() {
                let RawRule { name, working, reason, source, .. } = &line.value;
                for text in [name, working, reason, source].into_iter().flatten() {
                    let help = "its rules have `alert` or `record`, `expr`, `for`, `keep_firing_for`, \
                                `labels` and `annotations`";
                    checker.error(text, "Prometheus does not know this key", help);
                }
                self.add(&mut checker, line, &file, &of_group);
            }
        }
        self.extras.files.push(file);
        checker.finish(Some(self))
    }

    fn add(
        &mut self,
        checker: &mut ErrorCollector,
        line: &Spanned<RawRule>,
        document: &str,
        shared: &Labels,
    ) {
        let raw = &line.value;
        let mut all_labels = shared.clone();
        all_labels.extend(labels(checker, raw.labels.as_ref()));
        let name = match (&raw.alert, &raw.name, &raw.record) {
            (Some(text), None, None) => checker.not_blank(text, "name"),
            (None, Some(text), None) => plain_name(checker, text),
            (None, None, Some(text)) => {
                return self.extras.recordings.extend(recording(checker, line, text, all_labels));
            }
            _ => {
                let help = "write either `alert: NAME` or `record: NAME`";
                return checker.error(line, "a rule needs exactly one name", help);
            }
        };
        let keep_firing_for = duration(checker, raw.keep_firing_for.as_ref());
        let Some(rule) = alert(checker, line, name.map(|name| self.free_name(name)), document) else {
            return;
        };
        let options = AlertOptions { keep_firing_for, labels: all_labels };
        if options != AlertOptions::default() {
            self.extras.options.insert(rule.name.clone(), options);
        }
        self.alerts.push(rule);
    }

    /// Prometheus allows several rules of one name, often one for each severity. The second becomes `NAME#2`.
    fn free_name(&mut self, name: String) -> String {
        let mut free = name.clone();
        while self.uses.contains_key(&free) {
            let number = self.uses.entry(name.clone()).and_modify(|count| *count += 1).or_default();
            free = format!("{name}#{number}");
        }
        self.uses.insert(free.clone(), 1);
        free
    }
}

fn alert(
    checker: &mut ErrorCollector,
    line: &Spanned<RawRule>,
    name: Option<String>,
    document: &str,
) -> Option<AlertRule> {
    let raw = &line.value;
    let wait = duration(checker, raw.wait.as_ref()).unwrap_or_default();
    let documented = expression(checker, raw.expr.as_ref());
    let working = expression(checker, raw.working.as_ref());
    let reason = optional(&raw.reason, |text| checker.not_blank(text, "reason"));
    let source =
        raw.source.as_ref().map_or(Some(document.to_owned()), |text| checker.not_blank(text, "source"));
    let documented = documented?;
    let working = working?;
    let reason = reason?;
    let working = match (working, reason) {
        (Some(expr), Some(reason)) => Some(WorkingExpression { expr, why: reason }),
        (Some(_), None) => {
            let help = "explain in `why` what is wrong with the documented expression, or how the \
                        description was interpreted";
            return checker.reject(line, "`working` needs a reason", help);
        }
        (None, Some(_)) => {
            let help = "add the expression that works, or remove it";
            return checker.reject(line, "`why` needs `working`", help);
        }
        (None, None) => None,
    };
    if documented.is_none() && working.is_none() {
        let help = "add the documented expression as `expr`, or your own as `working`, with `why`";
        return checker.reject(line, "this alert has no expression", help);
    }
    Some(AlertRule { name: name?, documented, working, wait, source: source? })
}

fn recording(
    checker: &mut ErrorCollector,
    line: &Spanned<RawRule>,
    name: &Text,
    labels: Labels,
) -> Option<RecordingRule> {
    let RawRule { expr, wait, keep_firing_for, working, annotations, .. } = &line.value;
    if !is_identifier(&name.value.replace(':', "_")) {
        let help = "use letters, digits, `_` and `:`, such as `job:vault_sealed:sum`";
        checker.error(name, "this is not a valid name for a metric", help);
    }
    if expr.is_none()
        || annotations.is_some()
        || [wait, keep_firing_for, working].iter().any(|it| it.is_some())
    {
        let help = "it has `record`, `expr`, and optionally `labels`";
        checker.error(line, "these are not the keys of a recording rule", help);
    }
    Some(RecordingRule { record: name.value.clone(), expr: expression(checker, expr.as_ref())??, labels })
}

fn plain_name(checker: &mut ErrorCollector, text: &Text) -> Option<String> {
    let name = text.value.trim();
    let fine = (1..=NAME_CHARS_MAX).contains(&name.len()) && name.chars().all(|c| c.is_ascii_alphanumeric());
    if !fine {
        let help = format!("use letters and digits, at most {NAME_CHARS_MAX}, such as `VaultSealed`");
        checker.error(text, "this is not a valid name for an alert", help);
    }
    if fine { Some(name.to_owned()) } else { None }
}

fn is_identifier(name: &str) -> bool {
    name.starts_with(|c: char| !c.is_ascii_digit())
        && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
}

/// Names that begin with `__` are Prometheus' own. On a target they would change what is scraped, and who
/// gets the token.
pub(crate) fn labels(checker: &mut ErrorCollector, raw: Option<&RawLabels>) -> Labels {
    let all = raw.into_iter().flatten();
    for (name, value) in all.clone().filter(|(name, _)| !is_identifier(name) || name.starts_with("__")) {
        let help = "use letters, digits and `_`, and begin with neither a digit nor `__`";
        checker.error(value, format!("`{}` is not a valid name for a label", shorten(name)), help);
    }
    all.map(|(name, value)| (name.clone(), value.value.clone().unwrap_or_default())).collect()
}

fn duration(checker: &mut ErrorCollector, text: Option<&Text>) -> Option<Span> {
    // The second attempt reports the error.
    prometheus_duration(&text?.value).ok().or_else(|| checker.quantity(text?))
}

/// Outer `None`: an error was found.
fn expression(checker: &mut ErrorCollector, text: Option<&Text>) -> Option<Option<String>> {
    let Some(text) = text else { return Some(None) };
    let expr = checker.not_blank(text, "expression")?;
    if let Err(error) = scaled_expression(&expr, 1.0, Span::default()) {
        let help = "write PromQL, such as `rate(vault_core_handle_request_count[5m]) > 0`";
        return checker.reject(text, error, help);
    }
    Some(Some(expr))
}

#[cfg(test)]
mod tests {
    use super::*;

    const GROUPS: &str = "groups:
- name: vault
  interval: 30s
  labels: { team: a }
  rules:
  - { record: 'job:up:sum', expr: sum by (job) (up) }
  - { alert: Vault down, expr: 'job:up:sum < 3', labels: { priority: 2, severity: null }, annotations: { summary: '{{ $value }}' } }
  - { alert: Vault down, expr: 'job:up:sum < 2', for: 1w, keep_firing_for: 5m }
";

    fn read(text: &str) -> Result<RuleSet, String> {
        RuleSet::parse("rules.yml", text).map_err(|errors| errors.to_string())
    }

    #[test]
    fn a_file_and_an_object_of_kubernetes_give_the_same_rules() {
        let indented: String = GROUPS.lines().map(|line| format!("  {line}\n")).collect();
        let object =
            format!("apiVersion: v1\nkind: PrometheusRule\nmetadata: {{ name: x }}\nspec:\n{indented}");
        for text in [GROUPS, &object] {
            let RuleSet { alerts, extras, .. } = read(text).unwrap();
            let named: Vec<_> =
                alerts.iter().map(|rule| (rule.name.as_str(), rule.wait.0.as_secs())).collect();
            assert_eq!(named, [("Vault down", 0), ("Vault down#2", 7 * 86_400)]);
            assert_eq!(extras.recordings[0].labels["team"], "a");
            assert_eq!(extras.options["Vault down"].labels["priority"], "2");
            assert_eq!(extras.options["Vault down#2"].keep_firing_for, Some(Span::from_secs(300)));
        }
    }

    #[test]
    fn what_prometheus_refuses_is_an_error_with_its_line() {
        for (right, wrong, reason) in [
            ("sum < 2", "sum = 2", "rules.yml:8"),
            ("for: 1w", "for: 1", "is not a duration"),
            ("priority", "pri-ority", "valid name for a label"),
            ("record: 'job:up:sum'", "record: job-up", "valid name for a metric"),
            ("(up) }", "(up), for: 1m }", "keys of a recording rule"),
            ("{ alert: Vault down,", "{ name: Down,", "Prometheus does not know this key"),
            ("{ alert: Vault down,", "{", "exactly one name"),
            ("groups:", "group:", "no rule in this file"),
        ] {
            let errors = read(&GROUPS.replacen(right, wrong, 1)).unwrap_err();
            assert!(errors.contains(reason), "{errors}");
        }
    }
}
