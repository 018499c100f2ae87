//! The service under test: one that already runs, or a command that is started with its own cluster and
//! Redis.

use crate::redis::{Redis, RedisAddress};
use crate::response_mutation::Received;
use crate::{CaseError, Checked};
use reqwest::Method;
use serde_json::{Value, json};
use std::collections::HashMap;
use std::fs::OpenOptions;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::{Mutex, OnceCell};
use vaultquake_client::Client;
use vaultquake_cluster::backend::{Cluster, Credentials};
use vaultquake_cluster::machine::ports::{self, ReservedPort};
use vaultquake_cluster::machine::{ChildProcess, describe};
use vaultquake_model::error::Result;
use vaultquake_model::record::put_whole;
use vaultquake_model::{Server, bail};

const RESPONSE_WITHIN: Duration = Duration::from_secs(45);
const CONNECT_WITHIN: Duration = Duration::from_secs(2);
const LISTENS_WITHIN: Duration = Duration::from_secs(60);
const EVERY: Duration = Duration::from_millis(50);
/// The mount's name in the document.
const MOUNT: &str = "secret";
/// The name of a service whose status does not contain one.
const UNNAMED: &str = "config-service";

/// Where the service runs, or how to start it.
pub enum ServiceChoice {
    Url {
        url: String,
        redis: Option<RedisAddress>,
        /// The service's mount, if the cluster can be read.
        kv_mount: Option<String>,
        /// Whether the service publishes its events in this Redis.
        events_in_redis: bool,
    },
    /// A program that reads its settings from the environment, such as VQ_LISTEN. `redis` is the path of the
    /// Redis server.
    Command { command: String, redis: PathBuf },
}

/// The cluster behind the service, if it may be stopped.
pub struct BackingCluster {
    pub cluster: Arc<dyn Cluster>,
    pub access: Credentials,
}

pub struct ServiceUnderTest {
    /// The service that the results are about.
    pub server: Server,
    url: String,
    http: reqwest::Client,
    redis: Option<RedisAddress>,
    pub(super) kv_mount: Option<String>,
    pub(super) events_in_redis: bool,
    behind: Option<BackingCluster>,
    /// Held during an outage, so that there is only one at a time.
    pub(super) disturbing: Mutex<()>,
    /// Each happens once, when the first case needs it, and all cases use its record.
    /// That of the outage has the responses before, during and after it, by name.
    pub(super) outage: OnceCell<Result<HashMap<&'static str, Received>>>,
    /// The facts about the loss of the leader, without any values.
    pub(super) leader_loss: OnceCell<Result<Value>>,
    // The order matters: fields are dropped from top to bottom, and the process needs the ones below it.
    process: Option<ChildProcess>,
    _redis: Option<Redis>,
    _port: Option<ReservedPort>,
}

impl ServiceUnderTest {
    /// Connects to a running service, or starts one in front of `behind`. Its settings and its log are in
    /// `private`.
    pub async fn prepare(
        choice: ServiceChoice,
        behind: Option<(BackingCluster, Option<&Path>)>,
        private: &Path,
    ) -> Result<Self, String> {
        let mut service = match (choice, behind) {
            (ServiceChoice::Url { url, redis, kv_mount, events_in_redis }, _) => {
                Self::at(&url, redis, kv_mount, events_in_redis)?
            }
            (ServiceChoice::Command { command, redis }, Some((behind, ca_file))) => {
                Self::start(&command, &redis, behind, ca_file, private).await?
            }
            (ServiceChoice::Command { .. }, None) => {
                return Err("Vaultquake can start a service only in front of a cluster that it started too"
                    .to_owned());
            }
        };
        let status = service.wait_until_it_responds().await?;
        let text = |name: &str, or: &str| status[name].as_str().unwrap_or(or).to_owned();
        service.server = Server { product: text("service", UNNAMED), version: text("version", "unknown") };
        Ok(service)
    }

    fn at(
        url: &str,
        redis: Option<RedisAddress>,
        kv_mount: Option<String>,
        events_in_redis: bool,
    ) -> Result<Self> {
        let url = url.trim_end_matches('/').to_owned();
        let provider = vaultquake_client::crypto_provider();
        // These services use plain HTTP, so no certificate is trusted.
        let tls = rustls::ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()?
            .with_root_certificates(rustls::RootCertStore::empty())
            .with_no_client_auth();
        let http = reqwest::Client::builder()
            .redirect(reqwest::redirect::Policy::none())
            .no_proxy()
            .connect_timeout(CONNECT_WITHIN)
            .timeout(RESPONSE_WITHIN)
            .tls_backend_preconfigured(tls)
            .build()?;
        Ok(Self {
            server: Server { product: UNNAMED.to_owned(), version: "unknown".to_owned() },
            url,
            http,
            redis,
            kv_mount,
            events_in_redis,
            behind: None,
            disturbing: Mutex::new(()),
            outage: OnceCell::new(),
            leader_loss: OnceCell::new(),
            process: None,
            _redis: None,
            _port: None,
        })
    }

