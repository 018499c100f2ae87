//! Saved runs of format 1: they open, and have the same verdicts, rows and names.

use super::{assert_kept, unpacked};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::fs;
use std::path::Path;
use std::process::Command;
use vaultquake_model::{Entry, Operation};

/// Runs the program on a saved run, and returns its exit code.
fn vaultquake(command: &str, run: &Path) -> Option<i32> {
    let mut program = Command::new(env!("CARGO_BIN_EXE_vaultquake"));
    program.arg(command).arg(run).output().unwrap().status.code()
}

fn result(run: &Path, name: &str) -> Value {
    serde_json::from_slice(&fs::read(run.join(name)).unwrap()).unwrap()
}

#[test]
fn saved_runs_are_judged_and_rendered_as_before() {
    for (name, code) in [("clean-upgraded", 0), ("lost-from-the-middle", 1)] {
        let run = unpacked(&format!("runs/{name}.zip"));
        assert_eq!(vaultquake("recheck", run.path()), Some(code), "{name}");
        assert_kept(&result(run.path(), "result.json"), &result(run.path(), "recheck.json"), name);
        assert_eq!(vaultquake("report", run.path()), Some(code), "{name}");
        for report in ["report.html", "junit.xml", "summary.md"] {
            assert!(run.path().join(report).is_file(), "{name}: no {report}");
        }
    }
}

/// Reads every line as a `T`, and writes it again.
fn check_lines<T: DeserializeOwned + Serialize>(file: &str) {
    for line in fs::read_to_string(Path::new("tests/quick/stored_files").join(file)).unwrap().lines() {
        let then: Value = serde_json::from_str(line).unwrap();
        let now: T = serde_json::from_str(line).unwrap_or_else(|error| panic!("{file}: {error}\n{line}"));
        assert_kept(&then, &serde_json::to_value(&now).unwrap(), file);
    }
}

/// The two files contain one line of each kind that the saved runs of format 1 had.
#[test]
fn events_and_operations_keep_their_names() {
    check_lines::<Entry>("journal.jsonl");
    check_lines::<Operation>("history.jsonl");
}
