//! Creates what `fill` names, and counts it by the server's own lists.
//!
//! Secrets and leases are spread over folders, so that no list is longer than a server returns in time. The
//! leases are those of tokens, which a server creates fastest. Each folder of them belongs to a token role.

use crate::runner::{Progress, RunError};
use futures_util::{StreamExt, TryStreamExt, stream};
use jiff::Timestamp;
use reqwest::Method;
use serde_json::{Value, json};
use std::time::{Duration, Instant};
use vaultquake_client::{Client, LoadClient, RawResponse};
use vaultquake_cluster::backend::Node;
use vaultquake_model::{Blueprint, Fill, Span, thousands};

/// The mount of the secrets, and the beginning of the roles' names.
const NAME: &str = "vq-fill";
const PER_FOLDER: u32 = 1000;
/// The server writes concurrent requests to its disk together.
const AT_ONCE: usize = 128;
const RESPONSE_WITHIN: Duration = Duration::from_secs(60);
/// A request is repeated for this long: a new KV mount refuses the first ones, and the leader can change.
const CREATED_WITHIN: Duration = Duration::from_secs(60);
const AGAIN_AFTER: Duration = Duration::from_millis(200);
const PROGRESS_EVERY: Duration = Duration::from_secs(5);

pub struct Contents<'a> {
    operator: Client,
    load_client: LoadClient,
    token: &'a str,
    kv_version: u8,
    fill: &'a Fill,
}

impl<'a> Contents<'a> {
    pub fn new(node: &Node, token: &'a str, blueprint: &Blueprint, fill: &'a Fill) -> Result<Self, RunError> {
        let load_client =
            LoadClient::new(&node.endpoint).map_err(|error| RunError::SetUp(format!("TLS: {error}")))?;
        let kv_version = blueprint.kv().map_or(2, |(_, kv)| kv.version);
        Ok(Self {
            operator: Client::new(&node.endpoint)?.with_token(token),
            load_client,
            token,
            kv_version,
            fill,
        })
    }

    /// Returns when the first lease expires.
    pub async fn create(&self, progress: &dyn Progress) -> Result<Option<Timestamp>, RunError> {
        let Fill { secrets, leases, ttl, entities, mounts } = *self.fill;
        for number in 0..mounts {
            self.operator.post(&format!("sys/mounts/{NAME}-{number}"), json!({ "type": "kv" })).await?;
        }
        let entity = |number| (format!("identity/entity/name/{NAME}-{number}"), "{}".to_owned());
        self.create_all(entities, "entities", entity, progress).await?;
        if secrets > 0 {
            let mount = json!({ "type": "kv", "options": { "version": self.kv_version.to_string() } });
            self.operator.post(&format!("sys/mounts/{NAME}"), mount).await?;
            self.create_all(secrets, "secrets", |number| self.secret(number), progress).await?;
        }
        if leases == 0 {
            return Ok(None);
        }
        for folder in folders(leases) {
            let role = json!({ "orphan": true, "token_type": "service" });
            self.operator.post(&format!("auth/token/roles/{NAME}-{folder}"), role).await?;
        }
        let body = json!({ "ttl": ttl.0.as_secs(), "policies": ["default"] }).to_string();
        let lease = |number: u32| (format!("auth/token/create/{NAME}-{}", number / PER_FOLDER), body.clone());
        let began = Timestamp::now();
        let last = self.create_all(leases, "leases", lease, progress).await?;
        // The server's `max_lease_ttl` may shorten it.
        let granted = last["auth"]["lease_duration"].as_u64().map_or(ttl, Span::from_secs);
        Ok(Some(began + granted.0))
    }

    fn secret(&self, number: u32) -> (String, String) {
        let value = format!("{{\"value\":\"{number:0100}\"}}");
        let name = format!("{}/{number}", number / PER_FOLDER);
        match self.kv_version {
            1 => (format!("{NAME}/{name}"), value),
            _ => (format!("{NAME}/data/{name}"), format!("{{\"data\":{value}}}")),
        }
    }

