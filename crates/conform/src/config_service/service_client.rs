//! A case's access to the service, and to the cluster and the Redis behind it. Each case uses its own names.

use crate::redis::{RedisSession, RedisWatch};
use crate::response_mutation::{Received, request_name};
use crate::service_under_test::ServiceUnderTest;
use crate::{CaseContext, CaseError, Checked, Response};
use rand::RngExt;
use reqwest::Method;
use serde_json::{Value, json};
use std::sync::{Arc, Mutex, PoisonError};
use vaultquake_model::secret_scan::{Search, Secret};

#[derive(Clone)]
pub struct Service {
    pub ctx: CaseContext,
    pub under_test: Arc<ServiceUnderTest>,
    pub environment: String,
    pub service_name: String,
    /// Service name and key of each configuration that the case created.
    made: Arc<Mutex<Vec<(String, String)>>>,
}

/// A unique value, which can be anywhere only because the service put it there.
pub fn value(what: &str) -> String {
    let random: u128 = rand::rng().random();
    format!("{what}-{random:032x}")
}

impl Service {
    pub fn new(ctx: CaseContext) -> Checked<Self> {
        let under_test =
            ctx.subject.service.clone().ok_or_else(|| {
                CaseError::NotJudged("a configuration service: --config-service URL".into())
            })?;
        let environment = ctx.name("env");
        Ok(Self {
            ctx,
            under_test,
            environment,
            service_name: "auth-service".to_owned(),
            made: Arc::default(),
        })
    }

    /// The same environment, with another service name.
    pub fn of_another(&self) -> Self {
        Self { service_name: "other-service".to_owned(), ..self.clone() }
    }

    /// The same service, for requests that prepare the case and are not checked.
    pub fn quietly(&self) -> Self {
        Self { ctx: self.ctx.quietly(), ..self.clone() }
    }

    /// The query that names the environment and the service.
    pub fn owner(&self) -> String {
        format!("environment={}&service_name={}", self.environment, self.service_name)
    }

    /// `path` is below `/api/v1/config`.
    pub async fn ask(&self, method: Method, path: &str, body: Option<&Value>) -> Checked<Response> {
        let (status, body) = self.under_test.ask(method.clone(), path, body).await.map_err(|error| {
            CaseError::differs(
                format!("{method} /api/v1/config: a response"),
                format!("no response: {error}"),
            )
        })?;
        let name = request_name(method.as_str(), &format!("config{path}"), &self.ctx.name(""));
        let received = Received { status, headers: Value::Null, body };
        Ok(Response::new(name, received, self.ctx.recorder.clone()))
    }

    /// The documented body of a creation.
    pub fn creation(&self, key: &str, value: &str, is_encrypted: bool) -> Value {
        let Self { environment, service_name, .. } = self;
        json!({ "key": key, "value": value, "environment": environment, "service_name": service_name,
                "is_encrypted": is_encrypted })
    }

    pub async fn create(&self, key: &str, value: &str, is_encrypted: bool) -> Checked<Response> {
        self.will_make(key);
        self.ask(Method::POST, "", Some(&self.creation(key, value, is_encrypted))).await
    }

    pub async fn get(&self, key: &str) -> Checked<Response> {
        self.ask(Method::GET, &format!("/{key}?{}", self.owner()), None).await
    }

    pub async fn update(&self, key: &str, value: &str, is_encrypted: bool) -> Checked<Response> {
        let body = json!({ "value": value, "is_encrypted": is_encrypted });
        self.ask(Method::PUT, &format!("/{key}?{}", self.owner()), Some(&body)).await
    }

    pub async fn delete(&self, key: &str) -> Checked<Response> {
        self.ask(Method::DELETE, &format!("/{key}?{}", self.owner()), None).await
    }

    /// `more` starts with `&`, or is empty.
    pub async fn list(&self, more: &str) -> Checked<Response> {
        self.ask(Method::GET, &format!("?{}{more}", self.owner()), None).await
    }

