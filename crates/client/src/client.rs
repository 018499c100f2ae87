//! The client for set-up and control: one node, JSON in both directions. It never follows a redirect.

use crate::external_http::reason;
use crate::hang_limit::HangLimit;
use crate::hosts_file::Resolver;
use crate::quota::QuotaRefusals;
use crate::tls_handshake::judged_as;
use crate::{DefaultHeaders, Endpoint, Proxy, TlsMaterial, TlsVersions, request_log};
use futures_util::future::BoxFuture;
use reqwest::Method;
use reqwest::header::{HOST, HeaderMap, HeaderValue};
use rustls::pki_types::ServerName;
use serde_json::Value;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// One complete response.
#[derive(Debug, Clone)]
pub struct Response {
    pub status: u16,
    pub headers: reqwest::header::HeaderMap,
    /// The JSON body; null when the body was empty or not JSON.
    pub body: Value,
}

/// A complete request. `path` is below `/v1/`.
pub struct Exchange<'a> {
    pub method: Method,
    pub path: &'a str,
    pub headers: &'a [(&'a str, &'a str)],
    pub body: Body,
}

pub enum Body {
    None,
    Json(Value),
    /// A JSON merge patch (RFC 7396).
    MergePatch(Value),
    Bytes(Vec<u8>),
}

#[derive(Debug, thiserror::Error)]
pub enum ClientError {
    #[error("{what}: no answer: {why}")]
    NoAnswer { what: String, why: String },
    #[error("{what}: status {status}: {errors}")]
    Refused { what: String, status: u16, errors: String },
    #[error("timed out after {:.1} s waiting until {what}; last status: {last}", waited.as_secs_f64())]
    TimedOut { what: String, waited: Duration, last: String },
}

#[derive(Clone)]
pub struct Client {
    http: reqwest::Client,
    base: String,
    /// The `Host` header, where it differs from the host in `base`.
    host: Option<HeaderValue>,
    carried: Arc<DefaultHeaders>,
    token: Option<String>,
    /// In place of the usual time for a response.
    timeout: Option<Duration>,
    /// `None` if refused requests are not repeated.
    pub(super) quota: Option<Arc<QuotaRefusals>>,
    hang_limit: Option<Arc<HangLimit>>,
    proxy: Option<Arc<Proxy>>,
}

const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);
const POLL_TIMEOUT: Duration = Duration::from_secs(5);

impl Client {
    pub fn new(endpoint: &Endpoint) -> Result<Self, ClientError> {
        let what = || format!("client for {}", endpoint.url);
        // Without an explicit TLS configuration reqwest looks for a process-wide one and panics, for plain
        // http too.
        let tls = endpoint.tls.clone().unwrap_or_else(TlsMaterial::trusting_nobody);
        let other_name = if endpoint.tls.is_some() { endpoint.name.as_ref() } else { None };
        // The TLS library sends the host name of the URL to the server, so another DNS name has to be in the
        // URL. An IP address is never sent. A proxy would connect to the name in the URL, so there it is only
        // checked.
        let (config, base, host) = match other_name {
            Some(ServerName::DnsName(name)) if endpoint.proxy.is_none() => {
                let base = format!("https://{}:{}", name.as_ref(), endpoint.address.port());
                (tls.client_config(TlsVersions::All), base, name.as_ref())
            }
            Some(address) => (judged_as(&tls, address.clone()), endpoint.url.clone(), endpoint.host.as_str()),
            None => (tls.client_config(TlsVersions::All), endpoint.url.clone(), endpoint.host.as_str()),
        };
        let config =
            config.map_err(|error| ClientError::NoAnswer { what: what(), why: error.to_string() })?;
        let builder = reqwest::Client::builder()
            .redirect(reqwest::redirect::Policy::none())
            .connect_timeout(CONNECT_TIMEOUT)
            .timeout(REQUEST_TIMEOUT)
            .no_proxy()
            .tls_backend_preconfigured(config);
        let builder = match (endpoint.proxy(), &endpoint.addresses) {
            (Some(proxy), _) => through(builder, proxy, endpoint.tls.is_some()),
            (None, Some(addresses)) => Ok(builder.dns_resolver(Arc::new(Resolver(addresses.clone())))),
            (None, None) => Ok(builder.resolve(host, endpoint.address)),
        };
        let http = builder.and_then(reqwest::ClientBuilder::build);
        let http = http.map_err(|error| ClientError::NoAnswer { what: what(), why: reason(&error) })?;
        let host = other_name.and_then(|_| endpoint.authority());
        let quota = Some(endpoint.quota.clone());
        let hang_limit = endpoint.hang_limit.clone();
        Ok(Self {
            http,
            base,
            host,
            carried: endpoint.carried.clone(),
            token: None,
            timeout: None,
            quota,
            hang_limit,
            proxy: endpoint.proxy.clone(),
        })
    }

