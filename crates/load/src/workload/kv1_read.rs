//! `kv1.read`: a tenant's credential in a mount of KV version 1. The response contains only the value.

use super::driver_trait::WorkloadDriver;
use crate::classify_response::{OperationResult, concluded_with, malformed, of_missing};
use crate::keyspace::Keyspace;
use async_trait::async_trait;
use serde::Deserialize;
use std::sync::Arc;
use std::time::Duration;
use vaultquake_client::{LoadClient, RawResponse};

pub struct Kv1Read {
    pub keys: Arc<Keyspace>,
}

/// The digest of the value in the response to a read. The read-back uses this too.
pub fn read_value(keys: &Keyspace, response: &RawResponse) -> Option<String> {
    #[derive(Deserialize)]
    struct Body<'a> {
        #[serde(borrow)]
        data: Value<'a>,
    }
    #[derive(Deserialize)]
    struct Value<'a> {
        api_secret: &'a str,
    }
    let body: Body = serde_json::from_slice(&response.body).ok()?;
    Some(keys.digest(body.data.api_secret))
}

#[async_trait]
impl WorkloadDriver for Kv1Read {
    fn is_one_request(&self) -> bool {
        true
    }

    async fn run(&self, client: &LoadClient, draw: u64, deadline: Duration) -> Option<OperationResult> {
        let key = (draw % u64::from(self.keys.shared().end)) as u32;
        let token = &self.keys.tenant(key).token;
        let sent = client.get(self.keys.shared_path(key), Some(token), deadline).await;
        let done = concluded_with(sent, |response, done| {
            match (response.status, read_value(&self.keys, response)) {
                (200, Some(digest)) => OperationResult { digest: Some(digest), ..done },
                (200, None) => malformed(done),
                (404, _) => of_missing(response, done),
                _ => done,
            }
        });
        Some(done.with_key(key))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{KeyspacePlan, KvMount};
    use serde_json::{Value, json};
    use vaultquake_client::testing::Scripted;
    use vaultquake_cluster::backend::TenantAccess;
    use vaultquake_model::{ErrorKind, Outcome};

    async fn read(status: u16, body: Value) -> (Arc<Keyspace>, OperationResult) {
        let tenant = TenantAccess {
            tenant_id: "t1".into(),
            role_id: String::new(),
            secret_id: String::new(),
            token: String::new(),
        };
        let mount = KvMount { version: 1, ..KvMount::from("old") };
        let plan = KeyspacePlan { shared: 1, cas: 0 };
        let keys = Arc::new(Keyspace::new(plan, mount, vec![tenant], "canary".into()));
        let server = Scripted::start(move |what, _| match what {
            "GET old/tenants/t1/exchanges/vq-0" => Some((status, body.clone())),
            _ => Some((400, json!({ "errors": ["no such path"] }))),
        })
        .await;
        let client = LoadClient::new(&server.endpoint).unwrap();
        let done = Kv1Read { keys: keys.clone() }.run(&client, 0, Duration::from_secs(5)).await.unwrap();
        (keys, done)
    }

    #[tokio::test]
    async fn a_value_has_a_digest_and_no_version() {
        let (keys, done) =
            read(200, json!({ "data": { "api_key": "key-0", "api_secret": "a value" } })).await;
        assert_eq!((done.outcome, done.version, done.key), (Outcome::Ok, None, Some(0)));
        assert_eq!(done.digest, Some(keys.digest("a value")));
    }

    #[tokio::test]
    async fn an_answer_without_the_value_proves_nothing() {
        // Version 2 responds in this form.
        let (_, done) = read(200, json!({ "data": { "data": { "api_secret": "a value" } } })).await;
        assert_eq!((done.outcome, done.error), (Outcome::Unknown, Some(ErrorKind::Malformed)));
        let (_, done) = read(404, json!({ "errors": [] })).await;
        assert_eq!((done.outcome, done.error), (Outcome::Failed, Some(ErrorKind::NotFound)));
    }
}
