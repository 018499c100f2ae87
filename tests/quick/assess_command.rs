//! What `assess` says before it starts anything, and what it refuses.

use crate::program::assert_exit;
use std::fs;
use std::path::Path;
use std::process::{Command, Output};

const EXAMPLE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/examples/deployment");

fn assess(folder: &Path, arguments: &[&str]) -> Output {
    let mut command = Command::new(env!("CARGO_BIN_EXE_vaultquake"));
    command.current_dir(folder).arg("assess").args(arguments).output().unwrap()
}

/// In one line, whatever the width of the terminal.
fn plan(folder: &Path, arguments: &[&str]) -> String {
    let output = assess(folder, &[arguments, &["--plan"]].concat());
    assert_exit(&output, 0, &[]);
    String::from_utf8(output.stdout).unwrap().split_whitespace().collect::<Vec<_>>().join(" ")
}

fn server() -> String {
    fs::read_to_string(Path::new(EXAMPLE).join("server.hcl")).unwrap()
}

#[test]
fn the_plan_says_what_each_file_is_and_starts_nothing() {
    let empty = tempfile::tempdir().unwrap();
    let plan = plan(empty.path(), &[EXAMPLE, "-v"]);
    for (kind, file) in [
        ("server configuration", "server.hcl"),
        ("load balancer", "haproxy.cfg"),
        ("Agent", "shop/agent.hcl"),
        ("alert rules", "alerts.yml"),
        ("backup schedule", "backup.cron"),
        ("promises", "vaultquake.yaml"),
    ] {
        assert!(plan.contains(kind) && plan.contains(file), "{file}: {plan}");
    }
    assert!(plan.contains("3 nodes of openbao@2.7.2") && plan.contains("kms-away,"), "{plan}");
    assert!(plan.contains("A snapshot with its keys would add"), "{plan}");
    assert_eq!(fs::read_dir(empty.path()).unwrap().count(), 0);
}

#[test]
fn the_plan_answers_first_and_asks_three_questions() {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("vaultquake.yaml"), "storage: raft\nbackup_every: never\n").unwrap();
    let [brief, whole] = [&["."][..], &[".", "-v"]].map(|arguments| plan(folder.path(), arguments));
    let parts =
        ["[no-backup]", "Yes All nodes", "Unknown The loss of", "Facts", "Open questions", "more with -v"];
    assert!(parts.map(|part| brief.find(part).expect(part)).is_sorted(), "{brief}");
    let asked = |plan: &str| plan.split_once("Open questions").unwrap().1.matches("? ").count();
    let all = plan_as("json", folder.path(), &[])["questions"].as_array().unwrap().len();
    assert_eq!([asked(&brief), asked(&whole)], [3, all]);
}

#[test]
fn a_named_file_of_no_known_kind_is_not_left_aside_in_silence() {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("server.hcl"), server()).unwrap();
    fs::write(folder.path().join("envoy.yaml"), "static_resources: {}\n").unwrap();
    assert!(plan(folder.path(), &["server.hcl", "./envoy.yaml"]).contains("Not used - envoy.yaml"));
    assert!(!plan(folder.path(), &["."]).contains("Not used"));
}

#[test]
fn environments_are_never_mixed() {
    let folder = tempfile::tempdir().unwrap();
    for name in ["prod", "staging"] {
        fs::create_dir(folder.path().join(name)).unwrap();
        let text = server().replace("example.internal", &format!("{name}.internal"));
        fs::write(folder.path().join(name).join("server.hcl"), text).unwrap();
    }
    assert_exit(&assess(folder.path(), &["."]), 64, &["--env prod", "--env staging"]);
    assert_exit(&assess(folder.path(), &[".", "--env", "test"]), 64, &["no deployment `test`"]);
    assert!(!plan(folder.path(), &[".", "--env", "prod"]).contains("staging"));
}

