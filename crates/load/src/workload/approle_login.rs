//! `approle.login`: a tenant's application logs in and gets a token.

use super::driver_trait::WorkloadDriver;
use crate::classify_response::{OperationResult, concluded_with, malformed};
use crate::keyspace::Keyspace;
use crate::login_response::Login;
use async_trait::async_trait;
use serde_json::json;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use vaultquake_client::LoadClient;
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
        let done = concluded_with(sent, |response, done| match (done.error, Login::of(response)) {
            (None, None) => malformed(done),
            (Some(_), None) => done,
            (_, Some(login)) => {
                let is_of_other_role =
                    |role: &String| self.roles[number].get_or_init(|| role.clone()) != role;
                let foreign = match login.mismatch(self.keys.grant(number as u32), self.keys.operator_token())
                {
                    Some(ForeignContent::RootToken) => Some(ForeignContent::RootToken),
                    _ if login.role_name.as_ref().is_some_and(is_of_other_role) => Some(ForeignContent::Role),
                    other => other,
                };
                OperationResult { login: Some(login.into()), foreign, ..done }
            }
        });
        Some(done)
    }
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
            let auth =
                json!({ "client_token": "s.token", "lease_duration": 60, "metadata": { "role_name": role } });
            let body = json!({ "auth": auth });
            let server = Scripted::start(move |_, _| Some((200, body.clone()))).await;
            let client = LoadClient::new(&server.endpoint).unwrap();
            let done = login.run(&client, tenant, Duration::from_secs(5)).await.unwrap();
            assert_eq!((done.error, done.foreign), (None, foreign));
        }
    }
}
