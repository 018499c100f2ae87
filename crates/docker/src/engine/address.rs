//! Finds the engine as the `docker` command does, and opens connections to it.

use bollard::errors::Error as ApiError;
use bollard::models::{SystemInfo, SystemInfoCgroupVersionEnum};
use bollard::{API_DEFAULT_VERSION, BollardRequest, Docker};
use http_body_util::BodyExt;
use hyper::header::{HOST, HeaderValue};
use hyper::{Request, Response, body::Incoming};
use hyper_util::rt::TokioIo;
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tokio::net::UnixStream;
use tokio_rustls::TlsConnector;
use vaultquake_client::{Endpoint, TlsMaterial, TlsVersions};
use vaultquake_cluster::machine::Sha256;
use vaultquake_cluster::machine::tunnel::Stream;
use vaultquake_model::bail;
use vaultquake_model::error::{Context, Result};

const DEFAULT_SOCKET: &str = "/var/run/docker.sock";
const REQUEST_WITHIN_S: u64 = 120;

#[derive(Clone)]
pub(super) enum Address {
    Socket(PathBuf),
    Tcp(Arc<Endpoint>),
}

struct TlsFiles {
    /// It may have `ca.pem`, `cert.pem` and `key.pem`.
    folder: PathBuf,
    verifies: bool,
}

impl Address {
    pub fn from_environment() -> Result<Self> {
        Self::find(|name| std::env::var(name).ok().filter(|value| !value.is_empty()))
    }

    fn find(variable: impl Fn(&str) -> Option<String>) -> Result<Self> {
        let home = || Path::new(&variable("HOME").unwrap_or_default()).join(".docker");
        let config = variable("DOCKER_CONFIG").map_or_else(home, PathBuf::from);
        if let Some(host) = variable("DOCKER_HOST") {
            let folder = variable("DOCKER_CERT_PATH").map_or(config, PathBuf::from);
            let verifies = variable("DOCKER_TLS_VERIFY").is_some();
            let tls = if verifies || variable("DOCKER_TLS").is_some() {
                Some(TlsFiles { folder, verifies })
            } else {
                None
            };
            return Self::parse(&host, tls).context("DOCKER_HOST");
        }
        let current = || Some(read_json(&config.join("config.json"))?["currentContext"].as_str()?.to_owned());
        if let Some(name) =
            variable("DOCKER_CONTEXT").or_else(current).filter(|name| !["", "default"].contains(&&**name))
        {
            return Self::of_context(&config, &name)
                .explain(|error| format!("the context `{name}`: {error}"));
        }
        let of_podman =
            variable("XDG_RUNTIME_DIR").map(|folder| Path::new(&folder).join("podman/podman.sock"));
        let of_podman = of_podman.filter(|socket| socket.exists() && !Path::new(DEFAULT_SOCKET).exists());
        Ok(Self::Socket(of_podman.unwrap_or(DEFAULT_SOCKET.into())))
    }

    fn of_context(config: &Path, name: &str) -> Result<Self> {
        let below = |part: &str| config.join("contexts").join(part).join(Sha256::of(name));
        let context = read_json(&below("meta").join("meta.json"))
            .ok_or("it cannot be read; see `docker context ls`")?;
        let engine = &context["Endpoints"]["docker"];
        let folder = below("tls").join("docker");
        let verifies = engine["SkipTLSVerify"] != true;
        let tls = if folder.is_dir() || !verifies { Some(TlsFiles { folder, verifies }) } else { None };
        Self::parse(engine["Host"].as_str().ok_or("it has no host")?, tls)
    }

    fn parse(host: &str, tls: Option<TlsFiles>) -> Result<Self> {
        let authority = match host.trim().split_once("://").unwrap_or(("tcp", host.trim())) {
            ("unix", path) => {
                return Ok(Self::Socket(if path.is_empty() { DEFAULT_SOCKET } else { path }.into()));
            }
            ("tcp", authority) => authority.trim_end_matches('/'),
            ("ssh", _) => {
                bail!("ssh:// is not supported; forward the engine's socket with `ssh -L`, and name your end")
            }
            _ => bail!("it must begin with unix:// or tcp://"),
        };
        let (scheme, port) = if tls.is_some() { ("https", ":2376") } else { ("http", ":2375") };
        let port = if authority.contains(':') && !authority.ends_with(']') { "" } else { port };
        let tls = tls.map(|TlsFiles { folder, verifies }| {
            let [ca, certificate, key] = ["ca.pem", "cert.pem", "key.pem"].map(|name| folder.join(name));
            let client = if certificate.exists() { Some((&*certificate, &*key)) } else { None };
            let read =
                if verifies { TlsMaterial::from_files(&ca, client) } else { TlsMaterial::unverified(client) };
            read.context("its ca.pem, cert.pem and key.pem")
        });
        Ok(Self::Tcp(
            Endpoint::new(&format!("{scheme}://{authority}{port}"), tls.transpose()?.as_ref())?.into(),
        ))
    }

    pub fn text(&self) -> String {
        match self {
            Self::Socket(path) => path.display().to_string(),
            Self::Tcp(endpoint) => endpoint.url.clone(),
        }
    }

