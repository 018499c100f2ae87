//! A separate server with one node, whose transit engine keeps the key of a cluster's seal.

use super::aws_kms::KmsError;
use super::kms_front::{KEY, MOUNT};
use crate::backend::SealStanza;
use crate::backend::node_config::MLOCK;
use crate::backend::process::spawn_server;
use crate::machine::ports::{self, ReservedPort};
use crate::machine::{ChildProcess, describe};
use reqwest::Method;
use rustix::process::Signal;
use serde_json::{Value, json};
use std::fs::DirBuilder;
use std::net::SocketAddr;
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::time::Duration;
use vaultquake_client::{Client, Endpoint, Response, wait_until};
use vaultquake_model::SealToken;
use vaultquake_model::error::Result;

/// Dropping this ends the server.
pub(super) struct TransitServer {
    binary: PathBuf,
    config: PathBuf,
    log: PathBuf,
    process: Mutex<Option<ChildProcess>>,
    client: Client,
    unseal_key: String,
    root_token: String,
    /// May use this key, and nothing else.
    token: String,
    ports: Vec<ReservedPort>,
}

const LISTENS_WITHIN: Duration = Duration::from_secs(30);

impl TransitServer {
    /// Starts the server below `folder` with one key. `storage` is a type that takes a `path`.
    ///
    /// # Errors
    /// The server does not start, or cannot be set up.
    pub async fn start(binary: &Path, storage: &str, folder: &Path, log: &Path) -> Done<Self> {
        tracing::info!("starting the server of the Transit seal");
        let ports = ports::reserve(2).map_err(failed)?;
        let api = ports[0].addr();
        let cluster = ports[1].addr();
        let data = folder.join("data");
        DirBuilder::new().recursive(true).mode(0o700).create(&data).map_err(failed)?;
        let config = folder.join("server.hcl");
        let of_raft = if storage == "raft" { "node_id = \"kms\"\n  performance_multiplier = 1" } else { "" };
        let text = format!(
            "api_addr = \"http://{api}\"\ncluster_addr = \"https://{cluster}\"\n{MLOCK}\nstorage \
             {storage:?} {{\n  path = {:?}\n  {of_raft}\n}}\nlistener \"tcp\" {{\n  address = \"{api}\"\n  \
             cluster_address = \"{cluster}\"\n  tls_disable = true\n}}\n",
            data.display().to_string()
        );
        std::fs::write(&config, text).map_err(failed)?;
        let endpoint = Endpoint::new(&format!("http://{api}"), None).map_err(failed)?;
        let mut server = Self {
            binary: binary.to_owned(),
            config,
            log: log.to_owned(),
            process: Mutex::default(),
            client: Client::new(&endpoint).map_err(failed)?,
            unseal_key: String::new(),
            root_token: String::new(),
            token: String::new(),
            ports,
        };
        server.listen().await?;
        server.initialise(folder).await?;
        server.open().await?;
        server.make_key().await?;
        Ok(server)
    }

    /// The address of the server on this machine.
    pub fn address(&self) -> SocketAddr {
        self.ports[0].addr()
    }

    /// The stanza for a node that reaches the server at this port.
    pub fn stanza(&self, port: u16) -> SealStanza {
        SealStanza::Transit { port, token: self.token.clone(), mount: MOUNT.to_owned(), key: KEY.to_owned() }
    }

    /// Kills the server (SIGKILL). Returns how the process ended.
    pub fn kill(&self) -> Done<String> {
        let mut process = self.process.lock().unwrap().take().ok_or_else(|| failed("it does not run"))?;
        let pid = process.pid();
        process.destroy();
        let ended = process.ended().map_or("an unknown status".to_owned(), describe);
        Ok(format!("process {pid} ended with {ended}"))
    }

    /// Starts the server again, with the same key.
    pub async fn start_again(&self) -> Done<()> {
        self.listen().await?;
        self.open().await
    }

    pub fn signal(&self, signal: Signal) -> Done<u32> {
        let guard = self.process.lock().unwrap();
        let process = guard.as_ref().ok_or_else(|| failed("it does not run"))?;
        process.signal(signal).map_err(failed)?;
        Ok(process.pid())
    }

    /// The state of the process, as the kernel's one-letter code.
    pub fn state(&self) -> Option<char> {
        self.process.lock().unwrap().as_ref().and_then(ChildProcess::state)
    }

    pub async fn seal(&self) -> Done<()> {
        self.ask(Method::PUT, "sys/seal", Value::Null).await.map(drop)
    }

    pub fn shut_down(&self) {
        self.process.lock().unwrap().take();
    }

    /// Has the token of a seal.
    pub fn client_at(&self, at: SocketAddr) -> Result<Client> {
        Ok(Client::new(&Endpoint::new(&format!("http://{at}"), None)?)?.with_token(&self.token))
    }