    /// `request` gives the path and the body for each number. Returns the body of the last response.
    async fn create_all(
        &self,
        count: u32,
        what: &str,
        request: impl Fn(u32) -> (String, String),
        progress: &dyn Progress,
    ) -> Result<Value, RunError> {
        let mut responses =
            stream::iter(0..count).map(|number| self.post(request(number))).buffer_unordered(AT_ONCE);
        let began = Instant::now();
        let mut reported_at = Instant::now();
        let mut done = 0;
        let mut last = None;
        while let Some(response) = responses.try_next().await? {
            done += 1;
            last = Some(response);
            if reported_at.elapsed() >= PROGRESS_EVERY {
                reported_at = Instant::now();
                let left_s = began.elapsed().as_secs_f64() * f64::from(count - done) / f64::from(done);
                let [done, count] = [done, count].map(|number| thousands(number.into()));
                progress.note(&format!("fill: {done} of {count} {what}, about {left_s:.0} s left"));
            }
        }
        Ok(last.and_then(|response| serde_json::from_slice(&response.body).ok()).unwrap_or_default())
    }

    async fn post(&self, (path, body): (String, String)) -> Result<RawResponse, RunError> {
        let began = Instant::now();
        loop {
            let reason = match self.load_client.post(&path, Some(self.token), &body, RESPONSE_WITHIN).await {
                Ok(response) if response.status < 300 => return Ok(response),
                Ok(response) => {
                    format!("status {}: {}", response.status, String::from_utf8_lossy(&response.body).trim())
                }
                Err(failure) => format!("no response: {failure:?}"),
            };
            if began.elapsed() >= CREATED_WITHIN {
                return Err(RunError::SetUp(format!("cannot fill the store: POST {path}: {reason}")));
            }
            tokio::time::sleep(AGAIN_AFTER).await;
        }
    }

    /// What the server lists. A request that was repeated may have created two leases.
    pub async fn count(&self) -> Result<Fill, RunError> {
        let metadata = if self.kv_version == 1 { "" } else { "metadata/" };
        let secrets = self.listed(self.fill.secrets, &format!("{NAME}/{metadata}")).await?;
        let leases =
            self.listed(self.fill.leases, &format!("sys/leases/lookup/auth/token/create/{NAME}-")).await?;
        let mut counted = Fill { secrets, leases, ..*self.fill };
        if counted.entities > 0 {
            let names = self.operator.get("identity/entity/name?list=true").await?.body;
            counted.entities = names["data"]["keys"].as_array().map_or(0, Vec::len) as u32;
        }
        if counted.mounts > 0 {
            let mounts = self.operator.get("sys/mounts").await?.body;
            let paths = mounts["data"].as_object().into_iter().flat_map(|all| all.keys());
            counted.mounts = paths.filter(|path| path.starts_with(&format!("{NAME}-"))).count() as u32;
        }
        Ok(counted)
    }

    async fn listed(&self, count: u32, before_folder: &str) -> Result<u32, RunError> {
        let mut listed = 0;
        for folder in folders(count) {
            let path = format!("{before_folder}{folder}/?list=true");
            let response = self.operator.call(Method::GET, &path, None).await?;
            if response.status != 404 {
                listed += response.expect_success(&path)?.body["data"]["keys"].as_array().map_or(0, Vec::len)
                    as u32;
            }
        }
        Ok(listed)
    }
}

fn folders(count: u32) -> std::ops::Range<u32> {
    0..count.div_ceil(PER_FOLDER)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fault::testing::context;
    use vaultquake_client::testing::Scripted;
    use vaultquake_model::testing::steady_run;

    #[tokio::test]
    async fn only_what_the_server_lists_is_counted() {
        let server = Scripted::start(|what, _| {
            Some(match what {
                "GET vq-fill/metadata/0/?list=true" => (200, json!({ "data": { "keys": ["0", "1"] } })),
                "GET vq-fill/metadata/1/?list=true" => (200, json!({ "data": { "keys": ["1000"] } })),
                _ => (404, json!({})),
            })
        })
        .await;
        let (faults, _folder) = context(&[&server], None);
        let blueprint = steady_run().build().info.scenario.blueprint;
        let fill = Fill { secrets: 1001, leases: 5, ..Fill::EMPTY };
        let contents = Contents::new(&faults.cluster.nodes()[0], "token", &blueprint, &fill).unwrap();
        assert_eq!(contents.count().await.unwrap(), Fill { secrets: 3, leases: 0, ..fill });
    }
}
