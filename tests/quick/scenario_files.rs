//! Each invalid file gets an error message that a new user can act on; the snapshots contain these messages.
//! Each included scenario has a plan. Starts no server.

use serde_json::Value;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use vaultquake_model::{Assertion, Blueprint, Scenario};
use vaultquake_scenario::{
    attach_file_from_text, blueprint_from_text, built_in_blueprints, find_blueprint, find_scenarios,
    load_known_findings, load_scenario, load_suite, plan,
};

/// The files of a folder, sorted. Paths are relative to the package, where the tests run.
fn files(folder: &str) -> Vec<PathBuf> {
    let mut files: Vec<PathBuf> = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()).collect();
    files.sort();
    files
}

fn stem(path: &Path) -> String {
    path.file_stem().unwrap().to_string_lossy().into_owned()
}

fn shipped() -> Vec<(PathBuf, Scenario)> {
    let paths =
        find_scenarios(&["scenarios".into(), "examples".into()]).unwrap_or_else(|errors| panic!("{errors}"));
    paths
        .into_iter()
        .map(|path| {
            let scenario = load_scenario(&path).unwrap_or_else(|errors| panic!("{errors}"));
            (path, scenario)
        })
        .collect()
}

fn assert_snapshot(folder: &str, name: String, text: &str) {
    let mut settings = insta::Settings::clone_current();
    settings.set_prepend_module_to_snapshot(false);
    settings.set_omit_expression(true);
    settings.set_snapshot_path(Path::new("../snapshots").join(folder));
    settings.bind(|| insta::assert_snapshot!(name, text));
}

/// Compares the error message of every file in a folder with its snapshot. A file without an error fails the
/// test.
fn check_bad_files<E: ToString>(folder: &str, files_min: usize, parse: impl Fn(&Path) -> Result<(), E>) {
    let files = files(folder);
    assert!(files.len() >= files_min, "{folder} holds only {} files", files.len());
    for path in files {
        let message = parse(&path).expect_err(&format!("{} was accepted", path.display())).to_string();
        for word in ["Raw", "serde", "Spanned", "Option<", "struct ", "enum ", "u8", "u64", "::"] {
            assert!(!message.contains(word), "`{word}` is no word for people:\n{message}");
        }
        assert_snapshot(&stem(Path::new(folder)), stem(&path), &message);
    }
}

#[test]
fn every_bad_scenario_is_answered_with_its_message() {
    check_bad_files("tests/bad-scenarios", 40, |path| load_scenario(path).map(drop));
}

#[test]
fn every_bad_blueprint_is_answered_with_its_message() {
    check_bad_files("tests/bad-blueprints", 5, |path| {
        let text = fs::read_to_string(path).unwrap();
        blueprint_from_text(path, &text).map(drop)
    });
}

#[test]
fn every_bad_attach_file_is_answered_with_its_message_and_no_secret() {
    check_bad_files("tests/bad-attach-files", 5, |path| {
        let text = fs::read_to_string(path).unwrap();
        let parsed = attach_file_from_text(path, &text).map(drop);
        // Every secret in these files has this value.
        parsed.inspect_err(|errors| assert!(!errors.to_string().contains("hunter2"), "{errors}"))
    });
}

#[test]
fn every_bad_suite_is_answered_with_its_message() {
    check_bad_files("tests/bad-suites", 10, |path| load_suite(path).map(drop));
}

/// All commands of a workflow, at any depth.
fn commands(value: &Value, found: &mut Vec<String>) {
    match value {
        Value::Object(map) => {
            for (key, value) in map {
                match value {
                    Value::String(text) if key == "run" => found.push(text.clone()),
                    Value::Array(lines) if key == "script" || key == "after_script" => {
                        found.extend(lines.iter().filter_map(|line| line.as_str().map(str::to_owned)));
                    }
                    _ => commands(value, found),
                }
            }
        }
        Value::Array(values) => values.iter().for_each(|value| commands(value, found)),
        _ => {}
    }
}