    /// Encrypts something as a node would that reaches the server at `at`. Returns the status of the
    /// response.
    pub async fn use_key(&self, at: SocketAddr) -> Result<u16> {
        let client = self.client_at(at)?;
        let body = json!({ "plaintext": "dmF1bHRxdWFrZQ==" });
        Ok(client.call(Method::PUT, &format!("{MOUNT}/encrypt/{KEY}"), Some(&body)).await?.status)
    }

    /// Starts the process and waits until it responds.
    async fn listen(&self) -> Done<()> {
        let spawned = spawn_server(&self.binary, &self.config, &self.log).map_err(failed)?;
        *self.process.lock().unwrap() = Some(spawned);
        let listening = wait_until("it answers", LISTENS_WITHIN, EVERY, || async {
            let ended = self.process.lock().unwrap().as_mut().and_then(ChildProcess::ended);
            if let Some(status) = ended {
                return Ok(Err(failed(format!("it ended with {}", describe(status)))));
            }
            self.client.get("sys/seal-status").await.map(|_| Ok(())).map_err(String::from)
        });
        listening.await.map_err(failed)?
    }

    async fn initialise(&mut self, folder: &Path) -> Done<()> {
        let shares = json!({ "secret_shares": 1, "secret_threshold": 1 });
        let response = self.client.call(Method::PUT, "sys/init", Some(&shares)).await.map_err(failed)?;
        let text = |value: &Value| value.as_str().map(str::to_owned);
        let key = text(&response.body["keys_base64"][0]).zip(text(&response.body["root_token"]));
        (self.unseal_key, self.root_token) = key
            .ok_or_else(|| failed(format!("sys/init answered {}: {}", response.status, response.errors())))?;
        let mut file = std::fs::File::options();
        let file = file.write(true).create(true).truncate(true).mode(0o600).open(folder.join("access.json"));
        let access = json!({ "unseal_key": self.unseal_key, "root_token": self.root_token });
        serde_json::to_writer(file.map_err(failed)?, &access).map_err(failed)
    }

    /// Unseals the server and waits until it is active.
    pub async fn open(&self) -> Done<()> {
        let key = json!({ "key": self.unseal_key });
        let response = self.client.call(Method::PUT, "sys/unseal", Some(&key)).await.map_err(failed)?;
        if !response.is_success() {
            return Err(failed(format!("sys/unseal answered {}: {}", response.status, response.errors())));
        }
        let active = wait_until("it is active", BACK_WITHIN, EVERY, || async {
            self.client.get("sys/health").await.map(drop).map_err(String::from)
        });
        active.await.map_err(failed)
    }

    async fn make_key(&mut self) -> Done<()> {
        self.ask(Method::POST, &format!("sys/mounts/{MOUNT}"), json!({ "type": "transit" })).await?;
        self.ask(Method::POST, &format!("{MOUNT}/keys/{KEY}"), json!({})).await?;
        self.allow(&["encrypt", "decrypt"]).await?;
        let token = json!({ "policies": ["seal"], "no_default_policy": true, "no_parent": true });
        self.token = self.create_token(token).await?;
        Ok(())
    }

    /// Sets what the token of a seal may do with the key.
    pub async fn allow(&self, operations: &[&str]) -> Done<()> {
        let rule = |what| format!("path \"{MOUNT}/{what}/{KEY}\" {{ capabilities = [\"update\"] }}\n");
        let policy = json!({ "policy": operations.iter().map(rule).collect::<String>() });
        self.ask(Method::PUT, "sys/policies/acl/seal", policy).await.map(drop)
    }

    /// It has the default policy, which lets it renew itself.
    pub async fn create_short_token(&self, kind: SealToken) -> Done<String> {
        let limit = match kind {
            SealToken::Periodic => "period",
            SealToken::Limited => "explicit_max_ttl",
        };
        self.create_token(json!({ "policies": ["seal"], limit: SealToken::TTL.to_string() })).await
    }

    async fn create_token(&self, options: Value) -> Done<String> {
        let made = self.ask(Method::POST, "auth/token/create", options).await?;
        let token = made.body["auth"]["client_token"].as_str().map(str::to_owned);
        token.ok_or_else(|| failed("the response to the creation of a token contains no token"))
    }

    /// Sends a request as the server's operator.
    pub async fn ask(&self, method: Method, path: &str, body: Value) -> Done<Response> {
        let operator = self.client.with_token(&self.root_token);
        let response = operator.call(method, path, Some(&body)).await.map_err(failed)?;
        if response.is_success() {
            Ok(response)
        } else {
            Err(failed(format!("{path} answered {}: {}", response.status, response.errors())))
        }
    }
}

#[derive(Debug, thiserror::Error)]
#[error("the KMS: {0}")]
pub struct SealKmsError(String);

pub(super) fn failed(reason: impl std::fmt::Display) -> SealKmsError {
    SealKmsError(reason.to_string())
}

pub(super) type Done<T> = Result<T, SealKmsError>;

impl From<KmsError> for SealKmsError {
    fn from(error: KmsError) -> Self {
        failed(error)
    }
}

pub(super) const BACK_WITHIN: Duration = Duration::from_secs(60);

pub(super) const EVERY: Duration = Duration::from_millis(20);
