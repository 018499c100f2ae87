//! Adds rules to the user's alerts that fire for a node that is down or sealed, and for a cluster without a
//! leader.

use super::original::{Lines, indentation};
use super::{Edit, Fix, FixKind};
use crate::intake::{Rules, SourceLocation};

/// `prefix` begins the names of the servers' metrics.
pub(super) fn alert_on_outage(rules: &Rules, prefix: &str) -> Option<Fix> {
    let files: Vec<Lines> = rules.sources.iter().filter_map(Lines::of).collect();
    let lists = files.iter().flat_map(|lines| rule_lists(lines).into_iter().map(move |list| (lines, list)));
    let (lines, list) = lists.max_by_key(|(_, list)| list.is_about_servers)?;
    let real: Vec<&str> =
        files.iter().flat_map(|file| (0..file.text.len()).map(|index| file.real(index))).collect();
    let label = rules.labels.get("job").map(String::as_str);
    let scraped = if rules.scrape.is_some() { label.map(|job| format!("job={job:?}")) } else { None };
    let job = scraped.or_else(|| job_matcher(&real, label));

    let dash = &list.dash;
    let key = " ".repeat(list.dash.len());
    let mut names = Vec::new();
    let mut inserted = Vec::new();
    for (name, expression, summary) in outage_rules(job.as_deref(), prefix) {
        if rules.sources.iter().any(|source| has_rule(&source.text, &expression)) {
            continue;
        }
        let is_free = |name: &String| {
            !rules.left_out.contains(name) && rules.alerts.iter().all(|alert| alert.value.0 != *name)
        };
        let name =
            std::iter::once(name.to_owned()).chain((2..).map(|n| format!("{name}{n}"))).find(is_free)?;
        inserted.extend([format!("{dash}alert: {name}"), format!("{key}expr: {expression}")]);
        inserted.push(format!("{key}for: 1m"));
        if let Some(severity) = paging_severity(&real) {
            inserted.extend([format!("{key}labels:"), format!("{key}  severity: {severity}")]);
        }
        inserted.extend([format!("{key}annotations:"), format!("{key}  summary: {summary}")]);
        names.push(name);
    }
    let file = lines.source.file.clone();
    let line = lines.number(list.end);
    if names.is_empty() {
        return None;
    }
    Some(Fix {
        kind: FixKind::AlertOnOutage,
        change: format!("new alerts: {}", names.join(", ")),
        location: SourceLocation { file: file.clone(), line: line - 1 },
        edits: vec![Edit { file, line, removed: 0, inserted }],
    })
}

/// The name, the expression and the summary of each. A sealed node may stop reporting that it is sealed, so
/// the rule looks for nodes that do not say that they are unsealed.
fn outage_rules(job: Option<&str>, prefix: &str) -> [(&'static str, String, &'static str); 3] {
    let selector = job.map(|job| format!("{{{job}}}")).unwrap_or_default();
    // The job may also have Agents or an exporter, which would page for ever. A node has had the servers'
    // gauge.
    let seen = format!("count_over_time({prefix}_core_unsealed{selector}[1d])");
    let nodes = format!("(up{selector} and on (job, instance) {seen})");
    let targets = job.map_or(nodes.clone(), |_| format!("up{selector}"));
    [
        ("VaultNodeDown", format!("{targets} == 0"), "A node does not respond."),
        (
            "VaultNodeSealed",
            format!("{nodes} == 1 unless on (instance) {prefix}_core_unsealed == 1"),
            "A node is sealed.",
        ),
        (
            "VaultNoActiveNode",
            format!("absent({prefix}_core_active{selector} == 1) and on () {seen}"),
            "No node is active.",
        ),
    ]
}

/// Whether a rule has the expression and waits as long as the new one would.
fn has_rule(text: &str, expression: &str) -> bool {
    let lines: Vec<&str> = text.lines().map(str::trim).collect();
    lines.windows(2).any(|pair| pair[0].strip_prefix("expr: ") == Some(expression) && pair[1] == "for: 1m")
}

/// Such as `job=~"vault.*"`, as the user's rules write it for the servers.
fn job_matcher(lines: &[&str], job: Option<&str>) -> Option<String> {
    let mut found = Vec::new();
    for line in lines.iter().filter(|line| !line.trim_start().starts_with('#')) {
        let line = line.replace("\\\"", "\"").replace('\'', "\"");
        for rest in line.split(['{', ',']).filter_map(|matcher| matcher.trim_start().strip_prefix("job")) {
            let mut parts = rest.splitn(3, '"');
            let (Some(operator @ ("=" | "=~")), Some(value), Some(_)) =
                (parts.next().map(str::trim), parts.next(), parts.next())
            else {
                continue;
            };
            let is_expected = operator == "=" && Some(value) == job;
            if !value.contains([' ', '$', '\\']) && (is_expected || mentions_servers(value)) {
                found.push((!is_expected, format!("job{operator}\"{value}\"")));
            }
        }
    }
    found.into_iter().min_by_key(|(is_other, _)| *is_other).map(|(_, matcher)| matcher)
}

fn mentions_servers(text: &str) -> bool {
    let text = text.to_ascii_lowercase();
    text.contains("vault") || text.contains("bao")
}

/// Alertmanager routes by it, so a new rule needs the one that the user's urgent rules have.
fn paging_severity(lines: &[&str]) -> Option<&'static str> {
    let is_used = |severity: &&str| {
        let mut values = lines.iter().filter_map(|line| Some(line.split_once("severity:")?.1));
        values.any(|value| value.trim_start_matches([' ', '"', '\'']).starts_with(*severity))
    };
    ["page", "critical", "high", "error", "warning"].into_iter().find(is_used)
}

/// The rules of one group.
struct RuleList {
    /// How the file begins a rule, such as `  - `.
    dash: String,
    /// The line above which new rules go.
    end: usize,
    is_about_servers: bool,
}

fn rule_lists(lines: &Lines) -> Vec<RuleList> {
    let content = |index: usize| lines.text[index].split('#').next().unwrap_or_default().trim();
    let mut lists = Vec::new();
    let mut next = 0;
    while next < lines.text.len() {
        let key = next;
        next += 1;
        if content(key).trim_start_matches(['-', ' ']) != "rules:" || !lines.is_literal(key) {
            continue;
        }
        let first = (next..lines.text.len()).find(|index| !content(*index).is_empty());
        let Some(first) = first.filter(|first| content(*first).starts_with("- ")) else { continue };
        let depth = indentation(lines.text[first]).len();
        let mut end = first;
        for (index, line) in lines.text.iter().enumerate().skip(first) {
            let indent = indentation(line).len();
            let is_deeper = indent > depth && !line.trim().is_empty();
            if is_deeper || indent == depth && content(index).starts_with('-') {
                end = index + 1;
            } else if !content(index).is_empty() {
                break;
            }
        }
        next = end;
        let real = lines.real(first);
        let dash = &real[..real.len() - real.trim_start_matches([' ', '-']).len()];
        if dash.contains('-') {
            lists.push(RuleList {
                dash: dash.to_owned(),
                // The last rule of a template may be conditional.
                end: if (key..end).any(|index| lines.is_directive(index)) { key + 1 } else { end },
                is_about_servers: lines.text[first..end].iter().any(|line| mentions_servers(line)),
            });
        }
    }
    lists
}
