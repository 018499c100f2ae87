//! `kv2.metadata`: the metadata of a secret without its value, as a client polls it to notice a new version.

use super::driver_trait::WorkloadDriver;
use crate::classify_response::{OperationResult, malformed, of_failure, of_missing, of_status};
use crate::keyspace::Keyspace;
use async_trait::async_trait;
use serde_json::Value;
use std::sync::Arc;
use std::time::Duration;
use vaultquake_client::LoadClient;

pub struct Kv2Metadata {
    pub keys: Arc<Keyspace>,
}

#[async_trait]
impl WorkloadDriver for Kv2Metadata {
    async fn run(&self, client: &LoadClient, draw: u64, deadline: Duration) -> Option<OperationResult> {
        let key = (draw % u64::from(self.keys.shared().end)) as u32;
        let response = match client
            .get(&self.keys.metadata_path(key), Some(self.keys.writer_token(key)), deadline)
            .await
        {
            Ok(response) => response,
            Err(failure) => return Some(of_failure(failure)),
        };
        let body: Value = serde_json::from_slice(&response.body).unwrap_or_default();
        let done = of_status(&response);
        let done = match (response.status, body["data"]["current_version"].as_u64()) {
            (200, None) => malformed(done),
            (200, version) => OperationResult { version, ..done },
            (404, _) => of_missing(&response, done),
            _ => done,
        };
        Some(done.with_key(key))
    }
}
