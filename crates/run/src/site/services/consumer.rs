//! One node as the consumer of services: on which host each of them responds, and which node a connection is
//! from.

use super::assumptions::{Assumptions, FirstValues};
use crate::site::config::{NodeConfig, address};
use crate::site::surroundings::Site;
use std::io;
use std::net::{IpAddr, UdpSocket};
use std::sync::{Arc, Mutex};
use tokio::net::TcpStream;
use tokio_rustls::TlsAcceptor;
use vaultquake_cluster::hosts::{Host, Relay, Stream};
use vaultquake_input::configcheck::Address;
use vaultquake_model::error::Result;

#[derive(Default)]
pub struct Shared {
    /// In the order of the cluster.
    nodes: Mutex<Vec<IpAddr>>,
    first: FirstValues,
    pub sinks: Mutex<Vec<UdpSocket>>,
}

impl Shared {
    pub fn first_node(&self) -> IpAddr {
        self.nodes.lock().unwrap()[0]
    }
}

pub struct Consumer<'c> {
    pub site: &'c Site,
    pub host: &'c Arc<Host>,
    pub front: &'c Host,
    pub shared: &'c Arc<Shared>,
    pub assumptions: Assumptions,
    /// The ports on which the server itself listens.
    ports: Vec<u16>,
}

pub struct Connection {
    pub stream: TcpStream,
    /// Has a certificate for the address of the service.
    pub tls: TlsAcceptor,
    is_https: bool,
    /// The address of the node, and its index.
    pub node: (IpAddr, usize),
}

impl Connection {
    pub async fn decrypted(self) -> io::Result<Box<dyn Stream>> {
        if self.is_https {
            Ok(Box::new(self.tls.accept(self.stream).await?))
        } else {
            Ok(Box::new(self.stream))
        }
    }
}

impl<'c> Consumer<'c> {
    pub fn new(
        site: &'c Site,
        host: &'c Arc<Host>,
        front: &'c Host,
        config: &NodeConfig,
        shared: &'c Arc<Shared>,
    ) -> Self {
        let mut nodes = shared.nodes.lock().unwrap();
        if !nodes.contains(&host.address) {
            nodes.push(host.address);
        }
        let mut ports = Vec::new();
        for listener in config.listeners() {
            let api = listener.address().and_then(|at| at.port).unwrap_or(8200);
            let cluster = listener.text("cluster_address").and_then(|text| address(&text)?.port);
            ports.extend([api, cluster.unwrap_or(api.wrapping_add(1))]);
        }
        let account = site.account.clone();
        let first = shared.first.clone();
        let assumptions = Assumptions { account, file: config.path().into(), first };
        Self { site, host, front, shared, assumptions, ports }
    }

    /// The host at this address, which is added if it is new. `None` if the cluster itself has the address.
    pub fn locate(&self, service: &str, at: &Address) -> Result<Option<Arc<Host>>> {
        let is_own = at.is_loopback() || at.is_unspecified() || self.host.names().contains(&at.host);
        let name = if is_own { "localhost" } else { &at.host };
        let port = at.port_or_default();
        // A service on one node has the same name for all, and an agent beside each node has that node's.
        let agreements = [("name", &*at.host), ("place", name)].map(|(kind, host)| {
            self.assumptions
                .agrees(&format!("{kind} of {service}"), &format!("{:?} {host} {port}", at.scheme))
        });
        self.assumptions.compare(&format!("address of {service}"), &agreements.contains(&true).to_string());
        self.assumptions.check_port(service, at);
        if !is_own && let Some(host) = self.site.service_host(name)? {
            return Ok(Some(host));
        }
        let host = if is_own { Some(self.host.clone()) } else { self.site.network.find(name) };
        Ok(if self.ports.contains(&port) { None } else { host })
    }

    /// Does nothing if a service is already there. Its certificate is also for `names`.
    pub fn serve<F>(
        &self,
        host: &Host,
        at: &Address,
        names: &[String],
        serve: impl Fn(Connection) -> F + Send + 'static,
    ) -> Result<()>
    where
        F: Future<Output = io::Result<()>> + Send + 'static,
    {
        let shared = self.shared.clone();
        let local = host.address;
        let is_https = at.scheme.as_deref() == Some("https");
        self.site.serve_on(host, at, |listener| {
            let tls = self.site.tls_acceptor(&[std::slice::from_ref(&at.host), names].concat())?;
            Ok(Relay::serving(listener, move |stream| {
                let peer = stream.peer_addr().ok().map(|peer| peer.ip());
                let peer = peer.filter(|peer| !peer.is_loopback()).unwrap_or(local);
                let index = shared.nodes.lock().unwrap().iter().position(|node| *node == peer);
                serve(Connection { stream, tls: tls.clone(), is_https, node: (peer, index.unwrap_or(0)) })
            })?)
        })
    }

    /// Puts a secret where a value such as `env://NAME` or `file://PATH` looks for it.
    pub fn provide_secret(&self, config: &mut NodeConfig, reference: &str, secret: &str) -> Result<()> {
        match reference.split_once("://") {
            Some(("env", name)) => {
                config.environment.insert(name.into(), secret.into());
            }
            Some(("file", path)) => self.host.files.write(path, secret)?,
            _ => {}
        }
        Ok(())
    }
}
