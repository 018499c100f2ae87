//! The requests that test a credential, and which responses are clear.

use reqwest::Method;
use serde_json::{Value, json};
use std::time::Duration;
use vaultquake_client::Client;

/// One request. 2xx means yes. Which status means a clear no depends on the request.
#[derive(Clone)]
pub struct ProbeRequest {
    method: Method,
    path: String,
    token: Option<String>,
    body: Option<Value>,
    /// The statuses that mean a clear no.
    refusals: &'static [u16],
}

/// A node's response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ProbeResponse {
    /// `None` when the response was not clear.
    pub granted: Option<bool>,
    pub status: Option<u16>,
}

const NO_RESPONSE: ProbeResponse = ProbeResponse { granted: None, status: None };

impl ProbeRequest {
    /// Asks whether the token is valid. This counts as one use.
    pub fn token(token: &str) -> Self {
        Self::new(Method::GET, "auth/token/lookup-self", Some(token), None, &[403])
    }

    /// Asks whether the lease exists. The response "invalid lease" has status 400.
    pub fn lease(lease_id: &str, operator_token: &str) -> Self {
        let body = json!({ "lease_id": lease_id });
        Self::new(Method::PUT, "sys/leases/lookup", Some(operator_token), Some(body), &[400, 404])
    }

    /// Asks whether the secret id can log in. The response "invalid role or secret ID" has status 400.
    pub fn login(mount: &str, role_id: &str, secret_id: &str) -> Self {
        let body = json!({ "role_id": role_id, "secret_id": secret_id });
        Self::new(Method::POST, &format!("auth/{mount}/login"), None, Some(body), &[400])
    }

    pub fn renewal(token: &str) -> Self {
        Self::new(Method::POST, "auth/token/renew-self", Some(token), Some(json!({})), &[400, 403])
    }

    pub fn revocation(path: &str, body: Value, operator_token: &str) -> Self {
        let method = if path.starts_with("sys/") { Method::PUT } else { Method::POST };
        Self::new(method, path, Some(operator_token), Some(body), &[400, 403, 404, 405])
    }

    fn new(
        method: Method,
        path: &str,
        token: Option<&str>,
        body: Option<Value>,
        refusals: &'static [u16],
    ) -> Self {
        Self { method, path: path.to_owned(), token: token.map(str::to_owned), body, refusals }
    }

    pub async fn send(&self, client: &Client, within: Duration) -> ProbeResponse {
        let client = self.token.as_ref().map_or_else(|| client.clone(), |token| client.with_token(token));
        let call = client.call(self.method.clone(), &self.path, self.body.as_ref());
        let Ok(Ok(response)) = tokio::time::timeout(within, call).await else { return NO_RESPONSE };
        let granted = match response.status {
            200..=299 => Some(true),
            status if self.refusals.contains(&status) => Some(false),
            _ => None,
        };
        ProbeResponse { granted, status: Some(response.status) }
    }
}
