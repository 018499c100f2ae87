//! `run --for`: files are rotated and checked, and neither a report meanwhile nor a node that hangs ends the
//! run.

use super::limits::freeze;
use crate::harness::{Running, events, finish, place, result, vaultquake, wait_for};
use std::fs;
use std::time::Duration;
use vaultquake_model::{Event, Verdict};

const SCENARIO: &str = "
name: stretched
summary: Reads, writes and logins.
blueprint: alphapulse
server: { performance_multiplier: 1 }
load:
  - { workload: kv2.read, route: leader, rate: 40/s }
  - { workload: kv2.write, route: leader, rate: 5/s }
  - { workload: approle.login, route: leader, rate: 2/s }
keys: 8
warm_up: 1s
recovery: { hold: 1s }
expect: [audit-complete, no-plaintext, no-lost-writes]
";

fn start(name: &str, scenario: &str, length: &str) -> Running {
    let directory = place(name);
    let file = directory.join("scenario.yaml");
    fs::write(&file, scenario).unwrap();
    let mut command = vaultquake();
    command.arg("run").arg(file).args(["--for", length, "--out"]).arg(directory.join("out"));
    Running::start(&directory, command.env("VAULTQUAKE_ROTATE_AT", "20kB"))
}

/// A stopped process stands for a server that hangs while it is sealed.
pub fn restarts_a_node_that_hangs_and_does_not_pass() {
    let seals = "steady: 2s\nrandom: { for: 30s, every: 10s to 12s, lasts: 4s to 5s, faults: { seal: 1 }, \
                 targets: { leader: 1 } }";
    let mut run = start("long-run-hang", &format!("{SCENARIO}{seals}"), "2m");
    let folder = run.folder();
    run.wait_for_fault(&folder);
    freeze(&folder, "n1");
    finish(run).ended.expect_stderr(&["f1 was healed by a forced restart"]);
    let result = result(&folder);
    assert_ne!(result.verdict, Verdict::Pass);
    assert!(result.reasons.iter().any(|it| it.contains("without a forced restart")), "{:?}", result.reasons);
    assert!(
        result.faults[1].applied_ms.is_some() && result.faults[1].healed_ms.is_some(),
        "{:?}",
        result.faults
    );
}

pub fn rotates_its_files_and_reports_meanwhile() {
    let mut run = start("long-run", SCENARIO, "22s");
    let folder = run.folder();
    let first = folder.private().join("nodes/n1/audit/audit.log.1");
    wait_for("a rotated audit file", Duration::from_secs(60), || first.exists().then_some(()));

    let reported = vaultquake().arg("report").arg(folder.root()).output().unwrap();
    let text = String::from_utf8_lossy(&reported.stdout);
    assert!(reported.status.code() == Some(2) && text.contains("the run is in progress"), "{text}");
    assert!(folder.root().join("report.html").is_file() && !folder.result_json().exists());
    wait_for("its removal", Duration::from_secs(60), || (!first.exists()).then_some(()));
    assert!(!events(&folder).contains(&Event::Ended), "it was only removed with the whole folder");

    let ended = finish(run).ended;
    ended.expect_code(0);
    ended.expect_stderr(&["left · ", "of the month's error budget used"]);
    let result = result(&folder);
    assert!(result.verdict == Verdict::Pass && result.command.contains("--for 22s"));
    let audited = result.invariants.iter().find(|row| row.id == "audit-complete").unwrap();
    assert!(audited.checked > 1_000, "{audited:?}");
    assert!(folder.logs().join("n1.log.1.gz").is_file());
    assert!(!fs::read_to_string(folder.root().join("report.html")).unwrap().contains("in progress"));
}