    pub async fn connect(&self) -> io::Result<Box<dyn Stream>> {
        let endpoint = match self {
            Self::Socket(path) => return Ok(Box::new(UnixStream::connect(path).await?)),
            Self::Tcp(endpoint) => endpoint,
        };
        let stream = endpoint.connect().await?;
        stream.set_nodelay(true)?;
        let Some((tls, name)) = endpoint.tls.as_ref().zip(endpoint.server_name()) else {
            return Ok(Box::new(stream));
        };
        let config = tls.client_config(TlsVersions::All).map_err(io::Error::other)?;
        Ok(Box::new(TlsConnector::from(Arc::new(config)).connect(name, stream).await?))
    }

    /// The TLS of `bollard` cannot do without a client certificate, or without verification.
    pub fn client(&self) -> Result<Docker, ApiError> {
        if let Self::Socket(_) = self {
            return Docker::connect_with_unix(&self.text(), REQUEST_WITHIN_S, API_DEFAULT_VERSION);
        }
        let address = self.clone();
        let transport = move |request| address.clone().send(request);
        Docker::connect_with_custom_transport(
            transport,
            Some(self.text()),
            REQUEST_WITHIN_S,
            API_DEFAULT_VERSION,
        )
    }

    async fn send(self, mut request: BollardRequest) -> Result<Response<Incoming>, ApiError> {
        let uri = std::mem::take(request.uri_mut()).into_parts();
        *request.uri_mut() = uri.path_and_query.map(Into::into).unwrap_or_default();
        let host = uri.authority.and_then(|host| HeaderValue::from_str(host.as_str()).ok());
        request.headers_mut().extend(host.map(|host| (HOST, host)));
        let (mut sender, connection) =
            hyper::client::conn::http1::handshake(TokioIo::new(self.connect().await?)).await?;
        tokio::spawn(connection.with_upgrades());
        Ok(sender.send_request(request).await?)
    }

    /// For responses that `bollard` refuses or cuts down, because Podman's differ from Docker's.
    pub async fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T, ApiError> {
        let request =
            Request::get(format!("http://engine{path}")).body(bollard::body_full(Default::default()))?;
        let exchange = async {
            let response = self.clone().send(request).await?;
            Ok::<_, ApiError>((response.status(), response.collect().await?.to_bytes()))
        };
        let exchange = tokio::time::timeout(Duration::from_secs(REQUEST_WITHIN_S), exchange).await;
        let (status, body) = exchange.map_err(|_| ApiError::RequestTimeoutError)??;
        if !status.is_success() {
            let error: Value = serde_json::from_slice(&body).unwrap_or_default();
            let message = error["message"].as_str().map_or_else(|| status.to_string(), str::to_owned);
            return Err(ApiError::DockerResponseServerError { status_code: status.as_u16(), message });
        }
        Ok(serde_json::from_slice(&body)?)
    }

    /// Podman says that it is rootless in a field that `bollard` drops. With cgroup v2 it denies that it can
    /// limit the CPU, and only its own API lists the controllers.
    pub async fn info_of_podman(&self) -> Result<SystemInfo, ApiError> {
        let response: Value = self.get("/info").await?;
        let is_rootless = response["Rootless"] != false;
        let mut info: SystemInfo = serde_json::from_value(response)?;
        if is_rootless {
            info.security_options.get_or_insert_default().push("name=rootless".into());
        }
        if info.cgroup_version == Some(SystemInfoCgroupVersionEnum::_2) {
            let own: Value = self.get("/v4.0.0/libpod/info").await.unwrap_or_default();
            let mut controllers = own["host"]["cgroupControllers"].as_array().into_iter().flatten();
            info.cpu_cfs_quota = Some(controllers.any(|controller| controller == "cpu"));
        }
        Ok(info)
    }
}

fn read_json(path: &Path) -> Option<Value> {
    serde_json::from_str(&vaultquake_input::read_text(path).ok()?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;

    #[test]
    fn variables_come_before_the_current_context() {
        let config = tempfile::tempdir().unwrap();
        let meta = config.path().join("contexts/meta").join(Sha256::of("lab"));
        fs::create_dir_all(&meta).unwrap();
        fs::write(meta.join("meta.json"), r#"{"Endpoints": {"docker": {"Host": "unix:///lab.sock"}}}"#)
            .unwrap();
        fs::write(config.path().join("config.json"), r#"{"currentContext": "lab"}"#).unwrap();
        for (variables, expected) in [
            ("", "/lab.sock"),
            ("DOCKER_CONTEXT=default", DEFAULT_SOCKET),
            ("DOCKER_CONTEXT=typo", "`typo`: it cannot be read"),
            ("DOCKER_CONTEXT=lab DOCKER_HOST=tcp://127.0.0.1", "http://127.0.0.1:2375"),
            ("DOCKER_HOST=127.0.0.1:7 DOCKER_TLS=1", "https://127.0.0.1:7"),
            ("DOCKER_HOST=tcp://127.0.0.1 DOCKER_TLS_VERIFY=1", "ca.pem"),
            ("DOCKER_HOST=ssh://lab", "ssh -L"),
        ] {
            let found = Address::find(|name| match name {
                "DOCKER_CONFIG" => Some(config.path().display().to_string()),
                _ => {
                    variables.split(' ').find_map(|it| Some(it.strip_prefix(name)?.strip_prefix('=')?.into()))
                }
            });
            let text = found.map_or_else(String::from, |address| address.text());
            assert!(text.contains(expected), "{variables}: {text}");
        }
    }
}
