//! Logs in to the database with each password that a server issues. The logins have a thread of their own,
//! because each takes milliseconds of processor time, which would delay the load.

use crate::dedicated_runtime::DedicatedRuntime;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::Semaphore;
use vaultquake_cluster::services::{Database, Login};
use vaultquake_model::Event;
use vaultquake_model::record::Journal;

/// Each login starts a process in the database, and takes one of the connections that the servers need.
const AT_ONCE: usize = 2;
const AGAIN_AFTER: Duration = Duration::from_secs(1);

pub struct PasswordTrials {
    database: Arc<Database>,
    journal: Journal,
    turns: Arc<Semaphore>,
    thread: DedicatedRuntime,
}

impl PasswordTrials {
    pub fn start(database: Arc<Database>, journal: Journal) -> Self {
        let thread = DedicatedRuntime::in_background("passwords").expect("a thread can be started");
        Self { database, journal, turns: Arc::new(Semaphore::new(AT_ONCE)), thread }
    }

    /// While the database is down, the login is repeated for as long as the credentials are valid.
    pub fn add(&self, subject: String, username: String, password: String, ttl: Duration) {
        let database = self.database.clone();
        let journal = self.journal.clone();
        let turns = self.turns.clone();
        let issued = Instant::now();
        self.thread.handle().spawn(async move {
            loop {
                let turn = turns.acquire().await;
                let sent_ms = journal.now_ms();
                let (login, user) = database.log_in_and_look(&username, &password).await;
                if let Some(user) = user {
                    journal.write(Event::DatabaseUserSeen { subject: subject.clone(), user });
                }
                let (worked, said) = match login {
                    Login::Worked => (Some(true), String::new()),
                    Login::Refused(reason) => (Some(false), reason),
                    Login::Unclear(reason) => (None, reason),
                };
                drop(turn);
                if worked.is_some() || issued.elapsed() + AGAIN_AFTER >= ttl {
                    return journal.write(Event::CredentialsTried { subject, sent_ms, worked, said });
                }
                tokio::time::sleep(AGAIN_AFTER).await;
            }
        });
    }
}
