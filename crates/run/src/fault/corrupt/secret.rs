//! The secret that is damaged. It is in a KV mount of version 1, whose storage keys are not encrypted.

use crate::fault::FaultContext;
use crate::fault::leadership::is_leader;
use crate::store::{self, Located};
use reqwest::Method;
use serde_json::{Value, json};
use std::io;
use std::path::Path;
use std::time::Duration;
use vaultquake_client::{Client, wait_until};
use vaultquake_model::error::Result;
use vaultquake_model::{NodeId, SecretRead};

const MOUNT: &str = "vaultquake-corrupt";
const WITHIN: Duration = Duration::from_secs(15);
const EVERY: Duration = Duration::from_millis(50);

pub(super) struct TestSecret {
    path: String,
    /// The path of a secret that stays intact.
    control: String,
    pub storage_key: String,
    /// It was written after the first index of the log, and not after the second.
    pub indexes: (u64, u64),
    /// As the leader has stored it.
    pub ciphertext: Vec<u8>,
}

fn content() -> Value {
    json!({ "value": "this secret is written only to be damaged" })
}

async fn committed_index(leader: &Client) -> Result<u64> {
    Ok(leader.get("sys/leader").await?.body["raft_committed_index"]
        .as_u64()
        .ok_or("the leader reports no index")?)
}

impl TestSecret {
    pub async fn create(context: &FaultContext, name: &str, leader: &NodeId) -> Result<Self> {
        let client = context.operator(leader)?;
        let mount = format!("{}{MOUNT}", context.prefix);
        let uuid = wait_until("the test secret has a mount", WITHIN, EVERY, || async {
            if let Some(uuid) =
                client.get("sys/mounts").await?.body["data"][format!("{mount}/")]["uuid"].as_str()
            {
                return Ok(uuid.to_owned());
            }
            client.post(&format!("sys/mounts/{mount}"), json!({ "type": "kv" })).await?;
            Err("it was just requested".to_owned())
        });
        let storage_key = format!("logical/{}/{name}", uuid.await?);
        let path = format!("{mount}/{name}");
        let control = format!("{mount}/control");
        let before = committed_index(&client).await?;
        client.post(&path, content()).await?;
        let indexes = (before, committed_index(&client).await?);
        // Only a write advances the index in a node's data.
        client.post(&control, content()).await?;
        let secret = Self { path, control, storage_key, indexes, ciphertext: Vec::new() };
        let stored = secret
            .in_data(context, leader)
            .await?
            .ok_or("the test secret is not in the leader's vault.db")?;
        Ok(Self { ciphertext: stored.value, ..secret })
    }

    /// Runs `work` while the secret has another value. A restore of what `work` saved then shows in
    /// [`Self::read`].
    pub async fn with_other_value<T>(
        &self,
        leader: &Client,
        work: impl Future<Output = Result<T>>,
    ) -> Result<T> {
        leader.post(&self.path, json!({ "value": "outdated" })).await?;
        let done = work.await;
        leader.post(&self.path, content()).await?;
        done
    }

    /// Waits until the node has applied the write.
    pub async fn in_data(&self, context: &FaultContext, node: &NodeId) -> Result<Option<Located>> {
        on_disk(context, node, |folder| store::find_in_data(folder, &self.storage_key, self.indexes.1)).await
    }

    pub async fn in_log(&self, context: &FaultContext, node: &NodeId) -> Result<Option<Located>> {
        on_disk(context, node, |folder| store::find_in_log(folder, &self.storage_key, self.indexes)).await
    }

    pub async fn is_intact_on(&self, context: &FaultContext, node: &NodeId) -> Result<bool> {
        Ok(self.in_data(context, node).await?.is_some_and(|stored| stored.value == self.ciphertext))
    }

    /// Returns whether the node leads, and its response. That counts only if the node has the same role and
    /// serves the control secret, both before and after it.
    pub async fn read(&self, context: &FaultContext, node: &NodeId) -> Result<(bool, SecretRead)> {
        let client = context.operator(node)?;
        let role = || async { client.get(&self.control).await.and(is_leader(&client).await) };
        let read = wait_until("the node serves an undamaged secret", WITHIN, EVERY, || async {
            let leads = role().await?;
            let response = client.call(Method::GET, &self.path, None).await?;
            if role().await? == leads {
                Ok((leads, response))
            } else {
                Err("its role has changed".to_owned())
            }
        });
        let (leads, response) = read.await?;
        let outcome = match response.status {
            200 if response.body["data"] == content() => SecretRead::Correct,
            200..300 => SecretRead::WrongValue,
            404 => SecretRead::NotFound,
            status => SecretRead::Error {
                status,
                message: response.errors().split_whitespace().collect::<Vec<_>>().join(" "),
            },
        };
        Ok((leads, outcome))
    }
}

/// Repeats a read of a few pages, which fails if the server commits at the same moment.
async fn on_disk<T>(
    context: &FaultContext,
    node: &NodeId,
    read: impl Fn(&Path) -> io::Result<T>,
) -> Result<T> {
    let folder = context.store(node)?.data;
    let attempt = || std::future::ready(read(&folder).map_err(|error| error.to_string()));
    Ok(wait_until(&format!("the store of {node} can be read"), context.back_within, EVERY, attempt).await?)
}
