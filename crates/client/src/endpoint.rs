//! The address of a node's API, and the certificates to trust there.

use crate::endpoint_config_error::EndpointError;
use crate::hang_limit::HangLimit;
use crate::hosts_file::Addresses;
use crate::quota::QuotaRefusals;
use crate::tls_material::TlsMaterial;
use crate::{DefaultHeaders, Proxy, ProxySettings};
use hyper::header::HeaderValue;
use rustls::pki_types::ServerName;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, ToSocketAddrs};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tokio::net::TcpStream;

/// A node's API address. It is resolved once: a name that moves during a run would act like a fault that
/// Vaultquake did not inject. Pods move by design, so their addresses are read from a file for each
/// connection.
#[derive(Clone)]
pub struct Endpoint {
    /// `https://127.0.0.1:8200`, without a trailing slash.
    pub url: String,
    /// The address when the endpoint was created. [`Endpoint::current`] is where the node is now. For a name
    /// that a proxy resolves, it only distinguishes the node from others.
    pub address: SocketAddr,
    pub host: String,
    pub tls: Option<TlsMaterial>,
    /// The name that the certificate is for, where it is not the host.
    pub(super) name: Option<ServerName<'static>>,
    pub(super) carried: Arc<DefaultHeaders>,
    /// For a node whose address changes.
    pub(super) addresses: Option<Arc<Addresses>>,
    pub(super) quota: Arc<QuotaRefusals>,
    pub(super) hang_limit: Option<Arc<HangLimit>>,
    pub(super) proxy: Option<Arc<Proxy>>,
}

/// The kernel refuses connections to the broadcast address at once.
const NOWHERE: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::BROADCAST), 1);

/// An address for a name that only a proxy can resolve, from the block that RFC 6666 reserves for being
/// discarded.
fn placeholder(host: &str) -> IpAddr {
    let mut hasher = DefaultHasher::new();
    host.hash(&mut hasher);
    Ipv6Addr::from_bits((0x100 << 112) | u128::from(hasher.finish())).into()
}

impl Endpoint {
    /// A node that is reached directly, whatever the environment says.
    pub fn new(url: &str, tls: Option<&TlsMaterial>) -> Result<Self, EndpointError> {
        Self::through(&ProxySettings::default(), url, tls)
    }

    /// A node that is reached through a proxy, if the settings have one for its address.
    pub fn through(
        proxies: &ProxySettings,
        url: &str,
        tls: Option<&TlsMaterial>,
    ) -> Result<Self, EndpointError> {
        Self::resolved(url, tls, None, proxies)
    }

    /// A node whose current address is in `file`, which has the format of `/etc/hosts`.
    pub fn found_in(file: &Path, url: &str, tls: Option<&TlsMaterial>) -> Result<Self, EndpointError> {
        Self::resolved(url, tls, Some(file), &ProxySettings::default())
    }

