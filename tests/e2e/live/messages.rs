//! Exit codes and messages for errors that occur before anything can be judged.

use super::runs;
use crate::harness::{
    Ended, RUN_WITHIN, Running, find_runs, no_server_within, place, processes_with, signal, vaultquake,
    wait_for,
};
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::time::Duration;
use vaultquake_cluster::machine::lock;

const SCENARIO: &str = "scenarios/failover/leader-kill-fast.yaml";

fn run(name: &str, arguments: &[&str]) -> Ended {
    let directory = place(name);
    let mut command = vaultquake();
    command.arg("run").args(arguments).arg("--out").arg(directory.join("out"));
    let ended = Running::start(&directory, command.current_dir(env!("CARGO_MANIFEST_DIR"))).end(RUN_WITHIN);
    assert!(!ended.stderr.contains("panicked"), "{}", ended.stderr);
    ended
}

/// A program that reports the version of OpenBao but does not serve.
fn server_that_exits(directory: &Path) -> PathBuf {
    let path = directory.join("bao");
    let script = "#!/bin/sh\n[ \"$1\" = version ] && echo 'OpenBao v2.7.2 (x)' && exit 0\n\
                  echo 'error: the moon is in the wrong house'\nexit 7\n";
    fs::write(&path, script).unwrap();
    fs::set_permissions(&path, fs::Permissions::from_mode(0o755)).unwrap();
    path
}

pub fn a_server_that_exits_at_once() {
    let server = server_that_exits(&place("exits-at-once"));
    let ended = run("exits-at-once", &[SCENARIO, "--server", &format!("openbao={}", server.display())]);
    ended.expect_code(3);
    ended.expect_stderr(&[": process ", "exit code 7", "the moon is in the wrong house", "files of the run"]);
    let runs = find_runs(&place("exits-at-once"));
    assert_eq!(runs.len(), 1);
    no_server_within(&runs[0], Duration::from_secs(1));
}

pub fn an_out_folder_that_cannot_be() {
    let directory = place("out");
    fs::write(directory.join("taken"), "a file").unwrap();
    let out = directory.join("taken/below");
    let mut command = vaultquake();
    command.arg("run").arg(SCENARIO).arg("--out").arg(&out).current_dir(env!("CARGO_MANIFEST_DIR"));
    let ended = Running::start(&directory, &mut command).end(Duration::from_secs(30 * 60));
    ended.expect_code(3);
    ended.expect_stderr(&["cannot write", &out.display().to_string()]);
    assert!(processes_with(&out.display().to_string()).is_empty());
}

/// The second run names the process that uses the machine, and continues when it is free.
pub fn machine_taken() {
    let machine = lock::exclusive(&mut |_| {}).unwrap();
    let mut run = Running::scenario(&place("machine-taken"), runs::FAST_STEADY);
    let holder = format!("another run is using this machine: waiting for pid {} ", std::process::id());
    wait_for("who has the machine", Duration::from_secs(60), || run.stderr().contains(&holder).then_some(()));
    std::thread::sleep(Duration::from_millis(300));
    assert!(find_runs(&place("machine-taken")).is_empty(), "it began although the machine is taken");
    drop(machine);
    let folder = run.folder();
    signal(run.pid(), "INT");
    run.end(Duration::from_secs(30)).expect_code(130);
    no_server_within(&folder, Duration::from_secs(1));
}
