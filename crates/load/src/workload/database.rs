//! `database.creds` requests database credentials, `database.renew` and `database.revoke` renew or revoke
//! their lease, and `database.revoke-prefix` revokes all leases of one role.
//!
//! Passwords and lease ids stay in memory. User names are not secret. By them the watch of the database knows
//! to which run a role belongs.

use super::driver_trait::WorkloadDriver;
use crate::classify_response::{OperationResult, concluded, malformed, of_failure, of_status};
use crate::database_leases::{Lease, Leases};
use crate::keyspace::Keyspace;
use crate::password_trials::PasswordTrials;
use async_trait::async_trait;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::json;
use std::sync::Arc;
use std::time::Duration;
use vaultquake_client::{Failure, LoadClient, RawResponse};
use vaultquake_cluster::services::Database;
use vaultquake_model::{Outcome, Workload};

/// What the load needs to know about the database.
#[derive(Clone)]
pub struct DatabasePlan {
    /// The path of the engine's mount.
    pub mount: String,
    /// The roles whose credentials are requested. Never empty.
    pub roles: Vec<String>,
    pub database: Arc<Database>,
    /// Only an operator may revoke leases by their prefix.
    pub operator_token: String,
    pub leases: Arc<Leases>,
}

pub struct DatabaseWork {
    pub keys: Arc<Keyspace>,
    pub plan: DatabasePlan,
    pub trials: Arc<PasswordTrials>,
    /// Which of the four workloads it is.
    pub how: Workload,
}

#[derive(Deserialize)]
struct CredentialsResponse {
    lease_id: String,
    lease_duration: u64,
    data: Credentials,
}

#[derive(Deserialize)]
struct Credentials {
    username: String,
    password: String,
}

#[derive(Deserialize)]
struct TokenResponse {
    auth: Token,
}

#[derive(Deserialize)]
struct Token {
    client_token: String,
}

#[derive(Deserialize)]
struct RenewResponse {
    lease_duration: u64,
}

#[async_trait]
impl WorkloadDriver for DatabaseWork {
    async fn run(&self, client: &LoadClient, draw: u64, deadline: Duration) -> Option<OperationResult> {
        let leases = &self.plan.leases;
        match self.how {
            Workload::DatabaseRenew => {
                let lease = leases.choose(draw)?;
                Some(self.renew(client, &lease, deadline).await)
            }
            Workload::DatabaseRevoke => {
                let lease = leases.take(draw)?;
                let done = self.revoke(client, &lease, deadline).await;
                if done.outcome == Outcome::Failed {
                    leases.add(lease);
                }
                Some(done)
            }
            Workload::DatabaseRevokePrefix => Some(self.revoke_prefix(client, draw, deadline).await),
            _ => Some(self.request_credentials(client, draw, deadline).await),
        }
    }

    /// The load has no leases before the first credentials are issued, or after an outage that was longer
    /// than their life.
    fn reports_unsent(&self) -> bool {
        false
    }
}

impl DatabaseWork {
    fn role(&self, draw: u64) -> &str {
        // The lower bits of the draw choose the tenant.
        &self.plan.roles[(draw >> 16) as usize % self.plan.roles.len()]
    }

    async fn request_credentials(
        &self,
        client: &LoadClient,
        draw: u64,
        deadline: Duration,
    ) -> OperationResult {
        let role = self.role(draw);
        let token = match self.plan.leases.token_ttl() {
            None => self.keys.any_tenant(draw).token.clone(),
            Some(ttl) => {
                let body = json!({ "ttl": format!("{}s", ttl.as_secs()) }).to_string();
                let created =
                    client.post("auth/token/create-orphan", Some(&self.plan.operator_token), &body, deadline);
                match read::<TokenResponse>(created.await) {
                    (_, Some(TokenResponse { auth })) => auth.client_token,
                    (failed, None) => {
                        return OperationResult { subject: Some(format!("{role}/").into()), ..failed };
                    }
                }
            }
        };
        let path = format!("{}/creds/{role}", self.plan.mount);
        let response = client.get(&path, Some(&token), deadline).await;
        let (done, given) = read::<CredentialsResponse>(response);
        // The role is known even if the request has no response.
        let mut subject = format!("{role}/");
        let Some(CredentialsResponse { lease_id, lease_duration, data }) = given else {
            return OperationResult { subject: Some(subject.into()), ..done };
        };
        subject += &data.username;
        let subject: Box<str> = subject.into();
        let ttl = Duration::from_secs(lease_duration);
        self.keys.issued.note("database password", &data.password);
        self.trials.add(subject.to_string(), data.username, data.password, ttl);
        self.plan.leases.add(Lease::new(subject.clone(), role.to_owned(), lease_id, token, ttl));
        OperationResult { subject: Some(subject), ttl_s: Some(lease_duration), ..done }
    }

    async fn renew(&self, client: &LoadClient, lease: &Lease, deadline: Duration) -> OperationResult {
        let body = json!({ "lease_id": lease.id }).to_string();
        let (done, prolonged) =
            read::<RenewResponse>(client.post("sys/leases/renew", Some(&lease.token), &body, deadline).await);
        let ttl_s = prolonged.map(|prolonged| prolonged.lease_duration);
        if let Some(ttl_s) = ttl_s {
            self.plan.leases.prolong(&lease.id, Duration::from_secs(ttl_s));
        }
        OperationResult { subject: Some(lease.subject.clone()), ttl_s, ..done }
    }

    async fn revoke(&self, client: &LoadClient, lease: &Lease, deadline: Duration) -> OperationResult {
        let body = json!({ "lease_id": lease.id }).to_string();
        let response = client.post("sys/leases/revoke", Some(&lease.token), &body, deadline).await;
        OperationResult { subject: Some(lease.subject.clone()), ..concluded(response) }
    }

    async fn revoke_prefix(&self, client: &LoadClient, draw: u64, deadline: Duration) -> OperationResult {
        let role = self.role(draw);
        // The leases are forgotten before the request is sent, because from then on any of them may have
        // ended.
        self.plan.leases.forget_role(role);
        let path = format!("sys/leases/revoke-prefix/{}/creds/{role}", self.plan.mount);
        let response = client.post(&path, Some(&self.plan.operator_token), "", deadline).await;
        OperationResult { subject: Some(format!("{role}/").into()), ..concluded(response) }
    }
}

/// The outcome, and the body of an acknowledged response if it can be parsed.
pub(super) fn read<T: DeserializeOwned>(
    response: Result<RawResponse, Failure>,
) -> (OperationResult, Option<T>) {
    let response = match response {
        Err(failure) => return (of_failure(failure), None),
        Ok(response) => response,
    };
    let done = of_status(&response);
    match serde_json::from_slice(&response.body) {
        _ if done.error.is_some() => (done, None),
        Ok(body) => (done, Some(body)),
        Err(_) => (malformed(done), None),
    }
}
