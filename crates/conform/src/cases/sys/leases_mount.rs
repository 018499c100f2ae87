//! Leases for the credentials of a real database, in a mount that belongs to one case.

use crate::{CaseContext, Checked, Response};
use serde_json::json;

pub struct Leases {
    pub ctx: CaseContext,
    /// The mount's path.
    pub mount: String,
}

const CREATION: &str =
    "CREATE ROLE \"{{name}}\" WITH LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}';";

/// The server's default statements first revoke privileges on the schema, which these roles do not have.
/// Concurrent cases would conflict, because the schema has only one row in the catalogue.
const REVOCATION: &str = "DROP ROLE IF EXISTS \"{{name}}\";";

impl CaseContext {
    /// Mounts a database engine with one role, `app`, whose credentials have these TTLs.
    pub async fn leases(&self, default_ttl: &str, max_ttl: &str) -> Checked<Leases> {
        let database = self.database().await?;
        let access = database.server_access();
        let mount = self.mount("db", "database", json!({})).await?;
        let config = json!({
            "plugin_name": "postgresql-database-plugin",
            "connection_url": access.connection_url,
            "username": access.username,
            "password": access.password,
            "allowed_roles": "*",
            "max_open_connections": 2,
        });
        let quiet = self.quietly();
        quiet.post(&format!("{mount}/config/postgresql"), config).await?.succeeds()?;
        let leases = Leases { ctx: self.clone(), mount };
        leases.role("app", default_ttl, max_ttl).await?;
        Ok(leases)
    }
}

impl Leases {
    /// Writes another role, as a preparation.
    pub async fn role(&self, role: &str, default_ttl: &str, max_ttl: &str) -> Checked {
        let body = json!({
            "db_name": "postgresql",
            "creation_statements": CREATION,
            "revocation_statements": REVOCATION,
            "default_ttl": default_ttl,
            "max_ttl": max_ttl,
        });
        self.ctx.quietly().post(&format!("{}/roles/{role}", self.mount), body).await?.succeeds().map(drop)
    }

    /// Requests credentials, which come with a lease.
    pub async fn credentials(&self, role: &str) -> Checked<Response> {
        self.ctx.get(&format!("{}/creds/{role}", self.mount)).await
    }

    /// Requests credentials, as a preparation, and returns their lease.
    pub async fn lease(&self, role: &str) -> Checked<String> {
        self.ctx.quietly().get(&format!("{}/creds/{role}", self.mount)).await?.text("/lease_id")
    }

    pub async fn lookup(&self, lease: &str) -> Checked<Response> {
        self.ctx.put("sys/leases/lookup", json!({ "lease_id": lease })).await
    }

    /// Renews a lease like the document's client.
    pub async fn renew(&self, lease: &str, increment_s: u32) -> Checked<Response> {
        self.ctx.put("sys/leases/renew", json!({ "lease_id": lease, "increment": increment_s })).await
    }

    pub async fn revoke(&self, lease: &str) -> Checked<Response> {
        self.ctx.put("sys/leases/revoke", json!({ "lease_id": lease })).await
    }

    /// The list of a role's leases.
    pub async fn listed(&self, role: &str) -> Checked<Response> {
        self.ctx.list(&format!("sys/leases/lookup/{}/creds/{role}", self.mount)).await
    }
}
