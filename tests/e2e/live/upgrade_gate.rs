//! `rehearse --to` on a Vault that has a policy with the capability `subscribe`, which OpenBao rejects.

use super::copied::{TO, one_node};
use crate::config_check::vault;
use crate::group::Group;
use crate::harness::{RUN_WITHIN, Running, find_runs, place, vaultquake};
use libtest_mimic::{Failed, Trial};
use serde_json::json;
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use tokio::runtime::Runtime;
use vaultquake_client::Client;
use vaultquake_cluster::backend::Cluster;
use vaultquake_model::rehearsal::RehearsalReport;

pub fn trials(group: &Group) -> Vec<Trial> {
    vec![
        group.trial("upgrade_gate::is_go_if_every_client_is_served", vault, |vault| go(&vault)),
        group.trial("upgrade_gate::is_no_go_if_a_client_is_refused", vault, |vault| no_go(&vault)),
    ]
}

/// Leaves `prod.snap` and `keys`.
async fn original(directory: &Path, server: &str) -> Result<(), Failed> {
    let (cluster, access, _, _ports) = one_node(directory, server, None).await;
    let operator = Client::new(&cluster.nodes()[0].endpoint)?.with_token(&access.root_token);
    operator.post("sys/mounts/kv", json!({ "type": "kv" })).await?;
    operator.post("kv/db", json!({ "a": "b" })).await?;
    operator.post("sys/auth/approle", json!({ "type": "approle" })).await?;
    for (name, capabilities) in [("reader", json!(["read"])), ("subscriber", json!(["read", "subscribe"]))] {
        let policy = format!(r#"path "kv/db" {{ capabilities = {capabilities} }}"#);
        operator.post(&format!("sys/policies/acl/{name}"), json!({ "policy": policy })).await?;
        operator.post(&format!("auth/approle/role/{name}"), json!({ "token_policies": name })).await?;
    }
    fs::write(directory.join("prod.snap"), operator.get_bytes("sys/storage/raft/snapshot").await?)?;
    cluster.shut_down().await;
    fs::write(directory.join("keys"), access.unseal_keys.join("\n"))?;
    Ok(fs::set_permissions(directory.join("keys"), Permissions::from_mode(0o600))?)
}

/// Without `to`, both sides are the same Vault, so requests are compared and no node is replaced.
fn rehearse(name: &str, vault: &Path, to: Option<&str>, exit_code: i32) -> Result<RehearsalReport, Failed> {
    let directory = place(name);
    let from = format!("vault={}", vault.display());
    Runtime::new()?.block_on(original(&directory, &from))?;
    let mut command = vaultquake();
    command.current_dir(&directory).args(["rehearse", "--snapshot", "prod.snap", "--keys", "keys"]);
    command.args(["--from", &from, "--to", to.unwrap_or(&from), "--out", "out"]);
    Running::start(&directory, &mut command).end(2 * RUN_WITHIN).expect_code(exit_code);
    Ok(serde_json::from_slice(&fs::read(find_runs(&directory)[0].root().join("copy.json"))?)?)
}

fn go(vault: &Path) -> Result<(), Failed> {
    let clients = rehearse("upgrade-go", vault, None, 0)?.clients.ok_or("no client was tried")?;
    assert!(clients.losing.is_empty() && !clients.things_used.is_empty(), "{clients:?}");
    Ok(())
}

fn no_go(vault: &Path) -> Result<(), Failed> {
    let report = rehearse("upgrade-no-go", vault, Some(TO), 1)?;
    let steps = report.copy.steps;
    assert_eq!(steps.len(), 6, "three restarts and three upgrades: {steps:?}");
    let clients = report.clients.ok_or("no client was tried")?;
    assert_eq!(clients.losing, ["subscriber (auth/approle)"]);
    Ok(())
}
