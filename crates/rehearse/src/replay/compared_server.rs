//! One side of the comparison: an active node, and a root token for it.

use super::request::{Operation, Request};
use super::response::{Outcome, Response};
use crate::json::texts;
use futures_util::{FutureExt, StreamExt, stream};
use serde_json::Value;
use std::cell::RefCell;
use std::time::Duration;
use vaultquake_client::{Endpoint, Failure, LoadClient, PreparedRequest, RawResponse};
use vaultquake_model::error::Result;

/// The number of concurrent requests to each side.
pub const AT_ONCE: usize = 12;
/// Enough for an RSA key of 4096 bits on a busy machine.
pub const WITHIN: Duration = Duration::from_secs(60);
const TRIES: u32 = 3;
const AGAIN_AFTER: Duration = Duration::from_millis(500);
/// What HTTP libraries accept, with room to spare.
const TARGET_BYTES_MAX: usize = 32 << 10;

/// Has no `Debug`, because of the token.
pub struct Server {
    load_client: LoadClient,
    root_token: String,
}

impl Server {
    pub fn new(endpoint: &Endpoint, root_token: &str) -> Result<Self> {
        let load_client = LoadClient::new(endpoint)?;
        Ok(Self { load_client, root_token: root_token.to_owned() })
    }

    /// For a copy that keeps its quotas: a request that one refuses is sent again.
    pub fn waiting_for_quotas(self) -> Self {
        Self { load_client: self.load_client.waiting_for_quotas(), ..self }
    }

    pub(crate) fn root_token(&self) -> &str {
        &self.root_token
    }

    /// `None` if no response came, which proves nothing about the server.
    pub(crate) async fn send(&self, request: &Request, token: Option<&str>) -> Option<Response> {
        let mut resets = 0;
        for tried in 0..TRIES {
            if tried > 0 {
                tokio::time::sleep(AGAIN_AFTER * tried).await;
            }
            match self.exchange(request, token).await {
                Ok(response) if !is_transient(&response) => return Some(response),
                Err(Failure::Reset) => resets += 1,
                Err(Failure::Timeout) => return None,
                Ok(_) | Err(_) => {}
            }
        }
        if resets == TRIES { Some(Response { status: 0, body: Value::Null }) } else { None }
    }

    /// Follows one redirect to a cleaned path, as the client libraries do. It stays on this node.
    async fn exchange(&self, sent: &Request, token: Option<&str>) -> Result<Response, Failure> {
        let mut response = self.exchange_at(&sent.target(), sent, token).await?;
        let location = response.headers.get("location").and_then(|location| location.to_str().ok());
        if let Some(target) = location.and_then(|location| location.strip_prefix("/v1/")).map(str::to_owned) {
            response = self.exchange_at(&target, sent, token).await?;
        }
        Ok(Response {
            status: response.status,
            body: serde_json::from_slice(&response.body).unwrap_or_default(),
        })
    }

    async fn exchange_at(
        &self,
        target: &str,
        sent: &Request,
        token: Option<&str>,
    ) -> Result<RawResponse, Failure> {
        if target.len() > TARGET_BYTES_MAX {
            return Err(Failure::Connect);
        }
        let prepared = PreparedRequest { target: target.to_owned(), ..sent.prepared(token) };
        match &prepared.certificate {
            None => prepared.send(&self.load_client, WITHIN).await,
            Some(certificate) => prepared.send(&self.load_client.showing(certificate), WITHIN).await,
        }
    }

    pub(crate) async fn as_root(&self, request: &Request) -> Option<Response> {
        self.send(request, Some(&self.root_token)).await
    }

    /// Without a second try, so that a response that looks transient is returned too.
    pub(crate) async fn as_root_once(&self, request: &Request) -> Option<Response> {
        self.exchange(request, Some(&self.root_token)).await.ok()
    }

    /// The data of a response; null if nothing is there, and `None` after an error.
    pub(crate) async fn read(&self, path: &str) -> Option<Value> {
        data(self.as_root(&Request::bare(Operation::Read, path)).await?)
    }

    /// The names below a path; `None` after an error.
    pub(crate) async fn list(&self, path: &str) -> Option<Vec<String>> {
        let listed = data(self.as_root(&Request::bare(Operation::List, path)).await?)?;
        Some(texts(&listed["keys"]).map(str::to_owned).collect())
    }

    /// The whole body of a successful response.
    pub(crate) async fn write(&self, path: &str, body: Value) -> Option<Value> {
        let response = self.as_root(&Request::update(path, body)).await?;
        if response.succeeded() { Some(response.body) } else { None }
    }
}

fn data(mut response: Response) -> Option<Value> {
    match response.outcome() {
        Outcome::Success => Some(response.body.get_mut("data").map(Value::take).unwrap_or_default()),
        Outcome::Absent | Outcome::Unsupported => Some(Value::Null),
        Outcome::Denied | Outcome::Error => None,
    }
}

/// A busy or starting server. A key-value engine refuses requests for a moment after the start.
fn is_transient(response: &Response) -> bool {
    let says = |phrase: &str| response.error().contains(phrase);
    match response.status {
        429 | 503 => true,
        // OpenBao refuses the second of two concurrent writes to an engine.
        400 | 500 if says("transaction commit failed") => true,
        400 => says("Upgrading from non-versioned"),
        500 => says("context canceled") || says("local node not active") || says("failed to audit"),
        _ => false,
    }
}

/// Does the work for all items, a few at a time, and returns the results in their order.
pub async fn for_each<I: IntoIterator, F: Future>(
    items: I,
    work: impl FnMut(I::Item) -> F,
) -> Vec<F::Output> {
    let results = &RefCell::new(Vec::new());
    // With one type for all work, the queue is compiled once.
    let tasks: &mut dyn Iterator<Item = _> =
        &mut items.into_iter().map(work).enumerate().map(|(index, task)| {
            results.borrow_mut().push(None);
            task.map(move |result| results.borrow_mut()[index] = Some(result)).boxed_local()
        });
    stream::iter(tasks).buffered(AT_ONCE).count().await;
    results.take().iter_mut().filter_map(Option::take).collect()
}
