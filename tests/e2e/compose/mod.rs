//! The Compose files: Compose accepts them, and a cluster that they start can be attached to and disturbed.
//! The tests are skipped if Docker, Compose or a server is missing.

mod leader_kill;

pub use leader_kill::engine;

use crate::group::Group;
use libtest_mimic::Failed;
use std::process::{Command, Output};
use vaultquake_test_support::default_server;

pub fn run_all(group: &mut Group) {
    let trials = vec![
        group.trial("compose_accepts_every_file", leader_kill::docker_compose, |()| {
            compose_accepts_every_file()
        }),
        group.trial(
            "a_cluster_is_started_attached_to_and_disturbed",
            || {
                leader_kill::docker_compose()
                    .and_then(|()| leader_kill::engine())
                    .and_then(|()| default_server())
            },
            |server| leader_kill::started_attached_to_and_disturbed(&server.path),
        ),
    ];
    // It needs more than a minute.
    let trials = group.only_weekly(trials, &["a_cluster_is_started_attached_to_and_disturbed"]);
    group.run(trials);
}

fn compose(arguments: &[&str]) -> Output {
    let mut command = Command::new(env!("CARGO_BIN_EXE_vaultquake"));
    command.arg("compose").args(arguments).output().expect("the program runs")
}

/// The standard output of a command. An error contains its whole output.
pub fn printed(output: Output, what: &str) -> Result<String, Failed> {
    let stderr = String::from_utf8_lossy(&output.stderr).into_owned();
    check(output.status.success(), || format!("{what}: {}: {stderr}", output.status))?;
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

pub fn check(holds: bool, otherwise: impl FnOnce() -> String) -> Result<(), Failed> {
    if holds { Ok(()) } else { Err(Failed::from(otherwise())) }
}

fn compose_accepts_every_file() -> Result<(), Failed> {
    let folder = tempfile::tempdir()?;
    for name in ["alphapulse", "helpers"] {
        let out = folder.path().join(name);
        printed(compose(&[name, "--out", out.to_str().ok_or("a path")?]), name)?;
        let config = Command::new("docker-compose").args(["config", "-q"]).current_dir(&out).output()?;
        printed(config, name)?;
    }
    Ok(())
}
