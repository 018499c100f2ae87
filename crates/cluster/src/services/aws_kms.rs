//! `moto_server`, a program that implements the API of AWS KMS. It is found on PATH or in a virtual
//! environment in the cache. It keeps its keys in memory only, so it must run as long as any cluster is
//! sealed with them.

use crate::machine::ports::{self, ReservedPort};
use crate::machine::{ChildProcess, describe};
use crate::server::{ProvisionOptions, find_in_path};
use reqwest::header::{AUTHORIZATION, CONTENT_TYPE};
use rustix::process::Signal;
use rustls::RootCertStore;
use serde_json::{Value, json};
use std::fs::OpenOptions;
use std::net::SocketAddr;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};
use vaultquake_client::external_http;
use vaultquake_model::error::Result;

const PROGRAM: &str = "moto_server";
/// Its place in the cache, beside the client programs that users install there.
const IN_CACHE: &str = "clients/bin/moto_server";
const READY_WITHIN: Duration = Duration::from_secs(60);
const POLL_EVERY: Duration = Duration::from_millis(50);
const RESPONSE_WITHIN: Duration = Duration::from_secs(10);
/// The program reads from this header which service is meant. It does not check the signature.
const SIGNED: &str = "AWS4-HMAC-SHA256 Credential=testing/20250101/us-east-1/kms/aws4_request, \
                      SignedHeaders=host, Signature=0";

#[derive(Debug, thiserror::Error)]
pub enum KmsError {
    #[error("a program with the API of AWS KMS (moto_server): pip install 'moto[server]'")]
    Missing,
    #[error("moto_server: {0}")]
    Failed(String),
}

/// The documented name of the only key.
pub const AWS_KEY: &str = "alias/vault-unseal-key";

/// Dropping this ends the program.
pub struct AwsKms {
    process: ChildProcess,
    port: ReservedPort,
    http: reqwest::Client,
}

/// Finds a program that is already on this machine. Downloads nothing.
pub fn find_kms(options: &ProvisionOptions) -> Option<PathBuf> {
    let kept = options.cache.join(IN_CACHE);
    find_in_path(PROGRAM, &options.search_path).or_else(|| kept.is_file().then_some(kept))
}

fn failed(reason: impl std::fmt::Display) -> KmsError {
    KmsError::Failed(reason.to_string())
}

impl AwsKms {
    /// Starts the program with one key. Its output goes to the private folder.
    pub async fn start(private: &Path) -> Result<Self, KmsError> {
        tracing::info!("starting the substitute for AWS KMS");
        let options = ProvisionOptions::from_env().map_err(failed)?;
        let program = find_kms(&options).ok_or(KmsError::Missing)?;
        let port = ports::reserve(1).map_err(failed)?.remove(0);
        let mut log = OpenOptions::new();
        let log = log.create(true).append(true).mode(0o600).open(private.join("kms.log")).map_err(failed)?;
        let mut command = Command::new(program);
        command.args(["-H", "127.0.0.1", "-p", &port.port().to_string()]);
        command.stdout(log.try_clone().map_err(failed)?).stderr(log).current_dir(private);
        let process = ChildProcess::spawn(command, Signal::KILL).map_err(failed)?;
        let client = external_http::client(RootCertStore::empty()).map_err(failed)?.no_proxy();
        let http = client.timeout(RESPONSE_WITHIN).pool_max_idle_per_host(0).build().map_err(failed)?;
        let mut kms = Self { process, port, http };
        let key = kms.first_key().await?;
        kms.call("CreateAlias", json!({ "AliasName": AWS_KEY, "TargetKeyId": key })).await?;
        Ok(kms)
    }

    /// The address of the program on this machine.
    pub fn address(&self) -> SocketAddr {
        self.port.addr()
    }

    pub(super) fn signal(&self, signal: Signal) -> Result<u32, KmsError> {
        self.process.signal(signal).map_err(failed)?;
        Ok(self.process.pid())
    }

    /// The state of the process, as the kernel's one-letter code.
    pub(super) fn state(&self) -> Option<char> {
        self.process.state()
    }

    /// Encrypts something as a node would that reaches the program at `at`. Returns the status of the
    /// response.
    pub(super) async fn use_key(&self, at: SocketAddr) -> Result<u16> {
        let body = json!({ "KeyId": AWS_KEY, "Plaintext": "dmF1bHRxdWFrZQ==" });
        Ok(self.send(at, "Encrypt", &body).await?.status().as_u16())
    }

    /// Repeats the request for a first key until the program responds.
    async fn first_key(&mut self) -> Result<String, KmsError> {
        let began = Instant::now();
        loop {
            match self.call("CreateKey", json!({})).await {
                Ok(made) => {
                    let id = made["KeyMetadata"]["KeyId"].as_str();
                    return id.map(str::to_owned).ok_or_else(|| failed("its response contains no key"));
                }
                Err(error) if began.elapsed() >= READY_WITHIN => return Err(error),
                Err(_) => {}
            }
            if let Some(status) = self.process.ended() {
                return Err(failed(format!("it ended with {}", describe(status))));
            }
            tokio::time::sleep(POLL_EVERY).await;
        }
    }

    /// Sends a request over a new connection.
    async fn send(&self, at: SocketAddr, action: &str, body: &Value) -> reqwest::Result<reqwest::Response> {
        let request = self.http.post(format!("http://{at}"));
        let request = request.header("X-Amz-Target", format!("TrentService.{action}"));
        let request =
            request.header(CONTENT_TYPE, "application/x-amz-json-1.1").header(AUTHORIZATION, SIGNED);
        request.body(body.to_string()).send().await
    }

    async fn call(&self, action: &str, body: Value) -> Result<Value, KmsError> {
        let response = self.send(self.address(), action, &body).await.map_err(failed)?;
        let status = response.status();
        let text = response.text().await.map_err(failed)?;
        if !status.is_success() {
            return Err(failed(format!("it answered {action} with {status}")));
        }
        Ok(serde_json::from_str(&text).unwrap_or_default())
    }
}
