//! The common part of `transit.encrypt`, `.decrypt` and `.rewrap`, which send a text and get a text back.

use crate::classify_response::{OperationResult, of_failure, of_status};
use crate::keyspace::Keyspace;
use crate::mount_paths::TransitMount;
use crate::stored_ciphertexts::Ciphertexts;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::sync::Arc;
use std::time::Duration;
use vaultquake_client::LoadClient;

/// Shared by all workloads of the engine.
#[derive(Clone)]
pub struct Transit {
    pub keys: Arc<Keyspace>,
    pub kept: Arc<Ciphertexts>,
    pub mount: TransitMount,
}

/// The engine's response with a ciphertext.
#[derive(Deserialize)]
pub struct Sealed {
    pub ciphertext: String,
    pub key_version: u64,
}

#[derive(Deserialize)]
struct Body<T> {
    data: T,
}

impl Transit {
    /// Sends a request. Returns the outcome and the response's `data`, which is `None` if it is missing or
    /// not as documented.
    pub async fn ask<T: DeserializeOwned>(
        &self,
        client: &LoadClient,
        path: &str,
        body: Value,
        draw: u64,
        deadline: Duration,
    ) -> (OperationResult, Option<T>) {
        let token = &self.keys.any_tenant(draw).token;
        match client.post(path, Some(token), &body.to_string(), deadline).await {
            Err(failure) => (of_failure(failure), None),
            Ok(response) => {
                let done = of_status(&response);
                let body = if done.error.is_none() {
                    Some(serde_json::from_slice::<Body<T>>(&response.body).ok())
                } else {
                    None
                };
                (done, body.flatten().map(|body| body.data))
            }
        }
    }

    /// Stores an acknowledged ciphertext with the digest of its plaintext.
    pub fn keep(&self, done: OperationResult, sealed: &Sealed, digest: &str) -> OperationResult {
        self.kept.saw_key_version(sealed.key_version);
        let number = self.kept.keep(&sealed.ciphertext, digest);
        let subject = Some(number.to_string().into());
        let version = Some(sealed.key_version);
        OperationResult { subject, version, ..done }
    }
}
