//! Prepares a snapshot for the copy of a team's platform. Their servers run with their own configuration
//! there, which seldom allows making a root token from the keys.

use crate::copy::SingleNode;
use crate::sandbox::Sandbox;
use serde_json::{Value, json};
use std::time::Duration;
use vaultquake_cluster::backend::Cluster;
use vaultquake_cluster::bootstrap::Progress;
use vaultquake_model::error::Result;

/// In the private folder. With the ending `.snap` it would be removed together with the sandbox.
pub const PREPARED_SNAPSHOT: &str = "prepared-snapshot";
const SAVED_WITHIN: Duration = Duration::from_secs(60 * 60);

/// Saves the snapshot again with this root token and without quotas. It also loses the audit devices on other
/// machines, because a server that reaches none of its devices refuses every request.
pub async fn add_token(
    Sandbox { job, folder, copied }: &Sandbox,
    token: &str,
    progress: &dyn Progress,
) -> Result<()> {
    let alone = SingleNode::prepare(copied, job.run.from.program(), &job.run.scenario, folder)?;
    let saved = async {
        let (operator, _) = copied.restore_alone(&alone.cluster, progress).await?;
        operator.post("auth/token/create-orphan", json!({ "id": token, "policies": ["root"] })).await?;
        let devices = copied.audit_devices().and_then(Value::as_object).into_iter().flatten();
        for (path, _) in devices.filter(|(_, device)| is_on_another_machine(device)) {
            operator.delete(&format!("sys/audit/{path}")).await?;
        }
        let mut file = std::fs::File::create(folder.write_secret(PREPARED_SNAPSHOT, b"")?)?;
        let _open = copied.kms_open();
        operator.get_file("sys/storage/raft/snapshot", &mut file, SAVED_WITHIN).await?;
        Ok(())
    };
    let saved = saved.await;
    alone.cluster.shut_down().await;
    saved
}

/// A name without a dot is that of a service beside the servers.
fn is_on_another_machine(device: &Value) -> bool {
    let address = device["options"]["address"].as_str().unwrap_or_default();
    address.contains('.') && !address.starts_with("127.") && !address.starts_with('/')
}
