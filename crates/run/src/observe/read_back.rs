//! After recovery: reads every key that had an acknowledged write, and writes its versions to the journal.

use super::Body;
use serde::Deserialize;
use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::{Duration, Instant};
use vaultquake_client::{LoadClient, RawResponse};
use vaultquake_load::{Keyspace, read_secret, read_value};
use vaultquake_model::error::{Context, Result};
use vaultquake_model::record::Journal;
use vaultquake_model::{Event, NodeId, bail};

const AT_ONCE: usize = 8;
const DEADLINE: Duration = Duration::from_secs(10);
/// No fault disturbs a restored store.
const RESTORED_AGAIN_FOR: Duration = Duration::from_secs(10);
const AGAIN_EVERY: Duration = Duration::from_millis(100);

#[derive(Deserialize)]
struct Metadata {
    current_version: u64,
    versions: BTreeMap<u64, Version>,
}

#[derive(Deserialize)]
struct Version {
    deletion_time: String,
    destroyed: bool,
}

/// The node to read from: the leader, or the only node.
#[derive(Clone, Copy)]
pub struct ReadSource<'a> {
    pub node: &'a NodeId,
    pub wire: &'a LoadClient,
}

/// What a node stores for one key.
struct StoredVersions {
    node: NodeId,
    content: Content,
}

enum Content {
    Versions {
        current: Option<u64>,
        versions: Vec<(u64, String)>,
        /// Pairs of a requested version and the different one that was returned.
        others: Vec<(u64, u64)>,
    },
    /// KV version 1 keeps only the newest value. `None` if the key does not exist.
    Value(Option<String>),
}

/// Reads through the current leader with an operator's token. An error says nothing about the stored data, so
/// the read is repeated while there is `patience` left. If no key of a batch can be read, the read-back gives
/// up and writes no `ReadBackDone`. Otherwise each further key could take until its deadline.
pub async fn read_back<'a>(
    keys: &Keyspace,
    written: &[u32],
    leader: impl Fn() -> Option<ReadSource<'a>>,
    token: &str,
    patience: Duration,
    journal: &Journal,
) {
    let reading = Reading { keys, holder: leader, token, patience };
    if reading.all(written, |key, held| journal.write(to_event(key, held))).await {
        journal.write(Event::ReadBackDone { keys: written.len() as u32 });
    }
}

fn to_event(key: u32, held: Result<StoredVersions>) -> Event {
    match held {
        Ok(StoredVersions { node, content: Content::Versions { current, versions, others } }) => {
            Event::ReadBack { key, node, current, versions, others }
        }
        Ok(StoredVersions { node, content: Content::Value(digest) }) => {
            Event::ValueReadBack { key, node, digest }
        }
        Err(reason) => Event::ReadBackFailed { key, reason: reason.into() },
    }
}

/// The same for a cluster into which a snapshot was restored.
pub async fn read_restored(
    keys: &Keyspace,
    written: &[u32],
    holder: ReadSource<'_>,
    token: &str,
    journal: &Journal,
) -> Result<(), String> {
    let failed = Mutex::new(None);
    let fail = |key: u32, reason: String| {
        *failed.lock().unwrap() = Some(format!("key {key} of the restored store: {reason}"));
    };
    let reading = Reading { keys, holder: || Some(holder), token, patience: RESTORED_AGAIN_FOR };
    let is_whole = reading.all(written, |key, held| match held.map(|held| held.content) {
        Ok(Content::Versions { others, .. }) if !others.is_empty() => {
            let (requested, answered) = others[0];
            fail(key, format!("asked for version {requested}, it answered with version {answered}"));
        }
        Ok(Content::Versions { current, versions, .. }) => {
            journal.write(Event::Restored { key, current, versions });
        }
        Ok(Content::Value(digest)) => journal.write(Event::ValueRestored { key, digest }),
        Err(reason) => fail(key, reason.into()),
    });
    let is_whole = is_whole.await;
    match failed.into_inner().unwrap() {
        Some(reason) => Err(reason),
        None if !is_whole => Err("the restored store could not be read".into()),
        None => Ok(()),
    }
}

struct Reading<'k, F> {
    keys: &'k Keyspace,
    holder: F,
    token: &'k str,
    /// The total time for repeated reads.
    patience: Duration,
}

