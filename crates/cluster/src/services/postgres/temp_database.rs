//! A separate database for one caller, in an instance that several callers share. It has an owner, whose
//! account the server under test uses, and a table with one row.

use super::session::{Session, connect};
use super::{Database, ServerAccess, secret};
use crate::services::PostgresError;
use rand::RngExt;
use std::time::Duration;
use tokio_postgres::Config;

/// The name of the table.
pub const TABLE: &str = "orders";
const RESPONSE_WITHIN: Duration = Duration::from_secs(5);

pub struct TempDatabase {
    /// The operator's connection to this database.
    operator: Config,
    /// The operator's connection to the instance's main database.
    beside: Config,
    name: String,
    access: ServerAccess,
}

/// The result of running statements with somebody's credentials.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SqlResult {
    Done,
    /// The login succeeded, but a statement was refused with this SQLSTATE.
    Refused(String),
    /// The login was refused with this SQLSTATE.
    NoLogin(String),
    /// The database could not be queried, so the result shows nothing.
    Unclear(String),
}

/// The properties of a role in the database.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct RoleFacts {
    /// In seconds since 1970; `None` if the role never expires.
    pub valid_until_s: Option<f64>,
}

impl Database {
    /// Creates a database for the caller, who must return it with [`TempDatabase::give_back`].
    pub async fn scratch(&self) -> Result<TempDatabase, PostgresError> {
        let failed = |error: String| PostgresError::failed("create a separate database", error);
        let number: u64 = rand::rng().random();
        let name = format!("vq_{number:016x}");
        let password = secret();
        let beside = self.operator.clone();
        let mut operator = beside.clone();
        operator.dbname(&name);
        let session = Session::open(&beside, "").await.map_err(|error| failed(error.to_string()))?;
        let statements = [
            format!("CREATE ROLE {name} LOGIN CREATEROLE PASSWORD '{password}'"),
            format!("CREATE DATABASE {name} OWNER {name}"),
        ];
        for statement in statements {
            session.execute(&statement).await.map_err(failed)?;
        }
        let access = self.server_access();
        let access = ServerAccess {
            connection_url: access
                .in_database(&name)
                .ok_or_else(|| failed("the URL of the instance has an unknown form".to_owned()))?,
            username: name.clone(),
            password,
        };
        let scratch = TempDatabase { operator, beside, name, access };
        let owner = &scratch.name;
        let table = format!(
            "CREATE TABLE public.{TABLE} (id integer PRIMARY KEY, item text); \
             INSERT INTO public.{TABLE} VALUES (0, 'first'); ALTER TABLE public.{TABLE} OWNER TO {owner}"
        );
        scratch.execute(&table).await.map_err(failed)?;
        Ok(scratch)
    }
}

impl TempDatabase {
    pub fn server_access(&self) -> &ServerAccess {
        &self.access
    }

    /// Runs statements as the operator.
    pub async fn execute(&self, statements: &str) -> Result<(), String> {
        let session = Session::open(&self.operator, "").await.map_err(|error| error.to_string())?;
        session.execute(statements).await
    }

    /// Logs in with these credentials and runs the statements.
    pub async fn run_as(&self, username: &str, password: &str, statements: &str) -> SqlResult {
        let mut config = self.operator.clone();
        config.user(username).password(password);
        let ran = async {
            let (client, connection) = match connect(&config).await {
                Ok(connected) => connected,
                Err(error) => {
                    return match error.code() {
                        // Class 28: invalid authorization.
                        Some(code) if code.code().starts_with("28") => {
                            SqlResult::NoLogin(code.code().to_owned())
                        }
                        _ => SqlResult::Unclear(error.to_string()),
                    };
                }
            };
            let ran = client.batch_execute(statements).await;
            connection.abort();
            match ran {
                Ok(()) => SqlResult::Done,
                Err(error) => match error.code() {
                    Some(code) => SqlResult::Refused(code.code().to_owned()),
                    None => SqlResult::Unclear(error.to_string()),
                },
            }
        };
        let unclear = |_| SqlResult::Unclear("no answer in time".to_owned());
        tokio::time::timeout(RESPONSE_WITHIN, ran).await.unwrap_or_else(unclear)
    }

    /// The properties of a role; `None` if there is no such role.
    pub async fn role(&self, name: &str) -> Result<Option<RoleFacts>, String> {
        let session = Session::open(&self.operator, "").await.map_err(|error| error.to_string())?;
        let query = "SELECT extract(epoch FROM rolvaliduntil)::float8 FROM pg_roles WHERE rolname = $1";
        let rows = session.rows(query, &[&name]).await?;
        let Some(row) = rows.first() else { return Ok(None) };
        Ok(Some(RoleFacts { valid_until_s: row.try_get(0).map_err(|error| error.to_string())? }))
    }

    /// The roles that have any right to the table, except its owner.
    pub async fn guests(&self) -> Result<Vec<String>, String> {
        let session = Session::open(&self.operator, "").await.map_err(|error| error.to_string())?;
        let query = "SELECT DISTINCT grantee::text FROM information_schema.role_table_grants \
                     WHERE table_name = $1 AND grantee <> $2";
        let rows = session.rows(query, &[&TABLE, &self.name]).await?;
        rows.iter().map(|row| row.try_get(0).map_err(|error| error.to_string())).collect()
    }

    /// Removes the database from the instance, and closes connections that are still open.
    pub async fn give_back(&self) {
        let Ok(session) = Session::open(&self.beside, "").await else { return };
        let name = &self.name;
        // Whatever remains is removed with the instance.
        let _ = session.execute(&format!("DROP DATABASE {name} WITH (FORCE)")).await;
        let _ = session.execute(&format!("DROP ROLE {name}")).await;
    }
}