    pub fn with_token(&self, token: &str) -> Self {
        Self { token: Some(token.to_owned()), ..self.clone() }
    }

    pub fn with_timeout(self, timeout: Option<Duration>) -> Self {
        Self { timeout, ..self }
    }

    /// For requests that are repeated until a server has started. One that gets no response must leave time
    /// for the next.
    pub fn for_polling(self) -> Self {
        self.with_timeout(Some(POLL_TIMEOUT))
    }

    pub fn without_token(&self) -> Self {
        Self { token: None, ..self.clone() }
    }

    /// Returns the refusal of a quota like any other response, instead of waiting and sending the request
    /// again.
    pub fn without_quota_wait(&self) -> Self {
        Self { quota: None, ..self.clone() }
    }

    /// Sends the request and returns any response, whatever its status. `path` is below `/v1/`.
    pub async fn call(
        &self,
        method: Method,
        path: &str,
        body: Option<&Value>,
    ) -> Result<Response, ClientError> {
        let mut request = self.request(method.clone(), path);
        if let Some(body) = body {
            request = request.json(body);
        }
        Ok(self.receive(request, &format!("{method} {path}")).await?.0)
    }

    pub(super) fn request(&self, method: Method, path: &str) -> reqwest::RequestBuilder {
        let mut headers = HeaderMap::new();
        headers.extend(self.host.clone().map(|host| (HOST, host)));
        self.carried.add_to(&mut headers, path);
        let mut request = self.http.request(method, format!("{}/v1/{path}", self.base)).headers(headers);
        if let Some(timeout) = self.timeout {
            request = request.timeout(timeout);
        }
        match &self.token {
            Some(token) => request.header("X-Vault-Token", token),
            None => request,
        }
    }

    /// Sends a request with the caller's own headers. Returns the parsed response and its raw body.
    pub async fn exchange(&self, exchange: Exchange<'_>) -> Result<(Response, Vec<u8>), ClientError> {
        let what = format!("{} {}", exchange.method, exchange.path);
        let mut request = self.request(exchange.method, exchange.path);
        for (name, value) in exchange.headers {
            request = request.header(*name, *value);
        }
        let request = match exchange.body {
            Body::None => request,
            Body::Json(body) => request.json(&body),
            Body::MergePatch(body) => {
                request.header("Content-Type", "application/merge-patch+json").body(body.to_string())
            }
            Body::Bytes(bytes) => request.body(bytes),
        };
        self.receive(request, &what).await
    }

    /// Downloads something that is not JSON, such as a snapshot.
    pub async fn get_bytes(&self, path: &str) -> Result<Vec<u8>, ClientError> {
        let what = format!("GET {path}");
        let (response, bytes) = self.receive(self.request(Method::GET, path), &what).await?;
        response.expect_success(&what)?;
        Ok(bytes)
    }

    /// Uploads something that is not JSON.
    pub async fn post_bytes(&self, path: &str, bytes: Vec<u8>) -> Result<Response, ClientError> {
        let what = format!("POST {path}");
        self.receive(self.request(Method::POST, path).body(bytes), &what).await?.0.expect_success(&what)
    }

