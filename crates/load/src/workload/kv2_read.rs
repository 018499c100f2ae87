//! `kv2.read`: the newest version of a tenant's credential.

use super::driver::Work;
use crate::keyspace::Keyspace;
use crate::model::Outcome;
use crate::outcome::{Done, malformed, of_failure, of_missing, of_status};
use crate::vault::{RawAnswer, Wire};
use async_trait::async_trait;
use serde::Deserialize;
use std::sync::Arc;
use std::time::Duration;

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
pub fn read_secret(keys: &Keyspace, answer: &RawAnswer) -> Option<(u64, String)> {
    let body: Body = serde_json::from_slice(&answer.body).ok()?;
    Some((body.data.metadata.version, keys.digest(body.data.data.api_secret)))
}

/// Interprets a 404. It may mean that the version is deleted, which is a valid answer.
fn missing(answer: &RawAnswer, done: Done) -> Done {
    #[derive(Deserialize)]
    struct Deleted {
        data: Kept,
    }
    #[derive(Deserialize)]
    struct Kept {
        metadata: Metadata,
    }
    if let Ok(deleted) = serde_json::from_slice::<Deleted>(&answer.body) {
        let version = Some(deleted.data.metadata.version);
        return Done { outcome: Outcome::Ok, error: None, version, ..done };
    }
    of_missing(answer, done)
}

#[async_trait]
impl Work for Kv2Read {
    async fn run(&self, wire: &Wire, draw: u64, deadline: Duration) -> Option<Done> {
        let key = (draw % u64::from(self.keys.shared().end)) as u32;
        let token = &self.keys.tenant(key).token;
        let done = match wire.get(&self.keys.data_path(key), Some(token), deadline).await {
            Err(failure) => of_failure(failure),
            Ok(answer) => {
                let done = of_status(&answer);
                match (answer.status, read_secret(&self.keys, &answer)) {
                    (200, Some((version, digest))) => {
                        Done { version: Some(version), digest: Some(digest), ..done }
                    }
                    (200, None) => malformed(done),
                    (404, _) => missing(&answer, done),
                    _ => done,
                }
            }
        };
        Some(done.with_key(key))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::ErrorKind;
    use serde_json::{Value as Json, json};

    #[test]
    fn a_404_means_a_deleted_version_no_secret_or_something_else() {
        let conclude = |body: Json| {
            let (headers, body) = (Default::default(), body.to_string().into());
            let answer = RawAnswer { status: 404, headers, body };
            missing(&answer, of_status(&answer))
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
