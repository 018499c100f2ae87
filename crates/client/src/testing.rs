//! Servers for unit tests. `Scripted` responds as its script says and records the requests. `TlsTestServer`
//! shows any certificate that a test gives it.

use crate::{Endpoint, TlsMaterial};
use rustls::ServerConfig;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use serde_json::{Value, json};
use std::path::Path;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, BufReader};
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;

/// A status and a body. `None` closes the connection without a response.
pub type ScriptedResponse = Option<(u16, Value)>;
type Script = dyn FnMut(&str, &Value) -> ScriptedResponse + Send;

pub struct Scripted {
    pub endpoint: Endpoint,
    asked: Arc<Mutex<Vec<String>>>,
}

impl Scripted {
    /// `script` gets the request, such as `GET sys/leader` (the path is below `/v1/`), and its body.
    pub async fn start(script: impl FnMut(&str, &Value) -> ScriptedResponse + Send + 'static) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let asked = Arc::new(Mutex::new(Vec::new()));
        let script: Arc<Mutex<Box<Script>>> = Arc::new(Mutex::new(Box::new(script)));
        let log = asked.clone();
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                tokio::spawn(serve(stream, script.clone(), log.clone()));
            }
        });
        Self { endpoint: Endpoint::new(&url, None).unwrap(), asked }
    }

    /// The number of such requests.
    pub fn count(&self, what: &str) -> usize {
        self.asked.lock().unwrap().iter().filter(|asked| *asked == what).count()
    }
}

/// A TLS server that responds to every request with 200.
pub struct TlsTestServer {
    pub endpoint: Endpoint,
    shown: Arc<Mutex<Arc<ServerConfig>>>,
    connections: Arc<AtomicUsize>,
}

impl TlsTestServer {
    pub async fn start(ca: &Path, certificate: &Path, key: &Path) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("https://{}", listener.local_addr().unwrap());
        let shown = Arc::new(Mutex::new(server_config(certificate, key)));
        let connections = Arc::new(AtomicUsize::new(0));
        let showing = shown.clone();
        let counted = connections.clone();
        let script: Arc<Mutex<Box<Script>>> =
            Arc::new(Mutex::new(Box::new(|_: &str, _: &Value| Some((200, json!({}))))));
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                counted.fetch_add(1, Ordering::Relaxed);
                let acceptor = TlsAcceptor::from(showing.lock().unwrap().clone());
                let script = script.clone();
                tokio::spawn(async move {
                    if let Ok(stream) = acceptor.accept(stream).await {
                        serve(stream, script, Arc::default()).await;
                    }
                });
            }
        });
        let tls = TlsMaterial::from_files(ca, None).unwrap();
        Self { endpoint: Endpoint::new(&url, Some(&tls)).unwrap(), shown, connections }
    }

    /// Shows this certificate on new connections.
    pub fn show(&self, certificate: &Path, key: &Path) {
        *self.shown.lock().unwrap() = server_config(certificate, key);
    }

    /// The number of connections so far.
    pub fn connections(&self) -> usize {
        self.connections.load(Ordering::Relaxed)
    }
}

fn server_config(certificate: &Path, key: &Path) -> Arc<ServerConfig> {
    let chain: Result<Vec<_>, _> = CertificateDer::pem_file_iter(certificate).unwrap().collect();
    let key = PrivateKeyDer::from_pem_file(key).unwrap();
    let provider = crate::crypto_provider();
    let builder = ServerConfig::builder_with_provider(provider);
    let builder = builder.with_safe_default_protocol_versions().unwrap();
    Arc::new(builder.with_no_client_auth().with_single_cert(chain.unwrap(), key).unwrap())
}

async fn serve(
    stream: impl AsyncRead + AsyncWrite + Unpin,
    script: Arc<Mutex<Box<Script>>>,
    asked: Arc<Mutex<Vec<String>>>,
) -> Option<()> {
    let mut stream = BufReader::new(stream);
    loop {
        let mut what = String::new();
        let mut length = 0;
        loop {
            let mut line = String::new();
            stream.read_line(&mut line).await.ok().filter(|read| *read > 0)?;
            let line = line.trim_end().to_ascii_lowercase();
            if line.is_empty() {
                break;
            }
            if let Some(value) = line.strip_prefix("content-length:") {
                length = value.trim().parse().ok()?;
            } else if what.is_empty() {
                let (method, path) = line.split_once(" /v1/")?;
                what = format!("{} {}", method.to_uppercase(), path.split_whitespace().next()?);
            }
        }
        let mut body = vec![0; length];
        stream.read_exact(&mut body).await.ok()?;
        let body = serde_json::from_slice(&body).unwrap_or(Value::Null);
        asked.lock().unwrap().push(what.clone());
        let (status, response) = (script.lock().unwrap())(&what, &body)?;
        let response = response.to_string();
        let head =
            format!("HTTP/1.1 {status} Scripted\r\ncontent-length: {}\r\n\r\n{response}", response.len());
        stream.write_all(head.as_bytes()).await.ok()?;
    }
}