    pub async fn get(&self, path: &str) -> Result<Response, ClientError> {
        self.call(Method::GET, path, None).await?.expect_success(&format!("GET {path}"))
    }

    pub async fn post(&self, path: &str, body: Value) -> Result<Response, ClientError> {
        self.call(Method::POST, path, Some(&body)).await?.expect_success(&format!("POST {path}"))
    }

    pub async fn delete(&self, path: &str) -> Result<Response, ClientError> {
        self.call(Method::DELETE, path, None).await?.expect_success(&format!("DELETE {path}"))
    }

    /// The parsed response and its raw body. The future is boxed, so that callers do not compile the whole
    /// exchange into their own.
    pub(super) fn receive<'a>(
        &'a self,
        mut request: reqwest::RequestBuilder,
        what: &'a str,
    ) -> BoxFuture<'a, Result<(Response, Vec<u8>), ClientError>> {
        Box::pin(async move {
            let mut backoff = self.quota.as_deref().map(QuotaRefusals::backoff);
            loop {
                if self.hang_limit.as_deref().is_some_and(HangLimit::is_reached) {
                    let reason = "the node hangs and was given up".to_owned();
                    return Err(ClientError::NoAnswer { what: what.to_owned(), why: reason });
                }
                // A body that is streamed from a file cannot be sent again.
                let again = request.try_clone();
                let sent = Instant::now();
                let received = self.receive_once(request, what).await;
                if let Some(limit) = &self.hang_limit {
                    limit.record(sent, Instant::now(), received.is_ok());
                }
                let (response, bytes) = received?;
                let Some((again, backoff)) = again.zip(backoff.as_mut()) else {
                    return Ok((response, bytes));
                };
                if !backoff.repeats(what, response.status, &bytes).await {
                    return Ok((response, bytes));
                }
                request = again;
            }
        })
    }

    async fn receive_once(
        &self,
        request: reqwest::RequestBuilder,
        what: &str,
    ) -> Result<(Response, Vec<u8>), ClientError> {
        let no_answer = |reason| ClientError::NoAnswer { what: what.to_owned(), why: reason };
        let failed = |error: reqwest::Error| match &self.proxy {
            Some(proxy) => no_answer(format!("through {proxy}: {}", reason(&error))),
            None => no_answer(reason(&error)),
        };
        let response = request_log::send(request).await.map_err(failed)?;
        let status = response.status().as_u16();
        let headers = response.headers().clone();
        let bytes = response.bytes().await.map_err(failed)?;
        let forwarding = if self.base.starts_with("http:") { self.proxy.as_ref() } else { None };
        if let Some(error) = forwarding.and_then(|proxy| proxy.own_response(status, &bytes)) {
            return Err(no_answer(error.to_string()));
        }
        let body = serde_json::from_slice(&bytes).unwrap_or(Value::Null);
        Ok((Response { status, headers, body }, bytes.into()))
    }
}

impl Response {
    pub fn is_success(&self) -> bool {
        (200..300).contains(&self.status)
    }

    /// The server's error messages, joined. They name paths and causes, never a secret.
    pub fn errors(&self) -> String {
        let texts: Vec<_> =
            self.body["errors"].as_array().into_iter().flatten().filter_map(Value::as_str).collect();
        if texts.is_empty() { "no error text".into() } else { texts.join("; ").replace('\n', " ") }
    }

    pub fn expect_success(self, what: &str) -> Result<Self, ClientError> {
        if self.is_success() {
            return Ok(self);
        }
        Err(ClientError::Refused { what: what.to_owned(), status: self.status, errors: self.errors() })
    }
}

fn through(
    builder: reqwest::ClientBuilder,
    proxy: &Proxy,
    tunnels: bool,
) -> reqwest::Result<reqwest::ClientBuilder> {
    let mut setting = reqwest::Proxy::all(format!("http://{}", proxy.address))?;
    if let Some(value) = &proxy.authorization {
        setting = setting.custom_http_auth(value.clone());
    }
    // Some proxies close the connection after a plain request without saying so.
    Ok(if tunnels { builder } else { builder.pool_max_idle_per_host(0) }.proxy(setting))
}

