//! The client for load and observers: keep-alive connections to one node. The calling task also writes and
//! reads the socket, because a task for each connection would cost half as much processor time again.
//!
//! It reports how far a request got. That decides between *failed* (never sent, so certainly without effect)
//! and *unknown* (sent, but without a response). It never sends a request twice that may have had an effect.

pub mod arrival;
mod connection;
mod request_encoder;
mod response_parser;

use crate::tls_handshake::taking_ended;
use crate::{ClientCertificate, Endpoint, Proxy, TlsVersions, is_exhaustion, is_proxy_failure};
use arrival::{Dialogue, TimedStream};
use bytes::Bytes;
use connection::Connection;
use futures_util::future::BoxFuture;
use http_body_util::{BodyExt, Full};
use hyper::header::{CONTENT_TYPE, HeaderValue, PROXY_AUTHORIZATION};
use hyper::{HeaderMap, Request};
use request_encoder::{JSON, RequestParts, TOKEN, VALID};
use rustls::ClientConfig;
use rustls::client::Resumption;
use std::collections::VecDeque;
use std::io;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::sync::{Notify, Semaphore};
use tokio::time::Instant;
use tokio_rustls::TlsConnector;

pub struct LoadClient {
    endpoint: Endpoint,
    /// The `Host` header of every request.
    host: HeaderValue,
    tls: Option<TlsConnector>,
    /// Whether connections stay open for further requests.
    keeps: bool,
    waits_for_quotas: bool,
    idle: Mutex<VecDeque<Box<Connection>>>,
    /// Rings when a connection becomes idle.
    freed: Notify,
    opening: Arc<Semaphore>,
}

#[derive(Debug, Clone)]
pub struct RawResponse {
    pub status: u16,
    pub headers: HeaderMap,
    pub body: Bytes,
}

/// Why there is no response. For all kinds up to `Exhausted` the request was certainly never sent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Failure {
    ConnectRefused,
    /// The connection was not ready before the deadline.
    ConnectTimeout,
    Connect,
    /// The client or the server rejected the handshake, for example because of an expired certificate.
    Tls,
    /// This machine had no socket or port left, or its HTTP proxy is down or refuses. That says nothing about
    /// the server.
    Exhausted,
    /// The connection broke after the request was sent.
    Reset,
    /// The request was sent, and no complete response came before the deadline.
    Timeout,
}

/// Idle connections beyond this number are closed after a burst, because they count against the limit of open
/// files.
const IDLE_MAX: usize = 512;

/// How many connections are opened at once. After a short stall, hundreds of requests wait for a connection.
/// If each opened its own, the handshakes would keep the server too busy to respond, for as long as the load
/// lasts.
const OPENING_MAX: usize = 8;
/// An attempt without a response stops counting after this time, because the next one may find the node
/// reachable again.
const OPENING_FOR: Duration = Duration::from_millis(100);

const API: &str = "/v1/";

/// Builds a request for [`LoadClient::send`]; `path` is below `/v1/`.
pub fn request(method: &str, path: &str, token: Option<&str>, body: Bytes) -> Request<Full<Bytes>> {
    let has_body = !body.is_empty();
    let mut request = Request::new(Full::new(body));
    *request.method_mut() = method.parse().expect(VALID);
    *request.uri_mut() = [API, path].concat().try_into().expect(VALID);
    if let Some(token) = token {
        request.headers_mut().insert(TOKEN, token.parse().expect(VALID));
    }
    if has_body {
        request.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(JSON));
    }
    request
}

impl LoadClient {
    pub fn new(endpoint: &Endpoint) -> Result<Self, rustls::Error> {
        let tls = match &endpoint.tls {
            None => None,
            Some(material) => Some(TlsConnector::from(Arc::new(material.client_config(TlsVersions::All)?))),
        };
        Ok(Self::over(endpoint, tls, true))
    }

    fn over(endpoint: &Endpoint, tls: Option<TlsConnector>, keeps: bool) -> Self {
        let host = endpoint.authority().unwrap_or(HeaderValue::from_static(""));
        let opening = Arc::new(Semaphore::new(OPENING_MAX));
        let idle = Mutex::default();
        let freed = Notify::new();
        Self { endpoint: endpoint.clone(), host, tls, keeps, waits_for_quotas: false, idle, freed, opening }
    }