#[test]
fn the_workflows_of_ci_services_are_yaml_whose_commands_a_shell_understands() {
    for (path, pointer, expected) in [
        ("examples/ci/.github/workflows/nightly.yml", "/jobs/suite/steps/1/with/arguments", "run nightly"),
        ("examples/ci/.github/workflows/shards.yml", "/jobs/index/steps/1/with/arguments", "trend shards"),
        ("examples/ci/.gitlab-ci.yml", "/nightly/variables/VAULTQUAKE_ARGUMENTS", "run nightly"),
        ("action.yml", "/runs/using", "composite"),
        ("packaging/vaultquake.gitlab-ci.yml", "/.vaultquake/artifacts/when", "always"),
        (".github/workflows/release.yml", "/jobs/publish/needs", "build"),
    ] {
        let text = fs::read_to_string(path).unwrap().replace("!reference ", "");
        let workflow: Value = serde_saphyr::from_str(&text).unwrap_or_else(|error| panic!("{path}: {error}"));
        assert_eq!(workflow.pointer(pointer).and_then(Value::as_str), Some(expected), "{path}");
        let mut found = Vec::new();
        commands(&workflow, &mut found);
        assert!(!found.is_empty(), "{path}");
        for command in found {
            // The service would paste the value into the script, where it would be code.
            assert!(!command.contains("${{") && !command.contains("$[["), "{path}: {command}");
            let checked = Command::new("bash").args(["-n", "-c", &command]).output().unwrap();
            assert!(
                checked.status.success(),
                "{path}: {command}\n{}",
                String::from_utf8_lossy(&checked.stderr)
            );
        }
    }
}

/// The last step of the template, with a shell function in place of the program.
#[test]
fn a_gitlab_job_ends_its_command_before_it_times_out() {
    let template: Value =
        serde_saphyr::from_str(&fs::read_to_string("packaging/vaultquake.gitlab-ci.yml").unwrap()).unwrap();
    let step = template[".vaultquake"]["script"].as_array().unwrap().last().unwrap().as_str().unwrap();
    for (program, timeout_s, started, code) in [
        ("exit 2", "", "now", 2),
        ("sleep 1; exit 1", "3600", "now", 1),
        ("trap 'exit 130' TERM; for _ in {1..300}; do sleep 0.1; done", "3600", "2997 seconds ago", 130),
        ("trap '' TERM; for _ in {1..300}; do sleep 0.1; done", "8", "3 seconds ago", 137),
    ] {
        let mut job = Command::new("bash");
        job.args(["-eo", "pipefail", "-c", &format!("vaultquake() {{ {program}; }}\n{step}")]);
        let output = job.env("CI_JOB_TIMEOUT", timeout_s).env("CI_JOB_STARTED_AT", started).output().unwrap();
        assert_eq!(output.status.code(), Some(code), "{program}: {output:?}");
    }
}

/// The text that all plans with the same blueprint and seal share. It has one snapshot, so that a change of
/// its words does not touch the snapshot of every scenario.
#[derive(Default)]
struct SharedText {
    rows: BTreeMap<String, String>,
    differences: Option<String>,
}

impl SharedText {
    /// Returns the rest of `plan`, which lists only the ids of the rows that are also judged.
    fn take_from(&mut self, plan: &str) -> String {
        let (plan, differences) =
            plan.split_at(plan.find("\ndifferences from the document\n").unwrap_or(plan.len()));
        assert_eq!(self.differences.get_or_insert_with(|| differences.to_owned()), differences);
        let (before, rest) = plan.split_once("\nalso judged and shown\n").unwrap();
        let (rows, after) = rest.split_at(rest.find("\noverrides\n").unwrap_or(rest.len()));
        let mut ids = Vec::new();
        let mut specific = String::new();
        for row in rows.split_inclusive('\n') {
            let id = row.split_whitespace().next().unwrap();
            ids.push(id);
            match id {
                // Its limit comes from the scenario.
                "recovery.redundancy" => specific.push_str(row),
                _ => assert_eq!(self.rows.entry(id.to_owned()).or_insert_with(|| row.to_owned()), row),
            }
        }
        format!("{before}\nalso judged and shown\n  {}\n{specific}{after}", ids.join(", "))
    }

    fn into_text(self) -> String {
        let rows: String = self.rows.into_values().collect();
        format!("also judged and shown\n{rows}{}", self.differences.unwrap_or_default())
    }
}

#[test]
fn every_shipped_scenario_has_a_plan() {
    let mut shared = BTreeMap::<String, SharedText>::new();
    for (path, scenario) in shipped() {
        assert_eq!(scenario.name, stem(&path), "a shipped scenario bears its file's name");
        let blueprint = format!("{}-{}", scenario.blueprint.name, scenario.blueprint.seal.kind.name());
        let specific = shared.entry(blueprint).or_default().take_from(&plan::describe(&scenario));
        assert_snapshot("plans", scenario.name, &specific);
    }
    for (blueprint, text) in shared {
        assert_snapshot("blueprints", blueprint, &text.into_text());
    }
}

