//! `kv2.write`: a new version of a tenant's credential, with a value that was never used before.

use super::driver_trait::WorkloadDriver;
use super::secret_owner::api_key;
use crate::classify_response::{OperationResult, concluded_with, malformed};
use crate::keyspace::Keyspace;
use async_trait::async_trait;
use serde::Deserialize;
use serde_json::json;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;
use vaultquake_client::LoadClient;
use vaultquake_model::ErrorKind;

pub struct Kv2Write {
    pub keys: Arc<Keyspace>,
    next: AtomicU32,
}

impl Kv2Write {
    pub fn new(keys: Arc<Keyspace>) -> Self {
        Self { keys, next: AtomicU32::new(0) }
    }
}

/// Writes `key`, with check-and-set on `cas` if given.
pub async fn write(
    keys: &Keyspace,
    client: &LoadClient,
    key: u32,
    cas: Option<u64>,
    deadline: Duration,
) -> OperationResult {
    #[derive(Deserialize)]
    struct Body {
        data: Stored,
    }
    #[derive(Deserialize)]
    struct Stored {
        version: u64,
    }
    let value = keys.fresh_value_for(key);
    let mut body = json!({ "data": { "api_key": api_key(key), "api_secret": value } });
    if let Some(version) = cas {
        body["options"] = json!({ "cas": version });
    }
    let path = keys.data_path(key);
    let token = keys.writer_token(key);
    let sent = client.post(&path, Some(token), &body.to_string(), deadline).await;
    let done = concluded_with(sent, |response, done| {
        match (done.error, serde_json::from_slice::<Body>(&response.body)) {
            // A 400 may have other reasons, such as a mount that is being upgraded.
            (Some(_), _) if cas.is_some() && response.status == 400 && says_cas(&response.body) => {
                OperationResult { error: Some(ErrorKind::CasConflict), ..done }
            }
            (None, Ok(body)) => OperationResult { version: Some(body.data.version), ..done },
            (None, Err(_)) => malformed(done),
            _ => done,
        }
    });
    OperationResult { digest: Some(keys.digest(&value)), expected: cas, ..done.with_key(key) }
}

/// Whether the server's error text is about the check-and-set.
fn says_cas(body: &[u8]) -> bool {
    String::from_utf8_lossy(body).contains("check-and-set")
}

#[async_trait]
impl WorkloadDriver for Kv2Write {
    fn is_one_request(&self) -> bool {
        true
    }

    async fn run(&self, client: &LoadClient, _draw: u64, deadline: Duration) -> Option<OperationResult> {
        // The keys are used in turn, not at random, so that no key gets more versions than the mount keeps.
        let key = self.next.fetch_add(1, Ordering::Relaxed) % self.keys.shared().end;
        Some(write(&self.keys, client, key, None, deadline).await)
    }
}
