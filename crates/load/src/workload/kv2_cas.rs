//! `kv2.cas`: a check-and-set write on the newest version that this client knows. Only one operation of all
//! loads uses a key at a time, so the load itself never causes a conflict.

use super::driver_trait::WorkloadDriver;
use super::kv2_write::write;
use crate::classify_response::{OperationResult, of_failure, of_status};
use crate::keyspace::Keyspace;
use async_trait::async_trait;
use serde::Deserialize;
use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use vaultquake_client::LoadClient;
use vaultquake_model::{ErrorKind, Outcome};

pub struct Kv2Cas {
    keys: Arc<Keyspace>,
    /// The key that has been unused for longest comes first, so that no key gets more versions than the mount
    /// keeps.
    free: Mutex<VecDeque<Slot>>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
struct Slot {
    key: u32,
    /// `None` when the version is not known, for example after an unknown outcome. The next operation then
    /// reads it first.
    version: Option<u64>,
}

impl Kv2Cas {
    /// `versions` are the known versions of the keys at the start.
    pub fn new(keys: Arc<Keyspace>, versions: &BTreeMap<u32, u64>) -> Self {
        let free = keys.cas().map(|key| Slot { key, version: versions.get(&key).copied() }).collect();
        Self { keys, free: Mutex::new(free) }
    }

    /// `None` when every key is in use.
    fn claim(&self) -> Option<Slot> {
        self.free.lock().unwrap().pop_front()
    }

    fn release(&self, slot: Slot) {
        self.free.lock().unwrap().push_back(slot);
    }
}

/// Reads the newest version of a key, for a request that depends on it.
pub async fn current_version(
    keys: &Keyspace,
    client: &LoadClient,
    key: u32,
    deadline: Duration,
) -> Result<u64, Box<OperationResult>> {
    #[derive(Deserialize)]
    struct Body {
        data: Metadata,
    }
    #[derive(Deserialize)]
    struct Metadata {
        current_version: u64,
    }
    // Nothing was written yet, so a problem here means failed, not unknown.
    let failed = |done: OperationResult| Box::new(OperationResult { outcome: Outcome::Failed, ..done });
    let response = client
        .get(&keys.metadata_path(key), Some(keys.writer_token(key)), deadline)
        .await
        .map_err(|failure| failed(of_failure(failure)))?;
    let body = serde_json::from_slice::<Body>(&response.body);
    match body {
        Ok(body) if response.status == 200 => Ok(body.data.current_version),
        _ => {
            let done = of_status(&response);
            Err(failed(OperationResult { error: done.error.or(Some(ErrorKind::Malformed)), ..done }))
        }
    }
}

#[async_trait]
impl WorkloadDriver for Kv2Cas {
    async fn run(&self, client: &LoadClient, _draw: u64, deadline: Duration) -> Option<OperationResult> {
        let Slot { key, version: known } = self.claim()?;
        let began = Instant::now();
        let done = match known {
            Some(version) => write(&self.keys, client, key, Some(version), deadline).await,
            None => match current_version(&self.keys, client, key, deadline).await {
                Ok(version) => {
                    let left = deadline.saturating_sub(began.elapsed());
                    write(&self.keys, client, key, Some(version), left).await
                }
                Err(done) => done.with_key(key),
            },
        };
        let version = match (done.outcome, done.error) {
            (Outcome::Ok, _) => done.version,
            // The request certainly had no effect, so the known version is still correct.
            (Outcome::Failed, error) if error != Some(ErrorKind::CasConflict) => known,
            _ => None,
        };
        self.release(Slot { key, version });
        Some(done)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::KeyspacePlan;
    use serde_json::json;
    use vaultquake_client::testing::Scripted;
    use vaultquake_cluster::backend::TenantAccess;

    fn cas(keys: u32) -> Kv2Cas {
        let tenant = TenantAccess { tenant_id: "t1".into(), ..TenantAccess::default() };
        let plan = KeyspacePlan { shared: 0, cas: keys };
        let versions = (0..keys).map(|key| (key, 1)).collect();
        Kv2Cas::new(Arc::new(Keyspace::new(plan, "secret".into(), vec![tenant], "canary".into())), &versions)
    }

    #[test]
    fn keys_are_used_in_turn_and_never_twice_at_once() {
        let cas = cas(3);
        let used: Vec<_> = (0..3).map(|_| cas.claim().unwrap()).collect();
        assert_eq!(used.iter().map(|slot| slot.key).collect::<Vec<_>>(), [0, 1, 2]);
        assert_eq!(cas.claim(), None);
        cas.release(used[1]);
        cas.release(used[0]);
        assert_eq!(cas.claim(), Some(used[1]));
    }

    #[tokio::test]
    async fn only_a_rejection_of_the_version_is_a_conflict() {
        for (text, error, known) in [
            ("check-and-set parameter did not match the current version", ErrorKind::CasConflict, None),
            ("upgrading from non-versioned to versioned data", ErrorKind::Status, Some(1)),
        ] {
            let server = Scripted::start(move |_, _| Some((400, json!({ "errors": [text] })))).await;
            let cas = cas(1);
            let client = LoadClient::new(&server.endpoint).unwrap();
            let done = cas.run(&client, 0, Duration::from_secs(5)).await.unwrap();
            assert_eq!((done.outcome, done.error), (Outcome::Failed, Some(error)));
            assert_eq!(cas.claim(), Some(Slot { key: 0, version: known }));
        }
    }
}
