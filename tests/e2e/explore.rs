//! `conform --explore` on releases whose bugs are known.

use crate::config_check::vault;
use crate::group::Group;
use crate::harness::{Running, place, vaultquake};
use libtest_mimic::Failed;
use serde_json::Value;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;
use vaultquake_cluster::server::{ProvisionOptions, provision};
use vaultquake_test_support::default_server;

const OLD: &str = "openbao@2.6.1";
const NEW: &str = "openbao@2.7.2";
const WITHIN: Duration = Duration::from_secs(900);

type Test = fn() -> Result<(), Failed>;

pub fn run_all(group: &mut Group) {
    group.prefer_threads(1);
    let tests: [(&str, Test); _] = [
        ("a_fixed_bug_fails_only_the_older_release", a_fixed_bug_fails_only_the_older_release),
        ("a_known_finding_passes", a_known_finding_passes),
        ("logins_by_certificate_are_judged", logins_by_certificate_are_judged),
        ("real_bugs_break_the_laws", real_bugs_break_the_laws),
    ];
    let mut trials = Vec::from(tests.map(|(name, test)| group.trial(name, default_server, move |_| test())));
    trials
        .push(group.trial("vault_breaks_the_other_laws", vault, |vault| vault_breaks_the_other_laws(&vault)));
    group.run(group.only_weekly(
        trials,
        &["logins_by_certificate_are_judged", "real_bugs_break_the_laws", "vault_breaks_the_other_laws"],
    ));
}

/// Returns the result folder and `exploration.json`.
fn explore(directory: &Path, arguments: &[&str], exit_code: i32) -> Result<(PathBuf, Value), Failed> {
    let mut command = vaultquake();
    command
        .current_dir(directory)
        .args(["conform", "--explore", "--seed", "1", "--jobs", "5", "--out", "explored"])
        .args(arguments);
    Running::start(directory, &mut command).end(WITHIN).expect_code(exit_code);
    let mut folders = fs::read_dir(directory.join("explored"))?.flatten().map(|entry| entry.path());
    let folder = folders.find(|folder| folder.join("report.html").exists()).ok_or("there is no report")?;
    let result = serde_json::from_slice(&fs::read(folder.join("exploration.json"))?)?;
    Ok((folder, result))
}

fn finding<'r>(result: &'r Value, server: usize, id: &str) -> Result<&'r Value, Failed> {
    let findings = &result["servers"][server]["findings"];
    let found = findings
        .as_array()
        .into_iter()
        .flatten()
        .find(|finding| finding["id"].as_str().is_some_and(|finding_id| finding_id.starts_with(id)));
    Ok(found.ok_or_else(|| format!("no finding begins with {id:?}: {findings:#}"))?)
}

fn files_of(folder: &Path, finding: &Value) -> PathBuf {
    folder.join(finding["folder"].as_str().unwrap_or_default())
}

fn expect_script(files: &Path, server: &str, exit_code: i32) -> Result<(), Failed> {
    let program = provision(&server.parse()?, &ProvisionOptions::from_env()?, &mut |_| {})?.path;
    let mut script = Command::new("bash");
    Running::start(files, script.arg(files.join("reproduce.sh")).arg(program))
        .end(WITHIN)
        .expect_code(exit_code);
    Ok(())
}

/// OpenBao 2.7.0 has fixed the check-and-set of workflows. Listing a folder of them panics in both releases.
fn a_fixed_bug_fails_only_the_older_release() -> Result<(), Failed> {
    const FIXED: &str = "takes-effect: POST sys/workflows/manage/{path}";
    let directory = place("explore-two");
    let (folder, result) =
        explore(&directory, &["system", "--for", "50s", "--server", OLD, "--server", NEW], 1)?;
    let fixed = finding(&result, 0, FIXED)?;
    assert!(fixed["known"].is_null() && fixed["on_other_server"] == false, "{fixed:#}");
    assert!(finding(&result, 1, FIXED).is_err());
    assert!(finding(&result, 1, "responds: LIST sys/workflows")?["observed"].to_string().contains("panic"));
    assert!(
        result["comparison"]["differences"].to_string().contains("check-and-set"),
        "{:#}",
        result["comparison"]
    );

    let files = files_of(&folder, fixed);
    expect_script(&files, OLD, 1)?;
    expect_script(&files, NEW, 0)?;
    let mut run = vaultquake();
    run.current_dir(&files).args(["run", "scenario.yaml", "--server", OLD]);
    let ended = Running::start(&directory, &mut run).end(WITHIN);
    ended.expect_code(1);
    assert!(ended.all().contains("the-finding-shows"), "{}", ended.all());
    Ok(())
}

fn accept_races(directory: &Path, server: &str) -> std::io::Result<()> {
    let entry = format!("{{ finding: 'serializable: *', server: {server}, reason: they show by chance }}");
    fs::write(directory.join("accept.yaml"), format!("accept: [{entry}]"))
}

fn a_known_finding_passes() -> Result<(), Failed> {
    let directory = place("explore-known");
    accept_races(&directory, NEW)?;
    let (_, result) =
        explore(&directory, &["totp", "--for", "35s", "--server", NEW, "--accept", "accept.yaml"], 0)?;
    assert!(finding(&result, 0, "nodes-agree: a standby accepts POST totp/code")?["known"].is_string());
    Ok(())
}

/// OpenBao 2.7.2 has fixed both.
fn logins_by_certificate_are_judged() -> Result<(), Failed> {
    let (folder, result) = explore(&place("explore-cert"), &["cert", "--for", "25s", "--server", OLD], 1)?;
    finding(&result, 0, "spelling: auth/cert/certs/{name} in capitals escapes a deny")?;
    let files =
        files_of(&folder, finding(&result, 0, "takes-effect: POST auth/cert/login escapes the quota")?);
    expect_script(&files, OLD, 1)?;
    expect_script(&files, NEW, 0)
}

fn real_bugs_break_the_laws() -> Result<(), Failed> {
    let areas = ["approle", "mfa", "oidc", "pki", "ssh", "transit"];
    let (folder, result) =
        explore(&place("explore-laws"), &[&areas[..], &["--for", "9m", "--server", OLD]].concat(), 1)?;
    // It depends on random ids, so its script does not show it every time.
    finding(&result, 0, "lists: LIST auth/approle/role/{role_name}/secret-id")?;
    for id in [
        "ends: a secret id works after its TTL",
        "survives: GET identity/mfa/login-enforcement",
        "nodes-agree: after a move",
        "reads-back: POST ssh/config/ca issuer_name",
        "namespaces: LIST identity/oidc/",
        "takes-effect: a certificate ends before it begins",
        "takes-effect: POST transit/verify/{name} valid in a batch",
    ] {
        expect_script(&files_of(&folder, finding(&result, 0, id)?), OLD, 1)?;
    }
    Ok(())
}

fn vault_breaks_the_other_laws(vault: &Path) -> Result<(), Failed> {
    let server = format!("vault={}", vault.display());
    let directory = place("explore-vault");
    accept_races(&directory, "vault@2.0.1")?;
    let (folder, result) = explore(
        &directory,
        &["jwt", "mounts", "--for", "3m", "--server", &server, "--accept", "accept.yaml"],
        0,
    )?;
    for id in ["refusal-changes-nothing: POST sys/", "serializable: POST auth/jwt/role"] {
        expect_script(&files_of(&folder, finding(&result, 0, id)?), &server, 1)?;
    }
    Ok(())
}
