//! `rehearse --migrate` on a real file storage. With a namespace, its second start on Raft crashes OpenBao
//! 2.6.2.

use super::copied::{TO, walk};
use super::restore_drill::FAST;
use crate::harness::{RUN_WITHIN, Running, place, vaultquake};
use serde_json::json;
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::time::Duration;
use tokio::runtime::Runtime;
use vaultquake_client::{Client, Endpoint, wait_until};
use vaultquake_cluster::backend::process::spawn_server;
use vaultquake_cluster::machine::ports;
use vaultquake_cluster::server::{ProvisionOptions, ServerSpec, provision};
use vaultquake_model::Verdict::{Fail, Pass};
use vaultquake_model::rehearsal::{MIGRATION_JSON, MigrationReport};

pub const TESTS: &[(&str, fn())] = &[
    ("storage_migration::tries_the_second_start", tries_the_second_start),
    ("storage_migration::passes_without_a_namespace", passes_without_a_namespace),
];

const FROM: &str = "openbao@2.6.2";
const SECRET_NAME: &str = "payroll-of-ann";

/// Leaves `store` and `keys`.
async fn original(directory: &Path, binary: &Path, namespace: Option<&str>) {
    let ports = ports::reserve(1).unwrap();
    let address = ports[0].addr();
    let config = directory.join("file.hcl");
    let listener = format!("listener \"tcp\" {{\naddress = \"{address}\"\ntls_disable = true\n}}");
    fs::write(&config, format!("storage \"file\" {{ path = \"store\" }}\n{listener}\n")).unwrap();
    let _server = spawn_server(binary, &config, &directory.join("file.log")).unwrap();
    let client = Client::new(&Endpoint::new(&format!("http://{address}"), None).unwrap()).unwrap();
    let listens = || async { Ok(client.get("sys/seal-status").await?) };
    wait_until("the server listens", RUN_WITHIN, Duration::from_millis(50), listens).await.unwrap();
    let init =
        client.post("sys/init", json!({ "secret_shares": 1, "secret_threshold": 1 })).await.unwrap().body;
    let key = init["keys_base64"][0].as_str().unwrap();
    client.post("sys/unseal", json!({ "key": key })).await.unwrap();
    let operator = client.with_token(init["root_token"].as_str().unwrap());
    if let Some(name) = namespace {
        operator.post(&format!("sys/namespaces/{name}"), json!({})).await.unwrap();
    }
    let prefix = namespace.map(|name| format!("{name}/")).unwrap_or_default();
    operator.post(&format!("{prefix}sys/mounts/kv"), json!({ "type": "kv" })).await.unwrap();
    operator.post(&format!("{prefix}kv/{SECRET_NAME}"), json!({ "salary": "high" })).await.unwrap();
    operator.post("sys/seal", json!({})).await.unwrap();
    fs::write(directory.join("keys"), key).unwrap();
    fs::set_permissions(directory.join("keys"), Permissions::from_mode(0o600)).unwrap();
}

fn migrate(name: &str, namespace: Option<&str>, exit_code: i32) -> MigrationReport {
    let directory = place(name);
    let spec = FROM.parse::<ServerSpec>().unwrap();
    let server = provision(&spec, &ProvisionOptions::from_env().unwrap(), &mut |text| eprintln!("{text}"));
    Runtime::new().unwrap().block_on(original(&directory, &server.unwrap().path, namespace));
    fs::write(directory.join("server.hcl"), FAST).unwrap();
    let stored =
        || walk(&directory.join("store")).iter().map(|file| fs::read(file).unwrap()).collect::<Vec<_>>();
    let before = stored();

    let mut command = vaultquake();
    command.current_dir(&directory).args(["rehearse", "--migrate", "--snapshot", "store", "--keys", "keys"]);
    command.args(["--from", FROM, "--to", TO, "--config", "server.hcl", "--out", "sheets"]);
    let ended = Running::start(&directory, &mut command).end(2 * RUN_WITHIN);
    ended.expect_code(exit_code);
    assert!(!ended.all().contains(SECRET_NAME), "the name of a secret was printed");
    assert!(stored() == before, "the original was written");
    let json =
        walk(&directory.join("sheets")).into_iter().find(|file| file.ends_with(MIGRATION_JSON)).unwrap();
    serde_json::from_slice(&fs::read(json).unwrap()).unwrap()
}

fn passes_without_a_namespace() {
    let report = migrate("storage-migration-sound", None, 0);
    assert!(
        report.checks.iter().any(|check| check.name == "second-start" && check.verdict == Pass),
        "{report:?}"
    );
}

fn tries_the_second_start() {
    let report = migrate("storage-migration", Some("team"), 1);
    assert_eq!(
        report.checks.iter().map(|check| (check.name.as_str(), check.verdict)).collect::<Vec<_>>(),
        [("entries-arrive", Pass), ("first-start", Pass), ("second-start", Fail)]
    );
    assert!(report.checks[2].text.contains("panic: runtime error"), "{report:?}");
    assert!(report.downtime_ms.is_some() && report.way_out.is_some(), "{report:?}");
}
