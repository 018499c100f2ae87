//! `approle.login`: a tenant's application logs in and gets a token.

use super::driver::Work;
use crate::keyspace::Keyspace;
use crate::outcome::{Done, malformed, of_failure, of_status};
use crate::vault::Wire;
use async_trait::async_trait;
use serde::Deserialize;
use serde_json::json;
use std::sync::Arc;
use std::time::Duration;

pub struct ApproleLogin {
    pub keys: Arc<Keyspace>,
    /// The path of AppRole's mount, below `auth/`.
    pub mount: String,
}

#[async_trait]
impl Work for ApproleLogin {
    async fn run(&self, wire: &Wire, draw: u64, deadline: Duration) -> Option<Done> {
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
        let done = match wire.post(&path, None, &body.to_string(), deadline).await {
            Err(failure) => of_failure(failure),
            Ok(answer) => {
                let done = of_status(&answer);
                match (done.error, serde_json::from_slice::<Body>(&answer.body)) {
                    (None, Ok(body)) if !body.auth.client_token.is_empty() => done,
                    (None, _) => malformed(done),
                    _ => done,
                }
            }
        };
        Some(done)
    }
}
