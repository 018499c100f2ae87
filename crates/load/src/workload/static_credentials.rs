//! `database.static-creds` reads the password of a static role, and logs in to the database with it, as an
//! application does. Passwords stay in memory. The journal has their numbers, in the order in which they were
//! first seen.

use super::database::{DatabasePlan, read};
use super::driver_trait::WorkloadDriver;
use crate::classify_response::OperationResult;
use crate::keyspace::Keyspace;
use async_trait::async_trait;
use serde::Deserialize;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use vaultquake_client::LoadClient;
use vaultquake_cluster::services::Login;
use vaultquake_model::record::Journal;
use vaultquake_model::{Event, STATIC_ROLE};

pub struct StaticCredentials {
    pub keys: Arc<Keyspace>,
    pub plan: DatabasePlan,
    pub journal: Journal,
    /// Shared by all loads of this workload.
    pub passwords: Arc<Mutex<Vec<String>>>,
}

#[derive(Deserialize)]
struct StaticResponse {
    data: Password,
}

#[derive(Deserialize)]
struct Password {
    password: String,
}

impl StaticCredentials {
    fn number_of(&self, password: &str) -> u32 {
        let mut seen = self.passwords.lock().unwrap();
        let index = seen.iter().rposition(|known| known == password).unwrap_or_else(|| {
            seen.push(password.to_owned());
            seen.len() - 1
        });
        index as u32 + 1
    }
}

#[async_trait]
impl WorkloadDriver for StaticCredentials {
    async fn run(&self, client: &LoadClient, _draw: u64, deadline: Duration) -> Option<OperationResult> {
        let path = format!("{}/static-creds/{STATIC_ROLE}", self.plan.mount);
        let read_ms = self.journal.now_ms();
        let (done, response) =
            read::<StaticResponse>(client.get(&path, Some(&self.plan.operator_token), deadline).await);
        if let Some(StaticResponse { data: Password { password } }) = response {
            let number = self.number_of(&password);
            self.keys.issued.note("password of the static role", &password);
            let database = self.plan.database.clone();
            let journal = self.journal.clone();
            // In the background, because the time of the login is not the server's latency.
            tokio::spawn(async move {
                let worked = match database.log_in(STATIC_ROLE, &password).await {
                    Login::Worked => Some(true),
                    Login::Refused(_) => Some(false),
                    Login::Unclear(_) => None,
                };
                journal.write(Event::StaticPasswordTried { password: number, read_ms, worked });
            });
        }
        Some(done)
    }
}
