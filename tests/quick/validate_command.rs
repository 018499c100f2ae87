//! `validate` checks every kind of file, and shows no secret.

use crate::program::assert_exit;
use std::fs;
use std::path::Path;
use std::process::{Command, Output};

const TOKEN: &str = "hvs.madeUpMadeUpMadeUpMadeUp";
const ATTACH: &str = "nodes:\n  - { id: n1, api_addr: \"http://127.0.0.1:8200\" }\ntoken_file: token\n";

fn validate(folder: &Path, name: &str, text: &str) -> Output {
    fs::write(folder.join(name), text).unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_vaultquake"));
    let output = command.current_dir(folder).args(["validate", name]).output().unwrap();
    assert!(!format!("{output:?}").contains("madeUp"), "{output:?}");
    output
}

#[test]
fn each_kind_of_yaml_file_is_accepted_when_right_and_refused_when_wrong() {
    let folder = tempfile::tempdir().unwrap();
    let read = |path: &str| fs::read_to_string(path).unwrap();
    let suite =
        "kind: suite\nname: a\nsummary: b\nwithin: 1h\ngroups:\n  - { name: c, scenarios: [leader-kill] }\n";
    for (text, kind, key) in [
        (read("scenarios/failover/leader-kill.yaml"), "leader-kill: ", "blueprint"),
        (suite.to_owned(), "tonight", "within"),
        (read("scenarios/blueprints/alphapulse.yaml"), "the blueprint `alphapulse`", "nodes"),
        (ATTACH.to_owned(), "an attach file", "token_file"),
        (read("scenarios/known-findings.yaml"), "known findings", "server"),
        (read("crates/conform/known-divergences.yaml"), "known divergences", "case"),
        ("accept:\n  - gone: auth/cert\n    reason: unused\n".to_owned(), "accepted differences", "reason"),
    ] {
        let output = validate(folder.path(), "a.yaml", &text);
        assert_exit(&output, 0, &[]);
        assert!(String::from_utf8_lossy(&output.stdout).contains(kind), "{output:?}");
        let has_key = |line: &str| line.trim_start_matches([' ', '-']).starts_with(&format!("{key}: "));
        let (index, line) = text.lines().enumerate().find(|(_, line)| has_key(line)).unwrap();
        let with =
            |new: &str| text.replacen(&format!("\n{line}"), &format!("\n{}", line.replacen(": ", new, 1)), 1);
        let location = format!("a.yaml:{}:", index + 1);
        assert_exit(&validate(folder.path(), "a.yaml", &with("x: ")), 64, &[&location, &format!("`{key}x`")]);
        assert_exit(&validate(folder.path(), "a.yaml", &with(":\u{a0}")), 64, &[&location, "no-break space"]);
    }
    let unknown = "divergences:\n  - { case: no/such, server: vault, versions: [2.0.1], reason: a }\n";
    assert_exit(&validate(folder.path(), "a.yaml", unknown), 64, &["a.yaml:2:", "there is no case"]);
}

#[test]
fn secrets_and_slos_are_known_and_a_sheet_shows_all_its_errors() {
    let folder = tempfile::tempdir().unwrap();
    let slo = "apiVersion: openslo/v1\nkind: SLO\nmetadata: { name: availability }\nspec:\n  service: vault\n  \
               objectives:\n    - target: 0.9995\n";
    for (text, kind) in [
        ("secret/data/shop: { api_key: madeUp }\n", "secrets for --app-secrets (paths: 1)"),
        (slo, "an availability of 99.95 %"),
        (&slo.replace("vault", "shop"), "SLOs of other services"),
    ] {
        let output = validate(folder.path(), "a.yaml", text);
        assert_exit(&output, 0, &[]);
        assert!(String::from_utf8_lossy(&output.stdout).contains(kind), "{output:?}");
    }
    for wrong in ["99.95", "0,9995"] {
        let output = validate(folder.path(), "a.yaml", &slo.replace("0.9995", wrong));
        assert_exit(&output, 64, &["a.yaml:7: `target` must be a ratio"]);
    }
    assert_exit(&validate(folder.path(), "a.yaml", "secret/data/shop: madeUp\n"), 64, &["a.yaml:1:"]);
    let sheet = "slo: high\nnodes: 3\nfailovr: 30s\nrto: soon\n";
    let errors = ["yaml:1: `slo`", "yaml:3: the key `failovr`", "yaml:4: `rto`"];
    assert_exit(&validate(folder.path(), "vaultquake.yaml", sheet), 64, &errors);
}

#[test]
fn the_files_that_an_attach_file_names_are_checked_if_they_exist() {
    let folder = tempfile::tempdir().unwrap();
    assert_exit(&validate(folder.path(), "a.yaml", ATTACH), 0, &["`token_file` does not exist here"]);
    assert_exit(&validate(folder.path(), "token", &format!("{TOKEN} and more")), 64, &[]);
    assert_exit(
        &validate(folder.path(), "a.yaml", ATTACH),
        64,
        &["token_file: ", "a token and nothing else"],
    );
    assert_exit(&validate(folder.path(), "token", TOKEN), 0, &[]);
    let https = ATTACH.replace("http:", "https:");
    assert_exit(
        &validate(folder.path(), "a.yaml", &format!("{https}ca_cert: token\n")),
        64,
        &["no certificate"],
    );
    assert_exit(
        &validate(folder.path(), "a.yaml", &format!("{https}tls_skip_verify: true\n")),
        0,
        &["NOT verified"],
    );
}

#[test]
fn an_invisible_character_in_a_valid_file_is_a_warning() {
    let folder = tempfile::tempdir().unwrap();
    let text = format!("{ATTACH}hooks: {{ kill: \"docker\u{a0}kill {{id}}\" }}\n");
    assert_exit(
        &validate(folder.path(), "a.yaml", &text),
        0,
        &["warning: a.yaml:4:23: this is a no-break space"],
    );
}

