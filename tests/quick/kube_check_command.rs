//! `kube check` on a file, as people and pipelines use it. The rules have their own tests, in
//! `crates/inspect/src/kubecheck`.

use crate::program::assert_exit;
use serde_json::{Value, json};
use std::fs;
use std::process::{Command, Output};

const SOUND: &str = include_str!("../../crates/inspect/src/kubecheck/testing/sound.yaml");
const VALUES: &str =
    "server:\n  updateStrategyType: RollingUpdate\n  ha:\n    raft:\n      config: |\n        a\n        b\n";

fn check(objects: impl AsRef<[u8]>, accept: &str, arguments: &[&str]) -> (Output, String) {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("objects.yaml"), objects).unwrap();
    fs::write(folder.path().join("values.yaml"), VALUES).unwrap();
    fs::write(folder.path().join("accept.yaml"), format!("accept: [{accept}]")).unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_vaultquake"));
    command.current_dir(&folder).args(["kube", "check", "--file", "objects.yaml", "--accept", "accept.yaml"]);
    let output = command.args(arguments).output().unwrap();
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    (output, text)
}

#[test]
fn only_problems_that_are_not_accepted_and_unread_objects_fail() {
    let rolling = SOUND.replace("OnDelete", "RollingUpdate");
    let unreadable = SOUND.replace("maxUnavailable: 1", "maxUnavailable: {}");
    let entry = |object: &str| format!("{{ code: rolling-update, object: '{object}', reason: by Argo }}");
    for (objects, accept, code, expected) in [
        (SOUND, "", 0, "\nunknown: whether volumes can follow"),
        (
            &format!("Pulled: a/b:1\nDigest: sha256:0\n---\n{SOUND}"),
            "",
            0,
            "nothing was found that will go wrong; the objects leave ",
        ),
        (&rolling, "", 1, "(risk) [rolling-update StatefulSet/openbao]\n   why   "),
        (&rolling, &entry("statefulset/open*"), 0, "   accepted  by Argo\n"),
        (&rolling, &entry("other"), 1, "stale: line 1 of --accept, rolling-update, matches no finding"),
        (SOUND, &entry("*"), 0, "stale: "),
        (&unreadable, "", 2, "not checked: the PodDisruptionBudget openbao in line 19 cannot be read"),
    ] {
        let (output, text) = check(objects, accept, &[]);
        assert_exit(&output, code, &[]);
        assert!(text.contains(expected), "{expected}: {text}");
    }
    assert_exit(
        &check(SOUND, "{ code: rolling-updates, reason: a }", &[]).0,
        64,
        &["accept.yaml:1", "`rolling-update`"],
    );
    assert_exit(&check(VALUES, "", &[]).0, 64, &["objects.yaml", "helm template"]);
}

#[test]
fn json_and_sarif_name_the_line_of_the_values_whatever_the_encoding_is() {
    let objects = SOUND
        .replace("OnDelete", "RollingUpdate")
        .replace("disable_mlock = true", "disable_mlock = true\n    uii = true");
    let utf16: Vec<u8> = format!("\u{feff}{objects}")
        .replace('\n', "\r\n")
        .encode_utf16()
        .flat_map(u16::to_le_bytes)
        .collect();
    let read = |objects: &[u8], format: &str| {
        let (output, text) = check(objects, "", &["--values", "values.yaml", "--format", format]);
        assert_exit(&output, 1, &[]);
        serde_json::from_str::<Value>(&text).unwrap()
    };
    let report = read(objects.as_bytes(), "json");
    assert_eq!(report, read(&utf16, "json"));
    let locations =
        report["findings"].as_array().unwrap().iter().map(|it| json!([it["code"], it["file"], it["line"]]));
    assert_eq!(
        Value::from_iter(locations),
        json!([["unknown-option", "values.yaml", 7], ["rolling-update", "values.yaml", 2]])
    );
    assert_eq!(report["findings"][1]["values"], json!({ "server": { "updateStrategyType": "OnDelete" } }));

    let result = &read(&utf16, "sarif")["runs"][0]["results"][1];
    assert_eq!([&result["ruleId"], &result["level"]], ["rolling-update", "warning"]);
    assert_eq!(result["locations"][0]["physicalLocation"]["region"]["startLine"], 2);
    assert!(result["message"]["text"].as_str().unwrap().contains("updateStrategyType: OnDelete"));
}
