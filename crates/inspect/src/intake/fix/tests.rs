//! Tests of the fixes, on files as people write them.

use super::alerts::alert_on_outage;
use super::apply::apply;
use super::options::{client_keeps_running, client_retries_sooner, faster_election, synchronous_commit};
use super::{Fix, patch};
use crate::intake::{Located, Rules, Source, SourceLocation};
use proptest::prelude::*;
use proptest::test_runner::{Config, RngSeed};
use std::collections::BTreeMap;
use vaultquake_input::{Hcl, decode};
use vaultquake_model::Span;

/// The file after the fix that `propose` finds for it.
fn fixed(file: impl AsRef<[u8]>, propose: impl Fn(Source) -> Option<Fix>) -> Option<String> {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("file");
    std::fs::write(&path, &file).unwrap();
    let fix = propose(Source::whole(path.clone(), &decode(file.as_ref()).unwrap()))?;
    Some(apply(&path, std::str::from_utf8(file.as_ref()).unwrap(), &fix.edits))
}

fn election(source: Source) -> Option<Fix> {
    faster_election(&[vec![source]])
}

#[test]
fn an_option_is_set_in_the_layout_of_its_block() {
    for (before, after) in [
        (
            "storage \"raft\" {\n\tpath = \"/a\" # disk\n\n\tretry_join {\n\t}\n}",
            "storage \"raft\" {\n\tpath = \"/a\" # disk\n\tperformance_multiplier = 1\n\n\tretry_join \
             {\n\t}\n}",
        ),
        (
            "\u{feff}storage \"raft\" {\r\n  performance_multiplier  = \"8\" // slow\r\n}\r\n",
            "\u{feff}storage \"raft\" {\r\n  performance_multiplier  = \"1\" // slow\r\n}\r\n",
        ),
        (
            "storage \"raft\" { path = \"/a\" }",
            "storage \"raft\" { performance_multiplier = 1, path = \"/a\" }",
        ),
        ("storage \"raft\" {}", "storage \"raft\" { performance_multiplier = 1 }"),
        ("storage \"raft\" {\n}", "storage \"raft\" {\n  performance_multiplier = 1\n}"),
        (
            "backend \"consul\" {\n  path             = \"a\"\n  consistency_mode = \"strong\"\n}",
            "backend \"consul\" {\n  path             = \"a\"\n  consistency_mode = \"strong\"\n  \
             session_ttl      = \"10s\"\n}",
        ),
        (
            "{\"storage\": [{\"raft\": {\n  \"path\": \"/a\",\n  \"node_id\": \"a\"\n}}]}",
            "{\"storage\": [{\"raft\": {\n  \"path\": \"/a\",\n  \"performance_multiplier\": 1,\n  \
             \"node_id\": \"a\"\n}}]}",
        ),
        (
            r#"{"storage":{"raft":{"path":"/a"}}}"#,
            r#"{"storage":{"raft":{ "performance_multiplier": 1, "path":"/a"}}}"#,
        ),
    ] {
        assert_eq!(fixed(before, election).as_deref(), Some(after));
        assert!(Hcl::parse(after).is_ok(), "{after}");
        assert_eq!(fixed(after, election), None, "{after}");
    }
}

#[test]
fn what_is_fast_or_cannot_be_edited_gets_no_fix() {
    let slow = "storage \"raft\" {\n}\n";
    let utf16: Vec<u8> = [0xFF, 0xFE].into_iter().chain(slow.bytes().flat_map(|byte| [byte, 0])).collect();
    assert_eq!(fixed(utf16, election), None);
    assert_eq!(fixed(slow, |source| election(Source { is_editable: false, ..source })), None);
    for text in [
        "storage \"raft\" { performance_multiplier = 2 }",
        "storage \"raft\" { performance_multiplier = \"${M}\" }",
        "storage \"postgresql\" { }",
    ] {
        assert_eq!(fixed(text, election), None, "{text}");
    }
}

#[test]
fn a_template_keeps_its_placeholders() {
    let in_yaml = |text: &'static str| {
        move |source| election(Source { first_line: 2, indent: 4, text: text.to_owned(), ..source })
    };
    let file = "config: |\n    storage \"raft\" {\n      path = \"{{ a }}\"\n{% if b %}\n      node_id = \
                \"b\"\n{% endif %}\n    }\n";
    assert_eq!(
        fixed(file, in_yaml("storage \"raft\" {\n  path = \"x\"\n\n  node_id = \"b\"\n\n}\n")),
        Some(file.replace("{% if", "      performance_multiplier = 1\n{% if"))
    );
    let file = "config: |\n    storage \"raft\" { performance_multiplier = {{ m }} }\n";
    assert_eq!(fixed(file, in_yaml("storage \"raft\" { performance_multiplier = 5 }\n")), None);
}