impl<'a, F: Fn() -> Option<ReadSource<'a>>> Reading<'_, F> {
    /// Reads all keys. Returns whether it has finished.
    async fn all(&self, written: &[u32], tell: impl Fn(u32, Result<StoredVersions>)) -> bool {
        let mut patience = self.patience;
        for batch in written.chunks(AT_ONCE) {
            let mut left = batch.to_vec();
            let mut any = false;
            while !left.is_empty() {
                let began = Instant::now();
                let reads = left.iter().map(|&key| async move { (key, self.key(key).await) });
                let read = futures_util::future::join_all(reads).await;
                left.clear();
                for (key, held) in read {
                    any |= held.is_ok();
                    match held {
                        Err(_) if !patience.is_zero() => left.push(key),
                        held => tell(key, held),
                    }
                }
                if !left.is_empty() {
                    tokio::time::sleep(AGAIN_EVERY.min(patience)).await;
                    patience = patience.saturating_sub(began.elapsed());
                }
            }
            if !any {
                return false;
            }
        }
        true
    }

    async fn key(&self, key: u32) -> Result<StoredVersions> {
        let ReadSource { node, wire: client } = (self.holder)().ok_or("no node leads")?;
        let content = if self.keys.keeps_versions() {
            self.versions(client, key).await?
        } else {
            self.value(client, key).await?
        };
        Ok(StoredVersions { node: node.clone(), content })
    }

    async fn value(&self, client: &LoadClient, key: u32) -> Result<Content> {
        let response = get(client, &self.keys.data_path(key), self.token).await?;
        match (response.status, read_value(self.keys, &response)) {
            (200, Some(digest)) => Ok(Content::Value(Some(digest))),
            (404, _) => Ok(Content::Value(None)),
            (status, _) => Err(format!("value: status {status}").into()),
        }
    }

    async fn versions(&self, client: &LoadClient, key: u32) -> Result<Content> {
        let response = get(client, &self.keys.metadata_path(key), self.token).await?;
        if response.status == 404 {
            return Ok(Content::Versions { current: None, versions: Vec::new(), others: Vec::new() });
        }
        let Body::<Metadata> { data } = match response.status {
            200 => serde_json::from_slice(&response.body).context("metadata")?,
            status => bail!("metadata: status {status}"),
        };
        let mut versions = Vec::new();
        let mut others = Vec::new();
        for (number, version) in data.versions {
            if version.destroyed || !version.deletion_time.is_empty() {
                continue;
            }
            let path = format!("{}?version={number}", self.keys.data_path(key));
            let response = get(client, &path, self.token).await?;
            match (response.status, read_secret(self.keys, &response)) {
                (200, Some((read, digest))) if read == number => versions.push((number, digest)),
                (200, Some((read, _))) => others.push((number, read)),
                // The metadata lists the version, but it does not exist.
                (404, _) => {}
                (status, _) => bail!("version {number}: status {status}"),
            }
        }
        Ok(Content::Versions { current: Some(data.current_version), versions, others })
    }
}

