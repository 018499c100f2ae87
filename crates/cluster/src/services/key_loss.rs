//! Deletes the key of a transit seal, and tries each way to open the store or its snapshot with the recovery
//! keys.
//!
//! At the end the key is put back. The store must open then, or the failures before have shown nothing.

use super::kms_front::{KEY, MOUNT};
use super::transit_kms::TransitServer;
use crate::backend::node_config::MLOCK;
use crate::backend::process::spawn_server;
use crate::machine::ChildProcess;
use crate::machine::ports::{self, ReservedPort};
use reqwest::Method;
use serde_json::{Value, json};
use std::fs;
use std::net::Ipv4Addr;
use std::path::Path;
use std::time::{Duration, Instant};
use vaultquake_client::{Client, Endpoint, wait_until};
use vaultquake_model::error::{Context, Result};
use vaultquake_model::{bail, exit_reason};

const WITHIN: Duration = Duration::from_secs(40);
const EVERY: Duration = Duration::from_millis(100);

pub struct OpeningAttempt {
    pub what: &'static str,
    /// In the server's own words. `None` if it has unsealed.
    pub error: Option<String>,
}

/// `folder` is an absolute path, and gets throwaway keys.
///
/// # Errors
/// The drill could not be carried out, which says nothing about the recovery keys.
pub async fn lose_seal_key(binary: &Path, folder: &Path) -> Result<Vec<OpeningAttempt>> {
    let kms = TransitServer::start(binary, "inmem", &folder.join("kms"), &folder.join("kms.log")).await?;
    let seal = kms.stanza(kms.address().port()).place(folder, Ipv4Addr::LOCALHOST)?;
    let ports = ports::reserve(2)?;
    let client = Client::new(&Endpoint::new(&format!("http://{}", ports[0].addr()), None)?)?;
    let mut node = Node { binary, folder, store: "original", client, process: None, ports };
    let (operator, recovery_key) = node.initialise(&seal).await?;
    let snapshot = operator.get_bytes("sys/storage/raft/snapshot").await?;

    let key = format!("{MOUNT}/keys/{KEY}");
    let allowed = json!({ "deletion_allowed": true, "exportable": true, "allow_plaintext_backup": true });
    kms.ask(Method::POST, &format!("{key}/config"), allowed).await?;
    let saved = kms.ask(Method::GET, &format!("{MOUNT}/backup/{KEY}"), Value::Null).await?.body;
    kms.ask(Method::DELETE, &key, Value::Null).await?;

    let mut attempts = Vec::new();
    let mut note = |what, error| attempts.push(OpeningAttempt { what, error });
    let unseal = json!({ "key": recovery_key });
    note("Restart, and enter the recovery keys", node.open(&seal, &unseal).await?);
    note("Remove the seal stanza", node.open("", &unseal).await?);
    kms.ask(Method::POST, &key, json!({})).await?;
    note("Create a new key of the same name", node.open(&seal, &unseal).await?);
    let disabled = seal.replacen('{', "{\n  disabled = \"true\"", 1);
    let migrate = json!({ "key": recovery_key, "migrate": true });
    note("Migrate to key shares", node.open(&disabled, &migrate).await?);
    node.store = "restored";
    node.restore(&seal, snapshot).await?;
    note("Restore the snapshot into a new cluster", node.open(&seal, &unseal).await?);

    let saved = json!({ "backup": saved["data"]["backup"], "force": true });
    kms.ask(Method::POST, &format!("{MOUNT}/restore/{KEY}"), saved).await?;
    node.store = "original";
    node.start(&seal).await?;
    let serves = || async { operator.get("sys/mounts").await.map_err(String::from) };
    wait_until("the store opens with its old key", WITHIN, EVERY, serves).await?;
    Ok(attempts)
}

struct Node<'n> {
    binary: &'n Path,
    folder: &'n Path,
    /// The name of its data folder.
    store: &'static str,
    client: Client,
    process: Option<ChildProcess>,
    ports: Vec<ReservedPort>,
}

impl Node<'_> {
    /// Ends the running server first. Returns the last words of one that exits.
    async fn start(&mut self, seal: &str) -> Result<Option<String>> {
        self.process = None;
        let api = self.ports[0].addr();
        let cluster = self.ports[1].addr();
        let store = self.store;
        let [config, log] = ["node.hcl", "node.log"].map(|name| self.folder.join(name));
        let text = format!(
            r#"api_addr = "http://{api}"
cluster_addr = "https://{cluster}"
{MLOCK}
storage "raft" {{ path = "{store}", node_id = "n1", performance_multiplier = 1 }}
listener "tcp" {{ address = "{api}", cluster_address = "{cluster}", tls_disable = true }}
{seal}
"#
        );
        fs::create_dir_all(self.folder.join(store))?;
        fs::write(&config, text)?;
        fs::write(&log, "")?;
        let process = self.process.insert(spawn_server(self.binary, &config, &log)?);
        let began = Instant::now();
        while self.client.get("sys/seal-status").await.is_err() {
            if process.ended().is_some() {
                let lines: Vec<_> = fs::read_to_string(&log)?.lines().map(str::to_owned).collect();
                let cause = lines.iter().rev().find_map(|line| line.trim().strip_prefix("* "));
                return Ok(Some(exit_reason(&lines).into_iter().chain(cause).collect::<Vec<_>>().join(" ")));
            } else if began.elapsed() > WITHIN {
                bail!("the server neither responded nor exited within {} s", WITHIN.as_secs());
            }
            tokio::time::sleep(EVERY).await;
        }
        Ok(None)
    }

    /// Returns a client with the root token, and the only recovery key.
    async fn initialise(&mut self, seal: &str) -> Result<(Client, Value)> {
        if let Some(error) = self.start(seal).await? {
            bail!("the server did not start: {error}");
        }
        let shares = json!({ "recovery_shares": 1, "recovery_threshold": 1 });
        let mut keys = self.client.post("sys/init", shares).await?.body;
        let operator = self.client.with_token(keys["root_token"].as_str().unwrap_or_default());
        // OpenBao serves reads as a standby first, and can then neither take a snapshot nor restore one.
        let is_active = || async { operator.get("sys/health").await.map_err(String::from) };
        wait_until("the server is active", WITHIN, EVERY, is_active).await?;
        Ok((operator, keys["recovery_keys"][0].take()))
    }

    /// The server restores in the background, and then no longer takes its own root token.
    async fn restore(&mut self, seal: &str, snapshot: Vec<u8>) -> Result<()> {
        let (operator, _) = self.initialise(seal).await?;
        let path = "sys/storage/raft/snapshot-force";
        operator.post_bytes(path, snapshot).await?.expect_success(path)?;
        let has_ended = || async {
            let response = operator.call(Method::GET, "sys/mounts", None).await.map_err(String::from)?;
            let is_replaced = response.status == 403 || response.errors().contains("sealed");
            if is_replaced { Ok(()) } else { Err("it has its own store".to_owned()) }
        };
        wait_until("the restore has ended", WITHIN, EVERY, has_ended).await.context("the snapshot")
    }

    /// Restarts the server, and sends it the request to unseal. Returns why it stays sealed.
    async fn open(&mut self, seal: &str, request: &Value) -> Result<Option<String>> {
        if let Some(error) = self.start(seal).await? {
            return Ok(Some(error));
        }
        let response = self.client.call(Method::PUT, "sys/unseal", Some(request)).await?;
        let error = || response.errors().split_whitespace().collect::<Vec<_>>().join(" ");
        Ok((response.body["sealed"] != false).then(error))
    }
}