#[test]
fn the_scenarios_of_every_change_are_tagged() {
    let tagged: Vec<String> = shipped()
        .into_iter()
        .filter(|(_, scenario)| scenario.tags.iter().any(|tag| tag == "ci"))
        .map(|(_, scenario)| scenario.name)
        .collect();
    let expected =
        ["logins-leader-kill", "token-under-leader-kill", "leader-kill", "step-down", "leader-isolated"];
    assert_eq!(tagged, expected);
}

/// A sentence that no scenario expects would excuse nothing, and nobody would notice.
#[test]
fn known_findings_name_expectations_that_their_scenarios_have() {
    let expected: Vec<(String, String)> = shipped()
        .into_iter()
        .flat_map(|(_, scenario)| {
            let words: Vec<_> = scenario.own_expectations.iter().map(Assertion::words).collect();
            words.into_iter().map(move |description| (scenario.name.clone(), description))
        })
        .collect();
    let findings = load_known_findings(Path::new("scenarios/known-findings.yaml"))
        .unwrap_or_else(|errors| panic!("{errors}"));
    for finding in findings.iter().filter(|finding| Assertion::is_sentence(&finding.invariant)) {
        for scenario in &finding.scenarios {
            let wanted = (scenario.clone(), finding.invariant.clone());
            assert!(expected.contains(&wanted), "{}: {wanted:?}", finding.id);
        }
    }
}

#[test]
fn the_committed_schema_is_current() {
    let current = serde_json::to_string_pretty(&vaultquake_scenario::schema()).unwrap() + "\n";
    let committed = fs::read_to_string("docs/schema.json").unwrap_or_default();
    assert!(
        current == committed,
        "docs/schema.json is not what the program says; renew it with `vaultquake schema > docs/schema.json`"
    );
}

/// The documents that promise each objective. If a blueprint left one out, it would look as if nobody had
/// promised it.
const PROMISED: [(&str, &[&str]); 33] = [
    ("read.p50", &["alphapulse"]),
    ("read.p99", &["alphapulse", "consciousness"]),
    ("write.p99", &["alphapulse"]),
    ("throughput.node", &["alphapulse"]),
    ("throughput.cluster", &["consciousness"]),
    ("availability", &["alphapulse", "consciousness"]),
    ("failover.rto", &["alphapulse"]),
    ("failover.mttr", &["alphapulse"]),
    ("failover.rpo", &["alphapulse", "kv1"]),
    ("quorum", &["alphapulse"]),
    ("cluster.init", &["alphapulse"]),
    ("node.join", &["alphapulse"]),
    ("health.latency", &["alphapulse"]),
    ("token.ttl", &["alphapulse", "workflow"]),
    ("auth.success", &["consciousness"]),
    ("token.renewal", &["consciousness"]),
    ("audit.coverage", &["alphapulse", "config-service", "consciousness", "voicecore", "workflow"]),
    ("audit.secrecy", &["alphapulse", "workflow"]),
    ("audit.retention", &["alphapulse"]),
    ("backup.interval", &["alphapulse", "consciousness", "workflow"]),
    ("tls.min", &["alphapulse", "workflow"]),
    ("db.ttl", &["voicecore", "workflow"]),
    ("pki.ttl", &["workflow"]),
    ("rotation", &["workflow"]),
    ("unseal.keys", &["workflow"]),
    ("unseal.auto", &["alphapulse", "consciousness", "voicecore", "workflow"]),
    ("backup.encrypted", &["alphapulse"]),
    ("resources", &["workflow"]),
    ("audit.fields", &["alphapulse"]),
    ("upgrade.rolling", &["alphapulse"]),
    ("alerts", &["alphapulse", "workflow"]),
    ("metrics", &["alphapulse", "workflow"]),
    // No document promises it. Blueprints may still limit it, because the server's own standbys are measured.
    ("staleness", &[]),
];

#[test]
fn every_blueprint_carries_what_its_document_promises() {
    let blueprints: Vec<Blueprint> =
        built_in_blueprints().iter().map(|name| find_blueprint(name).unwrap()).collect();
    for (id, by) in PROMISED {
        let carry: Vec<&str> = blueprints
            .iter()
            .filter(|blueprint| blueprint.objectives.iter().any(|objective| objective.id == id))
            .map(|blueprint| blueprint.name.as_str())
            .collect();
        assert_eq!(carry, by, "{id}");
    }
    let known = |id: &str| PROMISED.iter().any(|(promised, _)| *promised == id);
    for blueprint in &blueprints {
        for objective in &blueprint.objectives {
            assert!(known(&objective.id), "{}: {} is promised by nobody", blueprint.name, objective.id);
        }
    }
}
