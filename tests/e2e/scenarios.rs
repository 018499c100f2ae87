//! Runs each scenario tagged `ci` as a test with its name, on a cluster like that of the README's first
//! command. The leader kill runs in containers (`…@docker`), because the group `live` already runs it on
//! processes. scenarios/nightly.yaml runs most of the others in some night.

use crate::docker::engine::docker_engine;
use crate::group::Group;
use libtest_mimic::Failed;
use std::path::Path;
use std::process::Command;
use vaultquake_scenario::{find_scenarios, load_scenario};
use vaultquake_test_support::default_server;

const TAG: &str = "ci";
const IN_CONTAINERS: &str = "failover/leader-kill";
const WEEKLY: [&str; 4] = [
    "failover/leader-kill@docker",
    "failover/step-down",
    "expiry/token-under-leader-kill",
    "clients/logins-leader-kill",
];

pub fn run_all(group: &mut Group) {
    // The tests wait for the machine anyway.
    group.prefer_threads(1);
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let files = find_scenarios(&[root.join("scenarios")]).unwrap_or_else(|errors| panic!("{errors}"));
    let mut trials = Vec::new();
    for file in files {
        let scenario = load_scenario(&file).unwrap_or_else(|errors| panic!("{errors}"));
        if !scenario.tags.iter().any(|tag| tag == TAG) {
            continue;
        }
        let name = name_of(&file, &root.join("scenarios"));
        trials.push(if name == IN_CONTAINERS {
            let prepare = || default_server().and_then(|_| docker_engine());
            let test = move |()| run(&file, &["--backend", "docker"]);
            group.trial(format!("{name}@docker"), prepare, test)
        } else {
            group.trial(name, default_server, move |_| run(&file, &[]))
        });
    }
    assert!(trials.len() > 1, "no scenario is tagged `{TAG}`");
    group.run(group.only_weekly(trials, &WEEKLY));
}

fn name_of(file: &Path, root: &Path) -> String {
    let name = file.strip_prefix(root).unwrap_or(file).with_extension("");
    name.display().to_string()
}

/// If the exit code is not 0, the error contains the output.
fn run(file: &Path, more: &[&str]) -> Result<(), Failed> {
    let mut command = Command::new(env!("CARGO_BIN_EXE_vaultquake"));
    // In the build folder, so that CI can keep the reports.
    let reports = Path::new(env!("CARGO_TARGET_TMPDIR")).join("reports");
    let output =
        command.arg("run").arg(file).args(["--deny-skips", "--out"]).arg(reports).args(more).output()?;
    if output.status.success() {
        return Ok(());
    }
    let [report, progress] = [&output.stdout, &output.stderr].map(|text| String::from_utf8_lossy(text));
    Err(Failed::from(format!("{}\n{progress}\n{report}", output.status)))
}