#[test]
fn wrong_input_is_refused_with_its_place_and_a_way_out() {
    let folder = tempfile::tempdir().unwrap();
    let refused =
        |arguments: &[&str], words: &[&str]| assert_exit(&assess(folder.path(), arguments), 64, words);
    refused(&["."], &["no server configuration", "vault.hcl"]);
    refused(&["infra"], &["infra", "no such file"]);
    fs::write(folder.path().join("server.hcl"), server()).unwrap();
    refused(&[".", "--slo", "100"], &["such as 99.95"]);
    refused(&[".", "--within", "10s"], &["from 2m"]);
    refused(&[".", "--against", "old"], &["--against", "no such file"]);
    fs::write(folder.path().join("vaultquake.yaml"), "kind: deployment\nrpo: soon\n").unwrap();
    refused(&["."], &["vaultquake.yaml:2"]);
}

fn plan_as(format: &str, folder: &Path, arguments: &[&str]) -> serde_json::Value {
    let output = assess(folder, &[&[".", "--plan", "--format", format], arguments].concat());
    assert_exit(&output, 0, &[]);
    serde_json::from_slice(&output.stdout).unwrap()
}

#[test]
fn the_way_out_of_a_refusal_leads_to_a_sheet_without_questions() {
    let folder = tempfile::tempdir().unwrap();
    let sheet = folder.path().join("vaultquake.yaml");
    fs::write(folder.path().join("safe.nix"), "{ services.vault.enable = true; }").unwrap();
    let way_out = ["a NixOS module", "vaultquake assess . --plan --write ./vaultquake.yaml"];
    assert_exit(&assess(folder.path(), &["."]), 64, &way_out);
    let answer = |lines: &[&str]| {
        plan(folder.path(), &[".", "--write", "vaultquake.yaml"]);
        let written = fs::read_to_string(&sheet).unwrap();
        let answered = lines
            .iter()
            .fold(written, |text, line| text.replace(&format!("\n#{line}"), &format!("\n{line}")));
        fs::write(&sheet, answered).unwrap();
        plan_as("json", folder.path(), &[])["questions"].as_array().unwrap().len()
    };
    assert_eq!(
        answer(&["server: vault", "nodes", "zones", "storage: raft", "seal: awskms", "config: defaults"]),
        6
    );
    assert_eq!(
        answer(&["restarts: true", "route: {", "audit: none", "backup_every: 6h", "monitoring: {"]),
        1
    );
    assert_eq!(answer(&["reviewed", "  - ", "safeguards", "  key_protected"]), 0);
    assert_eq!(fs::read_to_string(&sheet).unwrap().matches("\n  key_protected: true").count(), 1);
    assert_exit(
        &assess(folder.path(), &[".", "--plan", "--write", "safe.nix"]),
        64,
        &["another kind of file"],
    );
}

#[test]
fn a_risk_has_its_line_in_sarif_and_can_be_accepted() {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("vaultquake.yaml"), "storage: raft\nbackup_every: never\n").unwrap();
    fs::write(folder.path().join("a.yaml"), "accept:\n  - { code: no-backup, reason: a cache }\n").unwrap();
    let result = |arguments| plan_as("sarif", folder.path(), arguments)["runs"][0]["results"][0].clone();
    let found = result(&[]);
    assert_eq!([&found["ruleId"], &found["level"]], ["no-backup", "error"]);
    assert_eq!(found["locations"][0]["physicalLocation"]["region"]["startLine"], 2);
    assert_eq!(result(&["--accept", "a.yaml"])["suppressions"][0]["justification"], "a cache");
}

#[test]
fn both_files_have_a_schema() {
    for (file, key) in [("assessment", "risks"), ("deployment", "events_per_month")] {
        let output = Command::new(env!("CARGO_BIN_EXE_vaultquake")).args(["schema", file]).output().unwrap();
        let schema: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
        assert!(schema["properties"][key].is_object(), "{file}");
    }
}
