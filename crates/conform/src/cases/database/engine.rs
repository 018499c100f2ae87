//! A database engine that belongs to one case, with its own database.

use crate::context::merged;
use crate::{CaseContext, CaseError, Checked, Response};
use serde_json::{Value, json};
use std::sync::Arc;
use std::time::Duration;
use vaultquake_cluster::services::{SqlResult, TempDatabase};

/// The names in the document.
pub const CONNECTION: &str = "workflow-db";
pub const READ_ONLY: &str = "workflow-readonly";
pub const READ_WRITE: &str = "workflow-readwrite";

/// The statements that test a role's credentials.
pub const SELECT: &str = "SELECT * FROM orders";
pub const INSERT: &str = "INSERT INTO orders VALUES (1, 'second')";

/// PostgreSQL's codes for a missing privilege, and for a wrong user or password.
pub const DENIED: &str = "42501";
pub const NO_LOGIN: &str = "28P01";

/// The server may finish a revocation after it has responded.
pub const SOON: Duration = Duration::from_secs(10);

pub struct Engine {
    pub ctx: CaseContext,
    /// The mount's path.
    pub path: String,
    pub database: Arc<TempDatabase>,
}

/// Credentials from the server. They are never shown.
pub struct Login {
    pub username: String,
    pub password: String,
    /// Empty if the case does not need it.
    pub lease_id: String,
}

impl CaseContext {
    /// Mounts a database engine without a connection.
    pub async fn database_engine(&self) -> Checked<Engine> {
        let database = self.scratch().await?;
        Ok(Engine { ctx: self.clone(), path: self.mount("database", "database", json!({})).await?, database })
    }

    /// Like `database_engine`, with the document's connection and roles.
    pub async fn workflow_database(&self) -> Checked<Engine> {
        let engine = self.database_engine().await?;
        let quiet = engine.quietly();
        quiet.connect(json!({})).await?.succeeds()?;
        quiet.role(READ_ONLY, "SELECT", json!({})).await?.succeeds()?;
        quiet.role(READ_WRITE, "SELECT, INSERT, UPDATE, DELETE", json!({})).await?.succeeds()?;
        Ok(engine)
    }
}

/// The document's statements: a login with these privileges on every table.
pub fn statements(rights: &str) -> String {
    format!(
        "CREATE ROLE \"{{{{name}}}}\" WITH LOGIN PASSWORD '{{{{password}}}}' VALID UNTIL \
         '{{{{expiration}}}}'; GRANT {rights} ON ALL TABLES IN SCHEMA public TO \"{{{{name}}}}\";"
    )
}

impl Engine {
    /// The same engine, for requests that prepare the case and are not checked.
    pub fn quietly(&self) -> Self {
        self.through(self.ctx.quietly())
    }

    /// The same engine, used by another client.
    pub fn through(&self, ctx: CaseContext) -> Self {
        Self { ctx, path: self.path.clone(), database: self.database.clone() }
    }

    pub fn at(&self, below: &str) -> String {
        format!("{}/{below}", self.path)
    }

    /// Writes the document's connection. Settings in `more` are added or replace its own.
    pub async fn connect(&self, more: Value) -> Checked<Response> {
        let access = self.database.server_access();
        let body = json!({
            "plugin_name": "postgresql-database-plugin",
            "allowed_roles": format!("{READ_ONLY},{READ_WRITE}"),
            "connection_url": access.connection_url,
            "username": access.username,
            "password": access.password,
        });
        self.ctx.post(&self.at(&format!("config/{CONNECTION}")), merged(body, more)).await
    }

    /// Writes the document's role with these privileges and the settings in `more`.
    pub async fn role(&self, name: &str, rights: &str, more: Value) -> Checked<Response> {
        let body = json!({
            "db_name": CONNECTION, "creation_statements": statements(rights),
            "default_ttl": "1h", "max_ttl": "24h",
        });
        self.ctx.post(&self.at(&format!("roles/{name}")), merged(body, more)).await
    }

    pub async fn creds(&self, role: &str) -> Checked<Response> {
        self.ctx.get(&self.at(&format!("creds/{role}"))).await
    }

    /// Requests credentials, as a preparation.
    pub async fn quiet_login(&self, role: &str) -> Checked<Login> {
        Login::with_lease(&self.quietly().creds(role).await?)
    }

    /// Logs in to the database and runs statements. `who` names the credentials in reports.
    pub async fn run_as(&self, who: &str, login: &Login, sql: &str) -> Checked<Response> {
        self.try_password(who, &login.username, &login.password, sql).await
    }

    pub async fn try_password(&self, who: &str, user: &str, password: &str, sql: &str) -> Checked<Response> {
        let seen = match self.database.run_as(user, password, sql).await {
            SqlResult::Done => json!({ "login": true, "done": true }),
            SqlResult::Refused(state) => json!({ "login": true, "done": false, "sqlstate": state }),
            SqlResult::NoLogin(state) => json!({ "login": false, "done": false, "sqlstate": state }),
            SqlResult::Unclear(reason) => {
                return Err(CaseError::Broken(format!("the database did not answer: {reason}")));
            }
        };
        let verb = sql.split_whitespace().next().unwrap_or_default();
        Ok(self.ctx.seen(&format!("{who}: {verb} in PostgreSQL"), seen))
    }

    /// What the database stores about a role.
    pub async fn in_database(&self, login: &Login) -> Checked<Response> {
        let role = self.database.role(&login.username).await.map_err(CaseError::Broken)?;
        let seen = match role {
            Some(facts) => json!({ "role": "there", "valid_until_s": facts.valid_until_s }),
            None => json!({ "role": "gone" }),
        };
        Ok(self.ctx.seen("the role in PostgreSQL", seen))
    }

    /// The number of roles with privileges on the table, apart from its owner.
    pub async fn guests(&self) -> Checked<Response> {
        let guests = self.database.guests().await.map_err(CaseError::Broken)?;
        Ok(self.ctx.seen("roles with rights in PostgreSQL", json!({ "count": guests.len() })))
    }

    /// Waits until the role is gone from the database and can no longer log in.
    pub async fn is_gone(&self, login: &Login, within: Duration) -> Checked {
        self.ctx
            .eventually(within, || async {
                self.in_database(login).await?.has("/role", "gone")?;
                let tried = self.run_as("the revoked credentials", login, SELECT).await?;
                tried.has("/login", false)?.has("/sqlstate", NO_LOGIN)?;
                Ok(())
            })
            .await
    }

    /// The leases of a role's credentials.
    pub async fn leases(&self, role: &str) -> Checked<Response> {
        self.ctx.list(&format!("sys/leases/lookup/{}", self.at(&format!("creds/{role}")))).await
    }

    pub async fn renew(&self, login: &Login, increment_s: u32) -> Checked<Response> {
        let body = json!({ "lease_id": login.lease_id, "increment": increment_s });
        self.ctx.post("sys/leases/renew", body).await
    }

    pub async fn revoke(&self, login: &Login) -> Checked<Response> {
        self.ctx.post("sys/leases/revoke", json!({ "lease_id": login.lease_id })).await
    }
}

impl Login {
    /// Credentials for logging in, without their lease.
    pub fn parse(response: &Response) -> Checked<Self> {
        Ok(Self {
            username: response.text("/data/username")?,
            password: response.text("/data/password")?,
            lease_id: String::new(),
        })
    }

    /// Credentials with their lease, for renewing or revoking.
    pub fn with_lease(response: &Response) -> Checked<Self> {
        Ok(Self { lease_id: response.text("/lease_id")?, ..Self::parse(response)? })
    }
}
