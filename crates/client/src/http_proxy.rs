//! An HTTP proxy between this machine and a node. As in Go, https goes through a tunnel, and plain requests
//! are given to the proxy, because many proxies open tunnels to a few ports only.
//!
//! A proxy that says 5xx could not reach the node, which is what a dead node looks like from behind it. A
//! proxy that is down or refuses says nothing about the node.

use base64::prelude::{BASE64_STANDARD, Engine};
use hyper::header::HeaderValue;
use percent_encoding::percent_decode_str;
use reqwest::Url;
use std::net::SocketAddr;
use std::sync::OnceLock;
use std::{fmt, io};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use vaultquake_model::bail;
use vaultquake_model::error::{Context, Result};

const HEAD_BYTES_MAX: usize = 16 << 10;

/// `Display` names it without its credentials.
pub struct Proxy {
    variable: &'static str,
    authority: String,
    pub(super) address: SocketAddr,
    pub(super) authorization: Option<HeaderValue>,
    /// How to reach the node without the proxy.
    pub(super) way_around: String,
    first_failure: OnceLock<String>,
}

/// What a proxy reported, or what went wrong with it.
#[derive(Debug, thiserror::Error)]
#[error("{text}")]
pub(super) struct ProxyError {
    text: String,
    /// The proxy works, and got no response from the node.
    pub is_of_node: bool,
}

impl ProxyError {
    pub fn inside(error: &io::Error) -> Option<&Self> {
        error.get_ref()?.downcast_ref()
    }
}

impl From<ProxyError> for io::Error {
    fn from(error: ProxyError) -> Self {
        Self::new(
            if error.is_of_node { io::ErrorKind::ConnectionRefused } else { io::ErrorKind::Other },
            error,
        )
    }
}

/// Whether a connection failed because the proxy is down or refuses. That says nothing about the node.
pub fn is_proxy_failure(error: &io::Error) -> bool {
    ProxyError::inside(error).is_some_and(|error| !error.is_of_node)
}

impl fmt::Display for Proxy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the proxy {} of {}", self.authority, self.variable)
    }
}

impl Proxy {
    /// `value` is what `variable` says, and `way_around` how to do without the proxy.
    pub fn new(variable: &'static str, value: &str, way_around: String) -> Result<Self> {
        let value = value.trim();
        let url =
            Url::parse(&if value.contains("://") { value.to_owned() } else { format!("http://{value}") });
        // After a `/`, `?` or `#` in the password, a part of the credentials would be taken for the host.
        let url = url
            .ok()
            .filter(|url| !url.as_str().splitn(4, '/').nth(3).is_some_and(|rest| rest.contains('@')))
            .ok_or(
                "write http://HOST:PORT or http://USER:PASSWORD@HOST:PORT, with special characters \
                 percent-encoded",
            )?;
        let unsupported = |what| bail!("{what} not supported; name an http:// proxy, or {way_around}");
        match url.scheme() {
            "http" => {}
            "https" => return unsupported("TLS to the proxy itself is"),
            _ => return unsupported("SOCKS and other kinds of proxies are"),
        }
        let authority = format!("{}:{}", url.host_str().unwrap_or_default(), url.port().unwrap_or(80));
        let addresses = url.socket_addrs(|| None).explain(|error| format!("{authority}: {error}"))?;
        // `localhost` is both, and proxies often listen on IPv4 alone.
        let address = addresses.into_iter().min_by_key(SocketAddr::is_ipv6).ok_or("it has no address")?;
        let credentials = format!("{}:{}", url.username(), url.password().unwrap_or_default());
        let basic = BASE64_STANDARD.encode(percent_decode_str(&credentials).collect::<Vec<u8>>());
        let mut authorization =
            if credentials != ":" { HeaderValue::try_from(format!("Basic {basic}")).ok() } else { None };
        authorization.iter_mut().for_each(|value| value.set_sensitive(true));
        Ok(Self { variable, authority, address, authorization, way_around, first_failure: OnceLock::new() })
    }

    /// Why the proxy itself failed for the first time, if it did.
    pub fn first_failure(&self) -> Option<&str> {
        self.first_failure.get().map(String::as_str)
    }

    fn failure(&self, what: impl fmt::Display) -> ProxyError {
        let text = format!("{self} {what}");
        let _ = self.first_failure.set(text.clone());
        ProxyError { text, is_of_node: false }
    }

