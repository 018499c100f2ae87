//! `approle.login`: a tenant's application logs in and gets a token.

use super::driver_trait::WorkloadDriver;
use crate::classify_response::{OperationResult, concluded_with, malformed};
use crate::keyspace::Keyspace;
use async_trait::async_trait;
use serde::Deserialize;
use serde_json::json;
use std::sync::Arc;
use std::time::Duration;
use vaultquake_client::LoadClient;

pub struct ApproleLogin {
    pub keys: Arc<Keyspace>,
    /// The path of AppRole's mount, below `auth/`.
    pub mount: String,
}

#[async_trait]
impl WorkloadDriver for ApproleLogin {
    async fn run(&self, client: &LoadClient, draw: u64, deadline: Duration) -> Option<OperationResult> {
        #[derive(Deserialize)]
        struct Body {
            auth: Auth,
        }
        #[derive(Deserialize)]
        struct Auth {
            client_token: String,
        }
        let tenant = self.keys.any_tenant(draw);
        let body = json!({ "role_id": tenant.role_id, "secret_id": tenant.secret_id });
        let path = format!("auth/{}/login", self.mount);
        let sent = client.post(&path, None, &body.to_string(), deadline).await;
        let done = concluded_with(sent, |response, done| {
            match (done.error, serde_json::from_slice::<Body>(&response.body)) {
                (None, Ok(body)) if !body.auth.client_token.is_empty() => done,
                (None, _) => malformed(done),
                _ => done,
            }
        });
        Some(done)
    }
}
