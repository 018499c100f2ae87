//! The default server and database of `run`, for tests that start one.

use crate::Unmet;
use std::sync::Mutex;
use vaultquake_cluster::server::{ProvisionOptions, ServerBinary, ServerSpec, provision};
use vaultquake_cluster::services::{Installation, PostgresError, fetch_or_find};

/// Found once for all tests, because hashing the file takes as long as many a test.
static FOUND: Mutex<Option<ServerBinary>> = Mutex::new(None);

/// Finds or downloads the server, as the program itself does.
pub fn default_server() -> Result<ServerBinary, Unmet> {
    let mut found = FOUND.lock().unwrap_or_else(|poisoned| poisoned.into_inner());
    if let Some(server) = &*found {
        return Ok(server.clone());
    }
    let spec: ServerSpec = vaultquake_core::options::DEFAULT_SERVER.parse().expect("our own default");
    let options = ProvisionOptions::from_env()?;
    let server = provision(&spec, &options, &mut |text| eprintln!("{text}"))?;
    Ok(found.insert(server).clone())
}

/// Finds or downloads PostgreSQL, as the program itself does.
pub fn default_postgres() -> Result<Installation, Unmet> {
    fetch_or_find(&ProvisionOptions::from_env()?, &mut |text| eprintln!("{text}")).map_err(
        |error| match error {
            PostgresError::Missing { .. } => Unmet::Missing(error.to_string()),
            PostgresError::Failed(_) => Unmet::Broken(error.to_string()),
        },
    )
}
