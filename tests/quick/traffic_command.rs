//! `traffic` accounts for every line of a log, and keeps its rates and lifetimes.

use crate::program::assert_exit;
use serde_json::{Value, json};
use std::process::{Command, Output};

/// A response entry, so many milliseconds after 10:00.
fn entry(day: u8, ms: u32, operation: &str, path: &str, ttl_s: u64) -> Value {
    json!({
        "time": format!("2026-01-{day:02}T10:00:{:02}.{:03}Z", ms / 1000, ms % 1000),
        "type": "response",
        "auth": {"client_token": "hmac-sha256:01", "token_policies": ["app"], "token_ttl": ttl_s},
        "request": {"operation": operation, "path": path},
    })
}

fn reads() -> impl Iterator<Item = Value> {
    (0..6).map(|second| entry(12, second * 1000, "read", "secret/data/a", 60))
}

/// The output, and the scenario in it.
fn traffic(lines: impl Iterator<Item = Value>) -> (Output, String) {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("a.log"), lines.map(|line| format!("{line}\n")).collect::<String>())
        .unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_vaultquake"));
    let output = command.current_dir(&folder).args(["traffic", "a.log"]).output().unwrap();
    let scenario = String::from_utf8_lossy(&output.stdout).into_owned();
    (output, scenario)
}

#[test]
fn lines_that_were_not_read_are_a_warning_with_their_cause() {
    let (output, scenario) = traffic(reads().chain([json!({"MESSAGE": null}), json!({"@level": "info"})]));
    assert_exit(&output, 0, &["warning: Not read: 1 line whose long message", "a.log:7", "journalctl --all"]);
    assert!(
        scenario.contains("8 lines: 6 with a response entry, 1 without an audit entry, 1 whose"),
        "{scenario}"
    );

    let (output, scenario) = traffic(reads().map(|entry| json!({"time": 1.5, "event": entry})));
    assert!(output.stderr.is_empty() && scenario.contains("6 lines: 6 with a response entry."), "{output:?}");
}

#[test]
fn a_log_without_times_is_refused_as_that() {
    let without_time = |mut entry: Value| {
        entry.as_object_mut().unwrap().remove("time");
        entry
    };
    assert_exit(
        &traffic(reads().map(without_time)).0,
        64,
        &["6 requests, but no entry has the field `time`"],
    );
}

#[test]
fn an_idle_week_does_not_dilute_the_rate() {
    let (_, scenario) = traffic(reads().chain([entry(5, 0, "read", "secret/data/a", 60)]));
    assert!(
        scenario.contains("kv2.read, route: any, rate: 1/s") && scenario.contains("Idle time of 6d23h"),
        "{scenario}"
    );
}

#[test]
fn logins_keep_their_ttl() {
    let logins = |path, ttl_s| (0..20).map(move |n| entry(12, n * 500, "update", path, ttl_s));
    let all = logins("auth/kubernetes/login", 768 * 3600)
        .chain(logins("auth/userpass/login/a", 600))
        .chain(logins("auth/userpass/login/b", 1800));
    let (_, scenario) = traffic(all);
    for expected in [
        "2 logins a second with token_ttl 768h add up to 5.5 million leases",
        "kubernetes.login, token_ttl: 768h",
        "token_ttl 20m (the mean of TTLs from 10m to 30m) add up to 4,800 leases",
        "userpass.login, token_ttl: 20m",
    ] {
        assert!(scenario.contains(expected), "{expected}: {scenario}");
    }
}
