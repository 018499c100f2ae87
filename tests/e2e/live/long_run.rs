//! `run --for`: files are rotated and checked, and a report meanwhile does not disturb the run.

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

pub fn rotates_its_files_and_reports_meanwhile() {
    let place = place("long-run");
    let file = place.join("scenario.yaml");
    fs::write(&file, SCENARIO).unwrap();
    let mut command = vaultquake();
    command.arg("run").arg(file).args(["--for", "22s", "--out"]).arg(place.join("out"));
    let mut run = Running::start(&place, command.env("VAULTQUAKE_ROTATE_AT", "20kB"));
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