async fn get(client: &LoadClient, path: &str, token: &str) -> Result<RawResponse> {
    match client.get(path, Some(token), DEADLINE).await {
        Ok(response) if response.status == 429 => Err("a quota refused it (status 429)".into()),
        response => response.map_err(|failure| format!("no answer: {failure:?}").into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;
    use vaultquake_client::testing::Scripted;
    use vaultquake_cluster::backend::TenantAccess;
    use vaultquake_load::{KeyspacePlan, KvMount};

    fn tenant() -> TenantAccess {
        TenantAccess {
            tenant_id: "t1".into(),
            role_id: String::new(),
            secret_id: String::new(),
            token: String::new(),
        }
    }

    fn keyspace(shared: u32) -> Keyspace {
        let plan = KeyspacePlan { shared, cas: 0 };
        Keyspace::new(plan, "secret".into(), vec![tenant()], "canary".into())
    }

    async fn read_all(server: &Scripted, keys: &Keyspace, patience: Duration) -> (bool, Vec<Event>) {
        let written: Vec<u32> = keys.shared().collect();
        let node = NodeId::new("n1");
        let client = LoadClient::new(&server.endpoint).unwrap();
        let holder = || Some(ReadSource { node: &node, wire: &client });
        let events = Mutex::new(Vec::new());
        let reading = Reading { keys, holder, token: "", patience };
        let is_whole =
            reading.all(&written, |key, held| events.lock().unwrap().push(to_event(key, held))).await;
        (is_whole, events.into_inner().unwrap())
    }

    #[tokio::test]
    async fn it_gives_up_after_a_batch_without_any_success() {
        let keys = keyspace(40);
        // Either no key can be read, or one key of each batch.
        for (readable, failed) in [(false, AT_ONCE), (true, 35)] {
            let server = Scripted::start(move |what, _| {
                let key: usize = what.rsplit('-').next().unwrap().parse().unwrap();
                let is_read = readable && key % AT_ONCE == 3;
                Some((if is_read { 404 } else { 503 }, json!({})))
            })
            .await;
            let (is_whole, events) = read_all(&server, &keys, Duration::ZERO).await;
            let unread = |event: &&Event| matches!(event, Event::ReadBackFailed { .. });
            assert_eq!((is_whole, events.iter().filter(unread).count()), (readable, failed));
        }
    }

    /// A server with one key and two versions. It responds to requests for the first version with version
    /// `answered`.
    async fn holding(answered: u64, mut errors: Vec<Option<u16>>) -> Scripted {
        Scripted::start(move |what, _| {
            if let Some(error) = errors.pop() {
                return error.map(|status| (status, json!({})));
            }
            let version = json!({ "deletion_time": "", "destroyed": false });
            Some(match what.rsplit_once("?version=") {
                None => (
                    200,
                    json!({ "data": { "current_version": 2, "versions": { "1": version, "2": version } } }),
                ),
                Some((_, asked)) => {
                    let version = if asked == "1" { answered } else { 2 };
                    let data = json!({ "api_secret": "a value" });
                    (200, json!({ "data": { "data": data, "metadata": { "version": version } } }))
                }
            })
        })
        .await
    }

    #[tokio::test]
    async fn a_rejected_or_reset_read_is_repeated() {
        let keys = keyspace(1);
        let errors = vec![Some(429), None, Some(503), Some(500)];
        let (is_whole, events) =
            read_all(&holding(1, errors.clone()).await, &keys, Duration::from_secs(60)).await;
        let [Event::ReadBack { current: Some(2), versions, others, .. }] = &events[..] else {
            panic!("{events:?}")
        };
        assert!(is_whole && versions.len() == 2 && others.is_empty(), "{events:?}");
        let (is_whole, events) = read_all(&holding(1, errors).await, &keys, Duration::ZERO).await;
        assert!(!is_whole && matches!(events[..], [Event::ReadBackFailed { .. }]), "{events:?}");
    }

    #[tokio::test]
    async fn a_mount_of_version_1_is_asked_for_the_value_alone() {
        let mount = KvMount { version: 1, ..KvMount::from("old") };
        let keys = Keyspace::new(KeyspacePlan { shared: 2, cas: 0 }, mount, vec![tenant()], "canary".into());
        let server = Scripted::start(|what, _| {
            Some(match what {
                "GET old/tenants/t1/exchanges/vq-0" => (200, json!({ "data": { "api_secret": "a value" } })),
                "GET old/tenants/t1/exchanges/vq-1" => (404, json!({ "errors": [] })),
                _ => (500, json!({})),
            })
        })
        .await;
        let (is_whole, events) = read_all(&server, &keys, Duration::ZERO).await;
        let found: Vec<_> = events
            .into_iter()
            .map(|event| match event {
                Event::ValueReadBack { key, digest, .. } => (key, digest),
                other => panic!("{other:?}"),
            })
            .collect();
        assert_eq!((is_whole, found), (true, vec![(0, Some(keys.digest("a value"))), (1, None)]));
    }

    #[tokio::test]
    async fn a_wrong_version_in_an_answer_is_reported() {
        let (_, events) = read_all(&holding(2, vec![]).await, &keyspace(1), Duration::ZERO).await;
        let [Event::ReadBack { versions, others, .. }] = &events[..] else { panic!("{events:?}") };
        assert_eq!((versions.len(), &others[..]), (1, &[(1, 2)][..]));
    }
}
