//! The current addresses of nodes that move, such as pods. Another program keeps the file up to date. A name
//! server would not do: it keeps returning the old address for up to half a minute.

use reqwest::dns::{Addrs, Name, Resolve, Resolving};
use std::error::Error;
use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use vaultquake_model::error::{Context, Result};

/// One host in a file with the format of `/etc/hosts`.
pub struct Addresses {
    file: PathBuf,
    host: String,
    port: u16,
}

impl Addresses {
    pub fn new(file: &Path, host: &str, port: u16) -> Self {
        Self { file: file.to_owned(), host: host.to_owned(), port }
    }

    /// The file is read each time. It is small, and only new connections need it.
    pub fn now(&self) -> Result<SocketAddr> {
        self.find()?.ok_or_else(|| format!("{} has no address for it", self.file.display()).into())
    }

    /// `None` while the node has no address, because it is moving.
    pub fn find(&self) -> Result<Option<SocketAddr>> {
        let text = std::fs::read_to_string(&self.file)
            .explain(|error| format!("cannot read {}: {error}", self.file.display()))?;
        let address = text.lines().find_map(|line| {
            let mut words = line.split_whitespace();
            let address: IpAddr = words.next()?.parse().ok()?;
            if words.any(|name| name == self.host) { Some(address) } else { None }
        });
        Ok(address.map(|address| SocketAddr::new(address, self.port)))
    }
}

/// Tells reqwest the address for each new connection.
pub(super) struct Resolver(pub Arc<Addresses>);

impl Resolve for Resolver {
    fn resolve(&self, _name: Name) -> Resolving {
        let found: Result<Addrs, Box<dyn Error + Send + Sync>> = match self.0.now() {
            Ok(address) => Ok(Box::new(std::iter::once(address))),
            Err(error) => Err(error.to_string().into()),
        };
        Box::pin(std::future::ready(found))
    }
}

#[cfg(test)]
mod tests {
    use crate::testing::Scripted;
    use crate::{Client, Endpoint, Failure, LoadClient, request};
    use bytes::Bytes;
    use serde_json::json;
    use std::time::Duration;

    #[tokio::test]
    async fn new_connections_follow_a_node_that_moves() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("addresses");
        let node = Scripted::start(|_, _| Some((200, json!({ "here": true })))).await;
        let port = node.endpoint.address.port();
        let url = format!("http://bao-0.bao-internal:{port}");
        let Err(error) = Endpoint::found_in(&file, &url, None) else { panic!("there is no file") };
        assert!(error.to_string().contains("cannot read"), "{error}");
        // Nothing listens at the first address.
        std::fs::write(&file, "127.0.0.9 bao-0.bao-internal\n127.0.0.1 bao-1.bao-internal\n").unwrap();
        let endpoint = Endpoint::found_in(&file, &url, None).unwrap();
        let client = Client::new(&endpoint).unwrap();
        let load = LoadClient::new(&endpoint).unwrap();
        assert!(client.get("sys/health").await.is_err());
        std::fs::write(&file, "127.0.0.1 bao-0.bao-internal\n").unwrap();
        assert_eq!(client.get("sys/health").await.unwrap().body["here"], true);
        let sent = load.send(request("GET", "sys/health", None, Bytes::new()), Duration::from_secs(5)).await;
        assert!(sent.is_ok_and(|response| response.status == 200));
        std::fs::write(&file, "127.0.0.1 bao-1.bao-internal\n").unwrap();
        let fresh = load.without_keep_alive();
        let sent = fresh.send(request("GET", "sys/health", None, Bytes::new()), Duration::from_secs(5));
        assert_eq!(sent.await.err(), Some(Failure::Connect), "nobody else is taken for the node");
        let moving = Endpoint::found_in(&file, &url, None).expect("a moving node can be named");
        std::fs::write(&file, "127.0.0.1 bao-0.bao-internal\n").unwrap();
        assert_eq!(moving.current(), node.endpoint.address);
    }
}
