//! Output that cannot be written is an error, unless its reader has closed the pipe.

use crate::program::assert_exit;
use std::fs::File;
use std::process::{Command, Output, Stdio};

fn printing_to(stdout: impl Into<Stdio>, arguments: &[&str]) -> Output {
    Command::new(env!("CARGO_BIN_EXE_vaultquake")).args(arguments).stdout(stdout).output().unwrap()
}

const COMMANDS: [&[&str]; 4] = [&["attach", "policy"], &["schema"], &["completions", "bash"], &["--help"]];

#[test]
fn a_full_disk_is_an_error() {
    for arguments in COMMANDS {
        let output = printing_to(File::create("/dev/full").unwrap(), arguments);
        assert_exit(&output, 3, &["cannot write to standard output", "No space left on device"]);
    }
}

#[test]
fn a_closed_pipe_is_no_error() {
    for arguments in COMMANDS {
        let (reader, writer) = std::io::pipe().unwrap();
        drop(reader);
        assert_exit(&printing_to(writer, arguments), 0, &[]);
    }
}
