//! `kv2.metadata`: the metadata of a secret without its value, as a client polls it to notice a new version.

use super::driver::Work;
use crate::keyspace::Keyspace;
use crate::outcome::{Done, malformed, of_failure, of_missing, of_status};
use crate::vault::Wire;
use async_trait::async_trait;
use serde_json::Value;
use std::sync::Arc;
use std::time::Duration;

pub struct Kv2Metadata {
    pub keys: Arc<Keyspace>,
}

#[async_trait]
impl Work for Kv2Metadata {
    async fn run(&self, wire: &Wire, draw: u64, deadline: Duration) -> Option<Done> {
        let key = (draw % u64::from(self.keys.shared().end)) as u32;
        let response = match wire
            .get(&self.keys.metadata_path(key), Some(self.keys.writer_token(key)), deadline)
            .await
        {
            Ok(response) => response,
            Err(failure) => return Some(of_failure(failure)),
        };
        let body: Value = serde_json::from_slice(&response.body).unwrap_or_default();
        let done = of_status(&response);
        Some(match response.status {
            200 if !body["data"]["current_version"].is_u64() => malformed(done),
            404 => of_missing(&response, done),
            _ => done,
        })
    }
}
