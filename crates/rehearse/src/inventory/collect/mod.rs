//! Takes the inventory of a cluster. Every request is a harmless read; what was skipped is counted.

mod allowlist;
mod counts;
mod denylist;
mod digest;
mod mounts;
mod namespace_reader;
mod secrets;
mod settings;

pub use digest::DigestKey;
pub use secrets::digest_at;

use mounts::Catalogue;
use namespace_reader::{NamespaceReader, resource};
use reqwest::Method;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};
use vaultquake_client::{Client, ClientError};
use vaultquake_model::error::Result;
use vaultquake_model::{
    INVENTORY_VERSION, Inventory, KeyShares, NotAsked, NotRead, Product, ResourceKind, ThingState,
};

/// How much may be read.
#[derive(Clone)]
pub struct Options {
    /// All inventories of one rehearsal need the same key, or every digest differs.
    pub key: DigestKey,
    /// The number of concurrent requests.
    pub at_once: usize,
    /// The maximum number of secrets of each mount that are read. Further ones are not compared. With 0,
    /// mounts are not searched for secrets.
    pub secrets_max: usize,
    /// When this time is over, the rest is skipped and the inventory says so.
    pub within: Duration,
}

impl Default for Options {
    fn default() -> Self {
        let within = Duration::from_secs(15 * 60);
        Self { key: DigestKey::random(), at_once: 8, secrets_max: 500_000, within }
    }
}

/// Namespaces in namespaces, and so on.
const DEPTH_MAX: usize = 8;

/// Reads what the cluster holds, through its active node. The token of `client` must be allowed to read
/// everything; what it may not read is listed as not known.
///
/// # Errors
/// The node does not respond, is sealed, or does not list its mounts.
pub async fn take(client: &Client, options: &Options) -> Result<Inventory, ClientError> {
    let began = Instant::now();
    let health = client.call(Method::GET, "sys/health", None).await?.body;
    let server_version = health["version"].as_str().unwrap_or_default().to_owned();
    let mut inventory = Inventory {
        version: INVENTORY_VERSION,
        product: Product::from_health(&health).map_or("unknown", Product::title).to_owned(),
        server_version,
        took_ms: 0.0,
        nodes: voters(client).await,
        key_shares: key_shares(client).await,
        things: Vec::new(),
        secrets: Vec::new(),
        counts: Vec::new(),
        answers: BTreeMap::new(),
        not_asked: Vec::new(),
        unread: NotRead::default(),
    };
    let mut namespaces = vec![(String::new(), 0)];
    while let Some((namespace, depth)) = namespaces.pop() {
        let reader = NamespaceReader { client, options, until: began + options.within, namespace };
        let error = read(&reader, &mut inventory).await;
        match (error, reader.namespace.as_str()) {
            (Ok(()), _) => {}
            // Without the mounts of the cluster there is no inventory.
            (Err(reason), "") => {
                return Err(ClientError::NoAnswer { what: "the inventory".to_owned(), why: reason.into() });
            }
            (Err(reason), namespace) => {
                inventory.unread.namespaces.push(namespace.to_owned());
                inventory.not_asked.push(NotAsked {
                    what: format!("namespace {namespace}"),
                    count: 1,
                    why: reason.into(),
                });
            }
        }
        for name in reader.names("sys/namespaces").await.unwrap_or_default() {
            let name = name.trim_end_matches('/');
            let mut resource = resource(ResourceKind::Namespace, &reader.namespace, name);
            let status = format!("{}sys/namespaces/{}/seal-status", resource.namespace, resource.path);
            if client.get(&status).await.is_ok_and(|status| status.body["data"]["sealed"] == true) {
                resource.state =
                    ThingState::Unknown { why: "It has a seal of its own, and is sealed.".to_owned() };
            }
            if depth < DEPTH_MAX {
                namespaces.push((format!("{}{name}/", reader.namespace), depth + 1));
            } else {
                resource.state =
                    ThingState::Unknown { why: format!("Only {DEPTH_MAX} levels of namespaces are read.") };
            }
            inventory.things.push(resource);
        }
    }
    inventory.things.sort_by(|a, b| (&a.namespace, a.kind, &a.path).cmp(&(&b.namespace, b.kind, &b.path)));
    inventory.took_ms = began.elapsed().as_secs_f64() * 1e3;
    Ok(inventory)
}

async fn voters(client: &Client) -> Option<u8> {
    let response = client.get("sys/storage/raft/configuration").await.ok()?;
    let servers = response.body["data"]["config"]["servers"].as_array()?;
    servers.iter().filter(|server| server["voter"] == true).count().try_into().ok()
}

async fn key_shares(client: &Client) -> Option<KeyShares> {
    let status = client.get("sys/seal-status").await.ok()?.body;
    let number = |field: &str| status[field].as_u64().and_then(|number| u8::try_from(number).ok());
    let is_shamir = status["type"] == "shamir";
    if !is_shamir {
        return None;
    }
    Some(KeyShares { shares: number("n")?, threshold: number("t")? })
}

/// Adds one namespace to the inventory.
async fn read(reader: &NamespaceReader<'_>, inventory: &mut Inventory) -> Result<()> {
    let mut resources = Vec::new();
    let catalogue = Catalogue::read(reader, &mut resources).await;
    let mounts = mounts::read(reader, &catalogue).await?;
    inventory.counts.extend(counts::read(reader, &mounts).await);
    match settings::read(reader, &mounts, inventory).await {
        Ok(found) => resources.extend(found),
        Err(error) => {
            inventory.unread.some_settings = true;
            inventory.not_asked.push(NotAsked {
                what: "all settings".to_owned(),
                count: 1,
                why: error.into(),
            });
        }
    }
    for connection in resources.iter_mut().filter(|resource| resource.kind == ResourceKind::Connection) {
        if catalogue.has("database", &connection.plugin) == Some(false) {
            connection.state = ThingState::WithoutPlugin;
        }
    }
    let key_values = mounts.iter().filter(|mount| matches!(mount.plugin.as_str(), "kv" | "generic"));
    let wanted = if reader.options.secrets_max > 0 { usize::MAX } else { 0 };
    for mount in key_values.filter(|mount| mount.kind == ResourceKind::Mount).take(wanted) {
        inventory.secrets.push(secrets::read(reader, mount).await);
    }
    resources.extend(mounts);
    inventory.things.extend(resources);
    Ok(())
}

#[cfg(test)]
mod tests;
