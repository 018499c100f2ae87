//! `kv2.delete` soft-deletes the newest version at that time. `kv2.undelete` restores the version that was
//! the newest before it was sent, and `kv2.destroy` permanently destroys that version.

use super::driver_trait::WorkloadDriver;
use super::kv2_cas::current_version;
use crate::classify_response::{OperationResult, concluded};
use crate::keyspace::Keyspace;
use async_trait::async_trait;
use bytes::Bytes;
use serde_json::json;
use std::sync::Arc;
use std::time::{Duration, Instant};
use vaultquake_client::{LoadClient, request};
use vaultquake_model::Workload;

pub struct Kv2Remove {
    pub keys: Arc<Keyspace>,
    /// Which of the three workloads it is.
    pub how: Workload,
}

#[async_trait]
impl WorkloadDriver for Kv2Remove {
    async fn run(&self, client: &LoadClient, draw: u64, deadline: Duration) -> Option<OperationResult> {
        let key = (draw % u64::from(self.keys.shared().end)) as u32;
        let token = Some(self.keys.writer_token(key));
        if self.how == Workload::Kv2Delete {
            let deletion = request("DELETE", &self.keys.data_path(key), token, Bytes::new());
            let response = client.send(deletion, deadline).await;
            return Some(concluded(response).with_key(key));
        }
        let began = Instant::now();
        let version = match current_version(&self.keys, client, key, deadline).await {
            Ok(version) => version,
            Err(done) => return Some(done.with_key(key)),
        };
        let path = match self.how {
            Workload::Kv2Destroy => self.keys.destroy_path(key),
            _ => self.keys.undelete_path(key),
        };
        let body = json!({ "versions": [version] });
        let response =
            client.post(&path, token, &body.to_string(), deadline.saturating_sub(began.elapsed())).await;
        Some(OperationResult { version: Some(version), ..concluded(response).with_key(key) })
    }
}
