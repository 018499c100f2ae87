//! `kv2.read`: the newest version of a tenant's credential.

use super::driver_trait::WorkloadDriver;
use crate::classify_response::{OperationResult, concluded_with, malformed, of_missing};
use crate::keyspace::Keyspace;
use async_trait::async_trait;
use serde::Deserialize;
use std::sync::Arc;
use std::time::Duration;
use vaultquake_client::{LoadClient, RawResponse};
use vaultquake_model::Outcome;

pub struct Kv2Read {
    pub keys: Arc<Keyspace>,
}

#[derive(Deserialize)]
struct Body<'a> {
    #[serde(borrow)]
    data: Secret<'a>,
}

#[derive(Deserialize)]
struct Secret<'a> {
    #[serde(borrow)]
    data: Value<'a>,
    metadata: Metadata,
}

#[derive(Deserialize)]
struct Value<'a> {
    api_secret: &'a str,
}

#[derive(Deserialize)]
struct Metadata {
    version: u64,
}

/// The version and the digest of a read. The read-back uses this too.
pub fn read_secret(keys: &Keyspace, response: &RawResponse) -> Option<(u64, String)> {
    let body: Body = serde_json::from_slice(&response.body).ok()?;
    Some((body.data.metadata.version, keys.digest(body.data.data.api_secret)))
}

/// Interprets a 404. It may mean that the version is deleted, which is a valid response.
fn missing(response: &RawResponse, done: OperationResult) -> OperationResult {
    #[derive(Deserialize)]
    struct Deleted {
        data: Kept,
    }
    #[derive(Deserialize)]
    struct Kept {
        metadata: Metadata,
    }
    if let Ok(deleted) = serde_json::from_slice::<Deleted>(&response.body) {
        let version = Some(deleted.data.metadata.version);
        return OperationResult { outcome: Outcome::Ok, error: None, version, ..done };
    }
    of_missing(response, done)
}

#[async_trait]
impl WorkloadDriver for Kv2Read {
    fn is_one_request(&self) -> bool {
        true
    }

    async fn run(&self, client: &LoadClient, draw: u64, deadline: Duration) -> Option<OperationResult> {
        let key = (draw % u64::from(self.keys.shared().end)) as u32;
        let token = &self.keys.tenant(key).token;
        let sent = client.get(self.keys.shared_path(key), Some(token), deadline).await;
        let done = concluded_with(sent, |response, done| {
            match (response.status, read_secret(&self.keys, response)) {
                (200, Some((version, digest))) => {
                    OperationResult { version: Some(version), digest: Some(digest), ..done }
                }
                (200, None) => malformed(done),
                (404, _) => missing(response, done),
                _ => done,
            }
        });
        Some(done.with_key(key))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::classify_response::of_status;
    use serde_json::{Value as Json, json};
    use vaultquake_model::ErrorKind;

    #[test]
    fn a_404_means_a_deleted_version_no_secret_or_something_else() {
        let conclude = |body: Json| {
            let headers = Default::default();
            let body = body.to_string().into();
            let response = RawResponse { status: 404, headers, body };
            missing(&response, of_status(&response))
        };
        let metadata = json!({ "version": 3, "deletion_time": "2026-11-22T03:00:00Z", "destroyed": false });
        let deleted = conclude(json!({ "data": { "data": null, "metadata": metadata } }));
        assert_eq!((deleted.outcome, deleted.version, deleted.digest), (Outcome::Ok, Some(3), None));
        let none = conclude(json!({ "errors": [] }));
        assert_eq!((none.outcome, none.error), (Outcome::Failed, Some(ErrorKind::NotFound)));
        let other = conclude(json!({ "errors": ["no handler for route"] }));
        assert_eq!((other.outcome, other.error), (Outcome::Failed, Some(ErrorKind::Status)));
    }
}
