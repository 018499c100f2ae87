//! Tells the kinds of YAML files apart by their keys, also if they have errors.

use crate::misleading_characters::plain;
use crate::source_file::Source;
use crate::yaml;
use serde_json::Value;
use std::collections::BTreeMap;
use std::path::Path;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileKind {
    Scenario,
    Suite,
    Blueprint,
    Attach,
    KnownFindings,
    KnownDivergences,
    AcceptedDifferences,
    Rules,
}

/// Keys that only one kind has at its top level. Attach files come first, because their lines are never
/// shown.
const OWN_KEYS: [(FileKind, &[&str]); 7] = [
    (FileKind::Attach, &["token_file", "hooks", "ca_cert", "disposable", "unseal_keys_file"]),
    (FileKind::Scenario, &["blueprint", "load", "expect", "timeline"]),
    (FileKind::Suite, &["groups"]),
    (FileKind::Blueprint, &["mounts", "approle"]),
    (FileKind::KnownFindings, &["findings"]),
    (FileKind::KnownDivergences, &["divergences"]),
    (FileKind::AcceptedDifferences, &["accept"]),
];

impl FileKind {
    /// `None` if nothing in the file or its name points to a kind.
    pub fn detect(path: &Path) -> Option<Self> {
        let source = Source::read(path).ok()?;
        if yaml::has_rules(&source) {
            return Some(Self::Rules);
        }
        // A file that can be parsed as it is keeps its meaning.
        let keys = yaml::parse(&source).unwrap_or_else(|_| keys_by_line(&plain(&source.text)));
        let keys: BTreeMap<String, Value> =
            keys.into_iter().map(|(key, value)| (plain(&key), value)).collect();
        let declared = keys.get("kind").and_then(Value::as_str).and_then(|kind| match plain(kind).trim() {
            "scenario" => Some(Self::Scenario),
            "suite" => Some(Self::Suite),
            "blueprint" => Some(Self::Blueprint),
            _ => None,
        });
        let is_scenario = keys.contains_key("blueprint") && keys.contains_key("load");
        let by_key =
            OWN_KEYS.iter().find(|(_, kind_keys)| kind_keys.iter().any(|key| keys.contains_key(*key)));
        let by_name = match path.file_name()?.to_str() {
            Some("known-findings.yaml") => Some(Self::KnownFindings),
            Some("known-divergences.yaml") => Some(Self::KnownDivergences),
            _ => None,
        };
        (declared.or(is_scenario.then_some(Self::Scenario)).or(by_key.map(|(kind, _)| *kind)))
            .or(source.text.contains("api_addr:").then_some(Self::Attach))
            .or(by_name)
    }
}

/// The keys at the start of lines, for a file that is not valid YAML.
fn keys_by_line(text: &str) -> BTreeMap<String, Value> {
    let word =
        |text: &str| text.split(" #").next().unwrap_or_default().trim().trim_matches(['"', '\'']).to_owned();
    let lines = text.lines().filter(|line| !line.starts_with([' ', '\t']));
    lines
        .filter_map(|line| line.split_once(':'))
        .map(|(key, value)| (word(key), word(value).into()))
        .collect()
}
