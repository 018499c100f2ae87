//! `kv1.write`: a new value for a tenant's credential in a mount of KV version 1. The response has no body,
//! and the old value is gone.

use super::driver_trait::WorkloadDriver;
use super::secret_owner::api_key;
use crate::classify_response::{OperationResult, concluded};
use crate::keyspace::Keyspace;
use async_trait::async_trait;
use serde_json::json;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;
use vaultquake_client::LoadClient;

pub struct Kv1Write {
    pub keys: Arc<Keyspace>,
    next: AtomicU32,
}

impl Kv1Write {
    pub fn new(keys: Arc<Keyspace>) -> Self {
        Self { keys, next: AtomicU32::new(0) }
    }
}

pub async fn write(keys: &Keyspace, client: &LoadClient, key: u32, deadline: Duration) -> OperationResult {
    let value = keys.fresh_value_for(key);
    let body = json!({ "api_key": api_key(key), "api_secret": value });
    let path = keys.data_path(key);
    let token = keys.writer_token(key);
    let done = concluded(client.post(&path, Some(token), &body.to_string(), deadline).await);
    OperationResult { digest: Some(keys.digest(&value)), ..done.with_key(key) }
}

#[async_trait]
impl WorkloadDriver for Kv1Write {
    fn is_one_request(&self) -> bool {
        true
    }

    async fn run(&self, client: &LoadClient, _draw: u64, deadline: Duration) -> Option<OperationResult> {
        // The keys are used in turn, so that few values are replaced before they can be read back.
        let key = self.next.fetch_add(1, Ordering::Relaxed) % self.keys.shared().end;
        Some(write(&self.keys, client, key, deadline).await)
    }
}
