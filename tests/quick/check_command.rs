//! `check` as people and pipelines use it. The rules have their own tests, in `crates/input/src/configcheck`.

use crate::program::assert_exit;
use serde_json::Value;
use std::fs;
use std::process::{Command, Output};

const SOUND: &str = include_str!("../../crates/input/src/configcheck/tests/sound.hcl");

fn check(content: impl AsRef<[u8]>, arguments: &[&str]) -> (Output, String) {
    let folder = tempfile::tempdir().unwrap();
    fs::create_dir(folder.path().join("my conf")).unwrap();
    fs::write(folder.path().join("my conf/vault.hcl"), content).unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_vaultquake"));
    // No server is at hand.
    command.env("VAULTQUAKE_CACHE", folder.path().join("cache")).env("PATH", "");
    let output = command.current_dir(&folder).args(["check", "my conf"]).args(arguments).output().unwrap();
    let printed = String::from_utf8_lossy(&output.stdout).into_owned();
    (output, printed)
}

#[test]
fn problems_that_are_not_allowed_fail_and_a_missing_server_is_inconclusive() {
    let slow = SOUND.replace("multiplier = 1", "multiplier = 5");
    let slower = SOUND.replace("= 1\n", "= 9\n");
    for (text, arguments, code, expected) in [
        (
            SOUND,
            &["--text-only"][..],
            0,
            "for Vault 2.0.1, but 1 of 9 values is not verified. That server is a guess",
        ),
        (
            SOUND,
            &[],
            2,
            "not verified: `path` (my conf/vault.hcl:6): only a start of the server can verify it\n",
        ),
        (
            SOUND,
            &["--server", "openbao@2.7"],
            2,
            "server: not started, because OpenBao 2.7.2 is not on this machine",
        ),
        (SOUND, &[], 2, "The check is inconclusive without the server's result."),
        (&slow, &["--text-only"], 0, "my conf/vault.hcl:7: note[slow-failover]"),
        (&slower, &[], 1, "see it: vaultquake run leader-kill --config 'my conf' --server vault@2.0.1\n"),
        (
            &slower,
            &["--allow", "slow-failover", "--server", "openbao@2.7", "--text-only"],
            0,
            "Only allowed problems for OpenBao 2.7.2",
        ),
    ] {
        let (output, printed) = check(text, arguments);
        assert_exit(&output, code, &[]);
        assert!(printed.contains(expected), "{printed}");
    }
}

#[test]
fn an_accept_file_excuses_only_what_it_names() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let of_others = "{ code: no-budget, reason: a }, { gone: aws, reason: a }";
    for (keys, code, expected) in [
        ("code: unknown-option", 0, "\n  accepted: ours\n"),
        ("code: unknown-option, match: colour", 1, "\n1 problem "),
        ("code: unknown-option, object: '*'", 1, "\n2 problems "),
        ("code: misplaced", 1, "stale: line 1 of --accept, misplaced, matches no finding"),
    ] {
        fs::write(&file, format!("accept: [{of_others}, {{ {keys}, reason: ours }}]")).unwrap();
        let config = SOUND.replace("#top", "colour = 1\nflavour = 1");
        let (output, printed) = check(config, &["--text-only", "--accept", file.path().to_str().unwrap()]);
        assert_exit(&output, code, &[]);
        assert!(printed.contains(expected) && !printed.contains("no-budget"), "{printed}");
    }
}

#[test]
fn json_has_the_code_and_the_place_whatever_the_line_ends_are() {
    let twice = SOUND.replace("#top", "disable_mlock = true");
    let findings = |text: &str| {
        let (output, printed) = check(text, &["--server", "vault@1.21.4", "--format", "json"]);
        assert_exit(&output, 1, &[]);
        let report: Value = serde_json::from_str(&printed).unwrap();
        let found = report["findings"].as_array().unwrap().iter();
        found.map(|it| format!("{} {}", it["code"].as_str().unwrap(), it["line"])).collect::<Vec<_>>()
    };
    assert_eq!(findings(&twice.replace('\n', "\r\n")), ["set-twice 4"]);
    // Servers refuse the mark. The rest of the file is checked all the same.
    assert_eq!(findings(&format!("\u{feff}{twice}")), ["byte-order-mark 1", "set-twice 4"]);
}

#[test]
fn wrong_input_is_a_usage_error() {
    for (text, arguments, expected) in [
        (SOUND, &["--server", "valut@1.21.4"][..], "did you mean `vault@1.21.4`"),
        (SOUND, &["--server", "vault@1.x"], "not a version"),
        (SOUND, &["--server", "image:vault"], "name the image's version"),
        (SOUND, &["--allow", "slow"], "slow-failover"),
        (SOUND, &["missing.hcl"], "no such file"),
        ("path \"a\" { capabilities = [] }", &[], "this is a policy"),
    ] {
        assert_exit(&check(text, arguments).0, 64, &[expected]);
    }
}
