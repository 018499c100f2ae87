//! The database of a run: one that we start, or the one in the attach file.

pub(crate) mod data_dir;
pub(crate) mod error;
pub(crate) mod locate;
pub(crate) mod process;

pub(crate) mod session;
pub(crate) mod temp_database;
pub mod wheel;

use super::{Installation, Login, PostgresError};
use crate::machine::random_run_id;
use data_dir::DataDir;
use process::{Instance, SUPERUSER};
use rand::RngExt;
use rustix::process::Signal;
use session::{Session, try_login};
use std::net::{Ipv4Addr, SocketAddr};
use std::path::Path;
use std::time::{Duration, Instant};
use tokio::sync::Mutex;
use tokio_postgres::Config;
use vaultquake_model::error::Result;
use vaultquake_model::{AttachPostgres, DatabaseUser};

/// The documented names.
const NAME: &str = "workflow_db";
const SERVER_USER: &str = "vault_admin";
const READY_WITHIN: Duration = Duration::from_secs(30);
const EVERY: Duration = Duration::from_millis(20);
const CONNECT_WITHIN: Duration = Duration::from_secs(2);

/// How the server under test reaches the database.
#[derive(Clone)]
pub struct ServerAccess {
    /// Contains `{{username}}:{{password}}`, which the server replaces with its credentials.
    pub connection_url: String,
    pub username: String,
    pub password: String,
}

impl ServerAccess {
    /// The URL for another database of the same instance; `None` if we did not build the URL.
    pub(super) fn in_database(&self, name: &str) -> Option<String> {
        let (before, after) = self.connection_url.split_once(&format!("/{NAME}?"))?;
        Some(format!("{before}/{name}?{after}"))
    }
}

pub struct Database {
    /// The connection of the operator, who watches the database.
    operator: Config,
    server: ServerAccess,
    mark: String,
    /// `None` for the database in an attach file.
    instance: Option<Mutex<Instance>>,
}

impl Database {
    /// Creates and starts a database for the server. It contains a role that may create roles, and a database
    /// that belongs to this role. `gateway` is the address at which containers reach this machine. Without
    /// it, the database is reached on loopback.
    pub async fn start(
        installation: &Installation,
        private: &Path,
        gateway: Option<Ipv4Addr>,
    ) -> Result<Self, PostgresError> {
        Self::start_with(installation, DataDir::make(private)?, private, gateway, Vec::new()).await
    }

    /// The same with further settings, each as `name=value`.
    pub(super) async fn start_with(
        installation: &Installation,
        home: DataDir,
        private: &Path,
        gateway: Option<Ipv4Addr>,
        settings: Vec<String>,
    ) -> Result<Self, PostgresError> {
        tracing::info!("starting PostgreSQL");
        let password = secret();
        let server_password = secret();
        let mut instance = Instance::make(installation, home, private, gateway, &password).await?;
        instance.settings = settings;
        let port = instance.port();
        let mut operator = Config::new();
        operator
            .host("127.0.0.1")
            .port(port)
            .user(SUPERUSER)
            .password(&password)
            .dbname("postgres")
            .connect_timeout(CONNECT_WITHIN);
        let host = gateway.unwrap_or(Ipv4Addr::LOCALHOST);
        let server = ServerAccess {
            connection_url: format!(
                "postgresql://{{{{username}}}}:{{{{password}}}}@{host}:{port}/{NAME}?sslmode=disable"
            ),
            username: SERVER_USER.to_owned(),
            password: server_password.clone(),
        };
        let mut database =
            Self { operator, server, mark: random_run_id(), instance: Some(Mutex::new(instance)) };
        database.bring_back().await?;
        let session = database.session().await.map_err(|error| PostgresError::failed("reach it", error))?;
        let statements = [
            format!("CREATE ROLE {SERVER_USER} LOGIN CREATEROLE PASSWORD '{server_password}'"),
            format!("CREATE DATABASE {NAME} OWNER {SERVER_USER}"),
        ];
        for statement in statements {
            session.execute(&statement).await.map_err(|error| PostgresError::failed("set it up", error))?;
        }
        database.operator.dbname(NAME);
        Ok(database)
    }

    /// Connects to the database in an attach file.
    pub async fn attach(file: &AttachPostgres) -> Result<Self, PostgresError> {
        let password = vaultquake_input::read_password(&file.password_file)
            .map_err(|error| PostgresError::failed("read the password_file of the attach file", error))?;
        let no_url = |error| PostgresError::failed("use the URL of the attach file", error);
        let mut operator: Config = file.url.parse().map_err(no_url)?;
        operator.password(&password).connect_timeout(CONNECT_WITHIN);
        let (username, address) = user_and_address(&file.server_url)
            .ok_or_else(|| PostgresError::Failed("the attach file's server_url names no user".to_owned()))?;
        let server = ServerAccess {
            connection_url: format!("postgresql://{{{{username}}}}:{{{{password}}}}@{address}"),
            username,
            password,
        };
        let database = Self { operator, server, mark: random_run_id(), instance: None };
        let reached = database.session().await;
        reached.map_err(|error| PostgresError::failed("reach the database of the attach file", error))?;
        Ok(database)
    }

    pub fn server_access(&self) -> &ServerAccess {
        &self.server
    }

