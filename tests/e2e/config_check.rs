//! `check` agrees with real servers on every case of its rules: there is an error exactly if the server does
//! not come up, and an ignored option wherever the server warns of one. What no rule knows, the server
//! refuses in the sandbox.

#[path = "../../crates/input/src/configcheck/tests/cases.rs"]
mod cases;

use crate::group::Group;
use crate::harness::{vaultquake, wait_for};
use cases::Case;
use libtest_mimic::Failed;
use serde_json::{Value, json};
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;
use vaultquake_client::{Client, Endpoint};
use vaultquake_cluster::backend::process::spawn_server;
use vaultquake_cluster::machine::ports;
use vaultquake_test_support::{Unmet, default_server};

pub fn run_all(group: &mut Group) {
    let trials = vec![
        group.trial("agrees_with_openbao", default_server, |server| agrees("openbao", &server.path)),
        group.trial("agrees_with_vault", vault, |program| agrees("vault", &program)),
        group.trial("the_server_judges_what_no_rule_knows", default_server, |server| judges(&server.path)),
    ];
    group.run(trials);
}

pub fn vault() -> Result<PathBuf, Unmet> {
    let missing = "VAULTQUAKE_VAULT is not set; `.ci/conda vault 2.0.1` prints a path for it";
    std::env::var_os("VAULTQUAKE_VAULT").map(PathBuf::from).ok_or(Unmet::Missing(missing.to_owned()))
}

/// The report and the exit code.
fn check(config: &Path, server: &str, more: &[&str]) -> Result<(Value, Option<i32>), Failed> {
    let output = vaultquake()
        .arg("check")
        .arg(config)
        .args(["--server", server, "--format", "json"])
        .args(more)
        .output()?;
    let report = serde_json::from_slice(&output.stdout).map_err(|_| format!("{output:?}"))?;
    Ok((report, output.status.code()))
}

fn agrees(product: &str, program: &Path) -> Result<(), Failed> {
    let sound = tempfile::NamedTempFile::new()?;
    fs::write(&sound, cases::SOUND)?;
    let (report, _) = check(sound.path(), &format!("{product}={}", program.display()), &["--text-only"])?;
    let release = report["server"].as_str().ok_or("no server is named")?;
    let mut wrong = Vec::new();
    for case in cases::cases(release).iter().filter(|case| !case.text.contains("example.com")) {
        let tried = try_case(case, release, program).err();
        wrong.extend(tried.map(|reason| format!("{}\n{}", case.line, reason.message().unwrap_or_default())));
    }
    if wrong.is_empty() { Ok(()) } else { Err(Failed::from(wrong.join("\n\n"))) }
}

fn judges(program: &Path) -> Result<(), Failed> {
    let config = tempfile::NamedTempFile::new()?;
    let server = format!("openbao={}", program.display());
    for (old, new, headline, line) in [
        ("#top", "", "No problem found", None),
        (
            "#top",
            "seal \"transit\" { address = \"http://127.0.0.1:1\" }",
            "1 of 10 values is not verified",
            None,
        ),
        ("#top", "plugin_file_permissions = \"hunter2\"", "1 problem", Some(4)),
        ("#raft", "snapshot_interval = \"1ms\"", "1 problem", Some(9)),
    ] {
        fs::write(&config, cases::SOUND.replace(old, new))?;
        let (report, code) = check(config.path(), &server, &[])?;
        let is_right = report["headline"].as_str().is_some_and(|text| text.contains(headline))
            && report["start"]["result"] == if line.is_some() { "refused" } else { "accepted" }
            && report["findings"][0]["line"].as_u64() == line
            && code == Some(line.is_some().into());
        if !is_right || report.to_string().contains("hunter2") {
            return Err(Failed::from(format!("{new}: exit code {code:?}: {report:#}")));
        }
    }
    Ok(())
}

fn try_case(case: &Case, release: &str, program: &Path) -> Result<(), Failed> {
    let folder = tempfile::tempdir()?;
    let ports = ports::reserve(2)?;
    let config = folder.path().join("server.hcl");
    let log = folder.path().join("log");
    let [api, cluster] = [0, 1].map(|index| format!(":{}\"", ports[index].port()));
    fs::write(&config, case.text.replace(":8200\"", &api).replace(":8201\"", &cluster))?;
    let (report, _) = check(&config, release, &["--text-only"])?;
    let findings = report["findings"].as_array().ok_or("there is no list of findings")?;
    let has_error = findings.iter().any(|finding| finding["severity"] == "error");

    let mut server = spawn_server(program, &config, &log)?;
    let logs = || fs::read_to_string(&log).unwrap_or_default();
    let mut is_up = wait_for("the server to start or end", Duration::from_secs(60), || {
        let has_ended = server.ended().is_some();
        logs().contains("server started!").then_some(true).or(has_ended.then_some(false))
    });
    // Initialising takes seconds, so it is left to the errors and to the sound cases.
    if is_up && (has_error || case.findings.is_empty()) {
        is_up = tokio::runtime::Runtime::new()?.block_on(unseals(ports[0].port()));
    }
    server.destroy();

    let logs = logs();
    let ignored = logs.split("unsupported field ").skip(1).filter_map(|rest| rest.split(' ').next());
    // OpenBao warns of `disable_mlock = true`, although it does what that says.
    let is_reported = |name: &str| name == "disable_mlock" || report["findings"].to_string().contains(name);
    if is_up != has_error && (has_error || ignored.into_iter().all(is_reported)) {
        Ok(())
    } else {
        Err(Failed::from(format!("the server came up: {is_up}\n{}\n{logs}", report["findings"])))
    }
}

async fn unseals(port: u16) -> bool {
    let client = Client::new(&Endpoint::new(&format!("http://127.0.0.1:{port}"), None).unwrap()).unwrap();
    let Ok(init) = client.post("sys/init", json!({ "secret_shares": 1, "secret_threshold": 1 })).await else {
        return false;
    };
    let unsealed = client.post("sys/unseal", json!({ "key": init.body["keys"][0] })).await;
    unsealed.is_ok_and(|response| response.body["sealed"] == false)
}
