//! One real leader kill, on three child processes. Tests start in the order of their names, so this one
//! starts first, and the offline tests run while it waits for the cluster.

use crate::program::{assert_exit, run};
use std::fs;
use std::path::Path;
use vaultquake_model::record::find_run_folders;
use vaultquake_model::{RunResult, Verdict};

/// A light load, not the fastest elections and no objective about time, because other tests use the machine
/// too. More reads could pile up during a stall, and block an OpenBao node for ever (docs/findings.md).
pub const SCENARIO: &str = "\
name: quick-leader-kill
summary: The leader is killed, another node takes over, and no acknowledged write is lost.
blueprint: alphapulse
server: { performance_multiplier: 2 }
load:
  - { workload: kv2.read, route: any, rate: 6/s }
  - { workload: kv2.write, route: leader, rate: 20/s }
warm_up: 1s
steady: 3s
timeline: [{ at: 0s, kill: leader, heal_after: 60s, heal_on_failover: true }]
recovery: { within: 60s, hold: 2s }
expect: [no-lost-writes, single-leader]
";

/// Fails, with the program's explanation, if the server can neither be found nor downloaded.
#[test]
fn is_survived_without_a_lost_write() {
    // In the build folder, where the run stays as evidence until the next one.
    let out = Path::new(env!("CARGO_TARGET_TMPDIR")).join("leader-kill");
    let _ = fs::remove_dir_all(&out);
    fs::create_dir_all(&out).unwrap();
    let file = out.join("scenario.yaml");
    fs::write(&file, SCENARIO).unwrap();
    assert_exit(&run(&out, &[file.to_str().unwrap(), "--deny-skips"]).output().unwrap(), 0, &[]);

    let folder = find_run_folders(&out).pop().expect("a run folder");
    let result: RunResult = serde_json::from_slice(&fs::read(folder.result_json()).unwrap()).unwrap();
    assert_eq!(result.verdict, Verdict::Pass);
    assert!(result.failovers[0].phases_ms.first_write.is_some(), "no write succeeded after the kill");
    let fault = &result.faults[0];
    assert!(fault.healed_ms.unwrap() - fault.requested_ms < 60e3, "the heal did not follow the failover");
    assert!(folder.root().join("report.html").is_file());
}
