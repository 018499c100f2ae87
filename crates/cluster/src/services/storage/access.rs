//! The storage as nodes with the user's own files need it: with their role, their database and their tables.

use super::postgresql::tables_of_vault;
use crate::services::{Database, Session};
use std::net::SocketAddr;
use std::sync::{Arc, OnceLock};
use vaultquake_model::bail;
use vaultquake_model::error::Result;

/// All roles of the user act as this one, so they share their tables.
const OWNER: &str = "vaultquake_storage";

pub struct StorageAccess {
    /// For each node, the address that leads through its link.
    pub addresses: Vec<SocketAddr>,
    /// `None` with Consul.
    pub(super) database: Option<Arc<Database>>,
    /// The database and the quoted table of the first node.
    pub(super) used_table: Arc<OnceLock<(String, String)>>,
}

pub struct PostgresStore {
    pub user: String,
    pub password: String,
    pub database: String,
    pub table: String,
    pub ha_table: String,
    /// Whether an operator has to create them.
    pub needs_tables: bool,
}

impl StorageAccess {
    pub fn is_consul(&self) -> bool {
        self.database.is_none()
    }

    /// Creates what does not exist yet.
    pub async fn create(&self, store: &PostgresStore) -> Result<()> {
        let server = self.database.as_ref().ok_or("the run has no PostgreSQL")?;
        let [user, database, table, ha_table] = [&store.user, &store.database, &store.table, &store.ha_table]
            .map(|name| format!("\"{}\"", name.replace('"', "\"\"")));
        if store.user == server.server_access().username {
            bail!("Vaultquake itself needs the role {user} of PostgreSQL");
        }
        let session = server.session().await?;
        let password = store.password.replace('\'', "''");
        let login = format!(
            "CREATE ROLE {user} LOGIN PASSWORD '{password}' IN ROLE {OWNER}; ALTER ROLE {user} SET \
             role = {OWNER}"
        );
        for (catalogue, name, statements) in [
            ("pg_roles WHERE rolname", OWNER, format!("CREATE ROLE {OWNER}")),
            ("pg_roles WHERE rolname", &store.user, login),
            ("pg_database WHERE datname", &store.database, format!("CREATE DATABASE {database}")),
        ] {
            if !has(&session, catalogue, name).await? {
                session.execute(&statements).await?;
            }
        }
        let session = server.session_in(&store.database).await?;
        session.execute(&format!("GRANT ALL ON SCHEMA public TO {OWNER}")).await?;
        let tables = "pg_tables WHERE tablename";
        let has_both =
            has(&session, tables, &store.table).await? && has(&session, tables, &store.ha_table).await?;
        if store.needs_tables && !has_both {
            session.execute(&tables_of_vault(&table, &ha_table, OWNER)).await?;
        }
        self.used_table.get_or_init(|| (store.database.clone(), table));
        Ok(())
    }
}

async fn has(session: &Session, catalogue: &str, name: &str) -> Result<bool> {
    Ok(!session.rows(&format!("SELECT 1 FROM {catalogue}::text = $1"), &[&name]).await?.is_empty())
}
