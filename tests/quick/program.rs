//! Starts the real program and checks how it ended.

use std::path::Path;
use std::process::{Command, Output};

/// `vaultquake run`, with its run folders in `out`.
pub fn run(out: &Path, arguments: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_vaultquake"));
    command.arg("run").args(arguments).arg("--out").arg(out);
    command
}

/// Checks the exit code, and that the standard error contains each of `words`.
#[track_caller]
pub fn assert_exit(output: &Output, code: i32, words: &[&str]) {
    let [stdout, stderr] = [&output.stdout, &output.stderr].map(|text| String::from_utf8_lossy(text));
    assert_eq!(output.status.code(), Some(code), "{stderr}\n{stdout}");
    assert!(!stderr.contains("panicked"), "{stderr}");
    for word in words {
        assert!(stderr.contains(word), "`{word}` is missing in: {stderr}");
    }
}
