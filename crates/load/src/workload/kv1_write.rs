//! `kv1.write`: a new value for a tenant's credential in a mount of KV version 1. The answer has no body, and the
//! old value is gone.

use super::driver::Work;
use crate::keyspace::Keyspace;
use crate::outcome::{Done, concluded};
use crate::vault::Wire;
use async_trait::async_trait;
use serde_json::json;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

pub struct Kv1Write {
    pub keys: Arc<Keyspace>,
    next: AtomicU32,
}

impl Kv1Write {
    pub fn new(keys: Arc<Keyspace>) -> Self {
        Self { keys, next: AtomicU32::new(0) }
    }
}

pub async fn write(keys: &Keyspace, wire: &Wire, key: u32, deadline: Duration) -> Done {
    let value = keys.fresh_value();
    let body = json!({ "api_key": format!("key-{key}"), "api_secret": value });
    let (path, token) = (keys.data_path(key), keys.writer_token(key));
    let done = concluded(wire.post(&path, Some(token), &body.to_string(), deadline).await);
    Done { digest: Some(keys.digest(&value)), ..done.with_key(key) }
}

#[async_trait]
impl Work for Kv1Write {
    async fn run(&self, wire: &Wire, _draw: u64, deadline: Duration) -> Option<Done> {
        // The keys are used in turn, so that few values are replaced before they can be read back.
        let key = self.next.fetch_add(1, Ordering::Relaxed) % self.keys.shared().end;
        Some(write(&self.keys, wire, key, deadline).await)
    }
}