    pub async fn status(&self) -> Checked<Response> {
        self.ask(Method::GET, "/status", None).await
    }

    /// Remembers a configuration, so that `clean_up` deletes it.
    pub fn will_make(&self, key: &str) {
        let made = (self.service_name.clone(), key.to_owned());
        self.made.lock().unwrap_or_else(PoisonError::into_inner).push(made);
    }

    pub async fn clean_up(&self) {
        let made = std::mem::take(&mut *self.made.lock().unwrap_or_else(PoisonError::into_inner));
        let quiet = self.quietly();
        for (service_name, key) in made {
            // The case may have deleted it already, and a broken service may fail to delete it.
            let _ = Self { service_name, ..quiet.clone() }.delete(&key).await;
        }
    }

    /// The secret, read directly from the cluster.
    pub async fn stored(&self, key: &str) -> Checked<Response> {
        self.ctx.get(&self.kv_path("data", key)?).await
    }

    /// The metadata of all its versions, without values.
    pub async fn stored_versions(&self, key: &str) -> Checked<Response> {
        self.ctx.get(&self.kv_path("metadata", key)?).await
    }

    pub async fn stored_version(&self, key: &str, version: u32) -> Checked<Response> {
        self.ctx.get(&format!("{}?version={version}", self.kv_path("data", key)?)).await
    }

    /// `kind` is `data` or `metadata`.
    pub fn kv_path(&self, kind: &str, key: &str) -> Checked<String> {
        let mount = self.under_test.kv_mount.as_ref().ok_or_else(|| {
            CaseError::NotJudged("the cluster behind the service: --addr and --token-file".into())
        })?;
        Ok(format!("{mount}/{kind}/{}/{}/{key}", self.environment, self.service_name))
    }

    /// Searches the service's Redis for a value, in any encoding. `/holds` has the result, `/keys` the number
    /// of keys.
    pub async fn in_redis(&self, value: &str) -> Checked<Response> {
        let mut session = RedisSession::open(self.under_test.redis()?).await.map_err(CaseError::broken)?;
        let stored = session.everything().await.map_err(CaseError::broken)?;
        let keys = stored.len();
        let parts = stored.into_iter().flat_map(|stored| stored.parts.into_iter().chain([stored.key]));
        let bytes = parts.collect::<Vec<_>>().join(&b'\n');
        Ok(self.ctx.seen("Redis", json!({ "holds": found(value, &bytes)?, "keys": keys })))
    }

    /// Starts to record the commands to Redis.
    pub async fn listen(&self) -> Checked<RedisWatch> {
        RedisWatch::begin(self.under_test.redis()?).await.map_err(CaseError::broken)
    }

    /// Stops the recording. `/sent` shows whether any command contained the value, `/bytes` how much was
    /// recorded.
    pub async fn heard(&self, watch: RedisWatch, value: &str) -> Checked<Response> {
        let heard = watch.end().await.map_err(CaseError::broken)?;
        let sent = found(value, &heard.bytes)?;
        Ok(self.ctx.seen("commands to Redis", json!({ "sent": sent, "bytes": heard.bytes.len() })))
    }
}

/// Whether the bytes contain a value, in any encoding.
pub fn found(value: &str, bytes: &[u8]) -> Checked<bool> {
    let secret = Secret { name: "value".to_owned(), bytes: value.as_bytes().to_vec() };
    let search = Search::new(&[secret], &[]).map_err(CaseError::broken)?;
    Ok(!search.text(bytes).is_empty())
}

/// Expects one of these texts anywhere in the response, because the document gives the words but not the
/// field.
pub fn says<'a>(response: &'a Response, one_of: &[&str]) -> Checked<&'a Response> {
    let listed = one_of.join("` or `");
    response.that("", &format!("contains `{listed}`"), |body| {
        let text = body.to_string();
        one_of.iter().any(|phrase| text.contains(phrase))
    })
}
