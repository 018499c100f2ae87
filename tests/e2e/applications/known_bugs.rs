//! The clients of `tests/applications`, each with one command in the built-in scenario.

use crate::group::Group;
use crate::harness::{Running, events, place, result, vaultquake};
use libtest_mimic::{Failed, Trial};
use std::path::PathBuf;
use std::time::Duration;
use vaultquake_model::{Event, RunResult, Verdict};

const RUN_WITHIN: Duration = Duration::from_secs(10 * 60);
/// It needs only a minute, so it also runs for every change.
const READS_ONCE: &str = "shop-loads-key-at-start";

const KV: &str = "--app-secrets kv.yaml";
const POD: &str = "--app-secrets kv.yaml --app-login kubernetes=app";
const JWT: &str = "--app-secrets kv.yaml --app-login jwt=app";
const CERT: &str = "--app-secrets kv.yaml --app-login cert=new";

#[derive(Clone, Copy)]
enum Expected {
    /// With these words about its dependency.
    Pass(&'static str),
    /// With this code in the first reason.
    Fail(&'static str),
}

use Expected::{Fail, Pass};

const CLIENTS: [(&str, &str, Expected); 16] = [
    (READS_ONCE, KV, Pass("needs the cluster only to start")),
    ("async-poller-renews-given-token", KV, Pass("needs the cluster every")),
    ("wsgi-app-reads-key-per-request", POD, Pass("for each request")),
    ("job-signs-export", CERT, Pass("is a job")),
    ("db-worker-rotates-token-with-lease", KV, Pass("through its lease")),
    (
        "cert-holder-signs-own-csr",
        "--app-secrets pki-sign.yaml --app-login jwt=app",
        Pass("through its certificate"),
    ),
    ("poller-keeps-first-jwt", POD, Fail("app-locked-out")),
    ("proxy-trusts-token-until-its-expiry", CERT, Fail("app-locked-out")),
    ("db-service-keeps-lease-across-logins", KV, Fail("app-lease-lost")),
    ("db-sidecar-renews-lost-lease", JWT, Fail("app-lease-lost")),
    ("poller-skips-renewal-of-env-token", KV, Fail("app-token-lost")),
    ("poller-retries-renewal-without-pause", KV, Fail("app-retry-storm")),
    ("job-exits-zero-after-failure", JWT, Fail("app-false-success")),
    ("startup-reader-logs-request-headers", KV, Fail("app-credential-logged")),
    // Its bug shows only with certificates of a few minutes.
    (
        "cert-holder-times-from-not-before",
        "--app-secrets pki-issue.yaml --app-login cert=new --app-ttls certificate=1m",
        Fail("app-certificate-lost"),
    ),
    ("gateway-logs-in-for-each-request", POD, Fail("app-pile-up")),
];

pub fn folder() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("tests/applications")
}

pub fn trials(group: &Group) -> Vec<Trial> {
    let trials = CLIENTS.map(|(name, flags, expected)| {
        let trial =
            group.trial(format!("known_bugs::{name}"), || Ok(()), move |()| judge(name, flags, expected));
        trial.with_ignored_flag(name != READS_ONCE)
    });
    trials.into()
}

fn judge(name: &str, flags: &str, expected: Expected) -> Result<(), Failed> {
    let directory = place(name);
    let mut command = vaultquake();
    command.current_dir(folder()).args(["run", "applications", "--app", &format!("python3 {name}.py")]);
    command.args(flags.split(' ')).arg("--out").arg(directory.join("out"));
    if !name.starts_with("job-") {
        command.args(["--probe", "http://127.0.0.1:{port}/health"]);
    }
    let mut running = Running::start(&directory, &mut command);
    let folder = running.folder();
    let ended = running.end(RUN_WITHIN);
    let result = result(&folder);
    match expected {
        Pass(words) => {
            ended.expect_code(0);
            assert!(summary_of(&result, name).contains(words), "{}", ended.all());
        }
        Fail(code) => {
            ended.expect_code(1);
            let mut failed = result.invariants.iter().filter(|row| row.verdict == Verdict::Fail);
            let first = failed.find(|row| result.reasons[0].starts_with(&row.id));
            assert!(first.is_some_and(|row| row.violations[0].code() == Some(code)), "{}", ended.all());
        }
    }
    let left_out = events(&folder).iter().filter(|event| matches!(event, Event::FaultLeftOut(_))).count();
    assert!(name != READS_ONCE || left_out == 5, "{left_out} faults were left out");
    Ok(())
}

pub fn summary_of<'r>(result: &'r RunResult, application: &str) -> &'r str {
    let mut all = result.invariants.iter().flat_map(|row| &row.metrics).flat_map(|it| &it.dependencies);
    all.find(|it| it.application == application).map_or("", |it| &it.summary)
}
