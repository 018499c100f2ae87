//! The scenario `upgrade/rolling`, on an upgrade that works and on one that cannot.

use crate::harness::{Finished, Running, finish, place, result, vaultquake};
use std::path::Path;
use vaultquake_model::{ObjectiveId, Verdict};

fn roll(directory: &Path, scenario: &str, from: &str, to: &str) -> Finished {
    let mut command = vaultquake();
    command.current_dir(directory).args(["run", scenario, "--from", from, "--to", to, "--out", "out"]);
    finish(Running::start(directory, &mut command))
}

pub fn passes() {
    let run = roll(&place("rolling-passes"), "upgrade/rolling", "openbao@2.7.1", "openbao@2.7.2");
    run.ended.expect_code(0);
    assert_eq!(result(&run.folder).faults.iter().filter(|fault| fault.healed_ms.is_some()).count(), 3);
}

/// Once 2.7 has led, 2.6 unseals but never becomes active. The pauses and limits are short, because the run
/// waits for them all.
pub fn fails() {
    let mut text = include_str!("../../../scenarios/upgrade/rolling.yaml").to_owned();
    for (shipped, shorter) in [
        ("steady: 10s", "server: { performance_multiplier: 1 }\nwarm_up: 1s\nsteady: 2s"),
        ("rest: 10s", "rest: 1s"),
        ("within: 60s", "within: 10s"),
        ("outage: 90s }", "outage: 10s }\nobjectives: [{ id: failover.mttr, target: \"< 8 s\" }]"),
    ] {
        assert!(text.contains(shipped), "{shipped}");
        text = text.replace(shipped, shorter);
    }
    let directory = place("rolling-fails");
    std::fs::write(directory.join("rolling.yaml"), text).unwrap();
    let run = roll(&directory, "./rolling.yaml", "openbao@2.7.2", "openbao@2.6.2");
    run.ended.expect_code(1);
    let result = result(&run.folder);
    let row = result.objectives.iter().find(|row| row.id == ObjectiveId::FailoverMttr.name()).unwrap();
    assert!(row.verdict == Verdict::Fail && row.note.contains("f1.3"), "{}", run.ended.all());
}
