//! `kv2.cas` on keys that all loads share: each operation reads the newest version and writes with
//! check-and-set on it. Several may do so at once, and at most one of those with the same version may
//! succeed.

use super::driver_trait::WorkloadDriver;
use super::kv2_cas::current_version;
use super::kv2_write::write;
use crate::classify_response::OperationResult;
use crate::keyspace::Keyspace;
use async_trait::async_trait;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use vaultquake_client::LoadClient;

pub struct Kv2ContendedCas {
    pub keys: Arc<Keyspace>,
    /// The key of an operation that is under way without a rival. Among many keys, two would rarely meet by
    /// chance.
    pub uncontended: Mutex<Option<u32>>,
}

#[async_trait]
impl WorkloadDriver for Kv2ContendedCas {
    async fn run(&self, client: &LoadClient, draw: u64, deadline: Duration) -> Option<OperationResult> {
        let key = {
            let mut uncontended = self.uncontended.lock().unwrap();
            uncontended
                .take()
                .unwrap_or_else(|| *uncontended.insert((draw % u64::from(self.keys.shared().end)) as u32))
        };
        let began = Instant::now();
        let result = match current_version(&self.keys, client, key, deadline).await {
            Ok(version) => {
                let left = deadline.saturating_sub(began.elapsed());
                write(&self.keys, client, key, Some(version), left).await
            }
            Err(done) => done.with_key(key),
        };
        self.uncontended.lock().unwrap().take_if(|uncontended| *uncontended == key);
        Some(result)
    }
}
