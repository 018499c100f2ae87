//! Exit codes and messages of `run` for errors that occur before a server is started.

use crate::program::{assert_exit, run};
use std::fs;
use vaultquake_model::record::find_run_folders;

const SCENARIO: &str = "scenarios/failover/leader-kill-fast.yaml";

#[track_caller]
fn refused(arguments: &[&str], code: i32, words: &[&str]) {
    let out = tempfile::tempdir().unwrap();
    assert_exit(&run(out.path(), arguments).output().unwrap(), code, words);
    assert!(find_run_folders(out.path()).is_empty(), "there was nothing to run");
}

#[test]
fn an_unknown_path() {
    let path = "scenarios/failover/leader-kil.yaml";
    refused(&[path], 64, &[path, "no such file", "leader-kill.yaml"]);
}

#[test]
fn a_broken_scenario() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("scenario.yaml");
    fs::write(&file, crate::a_leader_kill::SCENARIO.replace("steady: 3s", "steady: 3 parsecs")).unwrap();
    refused(&[file.to_str().unwrap()], 64, &[&format!("{}:9:9", file.display()), "parsecs"]);
}

/// The user has to change the command, not the machine.
#[test]
fn an_unknown_version() {
    let expected = ["2.99.0", "2.7.2", "--allow-unpinned", "openbao=/path/to/bao"];
    refused(&[SCENARIO, "--server", "openbao@2.99.0"], 64, &expected);
}

#[test]
fn an_image() {
    refused(&[SCENARIO, "--server", "image:x"], 3, &["image:x", "docker", "openbao=/path/to/bao"]);
}

#[test]
fn jobs_that_make_no_sense() {
    for none in ["0", "65"] {
        refused(&[SCENARIO, "--jobs", none], 64, &["--jobs <N>", "1..=64"]);
    }
    let attached = [SCENARIO, "--jobs", "2", "--backend", "attach", "--cluster", "cluster.yaml"];
    refused(&attached, 64, &["--jobs", "a separate cluster", "remove --jobs"]);
}

#[test]
fn no_server_at_all() {
    refused(&[SCENARIO, "--server", "openbao=/bin/false"], 3, &["/bin/false", "does not say its version"]);
}

/// Skipped with the reason. It is an error only with `--deny-skips`.
#[test]
fn a_server_that_cannot_be_had() {
    for (deny, code) in [(None, 2), (Some("--deny-skips"), 3)] {
        let folder = tempfile::tempdir().unwrap();
        let out = folder.path().join("out");
        let mut command = run(&out, &[SCENARIO]);
        command.args(deny).env("PATH", folder.path()).env("VAULTQUAKE_CACHE", folder.path().join("cache"));
        let expected = ["skipped leader-kill-fast: ", "pip is missing", "nothing was judged"];
        assert_exit(&command.output().unwrap(), code, &expected);
        assert!(find_run_folders(&out).is_empty(), "there was nothing to run");
    }
}