/// Lets a probe of [`wait_until`] report a failed request as its status, with `?`.
impl From<ClientError> for String {
    fn from(error: ClientError) -> Self {
        error.to_string()
    }
}

/// Calls `probe` until it returns `Ok(value)`, with a pause of `every` in between and for at most `within`.
/// Until then, `probe` returns `Err(status)` with what it saw. The error contains the last status.
pub async fn wait_until<T, F, P>(
    what: &str,
    within: Duration,
    every: Duration,
    mut probe: F,
) -> Result<T, ClientError>
where
    F: FnMut() -> P,
    P: Future<Output = Result<T, String>>,
{
    // These are not generic, so they are compiled once.
    fn log_start(what: &str, within: Duration) {
        tracing::info!("waiting until {what}, at most {:.0} s", within.as_secs_f64());
    }
    fn log_status(what: &str, last: &str) {
        tracing::debug!("waiting until {what}; last status: {}", request_log::redact_status(last));
    }
    log_start(what, within);
    let began = Instant::now();
    let mut logged = String::new();
    loop {
        let left = within.saturating_sub(began.elapsed());
        let last = match tokio::time::timeout(left.max(every), probe()).await {
            Ok(Ok(value)) => return Ok(value),
            Ok(Err(last)) => last,
            Err(_) if logged.is_empty() => "no answer in time".to_owned(),
            // The deadline cuts off every probe that fails slowly, so the one before has the cause.
            Err(_) => format!("no answer in time; before that: {logged}"),
        };
        if last != logged {
            log_status(what, &last);
            logged.clone_from(&last);
        }
        if began.elapsed() >= within {
            return Err(ClientError::TimedOut { what: what.to_owned(), waited: began.elapsed(), last });
        }
        tokio::time::sleep(every).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::{Read, Write};
    use std::net::TcpListener;

    fn respond_once(listener: &TcpListener) {
        let (mut stream, _) = listener.accept().unwrap();
        let _ = stream.read(&mut [0; 4096]);
        let _ = stream.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\n{}");
    }

    #[tokio::test]
    async fn a_lost_poll_leaves_time_for_the_next() {
        let listener = TcpListener::bind(("127.0.0.1", 0)).unwrap();
        let endpoint = Endpoint::new(&format!("http://{}", listener.local_addr().unwrap()), None).unwrap();
        std::thread::spawn(move || {
            let _lost = listener.accept().unwrap();
            respond_once(&listener);
        });
        let client = Client::new(&endpoint).unwrap().for_polling();
        let poll = || async { client.get("sys/seal-status").await.map_err(String::from) };
        assert_eq!(
            wait_until("it responds", REQUEST_TIMEOUT, Duration::ZERO, poll).await.unwrap().status,
            200
        );
    }

    #[tokio::test]
    async fn a_probe_that_is_cut_off_does_not_hide_the_last_status() {
        let mut status = Some("no route to host".to_owned());
        let probe = || {
            let status = status.take();
            async {
                let Some(status) = status else { return std::future::pending().await };
                Err::<(), _>(status)
            }
        };
        let error =
            wait_until("it responds", Duration::from_millis(100), Duration::ZERO, probe).await.unwrap_err();
        assert!(error.to_string().ends_with("no route to host"), "{error}");
    }

    #[tokio::test]
    async fn a_plain_http_node_keeps_the_address_that_was_resolved_first() {
        let listener = TcpListener::bind(("127.0.0.1", 0)).unwrap();
        let address = listener.local_addr().unwrap();
        std::thread::spawn(move || respond_once(&listener));
        // No DNS server knows this name.
        let host = "node.invalid".to_owned();
        let known = Endpoint::new(&format!("http://{address}"), None).unwrap();
        let endpoint = Endpoint { url: format!("http://{host}:{}", address.port()), host, ..known };
        assert_eq!(Client::new(&endpoint).unwrap().get("sys/health").await.unwrap().status, 200);
    }
}
