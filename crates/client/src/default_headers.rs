//! What every request to a cluster carries: a namespace, and the headers that a proxy in front of the nodes
//! needs.

use crate::EndpointError;
use hyper::header::{HeaderMap, HeaderName, HeaderValue};

/// Empty for a cluster that Vaultquake started.
#[derive(Default)]
pub struct DefaultHeaders {
    headers: Vec<(HeaderName, HeaderValue)>,
    namespace: Option<HeaderValue>,
}

const NAMESPACE: HeaderName = HeaderName::from_static("x-vault-namespace");

/// Paths below `sys/` that concern a node or the whole cluster. Servers reject them in a namespace.
const OF_THE_CLUSTER: [&str; 18] = [
    "audit",
    "audit-hash",
    "generate-root",
    "ha-status",
    "health",
    "host-info",
    "init",
    "key-status",
    "leader",
    "metrics",
    "monitor",
    "rekey",
    "rotate",
    "seal",
    "seal-status",
    "step-down",
    "storage",
    "unseal",
];

impl DefaultHeaders {
    /// # Errors
    /// A name or a value is not valid in an HTTP header. The message does not quote the value.
    pub fn new<'a>(
        namespace: Option<&str>,
        headers: impl IntoIterator<Item = (&'a str, &'a str)>,
    ) -> Result<Self, EndpointError> {
        let header = |(name, value): (&str, &str)| -> Result<(HeaderName, HeaderValue), EndpointError> {
            let bad = || EndpointError::NoHeader(name.to_owned());
            let value = HeaderValue::from_str(value).map_err(|_| bad())?;
            Ok((HeaderName::from_bytes(name.as_bytes()).map_err(|_| bad())?, value))
        };
        let namespace = namespace.map(HeaderValue::from_str).transpose();
        Ok(Self {
            headers: headers.into_iter().map(header).collect::<Result<_, _>>()?,
            namespace: namespace.map_err(|_| EndpointError::NoHeader(NAMESPACE.to_string()))?,
        })
    }

    /// Adds the namespace and the headers to a request for `path`, which is below `/v1/`.
    pub(super) fn add_to(&self, headers: &mut HeaderMap, path: &str) {
        for (name, value) in &self.headers {
            headers.insert(name, value.clone());
        }
        if let Some(namespace) = &self.namespace
            && !is_of_the_cluster(path)
        {
            headers.insert(NAMESPACE, namespace.clone());
        }
    }
}

fn is_of_the_cluster(path: &str) -> bool {
    let below = path.strip_prefix("sys/").and_then(|below| below.split(['/', '?']).next());
    below.is_some_and(|below| OF_THE_CLUSTER.contains(&below))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::certificates::RunCa;
    use crate::testing::TlsTestServer;
    use crate::{Client, Endpoint, LoadClient, request};
    use bytes::Bytes;
    use std::io::{Read, Write};
    use std::net::{Ipv4Addr, TcpListener};
    use std::sync::Arc;
    use std::time::Duration;

    #[test]
    fn the_namespace_is_sent_only_for_paths_that_accept_one() {
        let carried = DefaultHeaders::new(Some("eu/team-a"), [("x-team", "a")]).unwrap();
        let header = |path: &str| {
            let mut headers = HeaderMap::new();
            carried.add_to(&mut headers, path);
            assert_eq!(headers["x-team"], "a");
            headers.get(NAMESPACE).cloned()
        };
        for path in [
            "secret/data/x",
            "sys/mounts",
            "sys/policies/acl/x",
            "auth/token/lookup-self",
            "sys/leases/renew",
        ] {
            assert_eq!(header(path).unwrap(), "eu/team-a", "{path}");
        }
        for path in
            ["sys/health?standbyok=true", "sys/storage/raft/autopilot/state", "sys/seal", "sys/seal-status"]
        {
            assert_eq!(header(path), None, "{path}");
        }
    }

    #[test]
    fn an_error_does_not_quote_an_invalid_value() {
        let error = DefaultHeaders::new(None, [("x-team", "hunter\n2")]).err().unwrap().to_string();
        assert!(error.contains("x-team") && !error.contains("hunter"), "{error}");
    }

    /// Serves two requests and returns what they contained.
    fn two_requests() -> (String, std::thread::JoinHandle<Vec<String>>) {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let heard = std::thread::spawn(move || {
            let hear = |_| {
                let (mut stream, _) = listener.accept().unwrap();
                let mut bytes = [0; 4096];
                let read = stream.read(&mut bytes).unwrap();
                let _ =
                    stream.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 2\r\nconnection: close\r\n\r\n{}");
                String::from_utf8_lossy(&bytes[..read]).to_lowercase()
            };
            (0..2).map(hear).collect()
        });
        (url, heard)
    }

    #[tokio::test]
    async fn both_clients_send_namespace_and_headers() {
        let (url, heard) = two_requests();
        let carried = Arc::new(DefaultHeaders::new(Some("team-a"), [("x-team", "a")]).unwrap());
        let endpoint = Endpoint::new(&url, None).unwrap().carrying(carried);
        Client::new(&endpoint).unwrap().get("secret/data/x").await.unwrap();
        let read = request("GET", "secret/data/x", None, Bytes::new());
        LoadClient::new(&endpoint).unwrap().send(read, Duration::from_secs(5)).await.unwrap();
        for heard in heard.join().unwrap() {
            assert!(heard.contains("x-team: a") && heard.contains("x-vault-namespace: team-a"), "{heard}");
        }
    }

    #[tokio::test]
    async fn both_clients_send_the_configured_host_name() {
        let folder = tempfile::tempdir().unwrap();
        let ca = RunCa::create(folder.path()).unwrap();
        let files = ca.issue("n1", Ipv4Addr::LOCALHOST.into()).unwrap();
        let node = TlsTestServer::start(&ca.ca_file(), &files.cert_file, &files.key_file).await;
        for (name, fits) in
            [("n1", true), ("127.0.0.1", true), ("vault.example.com", false), ("10.0.0.1", false)]
        {
            let endpoint = node.endpoint.clone().known_as(name).unwrap();
            let health_check = request("GET", "sys/health", None, Bytes::new());
            let sent = LoadClient::new(&endpoint).unwrap().send(health_check, Duration::from_secs(5)).await;
            assert_eq!(sent.is_ok(), fits, "{name}");
            assert_eq!(Client::new(&endpoint).unwrap().get("sys/health").await.is_ok(), fits, "{name}");
        }
    }
}
