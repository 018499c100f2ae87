//! A connection to the database, used by the operator who watches it, or to try credentials.

use crate::tasks::spawn;
use futures_util::future::BoxFuture;
use std::time::Duration;
use tokio::task::JoinHandle;
use tokio_postgres::{Client, Config, NoTls};
use vaultquake_model::DatabaseUser;
use vaultquake_model::error::Result;

const CONNECT_WITHIN: Duration = Duration::from_secs(3);
const RESPONSE_WITHIN: Duration = Duration::from_secs(3);
const ABOUT_THE_USER: &str = "\
    SELECT coalesce(shobj_description(oid, 'pg_authid'), ''), \
    rolsuper OR rolcreaterole OR rolcreatedb OR rolreplication OR rolbypassrls \
    FROM pg_roles WHERE rolname = current_user";

pub struct Session {
    client: Client,
    connection: JoinHandle<()>,
    /// Part of the name of every role that the server under test creates in this run.
    mark: String,
}

/// The result of an attempt to log in.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Login {
    Worked,
    /// The database does not know the user, or the password is wrong.
    Refused(String),
    /// The database could not be queried, so the result shows nothing.
    Unclear(String),
}

impl Session {
    pub(crate) async fn open(config: &Config, mark: &str) -> Result<Self, tokio_postgres::Error> {
        let (client, connection) = connect(config).await?;
        Ok(Self { client, connection, mark: mark.to_owned() })
    }

    /// The roles of this run that exist at the moment.
    pub async fn roles(&self) -> Result<Vec<String>, String> {
        let pattern = format!("v-%-{}-%", self.mark);
        let parameters: [&(dyn tokio_postgres::types::ToSql + Sync); 1] = [&pattern];
        let rows = self.rows("SELECT rolname::text FROM pg_roles WHERE rolname LIKE $1", &parameters).await?;
        rows.iter().map(|row| row.try_get(0).map_err(|error| error.to_string())).collect()
    }

    pub(crate) async fn rows(
        &self,
        query: &str,
        parameters: &[&(dyn tokio_postgres::types::ToSql + Sync)],
    ) -> Result<Vec<tokio_postgres::Row>> {
        let rows = tokio::time::timeout(RESPONSE_WITHIN, self.client.query(query, parameters)).await;
        Ok(rows.map_err(|_| "no answer in time")??)
    }

    pub async fn execute(&self, statements: &str) -> Result<(), String> {
        self.client.batch_execute(statements).await.map_err(|error| error.to_string())
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        self.connection.abort();
    }
}

pub(super) async fn connect(config: &Config) -> Result<(Client, JoinHandle<()>), tokio_postgres::Error> {
    let (client, connection) = config.connect(NoTls).await?;
    // The next request shows whether the connection has failed.
    Ok((client, spawn(async move { drop(connection.await) })))
}

/// Logs in and asks for the user's details, because only a working session can run a query. The box keeps the
/// driver out of the crate `load`, which would take seconds to optimise it.
pub(crate) fn try_login(config: &Config) -> BoxFuture<'_, (Login, Option<DatabaseUser>)> {
    Box::pin(log_in_and_query(config))
}

async fn log_in_and_query(config: &Config) -> (Login, Option<DatabaseUser>) {
    let tried = tokio::time::timeout(CONNECT_WITHIN + RESPONSE_WITHIN, async {
        let (client, connection) = connect(config).await?;
        let answered = client.query_typed_one(ABOUT_THE_USER, &[]).await;
        connection.abort();
        answered
            .and_then(|row| Ok(DatabaseUser { comment: row.try_get(0)?, is_administrator: row.try_get(1)? }))
    });
    let failure = match tried.await {
        Ok(Ok(user)) => return (Login::Worked, Some(user)),
        Ok(Err(error)) => match error.code() {
            // Class 28: invalid authorization.
            Some(code) if code.code().starts_with("28") => {
                Login::Refused(format!("SQLSTATE {}", code.code()))
            }
            _ => Login::Unclear(error.to_string()),
        },
        Err(_) => Login::Unclear("no answer in time".to_owned()),
    };
    (failure, None)
}