#[test]
fn keys_certificates_and_seal_stanzas_are_checked() {
    let folder = tempfile::tempdir().unwrap();
    let key = "1f".repeat(32);
    let pem = fs::read_to_string("crates/client/tests/certificates/p521-ca.pem").unwrap();
    let seal = format!("seal \"static\" {{\n  current_key_id = \"a\"\n  current_key = \"{key}\"\n}}\n");
    for (right, wrong, reason) in [
        (format!("Unseal Key 1: {key}\n"), "Unseal Key 1: madeUp\n".to_owned(), "file:1"),
        (pem.clone(), pem[..200].to_owned(), "damaged"),
        (seal.clone(), seal.replace("current_key ", "key "), "current_key"),
    ] {
        assert_exit(&validate(folder.path(), "file", &right), 0, &[]);
        assert_exit(&validate(folder.path(), "file", &wrong), 64, &[reason]);
    }
}

fn scenario(rest: &str) -> String {
    format!("name: a\nsummary: It holds.\n{rest}\n")
}

#[test]
fn what_a_run_would_refuse_is_refused_in_a_scenario_and_in_a_suite() {
    let folder = tempfile::tempdir().unwrap();
    let with_max_ttl = |ttl: &str| {
        let blueprint = fs::read_to_string("scenarios/blueprints/workflow.yaml").unwrap();
        let blueprint = blueprint.replace("token_ttl: 1h", "token_ttl: 20s");
        let blueprint = blueprint.replace("token_max_ttl: 4h", &format!("token_max_ttl: {ttl}"));
        fs::write(folder.path().join("mine.yaml"), blueprint).unwrap();
    };
    let load = "load: [{ workload: kv2.write, route: leader, rate: 5/s }]\nexpect: [no-lost-writes]";
    let text = scenario(&format!("blueprint: ./mine.yaml\nsteady: 35s\n{load}"));
    with_max_ttl("20s");
    assert_exit(&validate(folder.path(), "a.yaml", &text), 64, &["a.yaml", "at most 20s", "may take 2m43s"]);
    let suite =
        "kind: suite\nname: a\nsummary: b\nwithin: 1h\ngroups: [{ name: c, scenarios: [./a.yaml] }]\n";
    assert_exit(&validate(folder.path(), "suite.yaml", suite), 64, &["at most 20s"]);
    with_max_ttl("2m43s");
    assert_exit(&validate(folder.path(), "a.yaml", &text), 0, &[]);

    let filled =
        scenario(&format!("blueprint: workflow\nsteady: 20m\nfill: {{ leases: 9, ttl: 15m }}\n{load}"));
    assert_exit(&validate(folder.path(), "b.yaml", &filled), 64, &["ttl"]);
    fs::write(folder.path().join("known-findings.yaml"), "findings: 7\n").unwrap();
    assert_exit(&validate(folder.path(), "a.yaml", &text), 64, &["known-findings.yaml"]);
}

#[test]
fn a_load_that_is_too_thin_for_a_verdict_is_a_warning() {
    let folder = tempfile::tempdir().unwrap();
    let kill = "timeline: [{ at: 5s, kill: leader, heal_after: 15s }]\nexpect: [server-sound]";
    for (rest, too_few, enough, warning) in [
        (kill, "1/s", "2/s", "only 13 reads or logins before the first fault, and 20 must succeed"),
        (kill, "2/s, arrivals: poisson", "3/s, arrivals: poisson", "only 15 reads"),
        (
            "expect: [read.p99]",
            "70/s",
            "80/s",
            "needs 381 requests of kv2.read via any, which may send only 350",
        ),
        ("expect: [availability]", "3000/s", "4000/s", "needs 38411 requests"),
    ] {
        let with = |rate: &str| {
            let load = format!("load: [{{ workload: kv2.read, route: any, rate: {rate} }}]");
            validate(
                folder.path(),
                "a.yaml",
                &scenario(&format!("blueprint: alphapulse\nsteady: 5s\n{load}\n{rest}")),
            )
        };
        assert_exit(&with(too_few), 0, &["warning: a.yaml: the load is too thin", warning]);
        assert!(with(enough).stderr.is_empty(), "{:?}", with(enough));
    }
}

#[test]
fn a_latency_during_an_action_is_accepted_and_one_before_it_is_a_warning() {
    let folder = tempfile::tempdir().unwrap();
    let expecting = |id: &str| {
        let rest = format!(
            "blueprint: alphapulse\n\
             load: [{{ workload: approle.login, route: leader, rate: 20/s }}]\n\
             timeline: [{{ at: 0s, write: auth/approle/tidy/secret-id, data: {{}}, as: operator }}]\n\
             objectives: [{{ id: {id}, target: < 500 ms }}]\n\
             expect: [{id}]"
        );
        validate(folder.path(), "a.yaml", &scenario(&rest))
    };
    assert_exit(
        &expecting("login.p90"),
        0,
        &["measured only before the first action; `login.fault.p90` covers"],
    );
    let during = expecting("login.fault.p90");
    assert!(during.status.success() && during.stderr.is_empty(), "{during:?}");
}

#[test]
fn an_accept_file_names_only_cases_and_laws_that_exist() {
    let folder = tempfile::tempdir().unwrap();
    for (entry, error) in [("case: 'kv2/*'", "no such case"), ("finding: 'gravity: sys/a'", "no such law")] {
        let text = format!("accept:\n  - {{ {entry}, server: vault@2.0.1, reason: a }}\n");
        assert_exit(&validate(folder.path(), "a.yaml", &text), 64, &["a.yaml:2", error]);
    }
}
