//! PostgreSQL as the storage: its settings, its tables, and what it holds at the end.

use super::{Done, failed};
use crate::backend::storage_stanza::{HA_TABLE, TABLE};
use crate::services::postgres::data_dir::DataDir;
use crate::services::{Database, Installation};
use std::path::Path;
use vaultquake_model::error::Result;

/// A node's default of `max_parallel`. With fewer connections, the limit would decide what a fault does.
const CONNECTIONS_OF_A_NODE: usize = 128;
const OWN_CONNECTIONS: usize = 20;

/// The statements that Vault's documentation has the operator run. OpenBao creates its tables itself.
pub fn tables_of_vault(table: &str, ha_table: &str, owner: &str) -> String {
    format!(
        "CREATE TABLE IF NOT EXISTS {table} (parent_path TEXT COLLATE \"C\" NOT NULL, path TEXT COLLATE \
         \"C\", key TEXT COLLATE \"C\", value BYTEA, PRIMARY KEY (path, key)); CREATE INDEX ON {table} \
         (parent_path); CREATE TABLE IF NOT EXISTS {ha_table} (ha_key TEXT COLLATE \"C\" NOT NULL PRIMARY \
         KEY, ha_identity TEXT COLLATE \"C\" NOT NULL, ha_value TEXT COLLATE \"C\", valid_until TIMESTAMP \
         WITH TIME ZONE NOT NULL); ALTER TABLE {table} OWNER TO \"{owner}\"; ALTER TABLE {ha_table} OWNER \
         TO \"{owner}\""
    )
}

pub async fn start(
    installation: &Installation,
    plan: &super::StoragePlan<'_>,
    home: DataDir,
    folder: &Path,
) -> Done<Database> {
    let commit = if plan.deployment.asynchronous_commit { "off" } else { "on" };
    let settings = vec![
        "fsync=on".to_owned(),
        // After an outage the nodes open hundreds of connections. With SCRAM, those logins starve a small
        // machine.
        "password_encryption=md5".to_owned(),
        format!("synchronous_commit={commit}"),
        format!("max_connections={}", plan.nodes * CONNECTIONS_OF_A_NODE + OWN_CONNECTIONS),
    ];
    let database = Database::start_with(installation, home, folder, None, settings).await.map_err(failed)?;
    if plan.is_vault {
        let tables = tables_of_vault(TABLE, HA_TABLE, &database.server_access().username);
        let created = async { database.session().await?.execute(&tables).await }.await;
        created.map_err(|error| failed(format!("PostgreSQL: cannot create the tables: {error}")))?;
    }
    Ok(database)
}

/// Writes every key with its value to a file. In its own files, PostgreSQL splits keys and compresses values,
/// so a search of those would miss secrets.
pub async fn export(database: &Database, used_table: Option<&(String, String)>, file: &Path) -> Result<()> {
    let (session, table) = match used_table {
        Some((name, table)) => (database.session_in(name).await?, &**table),
        None => (database.session().await?, TABLE),
    };
    let query = format!("SELECT convert_to(path || key, 'UTF8') || coalesce(value, '') FROM {table}");
    let rows = session.rows(&query, &[]).await?;
    let rows: Result<Vec<&[u8]>, _> = rows.iter().map(|row| row.try_get(0)).collect();
    Ok(std::fs::write(file, rows?.join(&b'\n'))?)
}
