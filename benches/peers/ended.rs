//! Runs another program to its end, and says how much CPU time it took.

use std::io::Read;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};
use vaultquake_cluster::machine::cpu;

/// The standard output of the program and its CPU time in seconds. `None` if it cannot be started.
pub fn run_to_end(command: &mut Command) -> Option<(String, f64)> {
    let mut child = command.stdout(Stdio::piped()).spawn().ok()?;
    let mut output = String::new();
    child.stdout.take()?.read_to_string(&mut output).ok()?;
    // Its output is closed, so it has ended or is about to. The kernel keeps its CPU times until the process
    // is waited for.
    let until = Instant::now() + Duration::from_secs(5);
    let state = || std::fs::read_to_string(format!("/proc/{}/stat", child.id())).unwrap_or_default();
    while !state().contains(") Z ") && Instant::now() < until {
        std::thread::yield_now();
    }
    let cpu_s = cpu::process(child.id()).ok()?;
    child.wait().ok()?;
    Some((output, cpu_s))
}