    fn resolved(
        url: &str,
        tls: Option<&TlsMaterial>,
        file: Option<&Path>,
        proxies: &ProxySettings,
    ) -> Result<Self, EndpointError> {
        let not_an_address = || EndpointError::NotAnAddress(url.to_owned());
        let trimmed = url.trim_end_matches('/');
        let parsed = reqwest::Url::parse(trimmed).map_err(|_| not_an_address())?;
        if !matches!(parsed.scheme(), "http" | "https") || !matches!(parsed.path(), "" | "/") {
            return Err(not_an_address());
        }
        let host = parsed.host_str().ok_or_else(not_an_address)?.trim_matches(['[', ']']).to_owned();
        let port = parsed.port_or_known_default().ok_or_else(not_an_address)?;
        let tls = match (parsed.scheme(), tls) {
            ("https", None) => return Err(EndpointError::NoCa(url.to_owned())),
            ("https", some) => some.cloned(),
            _ => None,
        };
        let unresolved = |reason: String| EndpointError::Unresolved(host.clone(), reason);
        let addresses = file.map(|file| Arc::new(Addresses::new(file, &host, port)));
        let proxy = proxies.proxy_to(tls.is_some(), &host, port)?.map(Arc::new);
        let address = match &addresses {
            // The other nodes are needed even while this one moves, above all to heal it.
            Some(addresses) => addresses
                .find()
                .map_err(|reason| unresolved(reason.into()))?
                .unwrap_or(SocketAddr::new(NOWHERE.ip(), port)),
            None if proxy.is_some() => {
                SocketAddr::new(host.parse().unwrap_or_else(|_| placeholder(&host)), port)
            }
            None => (host.as_str(), port)
                .to_socket_addrs()
                .map_err(|error| unresolved(error.to_string()))?
                .next()
                .ok_or_else(|| unresolved("no address".into()))?,
        };
        let url = trimmed.to_owned();
        Ok(Self {
            url,
            address,
            host,
            tls,
            name: None,
            carried: Arc::default(),
            addresses,
            quota: Arc::default(),
            hang_limit: None,
            proxy,
        })
    }

    pub fn proxy(&self) -> Option<&Proxy> {
        self.proxy.as_deref()
    }

    /// The proxy, if it gets the requests themselves instead of opening a tunnel.
    pub(super) fn forwarding_proxy(&self) -> Option<&Proxy> {
        if self.tls.is_none() { self.proxy() } else { None }
    }

    /// A new connection, before any TLS. For plain http through a proxy, it leads to the proxy.
    pub async fn connect(&self) -> io::Result<TcpStream> {
        match (&self.proxy, self.address) {
            (None, _) => TcpStream::connect(self.current()).await,
            (Some(proxy), _) if self.tls.is_none() => proxy.connect().await,
            (Some(proxy), address) if self.host.contains(':') => proxy.tunnel(&address.to_string()).await,
            (Some(proxy), address) => proxy.tunnel(&format!("{}:{}", self.host, address.port())).await,
        }
    }

    /// Where the node is now.
    pub fn current(&self) -> SocketAddr {
        match &self.addresses {
            None => self.address,
            // The last address may already belong to another node.
            Some(addresses) => addresses.now().unwrap_or(NOWHERE),
        }
    }

    /// The same node, with a certificate that is for `name` instead of the host.
    pub fn known_as(self, name: &str) -> Result<Self, EndpointError> {
        let name = ServerName::try_from(name.to_owned()).map_err(|_| EndpointError::NoName)?;
        Ok(Self { name: Some(name), ..self })
    }

    /// The same node, for a [`crate::LoadClient`] that connects to a TCP proxy in front of it.
    pub fn behind_proxy_at(&self, address: SocketAddr) -> Self {
        Self { address, ..self.clone() }
    }

    /// The same node, with a namespace and headers for every request.
    pub fn carrying(self, carried: Arc<DefaultHeaders>) -> Self {
        Self { carried, ..self }
    }

    /// The same node. Once it has hung for `limit` in all, the requests of all clients of the result fail at
    /// once.
    pub fn with_hang_limit(&self, limit: Duration) -> Self {
        Self { hang_limit: Some(Arc::new(HangLimit::new(limit))), ..self.clone() }
    }

    pub fn is_given_up(&self) -> bool {
        self.hang_limit.as_deref().is_some_and(HangLimit::is_reached)
    }

    /// How often a quota refused the clients that wait for it.
    pub fn quota_refusals(&self) -> u64 {
        self.quota.count()
    }

    /// Host and port as in the `Host` header.
    pub(super) fn authority(&self) -> Option<HeaderValue> {
        self.url.split("://").nth(1)?.parse().ok()
    }

    /// The name or address that the certificate has to be for.
    pub fn server_name(&self) -> Option<ServerName<'static>> {
        self.name.clone().or_else(|| ServerName::try_from(self.host.clone()).ok())
    }
}
