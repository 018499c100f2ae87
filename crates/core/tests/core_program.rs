//! What the program `vaultquake-core` does without a cluster. `.ci/run` lets it kill a leader.

use std::process::{Command, Output};

fn core(arguments: &[&str]) -> Output {
    let folder = tempfile::tempdir().unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_vaultquake-core"));
    let output = command.args(arguments).current_dir(folder.path()).output().unwrap();
    assert_eq!(std::fs::read_dir(folder.path()).unwrap().count(), 0, "{arguments:?} wrote a file");
    output
}

#[test]
fn lists_the_scenarios() {
    let output = core(&["scenarios"]);
    assert_eq!(output.status.code(), Some(0), "{}", String::from_utf8_lossy(&output.stderr));
    assert!(String::from_utf8_lossy(&output.stdout).contains("leader-kill"));
}

#[test]
fn says_how_to_get_what_it_lacks() {
    let cases: [(&[&str], &str); 4] = [
        (&["doctor"], "lacks the command `doctor`"),
        (&["run", "leader-kill", "--like", "."], "lacks --like"),
        (&["run", "leader-kill", "--backend", "docker"], "lacks Docker"),
        (&["run", "leader-kill", "--backend", "kubernetes"], "lacks Kubernetes"),
    ];
    for (arguments, lack) in cases {
        let output = core(arguments);
        let stderr = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(64), "{arguments:?}: {stderr}");
        assert!(stderr.contains(lack) && stderr.contains("cargo run --"), "{arguments:?}: {stderr}");
    }
}
