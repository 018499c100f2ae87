//! The conformance suite on an existing cluster. It leaves nothing behind, however it ends.

use super::fixture::{Testbed, check};
use libtest_mimic::Failed;
use std::path::Path;
use std::process::{Child, Command, Output, Stdio};
use std::time::{Duration, Instant};

/// Enough cases that some are active when the signal arrives.
const CASES: &str = "kv2";

fn conform(testbed: &Testbed, addr: &str, out: &Path) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_vaultquake"));
    command.args(["conform", CASES, "--addr", addr]);
    command.arg("--token-file").arg(&testbed.file.token_file).arg("--out").arg(out);
    if let Some(ca) = &testbed.file.ca_cert {
        command.arg("--ca-cert").arg(ca);
    }
    command
}

fn text(output: &Output) -> String {
    format!("{}\n{}", String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr))
}

/// A full run through the address of a standby, which has older data than the active node. No file that
/// can be shared contains the token.
pub fn leaves_nothing(testbed: &Testbed) -> Result<(), Failed> {
    let before = testbed.snapshot()?;
    let out = tempfile::tempdir()?;
    let output = conform(testbed, &testbed.standby()?, out.path()).args(["--format", "json"]).output()?;
    // Two cases need the addresses of all nodes, so they are not judged.
    check(output.status.code() == Some(2), || text(&output))?;
    let result: serde_json::Value = serde_json::from_slice(&output.stdout)?;
    let asked = result["servers"][0]["cases"].as_array().map_or(0, Vec::len);
    check(asked >= 4, || text(&output))?;
    let after = testbed.snapshot()?;
    check(before == after, || format!("left: {:?}", after.symmetric_difference(&before)))?;
    let token = std::fs::read_to_string(&testbed.file.token_file)?;
    check(!text(&output).contains(token.trim()), || "the token was printed".into())
}

/// Sends SIGINT while cases are active: exit code 130, and nothing is left behind.
pub fn interrupted(testbed: &Testbed) -> Result<(), Failed> {
    let before = testbed.snapshot()?;
    let out = tempfile::tempdir()?;
    let addr = testbed.file.nodes[0].api_addr.as_str();
    let mut child = conform(testbed, addr, out.path()).stdout(Stdio::null()).stderr(Stdio::null()).spawn()?;
    let until = Instant::now() + Duration::from_secs(30);
    // The program lists on disk what it is about to create.
    while !made_something(out.path()) {
        check(Instant::now() < until, || "it made nothing".into())?;
        std::thread::sleep(Duration::from_millis(2));
    }
    interrupt(&child)?;
    let status = child.wait()?;
    check(status.code() == Some(130), || format!("it ended with {status}"))?;
    let after = testbed.snapshot()?;
    check(before == after, || format!("left: {:?}", after.symmetric_difference(&before)))
}

fn made_something(out: &Path) -> bool {
    let folders = std::fs::read_dir(out).into_iter().flatten().flatten();
    let lists = folders.map(|folder| folder.path().join("private/made.jsonl"));
    lists.map(std::fs::metadata).any(|made| made.is_ok_and(|made| made.len() > 0))
}

fn interrupt(child: &Child) -> Result<(), Failed> {
    let pid = i32::try_from(child.id()).ok().and_then(rustix::process::Pid::from_raw).ok_or("no pid")?;
    Ok(rustix::process::kill_process(pid, rustix::process::Signal::INT)?)
}

/// Invalid arguments are reported before any request is sent.
pub fn invalid_arguments(testbed: &Testbed) -> Result<(), Failed> {
    let program = env!("CARGO_BIN_EXE_vaultquake");
    let addr = testbed.file.nodes[0].api_addr.as_str();
    for (arguments, reason) in [
        (vec!["no-such-engine"], "--list"),
        (vec!["--addr", addr], "--token-file"),
        (vec!["--addr", "localhost", "--token-file", "/nowhere/token"], "https://"),
        (vec!["--server", "opnbao@2.7.2"], "openbao@2.7.2"),
    ] {
        let output = Command::new(program).arg("conform").args(&arguments).output()?;
        let right = output.status.code() == Some(64) && text(&output).contains(reason);
        check(right, || format!("{arguments:?}: {} {}", output.status, text(&output)))?;
    }
    let mut command = Command::new(program);
    command.args(["conform", "--addr", addr, "--token-file", "/nowhere/token", "--ca-cert"]);
    let output = command.arg(testbed.file.ca_cert.as_deref().unwrap_or(Path::new(""))).output()?;
    check(output.status.code() == Some(64) && text(&output).contains("/nowhere"), || text(&output))
}
