//! `approle.login`: a tenant's application logs in and gets a token.

use super::driver_trait::WorkloadDriver;
use crate::classify_response::{OperationResult, concluded_with, malformed};
use crate::keyspace::Keyspace;
use async_trait::async_trait;
use serde::Deserialize;
use serde_json::json;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use vaultquake_client::{LoadClient, RawResponse};
use vaultquake_model::ForeignContent;

pub struct ApproleLogin {
    keys: Arc<Keyspace>,
    /// The path of AppRole's mount, below `auth/`.
    mount: String,
    /// For each tenant: the role that its first login got. A role id belongs to one role for good.
    roles: Vec<OnceLock<String>>,
}

impl ApproleLogin {
    pub fn new(keys: Arc<Keyspace>, mount: String) -> Self {
        Self { roles: vec![OnceLock::new(); keys.tenants().len()], keys, mount }
    }
}

#[async_trait]
impl WorkloadDriver for ApproleLogin {
    async fn run(&self, client: &LoadClient, draw: u64, deadline: Duration) -> Option<OperationResult> {
        let number = (draw % self.roles.len() as u64) as usize;
        let tenant = &self.keys.tenants()[number];
        let body = json!({ "role_id": tenant.role_id, "secret_id": tenant.secret_id });
        let path = format!("auth/{}/login", self.mount);
        let sent = client.post(&path, None, &body.to_string(), deadline).await;
        let done = concluded_with(sent, |response, done| match (done.error, auth_of(response)) {
            (None, None) => malformed(done),
            (Some(_), None) => done,
            (_, Some(Auth { client_token, metadata })) => {
                let role = metadata.and_then(|metadata| metadata.role_name);
                let is_foreign =
                    role.is_some_and(|role| *self.roles[number].get_or_init(|| role.clone()) != role);
                let foreign = if is_foreign { Some(ForeignContent::Role) } else { None };
                OperationResult { token: Some(client_token), foreign, ..done }
            }
        });
        Some(done)
    }
}

#[derive(Deserialize)]
struct Auth {
    client_token: String,
    metadata: Option<Metadata>,
}

#[derive(Deserialize)]
struct Metadata {
    role_name: Option<String>,
}

/// `None` if the response has no token.
fn auth_of(response: &RawResponse) -> Option<Auth> {
    #[derive(Deserialize)]
    struct Body {
        auth: Auth,
    }
    let Body { auth } = serde_json::from_slice(&response.body).ok()?;
    Some(auth).filter(|auth| !auth.client_token.is_empty())
}

/// The token in the response to a login.
pub(super) fn token_of(response: &RawResponse) -> Option<String> {
    auth_of(response).map(|auth| auth.client_token)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::KeyspacePlan;
    use vaultquake_client::testing::Scripted;
    use vaultquake_cluster::backend::TenantAccess;

    #[tokio::test]
    async fn a_role_id_always_gets_the_same_role() {
        let plan = KeyspacePlan { shared: 1, cas: 0 };
        let keys = Keyspace::new(plan, "secret".into(), vec![TenantAccess::default(); 2], "canary".into());
        let login = ApproleLogin::new(Arc::new(keys), "approle".into());
        for (tenant, role, foreign) in
            [(0, "a", None), (1, "b", None), (0, "a", None), (0, "b", Some(ForeignContent::Role))]
        {
            let body = json!({ "auth": { "client_token": "s.token", "metadata": { "role_name": role } } });
            let server = Scripted::start(move |_, _| Some((200, body.clone()))).await;
            let client = LoadClient::new(&server.endpoint).unwrap();
            let done = login.run(&client, tenant, Duration::from_secs(5)).await.unwrap();
            assert_eq!((done.error, done.foreign), (None, foreign));
        }
    }
}
