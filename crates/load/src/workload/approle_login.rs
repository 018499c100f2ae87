//! `approle.login`: a tenant's application logs in and gets a token.

use super::driver_trait::WorkloadDriver;
use crate::classify_response::{OperationResult, concluded_with, malformed};
use crate::keyspace::Keyspace;
use async_trait::async_trait;
use serde::Deserialize;
use serde_json::json;
use std::sync::Arc;
use std::time::Duration;
use vaultquake_client::{LoadClient, RawResponse};

pub struct ApproleLogin {
    pub keys: Arc<Keyspace>,
    /// The path of AppRole's mount, below `auth/`.
    pub mount: String,
}

#[async_trait]
impl WorkloadDriver for ApproleLogin {
    async fn run(&self, client: &LoadClient, draw: u64, deadline: Duration) -> Option<OperationResult> {
        let tenant = self.keys.any_tenant(draw);
        let body = json!({ "role_id": tenant.role_id, "secret_id": tenant.secret_id });
        let path = format!("auth/{}/login", self.mount);
        let sent = client.post(&path, None, &body.to_string(), deadline).await;
        let done = concluded_with(sent, |response, done| match (done.error, token_of(response)) {
            (None, None) => malformed(done),
            (_, token) => OperationResult { token, ..done },
        });
        Some(done)
    }
}

/// The token in the response to a login.
pub(super) fn token_of(response: &RawResponse) -> Option<String> {
    #[derive(Deserialize)]
    struct Body {
        auth: Auth,
    }
    #[derive(Deserialize)]
    struct Auth {
        client_token: String,
    }
    let Body { auth } = serde_json::from_slice(&response.body).ok()?;
    Some(auth.client_token).filter(|token| !token.is_empty())
}