#[test]
fn every_node_is_changed_and_no_secret_is_shown() {
    let folder = tempfile::tempdir().unwrap();
    let [a, b] = ["a", "b"].map(|name| {
        let text = "storage \"consul\" {\n  token = \"made-up\"\n}\n";
        std::fs::write(folder.path().join(name), text).unwrap();
        Source::whole(folder.path().join(name), text)
    });
    let fix = faster_election(&[vec![a.clone()], vec![b.clone()], vec![a.clone()]]).unwrap();
    assert_eq!((fix.edits.len(), fix.change.as_str()), (2, "session_ttl = \"10s\""));
    let made = patch(&fix.edits, folder.path()).unwrap();
    assert!(!made.has_secret && !made.text.contains("made-up"), "{}", made.text);
    assert_eq!(faster_election(&[vec![a], vec![Source { is_editable: false, ..b }]]), None);
}

#[test]
fn both_fixes_of_a_client_can_change_one_line() {
    let both = |source: Source| {
        let mut fix = client_keeps_running("a", &source)?;
        fix.edits.extend(client_retries_sooner("a", &source)?.edits);
        Some(fix)
    };
    let file = |exits, min, max| {
        format!(
            "auto_auth {{ method \"aws\" {{ min_backoff = \"{min}\" exit_on_err = {exits} max_backoff = \
             \"{max}\" }} }}\ntemplate_config {{\n  exit_on_retry_failure = {exits}\n}}\n"
        )
    };
    assert_eq!(fixed(file(true, "1m", "1h"), both), Some(file(false, "1s", "30s")));
    assert_eq!(fixed(file(false, "1m", "1h"), |source| client_keeps_running("a", &source)), None);
    assert_eq!(fixed(file(true, "2s", "5m"), |source| client_retries_sooner("a", &source)), None);
}

#[test]
fn synchronous_commit_is_turned_on_in_place() {
    let propose = |source: Source| synchronous_commit(&source.location(1));
    for line in ["synchronous_commit = off\t# fast", "ALTER SYSTEM SET synchronous_commit TO 'off';"] {
        assert_eq!(fixed(line, propose), Some(line.replace("off", "on")));
    }
    let with_standby = "synchronous_commit = off\nsynchronous_standby_names = '*'\n";
    assert_eq!(fixed(with_standby, propose), Some(with_standby.replace("off", "local")));
    assert_eq!(fixed("synchronous_commit = {{ mode }}", propose), None);
}

fn alerts(source: Source) -> Option<Fix> {
    let location = SourceLocation { file: source.file.clone(), line: 1 };
    alert_on_outage(
        &Rules {
            sources: vec![source],
            labels: BTreeMap::from([("job".to_owned(), "kms".to_owned())]),
            alerts: vec![Located { value: ("VaultNodeDown".to_owned(), Span::default()), location }],
            ..Rules::default()
        },
        "vault",
    )
}

#[test]
fn new_alerts_follow_the_rules_for_the_servers() {
    let rules = "groups:\n- name: a\n  rules:\n  - alert: VaultNodeDown\n    expr: up{job=\"kms\"} == 0\n    \
               for: 1h\n    labels: { severity: critical }\n";
    let other = "\n# Hosts\n- name: b\n  rules:\n  - alert: Load\n    expr: node_load1{job=\"node\"} > 9\n";
    let after = fixed(format!("{rules}{other}"), alerts).unwrap();
    let added = after.strip_prefix(rules).unwrap().strip_suffix(other).unwrap();
    let first = "  - alert: VaultNodeDown2\n    expr: up{job=\"kms\"} == 0\n    for: 1m\n    labels:\n      \
                 severity: critical\n";
    assert!(
        added.starts_with(first) && added.contains("absent(vault_core_active{job=\"kms\"} == 1)"),
        "{added}"
    );
    assert_eq!(fixed(&after, alerts), None);

    let without_job =
        fixed("groups:\n  - name: a\n    rules:\n      - alert: A\n        expr: vault_a > 1", alerts);
    assert!(!without_job.as_ref().unwrap().contains("job="));
    for text in [after, without_job.unwrap()] {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, &text).unwrap();
        assert!(vaultquake_scenario::load_rules(&[file.path().to_owned()]).is_ok(), "{text}");
    }
}

proptest! {
    #![proptest_config(Config { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Config::default() })]

    #[test]
    fn a_block_in_any_layout_stays_valid(
        parts in prop::collection::vec(
            prop::sample::select(vec!["\n", " ", "ä = 1 ", "a = [\n1]", "b {}", "# c\n", "/* d\n*/", "e = <<E\nf\nE\n"]),
            0..8,
        ),
    ) {
        let after = fixed(format!("storage \"raft\" {{{}}}", parts.concat()), election).unwrap();
        prop_assert!(Hcl::parse(&after).is_ok(), "{after}");
        prop_assert_eq!(fixed(&after, election), None);
    }

    #[test]
    fn no_rule_file_causes_a_panic(text in "(rules:\n|- |  |\n|#|ä|\\{job=|\"|vault){0,20}") {
        fixed(text, alerts);
    }
}