    /// For observers, which must keep seeing a node after its certificate has expired.
    pub fn taking_ended(endpoint: &Endpoint) -> Result<Self, rustls::Error> {
        let tls = endpoint.tls.as_ref().map(taking_ended).transpose()?;
        let tls = tls.map(|config| TlsConnector::from(Arc::new(config)));
        Ok(Self::over(endpoint, tls, true))
    }

    /// The same node, with connections of its own. Each belongs to the runtime that opened it.
    pub fn apart(&self) -> Self {
        Self::over(&self.endpoint, self.tls.clone(), self.keeps)
    }

    /// The same for requests of the harness itself: one that a quota refuses is sent again, with a new
    /// deadline.
    pub fn waiting_for_quotas(&self) -> Self {
        Self { waits_for_quotas: true, ..self.apart() }
    }

    /// The same node, with a new connection for each request.
    pub fn without_keep_alive(&self) -> Self {
        let tls = self.tls.as_ref().map(|connector| {
            let mut config = ClientConfig::clone(connector.config());
            // A resumed session shows no certificate, so a new certificate would go unnoticed.
            config.resumption = Resumption::disabled();
            TlsConnector::from(Arc::new(config))
        });
        Self::over(&self.endpoint, tls, false)
    }

    /// The same node, for a client that shows this certificate.
    pub fn showing(&self, certificate: &ClientCertificate) -> Self {
        let tls = self.tls.as_ref().map(|connector| {
            let mut config = ClientConfig::clone(connector.config());
            config.client_auth_cert_resolver = certificate.resolver();
            // A session of another client would be resumed with its certificate.
            config.resumption = Resumption::disabled();
            TlsConnector::from(Arc::new(config))
        });
        Self::over(&self.endpoint, tls, self.keeps)
    }

    /// The node's address, which distinguishes it from the others.
    pub fn address(&self) -> SocketAddr {
        self.endpoint.address
    }

    /// Why the proxy that leads to the node failed for the first time, if there is one and it did.
    pub fn proxy_failure(&self) -> Option<&str> {
        self.endpoint.proxy()?.first_failure()
    }

    /// Any request. The response has all of its headers.
    pub async fn send(
        &self,
        request: Request<Full<Bytes>>,
        within: Duration,
    ) -> Result<RawResponse, Failure> {
        let (head, body) = request.into_parts();
        let Ok(body) = body.collect().await.map(|body| body.to_bytes());
        let target = head.uri.path_and_query().map_or("/", |target| target.as_str());
        let (root, path) = target.strip_prefix(API).map_or(("", target), |path| (API, path));
        let method = head.method.as_str();
        let headers = Some(&head.headers);
        self.boxed(RequestParts { method, root, path, token: None, body: &body, headers }, within).await
    }

    /// Takes less processor time than [`Self::send`]. `path` is below `/v1/`. The response has only the
    /// headers that begin with `X-Vault-`.
    pub async fn get(
        &self,
        path: &str,
        token: Option<&str>,
        within: Duration,
    ) -> Result<RawResponse, Failure> {
        self.boxed(RequestParts { method: "GET", root: API, path, token, body: &[], headers: None }, within)
            .await
    }

    /// The same with a body.
    pub async fn post(
        &self,
        path: &str,
        token: Option<&str>,
        json: &str,
        within: Duration,
    ) -> Result<RawResponse, Failure> {
        self.call("POST", path, token, json, within).await
    }

    /// The same with any method.
    pub async fn call(
        &self,
        method: &str,
        path: &str,
        token: Option<&str>,
        json: &str,
        within: Duration,
    ) -> Result<RawResponse, Failure> {
        let body = json.as_bytes();
        self.boxed(RequestParts { method, root: API, path, token, body, headers: None }, within).await
    }

