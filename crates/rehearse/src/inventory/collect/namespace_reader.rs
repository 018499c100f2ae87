//! Reads one namespace of a cluster, until a deadline.

use super::Options;
use crate::json::texts;
use reqwest::Method;
use serde_json::Value;
use std::time::{Duration, Instant};
use vaultquake_client::{Client, Response};
use vaultquake_cluster::crawl::escaped;
use vaultquake_model::error::Result;
use vaultquake_model::{Resource, ResourceKind, ThingState, bail};

const AGAIN_AFTER: Duration = Duration::from_millis(500);

pub(super) struct NamespaceReader<'a> {
    pub client: &'a Client,
    pub options: &'a Options,
    /// No request is sent after this moment.
    pub until: Instant,
    /// With a slash at the end; empty for the namespace that the client is in.
    pub namespace: String,
}

impl NamespaceReader<'_> {
    pub fn is_over(&self) -> bool {
        Instant::now() >= self.until
    }

    /// Any response to a GET. `path` may contain names as the server gives them.
    pub async fn ask(&self, path: &str, query: &str) -> Result<Response> {
        if self.is_over() {
            bail!("the time was over");
        }
        let full = format!("{}{path}", self.namespace);
        let escaped = escaped(&full).ok_or("its name cannot be part of a URL")?;
        loop {
            let response = self.client.call(Method::GET, &format!("{escaped}{query}"), None).await?;
            if !is_starting(&response) || self.is_over() {
                return Ok(response);
            }
            tokio::time::sleep(AGAIN_AFTER).await;
        }
    }

    /// The data of a successful response, or why there is none.
    pub async fn data(&self, path: &str) -> Result<Value> {
        let mut response = self.ask(path, "").await?;
        if !response.is_success() {
            return Err(refused(&response).into());
        }
        // Some responses of `sys/` have their fields at the top.
        let data = response.body.get_mut("data").map(Value::take).unwrap_or_default();
        Ok(if data.is_null() { response.body } else { data })
    }

    /// The sorted names below a path. An empty list and one that the server lacks both return 404.
    pub async fn names(&self, path: &str) -> Option<Vec<String>> {
        let response = self.ask(path.trim_end_matches('/'), "?list=true").await.ok()?;
        if !response.is_success() {
            return (response.status == 404).then(Vec::new);
        }
        let mut names: Vec<_> = texts(&response.body["data"]["keys"]).map(str::to_owned).collect();
        names.sort();
        Some(names)
    }
}

/// A key-value engine refuses requests for a moment after the start of the server.
fn is_starting(response: &Response) -> bool {
    response.status == 400 && response.errors().contains("Upgrading from non-versioned to versioned data")
}

pub(super) fn refused(response: &Response) -> String {
    format!("status {}: {}", response.status, response.errors())
}

/// What a response shows about its resource. Without permission to read it, nothing is known.
pub(super) fn state(response: Result<Response>) -> ThingState {
    match response {
        Ok(response) if response.is_success() => ThingState::Works,
        Ok(response) if matches!(response.status, 401 | 403 | 429 | 503) => {
            ThingState::Unknown { why: refused(&response) }
        }
        Ok(response) => ThingState::Stuck { why: refused(&response) },
        Err(error) => ThingState::Unknown { why: error.into() },
    }
}

/// A resource that works, without a plugin or settings.
pub(super) fn resource(kind: ResourceKind, namespace: &str, path: &str) -> Resource {
    let namespace = namespace.to_owned();
    let path = path.to_owned();
    let state = ThingState::Works;
    Resource {
        kind,
        namespace,
        path,
        plugin: Default::default(),
        plugin_version: Default::default(),
        settings: Default::default(),
        state,
    }
}
