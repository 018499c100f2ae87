//! Files that users wrote in format 1: they load, and mean the same.

use super::{assert_kept, unpacked};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;
use vaultquake_scenario::{
    attach_file_from_text, blueprint_from_text, find_scenarios, load_known_findings, load_scenario,
    load_suite, schema,
};

/// The plan of each scenario, by its name.
fn plans(folder: &Path) -> BTreeMap<String, Value> {
    serde_json::from_slice(&fs::read(folder.join("plans.json")).unwrap()).unwrap()
}

#[test]
fn scenarios_keep_their_plans() {
    let folder = unpacked("files.zip");
    let plans = plans(folder.path());
    let paths = find_scenarios(&["scenarios", "examples"].map(|name| folder.path().join(name)))
        .unwrap_or_else(|errors| panic!("{errors}"));
    assert_eq!(paths.len(), plans.len());
    for path in paths {
        let scenario = load_scenario(&path).unwrap_or_else(|errors| panic!("{errors}"));
        let now = serde_json::to_value(&scenario).unwrap();
        assert_kept(&plans[&scenario.name], &now, &scenario.name);
    }
}

#[test]
fn blueprints_keep_their_objectives() {
    let folder = unpacked("files.zip");
    let plans = plans(folder.path());
    for name in ["alphapulse", "config-service", "consciousness", "voicecore", "workflow"] {
        let path = folder.path().join(format!("scenarios/blueprints/{name}.yaml"));
        let text = fs::read_to_string(&path).unwrap();
        let blueprint = blueprint_from_text(&path, &text).unwrap_or_else(|errors| panic!("{errors}"));
        let then = plans.values().map(|plan| &plan["blueprint"]).find(|then| then["name"] == name).unwrap();
        assert_kept(then, &serde_json::to_value(&blueprint).unwrap(), name);
    }
}

#[test]
fn suites_understand_a_night() {
    let folder = unpacked("files.zip");
    let suite =
        load_suite(&folder.path().join("scenarios/nightly.yaml")).unwrap_or_else(|errors| panic!("{errors}"));
    let groups: Vec<_> = suite.groups.iter().map(|group| (group.name.as_str(), group.a_night)).collect();
    let expected = [
        ("every-night", None),
        ("upgrades", Some(2)),
        ("upgrade-variants", Some(1)),
        ("recovery", Some(1)),
        ("failover", Some(2)),
        ("network", Some(2)),
        ("consistency", Some(1)),
        ("engines", Some(1)),
        ("expiry", Some(1)),
        ("resources", Some(1)),
        ("audit", Some(1)),
        ("seals-and-keys", Some(1)),
        ("awskms", Some(1)),
        ("certificates", Some(1)),
        ("random-faults", Some(1)),
        ("alerts", Some(1)),
        ("storms", Some(1)),
        ("steady", Some(1)),
        ("systems", Some(1)),
        ("clients", Some(1)),
        ("in-containers", Some(2)),
    ];
    assert_eq!(groups, expected);
}

#[test]
fn attach_files_and_known_findings_keep_their_content() {
    let path = Path::new("tests/quick/stored_files/attach.yaml");
    let text = fs::read_to_string(path).unwrap();
    let file = attach_file_from_text(path, &text).unwrap_or_else(|errors| panic!("{errors}"));
    let then: Value = serde_saphyr::from_str(&text).unwrap();
    assert_kept(&then, &serde_json::to_value(&file).unwrap(), "attach file");

    let folder = unpacked("files.zip");
    let path = folder.path().join("scenarios/known-findings.yaml");
    let findings = load_known_findings(&path).unwrap_or_else(|errors| panic!("{errors}"));
    let then: Value = serde_saphyr::from_str(&fs::read_to_string(&path).unwrap()).unwrap();
    assert_kept(&then, &json!({ "findings": findings }), "known findings");
}

/// Collects the keys of all files, and the words that can be chosen as values.
fn collect(schema: &Value, found: &mut BTreeSet<String>) {
    match schema {
        Value::Object(map) => {
            if let Some(Value::Object(keys)) = map.get("properties") {
                found.extend(keys.keys().cloned());
            }
            if let Some(Value::Array(words)) = map.get("enum") {
                found.extend(words.iter().filter_map(Value::as_str).map(str::to_owned));
            }
            map.values().for_each(|value| collect(value, found));
        }
        Value::Array(values) => values.iter().for_each(|value| collect(value, found)),
        _ => {}
    }
}

/// If you rename a key and keep the old name as an alias, remove the old name from `words.txt`, and test it
/// like `a_night`.
#[test]
fn every_key_and_word_still_exists() {
    let mut found = BTreeSet::new();
    collect(&schema(), &mut found);
    let then = fs::read_to_string("tests/quick/stored_files/words.txt").unwrap();
    let missing: Vec<&str> = then.lines().filter(|word| !found.contains(*word)).collect();
    assert!(missing.is_empty(), "{missing:?}");
}