    /// Where a database that we started listens.
    pub fn address(&self) -> SocketAddr {
        SocketAddr::from((Ipv4Addr::LOCALHOST, self.operator.get_ports()[0]))
    }

    /// The variables by which PostgreSQL's clients find a database that we started.
    pub fn variables(&self) -> [(&'static str, String); 3] {
        let address = self.address();
        [
            ("PGHOST", address.ip().to_string()),
            ("PGPORT", address.port().to_string()),
            ("PGDATABASE", NAME.into()),
        ]
    }

    /// The URL with the server's credentials, for a proxy at `address` or for the database itself.
    pub(super) fn url_at(&self, address: SocketAddr) -> String {
        let ServerAccess { username, password, .. } = &self.server;
        format!("postgresql://{username}:{password}@{address}/{NAME}?sslmode=disable")
    }

    /// Runs a query with this URL.
    pub(super) async fn query_at(&self, address: SocketAddr) -> Result<()> {
        match try_login(&self.url_at(address).parse().map_err(|error| reason(&error))?).await.0 {
            Login::Worked => Ok(()),
            Login::Refused(reason) | Login::Unclear(reason) => Err(reason.into()),
        }
    }

    /// The id of its first process, while that runs.
    pub(super) async fn pid(&self) -> Option<u32> {
        self.instance.as_ref()?.lock().await.pid()
    }

    /// A mark that must be part of the name of every role that the server creates.
    pub fn mark(&self) -> &str {
        &self.mark
    }

    /// Opens a connection as the operator.
    pub async fn session(&self) -> Result<Session, String> {
        Session::open(&self.operator, &self.mark).await.map_err(|error| reason(&error))
    }

    /// The same in another database of the instance.
    pub(super) async fn session_in(&self, name: &str) -> Result<Session> {
        Session::open(self.operator.clone().dbname(name), &self.mark)
            .await
            .map_err(|error| reason(&error).into())
    }

    /// Tries to log in with credentials that the server issued.
    pub async fn log_in(&self, username: &str, password: &str) -> Login {
        self.log_in_and_look(username, password).await.0
    }

    /// The same, with the user's details if the login worked.
    pub async fn log_in_and_look(&self, username: &str, password: &str) -> (Login, Option<DatabaseUser>) {
        let mut config = self.operator.clone();
        config.user(username).password(password);
        try_login(&config).await
    }

    /// Kills the database without warning.
    pub async fn kill(&self) -> Result<(Instant, String), PostgresError> {
        self.end(Signal::KILL).await
    }

    /// Stops the database cleanly. Connections are closed, not waited for.
    pub async fn stop(&self) -> Result<(Instant, String), PostgresError> {
        self.end(Signal::INT).await
    }

    async fn end(&self, signal: Signal) -> Result<(Instant, String), PostgresError> {
        let instance = self.instance.as_ref().ok_or_else(|| {
            PostgresError::Failed("the database of an attach file is never stopped".to_owned())
        })?;
        let (signalled_at, ended) = instance.lock().await.end(signal).await?;
        match self.session().await {
            Err(error) => Ok((signalled_at, format!("{ended}; then {error}"))),
            Ok(_) => Err(PostgresError::failed("end it", "it still accepts connections")),
        }
    }

    /// Starts the database again and waits until it responds.
    pub async fn bring_back(&self) -> Result<String, PostgresError> {
        let own = self.instance.as_ref().ok_or_else(|| {
            PostgresError::Failed("the database of an attach file is never started".to_owned())
        })?;
        let mut instance = own.lock().await;
        let began = Instant::now();
        let mut pid = instance.start()?;
        loop {
            let reason = match self.session().await {
                Ok(_) => {
                    return Ok(format!("process {pid} answers after {} ms", began.elapsed().as_millis()));
                }
                Err(reason) => reason,
            };
            if began.elapsed() >= READY_WITHIN {
                let tail = instance.last_words();
                return Err(PostgresError::failed(
                    "start it",
                    format!("{reason}; the last of its log: {tail}"),
                ));
            }
            // It may have ended again, because children of the killed process still held its shared memory.
            if instance.ended().is_some() {
                pid = instance.start()?;
            }
            tokio::time::sleep(EVERY).await;
        }
    }
}

/// A random password without characters that need quoting.
pub(super) fn secret() -> String {
    let random: u128 = rand::rng().random();
    format!("{random:032x}")
}

/// The user in a URL, and everything after the `@`.
fn user_and_address(url: &str) -> Option<(String, &str)> {
    let (user, address) = url.split_once("://")?.1.split_once('@')?;
    if !user.is_empty() && !address.is_empty() { Some((user.to_owned(), address)) } else { None }
}

/// The innermost cause. The outer errors only say that connecting failed.
fn reason(error: &tokio_postgres::Error) -> String {
    let mut cause: &dyn std::error::Error = error;
    while let Some(source) = cause.source() {
        cause = source;
    }
    cause.to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_user_is_taken_out_of_the_servers_url() {
        let (user, address) = user_and_address("postgres://app@db.example:5432/x?sslmode=require").unwrap();
        assert_eq!((user.as_str(), address), ("app", "db.example:5432/x?sslmode=require"));
        assert_eq!(user_and_address("postgres://db.example/x"), None);
    }
}