    /// Not `async` and never inlined, so that the exchange is compiled once, here and optimised, instead of
    /// in every caller.
    #[inline(never)]
    fn boxed<'a>(
        &'a self,
        request: RequestParts<'a>,
        within: Duration,
    ) -> BoxFuture<'a, Result<RawResponse, Failure>> {
        if self.waits_for_quotas || self.endpoint.hang_limit.is_some() {
            return Box::pin(self.carry_with_limits(request, within));
        }
        Box::pin(async move { self.carry(&request, within).await })
    }

    async fn carry_with_limits(
        &self,
        request: RequestParts<'_>,
        within: Duration,
    ) -> Result<RawResponse, Failure> {
        let mut backoff = self.endpoint.quota.backoff();
        while !self.endpoint.is_given_up() {
            let sent = Instant::now();
            let response = self.carry(&request, within).await;
            if let Some(limit) = &self.endpoint.hang_limit {
                limit.record(sent.into(), Instant::now().into(), response.is_ok());
            }
            let response = response?;
            if !self.waits_for_quotas || !backoff.repeats(request.path, response.status, &response.body).await
            {
                return Ok(response);
            }
        }
        Err(Failure::ConnectTimeout)
    }

    async fn carry(&self, request: &RequestParts<'_>, within: Duration) -> Result<RawResponse, Failure> {
        // Nobody would wait for the response, and the server would lose a connection for it.
        if within.is_zero() {
            return Err(Failure::ConnectTimeout);
        }
        let deadline = Instant::now() + within;
        let mut connection = match self.take_idle() {
            Some(connection) => connection,
            // Boxed, because the state of a handshake is large and few requests need one.
            None => Box::pin(tokio::time::timeout_at(deadline, self.connected(deadline)))
                .await
                .map_err(|_| Failure::ConnectTimeout)?
                .map_err(|error| classify(&error))?,
        };
        let mut carried = HeaderMap::new();
        self.endpoint.carried.add_to(&mut carried, request.path);
        if let Some(proxy) = self.endpoint.forwarding_proxy() {
            return Box::pin(self.forward(proxy, connection, request, carried, deadline)).await;
        }
        connection.prepare(request, &self.host, &carried);
        let response = connection.exchange(deadline).await?;
        self.put_idle(connection);
        Ok(response)
    }

    /// Gives a plain request to a proxy. The connection is not kept, because some proxies close it without
    /// saying so.
    async fn forward(
        &self,
        proxy: &Proxy,
        mut connection: Box<Connection>,
        request: &RequestParts<'_>,
        mut carried: HeaderMap,
        deadline: Instant,
    ) -> Result<RawResponse, Failure> {
        carried.extend(proxy.authorization.clone().map(|value| (PROXY_AUTHORIZATION, value)));
        let root = [&self.endpoint.url, request.root].concat();
        connection.prepare(&RequestParts { root: &root, ..*request }, &self.host, &carried);
        let response = connection.exchange(deadline).await?;
        match proxy.own_response(response.status, &response.body) {
            None => Ok(response),
            // The request may have reached the node.
            Some(error) if error.is_of_node => Err(Failure::Reset),
            Some(_) => Err(Failure::Exhausted),
        }
    }

    async fn connected(&self, deadline: Instant) -> io::Result<Box<Connection>> {
        // New connections that are not kept are what such a load is for, so nothing limits them.
        if !self.keeps {
            return self.connect().await;
        }
        let permit = loop {
            if let Some(connection) = self.take_idle() {
                return Ok(connection);
            }
            tokio::select! {
                biased;
                () = self.freed.notified() => {}
                permit = self.opening.clone().acquire_owned() => break permit.map_err(io::Error::other)?,
            }
        };
        // A permit that comes too late must not open a connection for nothing.
        if Instant::now() >= deadline {
            return Err(io::ErrorKind::TimedOut.into());
        }
        // The permit outlives a request that gives up. Otherwise each request in a long queue would open a
        // connection in the last moment before its deadline.
        let counted = tokio::spawn(async move {
            tokio::time::sleep(OPENING_FOR).await;
            drop(permit);
        });
        let opened = self.connect().await;
        counted.abort();
        opened
    }

    fn take_idle(&self) -> Option<Box<Connection>> {
        let mut idle = self.idle.lock().unwrap();
        // The newest connection first: this keeps few connections in use.
        std::iter::from_fn(|| idle.pop_back())
            .find_map(|mut connection| connection.is_open().then_some(connection))
    }

    fn put_idle(&self, connection: Box<Connection>) {
        let mut idle = self.idle.lock().unwrap();
        if self.keeps && connection.is_reusable() && idle.len() < IDLE_MAX {
            idle.push_back(connection);
            drop(idle);
            self.freed.notify_one();
        }
    }

    async fn connect(&self) -> io::Result<Box<Connection>> {
        let _dialogue = Dialogue::begin();
        let stream = self.endpoint.connect().await?;
        stream.set_nodelay(true)?;
        let stream = TimedStream::new(stream);
        match &self.tls {
            None => Ok(Connection::over(stream)),
            Some(connector) => {
                let name = self.endpoint.server_name().ok_or(io::ErrorKind::InvalidInput)?;
                Ok(Connection::over(connector.connect(name, stream).await?))
            }
        }
    }
}

