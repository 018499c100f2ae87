//! A new Consul or PostgreSQL that holds given entries, as a server would have stored them.

use super::Server;
use super::consul::Consul;
use super::postgresql::tables_of_vault;
use crate::backend::storage_stanza::{HA_TABLE, TABLE};
use crate::services::{Database, Installation};
use futures_util::{StreamExt, TryStreamExt, stream};
use reqwest::Method;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use vaultquake_client::url_path::percent_encode;
use vaultquake_client::{Body, Client, Endpoint, Exchange};
use vaultquake_model::error::Result;

const AT_ONCE: usize = 16;

/// Dropping this ends the server. No error names a key, because a key can name a secret.
pub struct FilledStorage(Server);

impl FilledStorage {
    pub async fn consul(
        program: PathBuf,
        folder: &Path,
        entries: &BTreeMap<String, Vec<u8>>,
    ) -> Result<Self> {
        let consul = Consul::start(program, folder, &folder.join("data")).await?;
        let client = &Client::new(&Endpoint::new(&format!("http://{}", consul.address()), None)?)?;
        let written =
            stream::iter(entries).map(Ok).try_for_each_concurrent(AT_ONCE, |(key, value)| async move {
                let path = &format!("kv/vault/{}", percent_encode(key));
                let body = Body::Bytes(value.clone());
                match client.exchange(Exchange { method: Method::PUT, path, headers: &[], body }).await {
                    Ok((response, _)) if response.is_success() => Ok(()),
                    Ok((response, _)) => Err(format!(
                        "Consul refused an entry of {} bytes with status {}",
                        value.len(),
                        response.status
                    )),
                    Err(_) => Err("Consul did not respond".to_owned()),
                }
            });
        written.await?;
        Ok(Self(Server::Consul(consul)))
    }

    pub async fn postgresql(
        installation: &Installation,
        folder: &Path,
        entries: &BTreeMap<String, Vec<u8>>,
    ) -> Result<Self> {
        let database = Database::start(installation, folder, None).await?;
        let session = database.session().await?;
        session.execute(&tables_of_vault(TABLE, HA_TABLE, &database.server_access().username)).await?;
        let insert = format!("INSERT INTO {TABLE} VALUES ($1, $2, $3, $4)");
        for (key, value) in entries {
            let key = format!("/{key}");
            let (path, name) = after_last_slash(&key);
            let (parent, _) = after_last_slash(&path[..path.len() - 1]);
            let inserted = session.rows(&insert, &[&parent, &path, &name, value]).await;
            inserted.map_err(|_| "PostgreSQL refused an entry, or did not respond in time")?;
        }
        session.execute("ANALYZE").await?;
        Ok(Self(Server::Postgresql(database.into())))
    }

    /// The body of its `storage` stanza.
    pub fn options(&self) -> String {
        match &self.0 {
            Server::Consul(consul) => format!("address = \"{}\"", consul.address()),
            // By default a server opens more connections than PostgreSQL allows.
            Server::Postgresql(database) => format!(
                "connection_url = {:?}\ntable = {TABLE:?}\nmax_parallel = \"64\"",
                database.url_at(database.address())
            ),
        }
    }
}

fn after_last_slash(path: &str) -> (&str, &str) {
    path.split_at(path.rfind('/').map_or(0, |slash| slash + 1))
}
