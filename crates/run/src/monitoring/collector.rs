//! Fetches the metrics of nodes on hosts as a local collector would, for a Prometheus outside the sandbox.
//!
//! Prometheus itself could not reach a listener on loopback, follow a redirect to a production name, or send
//! `X-Forwarded-For`.

use crate::site::{HostedNodes, SiteNode, scheme};
use reqwest::Method;
use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, TcpListener};
use std::sync::Arc;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;
use vaultquake_client::{Body, Client, Endpoint, Exchange, TlsMaterial};
use vaultquake_cluster::backend::{ClusterView, Node};
use vaultquake_cluster::hosts::Relay;
use vaultquake_model::error::Result;

const HEAD_BYTES_MAX: u64 = 8_192;

/// Returns the id of each node, and the URL at which its metrics are served while the relays live.
pub fn collect(
    hosted: &HostedNodes,
    nodes: &[Node],
    view: &Arc<ClusterView>,
    relays: &mut Vec<Relay>,
) -> Result<Vec<(String, String)>> {
    let mut clients = Vec::new();
    for (hosted_node, node) in hosted.nodes.iter().zip(nodes) {
        let open = open_listener(hosted, hosted_node, relays)?;
        clients.push(Client::new(open.as_ref().unwrap_or(&node.endpoint))?.without_quota_wait());
    }
    let clients = Arc::<[Client]>::from(clients);
    let mut urls = Vec::new();
    for (index, node) in nodes.iter().enumerate() {
        let listener = TcpListener::bind("127.0.0.1:0")?;
        let clients = clients.clone();
        let view = view.clone();
        urls.push((node.id.as_str().to_owned(), format!("http://{}", listener.local_addr()?)));
        let serve = move |stream| respond(stream, clients[index].clone(), clients[view.followed()].clone());
        relays.push(Relay::serving(listener, serve)?);
    }
    Ok(urls)
}

/// One that serves metrics without a token.
fn open_listener(hosted: &HostedNodes, node: &SiteNode, relays: &mut Vec<Relay>) -> Result<Option<Endpoint>> {
    let open = node.config.listeners().into_iter().find(|listener| {
        listener.body.all("telemetry").iter().any(|stanza| stanza.is_on("unauthenticated_metrics_access"))
            && listener.text("proxy_protocol_behavior").is_none()
    });
    let Some((at, open)) = open.and_then(|open| Some((open.address()?, open))) else { return Ok(None) };
    let host = node.process.host.clone();
    let by_name = if at.is_loopback() { Ipv4Addr::LOCALHOST.into() } else { host.address };
    let address = at.host.parse().ok().filter(|ip: &IpAddr| !ip.is_unspecified()).unwrap_or(by_name);
    let to = SocketAddr::new(address, at.port.unwrap_or(8200));
    let from = if at.is_loopback() || to.is_ipv6() { host } else { hosted.front.clone() };
    let listener = TcpListener::bind("127.0.0.1:0")?;
    let url = format!("{}://{}", scheme(open.body), listener.local_addr()?);
    relays.push(Relay::via(listener, from, to, false)?);
    let client = hosted.client_certificate.as_ref().map(|(certificate, key)| (&**certificate, &**key));
    Ok(Some(Endpoint::new(&url, Some(&TlsMaterial::from_files(&hosted.site.ca.ca_file(), client)?))?))
}

/// Passes on the token of the scrape, so that the port gives nothing to others on this machine.
async fn respond(mut stream: TcpStream, node: Client, leader: Client) -> io::Result<()> {
    let mut lines = BufReader::new((&mut stream).take(HEAD_BYTES_MAX)).lines();
    let mut token = String::new();
    while let Some(line) = lines.next_line().await?.filter(|line| !line.is_empty()) {
        token.extend(line.strip_prefix("Authorization: Bearer "));
    }
    let (mut status, mut body) = fetch(node.with_token(&token)).await?;
    if status == 307 {
        (status, body) = fetch(leader.with_token(&token)).await?;
    }
    let head = format!(
        "HTTP/1.0 {status} \r\nContent-Type: text/plain; version=0.0.4\r\nContent-Length: {}\r\n\r\n",
        body.len()
    );
    stream.write_all(&[head.into_bytes(), body].concat()).await
}

async fn fetch(client: Client) -> io::Result<(u16, Vec<u8>)> {
    let path = "sys/metrics?format=prometheus";
    let headers = &[("x-forwarded-for", "127.0.0.1")];
    let exchange = client.exchange(Exchange { method: Method::GET, path, headers, body: Body::None }).await;
    exchange.map(|(response, body)| (response.status, body)).map_err(io::Error::other)
}