fn classify(error: &io::Error) -> Failure {
    let is_of_tls = error.get_ref().is_some_and(|error| error.is::<rustls::Error>());
    match error.kind() {
        _ if is_exhaustion(error) || is_proxy_failure(error) => Failure::Exhausted,
        _ if is_of_tls => Failure::Tls,
        io::ErrorKind::ConnectionRefused => Failure::ConnectRefused,
        io::ErrorKind::TimedOut => Failure::ConnectTimeout,
        _ => Failure::Connect,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::TlsMaterial;
    use crate::certificates::{RunCa, Validity};
    use crate::testing::TlsTestServer;
    use futures_util::FutureExt;
    use rustix::io::Errno;
    use std::net::{IpAddr, Ipv4Addr};
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpListener;
    use tokio::sync::mpsc;

    #[test]
    fn exhaustion_of_this_machine_is_not_a_failure_of_the_server() {
        for errno in [Errno::MFILE, Errno::NFILE, Errno::ADDRNOTAVAIL] {
            let error = io::Error::from_raw_os_error(errno.raw_os_error());
            assert_eq!(classify(&error), Failure::Exhausted, "{error}");
        }
        let refused = io::Error::from_raw_os_error(Errno::CONNREFUSED.raw_os_error());
        assert_eq!(classify(&refused), Failure::ConnectRefused);
        assert_eq!(classify(&io::ErrorKind::InvalidInput.into()), Failure::Connect);
    }

    #[tokio::test]
    async fn a_server_that_stalls_gets_no_storm_of_handshakes() {
        let folder = tempfile::tempdir().unwrap();
        let ca = RunCa::create(folder.path()).unwrap();
        let tls = TlsMaterial::from_files(&ca.ca_file(), None).unwrap();
        // The kernel accepts the connections, and no handshake completes.
        let server = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
        let url = format!("https://{}", server.local_addr().unwrap());
        let client = LoadClient::new(&Endpoint::new(&url, Some(&tls)).unwrap()).unwrap();
        let ask = || client.send(request("GET", "sys/health", None, Bytes::new()), OPENING_FOR / 2);
        let responses = futures_util::future::join_all((0..100).map(|_| ask())).await;
        assert!(responses.iter().all(|response| matches!(response, Err(Failure::ConnectTimeout))));
        let mut opened = 0;
        while server.accept().now_or_never().is_some() {
            opened += 1;
        }
        assert_eq!(opened, OPENING_MAX);
    }

    #[tokio::test]
    async fn only_new_connections_notice_an_expired_certificate() {
        let here = IpAddr::V4(Ipv4Addr::LOCALHOST);
        let folder = tempfile::tempdir().unwrap();
        let ca = RunCa::create(folder.path()).unwrap();
        let files = ca.issue("n1", here).unwrap();
        let server = TlsTestServer::start(&ca.ca_file(), &files.cert_file, &files.key_file).await;
        let kept = LoadClient::new(&server.endpoint).unwrap();
        let fresh = kept.without_keep_alive();
        let ask = async |client: &LoadClient| {
            let health_check = request("GET", "sys/health", None, Bytes::new());
            client.send(health_check, Duration::from_secs(5)).await.map(|response| response.status)
        };
        for _ in 0..2 {
            assert_eq!((ask(&kept).await, ask(&fresh).await), (Ok(200), Ok(200)));
        }
        assert_eq!(server.connections(), 3, "one kept connection, and one for each other request");
        ca.renew(&files, "n1", here, Validity::Over).unwrap();
        server.show(&files.cert_file, &files.key_file);
        assert_eq!((ask(&kept).await, ask(&fresh).await), (Ok(200), Err(Failure::Tls)));
        let observer = LoadClient::taking_ended(&server.endpoint).unwrap();
        assert_eq!(ask(&observer).await, Ok(200));
        let foreign = RunCa::create(&folder.path().join("foreign")).unwrap();
        foreign.renew(&files, "n1", here, Validity::Over).unwrap();
        server.show(&files.cert_file, &files.key_file);
        let observer = LoadClient::taking_ended(&server.endpoint).unwrap();
        assert_eq!(
            ask(&observer).await,
            Err(Failure::Tls),
            "an observer accepts expired certificates only from the trusted CA"
        );
    }

    /// Each connection gets one response to its first request, and is then kept open or closed.
    async fn answering(
        responses: &'static [(&'static str, bool)],
    ) -> (LoadClient, mpsc::UnboundedReceiver<()>) {
        let server = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
        let url = format!("http://{}", server.local_addr().unwrap());
        let (answered, receiver) = mpsc::unbounded_channel();
        tokio::spawn(async move {
            let mut open = Vec::new();
            for (response, stays_open) in responses {
                let (mut stream, _) = server.accept().await.unwrap();
                assert!(stream.read(&mut [0; 1024]).await.unwrap() > 0);
                stream.write_all(response.as_bytes()).await.unwrap();
                if *stays_open {
                    open.push(stream);
                }
                answered.send(()).unwrap();
            }
        });
        (LoadClient::new(&Endpoint::new(&url, None).unwrap()).unwrap(), receiver)
    }

    #[tokio::test]
    async fn no_request_is_sent_on_a_connection_that_has_ended_or_owes_an_answer() {
        const WHOLE: &str = "HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\n{}";
        const HALF: &str = "HTTP/1.1 200 OK\r\ncontent-length: 4\r\n\r\n{}";
        const LAST: &str = "HTTP/1.1 204 No Content\r\nconnection: close\r\n\r\n";
        let (client, mut answered) =
            answering(&[(WHOLE, false), (HALF, true), (HALF, false), (LAST, true), (WHOLE, true)]).await;
        for expected in [Ok(200), Err(Failure::Timeout), Err(Failure::Reset), Ok(204), Ok(200)] {
            let sent = client.send(request("GET", "sys/health", None, Bytes::new()), Duration::from_secs(1));
            assert_eq!(sent.await.map(|response| response.status), expected);
            answered.recv().await;
        }
    }

    #[tokio::test]
    async fn the_load_gets_the_headers_of_the_secrets_manager() {
        const RESPONSE: &str = "HTTP/1.1 200 OK\r\nX-Vault-Index: 7\r\nContent-Length: 2\r\n\r\n{}";
        let (client, _answered) = answering(&[(RESPONSE, true)]).await;
        let response = client.post("secret/a", None, "{}", Duration::from_secs(5)).await.unwrap();
        assert_eq!(response.headers["x-vault-index"], "7");
        assert_eq!(response.body, "{}");
    }

    #[tokio::test]
    async fn a_request_whose_time_is_up_is_not_sent() {
        const RESPONSE: (&str, bool) = ("HTTP/1.1 204 No Content\r\n\r\n", true);
        let (client, _answered) = answering(&[RESPONSE, RESPONSE]).await;
        client.get("sys/health", None, Duration::from_secs(5)).await.unwrap();
        assert_eq!(client.get("sys/health", None, Duration::ZERO).await.err(), Some(Failure::ConnectTimeout));
        assert!(client.take_idle().is_some());
    }
}