    fn error_of_status(&self, status: u16) -> ProxyError {
        match (status, &self.authorization) {
            (500.., _) => ProxyError {
                text: format!("{self} got no response from the node (status {status})"),
                is_of_node: true,
            },
            (407, None) => {
                self.failure("requires credentials (status 407), as in http://USER:PASSWORD@HOST:PORT")
            }
            (401 | 407, Some(_)) => {
                self.failure(format!("does not accept the credentials (status {status})"))
            }
            _ => self.failure(format!("refuses this client or this address (status {status})")),
        }
    }

    /// The error, if the response to a plain request is the proxy's own. The errors of a server are JSON.
    pub(super) fn own_response(&self, status: u16, body: &[u8]) -> Option<ProxyError> {
        let is_page = body.trim_ascii_start().first().is_some_and(|first| *first != b'{');
        if status == 407 || is_page && matches!(status, 401 | 403 | 500..) {
            Some(self.error_of_status(status))
        } else {
            None
        }
    }

    pub(super) async fn connect(&self) -> io::Result<TcpStream> {
        TcpStream::connect(self.address).await.map_err(|error| {
            if crate::is_exhaustion(&error) {
                error
            } else {
                self.failure(format!("cannot be reached: {error}")).into()
            }
        })
    }

    /// A connection on which the next byte reaches `target`, which is a host and a port.
    pub async fn tunnel(&self, target: &str) -> io::Result<TcpStream> {
        let mut stream = self.connect().await?;
        let mut request = format!("CONNECT {target} HTTP/1.1\r\nHost: {target}\r\n").into_bytes();
        if let Some(value) = &self.authorization {
            request.extend([b"Proxy-Authorization: ", value.as_bytes(), b"\r\n"].concat());
        }
        request.extend(b"\r\n");
        let status = async {
            stream.write_all(&request).await.ok()?;
            // A TLS server waits for the client, so nothing of its own follows the head.
            let mut head = Vec::with_capacity(1024);
            while head.len() < HEAD_BYTES_MAX && stream.read_buf(&mut head).await.ok()? > 0 {
                let mut headers = [httparse::EMPTY_HEADER; 64];
                let mut response = httparse::Response::new(&mut headers);
                if response.parse(&head).ok()?.is_complete() {
                    return response.code;
                }
            }
            None
        };
        match status.await {
            Some(200..300) => Ok(stream),
            Some(status) => Err(self.error_of_status(status).into()),
            None => Err(self.failure("gave no HTTP response to CONNECT").into()),
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::certificates::RunCa;
    use crate::proxy_settings::tests::settings;
    use crate::testing::TlsTestServer;
    use crate::{
        Client, Endpoint, Failure, LoadClient, TlsMaterial, TlsVersions, explain_unreachable, tls_handshake,
    };
    use std::net::{Ipv4Addr, SocketAddr};
    use std::sync::{Arc, Mutex};
    use std::time::Duration;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::{TcpListener, TcpStream};

    const WITHIN: Duration = Duration::from_secs(20);
    /// `me:hunter2@` in base64.
    const CREDENTIALS: &str = "Basic bWU6aHVudGVyMkA=";

    /// Gives every request this response, and then joins the connection to `node`. Returns its address and
    /// the requests.
    async fn proxy(response: String, node: Option<SocketAddr>) -> (SocketAddr, Arc<Mutex<Vec<String>>>) {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let requests = Arc::new(Mutex::new(Vec::new()));
        let log = requests.clone();
        tokio::spawn(async move {
            while let Ok((mut stream, _)) = listener.accept().await {
                let log = log.clone();
                let response = response.clone();
                tokio::spawn(async move {
                    let mut request = Vec::new();
                    while !request.ends_with(b"\r\n\r\n") {
                        request.push(stream.read_u8().await.ok()?);
                    }
                    log.lock().unwrap().push(String::from_utf8(request).ok()?);
                    stream.write_all(response.as_bytes()).await.ok()?;
                    let mut node = TcpStream::connect(node?).await.ok()?;
                    tokio::io::copy_bidirectional(&mut stream, &mut node).await.ok()
                });
            }
        });
        (address, requests)
    }

    fn response(status: u16, body: &str) -> String {
        format!("HTTP/1.1 {status} Status\r\ncontent-length: {}\r\n\r\n{body}", body.len())
    }

    /// No name server knows this node.
    fn behind(proxy: SocketAddr, scheme: &str, tls: &TlsMaterial) -> Endpoint {
        let value = format!("me:hunter2%40@{proxy}");
        let proxies = settings(&[("HTTP_PROXY", &value), ("HTTPS_PROXY", &value)]);
        Endpoint::through(&proxies, &format!("{scheme}://node.invalid:8200"), Some(tls)).unwrap()
    }

    #[tokio::test]
    async fn https_goes_through_a_tunnel_and_the_certificate_is_still_checked() {
        let folder = tempfile::tempdir().unwrap();
        let ca = RunCa::create(folder.path()).unwrap();
        let files = ca.issue("n1", Ipv4Addr::LOCALHOST.into()).unwrap();
        let node = TlsTestServer::start(&ca.ca_file(), &files.cert_file, &files.key_file).await.endpoint;
        let (proxy, requests) = proxy("HTTP/1.0 200 OK\r\n\r\n".to_owned(), Some(node.address)).await;
        let tls = node.tls.unwrap();
        let unverified = TlsMaterial::unverified(None).unwrap();
        for (tls, name, is_accepted) in [(&tls, "n1", true), (&tls, "n2", false), (&unverified, "n2", true)] {
            let endpoint = behind(proxy, "https", tls).known_as(name).unwrap();
            assert_eq!(Client::new(&endpoint).unwrap().get("sys/health").await.is_ok(), is_accepted);
            let sent = LoadClient::new(&endpoint).unwrap().get("sys/health", None, WITHIN).await;
            assert_eq!(sent.err(), (!is_accepted).then_some(Failure::Tls));
            assert!(tls_handshake(&endpoint, tls, TlsVersions::All).await.unwrap().certificate.is_some());
        }
        let requests = requests.lock().unwrap();
        assert_eq!(requests.len(), 9);
        for request in requests.iter() {
            assert!(
                request.starts_with("CONNECT node.invalid:8200 ") && request.contains(CREDENTIALS),
                "{request}"
            );
        }
    }

    #[tokio::test]
    async fn plain_requests_are_given_to_the_proxy_and_errors_of_the_server_come_back() {
        let (proxy, requests) = proxy(response(503, r#"{"errors":["Vault is sealed"]}"#), None).await;
        let endpoint = behind(proxy, "http", &TlsMaterial::trusting_nobody());
        let error = Client::new(&endpoint).unwrap().get("a").await.unwrap_err().to_string();
        assert_eq!(error, "GET a: status 503: Vault is sealed");
        let client = LoadClient::new(&endpoint).unwrap();
        for _ in 0..2 {
            assert_eq!(client.get("a", None, WITHIN).await.map(|response| response.status), Ok(503));
        }
        for request in requests.lock().unwrap().iter() {
            assert!(
                request.starts_with("GET http://node.invalid:8200/v1/a ") && request.contains(CREDENTIALS)
            );
        }
    }

    #[tokio::test]
    async fn an_error_of_the_proxy_is_not_the_servers() {
        let tls = TlsMaterial::trusting_nobody();
        for (status, scheme, failure, reason) in [
            (Some(407), "https", Failure::Exhausted, "does not accept the credentials"),
            (Some(407), "http", Failure::Exhausted, "does not accept the credentials"),
            (Some(403), "https", Failure::Exhausted, "refuses this client"),
            (Some(403), "http", Failure::Exhausted, "refuses this client"),
            (Some(503), "https", Failure::ConnectRefused, "no response from the node"),
            // The request may have reached the node.
            (Some(503), "http", Failure::Reset, "no response from the node"),
            (None, "https", Failure::Exhausted, "cannot be reached"),
            (None, "http", Failure::Exhausted, "cannot be reached"),
        ] {
            let unused = tokio::net::TcpSocket::new_v4().unwrap();
            unused.bind((Ipv4Addr::LOCALHOST, 0).into()).unwrap();
            let address = match status {
                Some(status) => proxy(response(status, "<html>"), None).await.0,
                None => unused.local_addr().unwrap(),
            };
            let endpoint = behind(address, scheme, &tls);
            let sent = LoadClient::new(&endpoint).unwrap().get("a", None, WITHIN).await;
            assert_eq!(sent.err(), Some(failure), "{status:?} {scheme}");
            assert_eq!(endpoint.proxy().unwrap().first_failure().is_some(), failure == Failure::Exhausted);
            let error =
                Client::new(&endpoint).unwrap().call(reqwest::Method::GET, "a", None).await.unwrap_err();
            let explained = explain_unreachable(&endpoint, "n1", "ca_cert").await.unwrap();
            assert!(
                explained.contains(reason) && explained.contains("add node.invalid to NO_PROXY"),
                "{explained}"
            );
            for text in [error.to_string(), explained] {
                assert!(
                    text.contains(&format!("the proxy {address}")) && !text.contains("hunter2"),
                    "{text}"
                );
            }
        }
    }
}
