//! Creates audit devices through the API, for servers that cannot declare them in their configuration. Vault
//! silently ignores the `audit` stanza. OpenBao has created its devices from the configuration by then, and
//! its API creates none.

use super::{BootstrapError, CreatedResource, Progress, ResourceLog};
use crate::backend::node_config::audit_option;
use reqwest::Method;
use serde_json::{Value, json};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Instant;
use vaultquake_client::{Client, ClientError};
use vaultquake_model::Blueprint;

/// Creates the blueprint's devices that do not exist yet. `collector` is the address to which socket devices
/// send entries.
pub async fn enable_audit(
    operator: &Client,
    blueprint: &Blueprint,
    collector: Option<SocketAddr>,
    progress: &dyn Progress,
) -> Result<(), BootstrapError> {
    let there = operator.get("sys/audit").await?.body["data"].clone();
    for device in &blueprint.audit {
        let Some((option, value)) = audit_option(device, collector) else { continue };
        if !there[format!("{}/", device.name)].is_null() {
            continue;
        }
        let began = Instant::now();
        tracing::info!("enabling the audit device {}", device.name);
        enable(operator, &device.name, json!({ "type": device.kind.name(), "options": { option: value } }))
            .await?;
        progress.step(&format!("audit {}", device.name), began.elapsed());
    }
    Ok(())
}

/// Creates an audit device on an attached cluster for the duration of a run, and returns the file that it
/// writes. It is a file device, because a socket device that nobody answers blocks every request. The file is
/// named after the device, so the one can be found from the other when both are removed.
pub async fn enable_temporary_audit(
    operator: &Client,
    folder: &Path,
    prefix: &str,
    made: &ResourceLog,
) -> Result<PathBuf, BootstrapError> {
    let path = format!("{prefix}audit");
    let file = folder.join(format!("{path}.log"));
    made.append(&CreatedResource::Audit { path: path.clone(), file: file.clone() })?;
    enable(operator, &path, json!({ "type": "file", "options": { "file_path": file } })).await?;
    Ok(file)
}

async fn enable(operator: &Client, name: &str, device: Value) -> Result<(), ClientError> {
    let path = format!("sys/audit/{name}");
    operator.call(Method::PUT, &path, Some(&device)).await?.expect_success(&format!("PUT {path}")).map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::bootstrap::Quiet;
    use vaultquake_client::testing::Scripted;
    use vaultquake_model::testing::steady_run;
    use vaultquake_model::{AuditDevice, AuditKind};

    #[tokio::test]
    async fn a_device_that_exists_is_not_created_again() {
        let mut blueprint = steady_run().build().info.scenario.blueprint;
        let device = |kind, name: &str| AuditDevice { kind, name: name.to_owned() };
        blueprint.audit = vec![device(AuditKind::File, "main"), device(AuditKind::Socket, "stream")];
        for (there, made) in [(json!({}), 1), (json!({ "main/": { "type": "file" } }), 0)] {
            let server = Scripted::start(move |what, body| {
                if what == "PUT sys/audit/main" {
                    assert_eq!(
                        *body,
                        json!({ "type": "file", "options": { "file_path": "audit/main.log" } })
                    );
                }
                Some((200, json!({ "data": there })))
            })
            .await;
            let operator = Client::new(&server.endpoint).unwrap();
            enable_audit(&operator, &blueprint, None, &Quiet).await.unwrap();
            assert_eq!(server.count("PUT sys/audit/main"), made);
            assert_eq!(server.count("PUT sys/audit/stream"), 0, "nobody answers it");
        }
    }
}