    async fn start(
        command: &str,
        redis: &Path,
        behind: BackingCluster,
        ca_file: Option<&Path>,
        private: &Path,
    ) -> Result<Self> {
        let nodes = behind.cluster.nodes();
        let first = nodes.first().ok_or("the cluster has no node")?;
        let operator = Client::new(&first.endpoint)?.with_token(&behind.access.root_token);
        let engine = json!({ "type": "kv", "options": { "version": "2" } });
        operator.post(&format!("sys/mounts/{MOUNT}"), engine).await?;
        let redis = Redis::start(redis, private).await?;
        let port = ports::reserve(1)?.into_iter().next().ok_or("no port is free")?;
        let token_file = private.join("config-service-token");
        put_whole(&token_file, behind.access.root_token.as_bytes(), 0o600)?;
        let log = OpenOptions::new()
            .create(true)
            .append(true)
            .mode(0o600)
            .open(private.join("config-service.log"))?;
        let errors = log.try_clone()?;
        let addresses: Vec<_> = nodes.iter().map(|node| node.endpoint.url.as_str()).collect();
        let mut started = Command::new("sh");
        started
            .args(["-c", &format!("exec {command}")])
            .env("VAULT_ADDR", addresses.join(","))
            .env("VAULT_TOKEN_FILE", &token_file)
            .env_remove("VAULT_TOKEN")
            .env("VAULT_MOUNT_POINT", MOUNT)
            .env("VAULT_KV_VERSION", "2")
            .env("REDIS_URL", redis.url())
            .env("REDIS_PASSWORD_FILE", redis.password_file())
            .env("VQ_LISTEN", port.addr().to_string())
            .stdout(log)
            .stderr(errors);
        if let Some(ca) = ca_file {
            started.env("VAULT_CACERT", ca);
        }
        let process = ChildProcess::spawn_with_descendants(started, Stdio::null())?;
        let url = format!("http://{}", port.addr());
        let service = Self::at(&url, Some(redis.address().clone()), Some(MOUNT.to_owned()), true)?;
        Ok(Self {
            behind: Some(behind),
            process: Some(process),
            _redis: Some(redis),
            _port: Some(port),
            ..service
        })
    }

    /// The URL, without a trailing slash.
    pub fn url(&self) -> &str {
        &self.url
    }

    async fn wait_until_it_responds(&mut self) -> Result<Value> {
        let began = Instant::now();
        loop {
            let reason = match self.ask(Method::GET, "/status", None).await {
                Ok((200, status)) => return Ok(status),
                Ok((status, _)) => format!("its status endpoint returned {status}"),
                Err(reason) => reason,
            };
            if let Some(status) = self.process.as_mut().and_then(ChildProcess::ended) {
                bail!("the service exited with {}; see config-service.log", describe(status));
            }
            if began.elapsed() >= LISTENS_WITHIN {
                bail!("the service does not answer: {reason}");
            }
            tokio::time::sleep(EVERY).await;
        }
    }

    /// Returns status and body. A body that is not JSON is returned as a string.
    pub async fn ask(
        &self,
        method: Method,
        path: &str,
        body: Option<&Value>,
    ) -> Result<(u16, Value), String> {
        let mut request = self.http.request(method, format!("{}/api/v1/config{path}", self.url));
        if let Some(body) = body {
            request = request.json(body);
        }
        let innermost = |error: reqwest::Error| {
            let mut cause: &dyn std::error::Error = &error;
            while let Some(source) = cause.source() {
                cause = source;
            }
            cause.to_string()
        };
        let response = request.send().await.map_err(innermost)?;
        let status = response.status().as_u16();
        let bytes = response.bytes().await.map_err(innermost)?;
        let body = serde_json::from_slice(&bytes).unwrap_or_else(|_| {
            if bytes.is_empty() {
                Value::Null
            } else {
                Value::String(String::from_utf8_lossy(&bytes).into_owned())
            }
        });
        Ok((status, body))
    }

    pub(super) fn redis(&self) -> Checked<&RedisAddress> {
        self.redis.as_ref().ok_or_else(|| CaseError::NotJudged("the service's Redis: --redis URL".into()))
    }

    pub(super) fn behind(&self) -> Checked<&BackingCluster> {
        self.behind.as_ref().ok_or_else(|| {
            CaseError::NotJudged("a cluster that may be stopped: use --config-service-command".into())
        })
    }
}
