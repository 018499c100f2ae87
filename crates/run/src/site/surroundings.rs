//! What all programs of a site share: its network, its CA and the services that respond in it.

use super::account::Account;
use ipnet::Ipv4Net;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::server::NoClientAuth;
use rustls::server::danger::ClientCertVerifier;
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, TcpListener};
use std::path::Path;
use std::sync::{Arc, Mutex, OnceLock};
use tokio_rustls::TlsAcceptor;
use vaultquake_client::certificates::RunCa;
use vaultquake_cluster::hosts::{Host, Network, Relay};
use vaultquake_input::configcheck::{Address, EditedFile};
use vaultquake_model::FileDifference;
use vaultquake_model::error::Result;

const SYSTEM_CA: &str = "/etc/ssl/certs/ca-certificates.crt";

pub struct Site {
    pub network: Network,
    pub ca: Arc<RunCa>,
    pub account: Account,
    /// Set if the balancer admits only clients from there.
    pub client_network: OnceLock<Ipv4Net>,
    /// The addresses of the hosts that only services use.
    service_hosts: Mutex<Vec<IpAddr>>,
    /// By the address of their host, and the one on which they listen.
    services: Mutex<BTreeMap<(IpAddr, SocketAddr), Relay>>,
}

impl Site {
    pub fn start(private: &Path, ca: Option<Arc<RunCa>>, account: Account) -> Result<Self> {
        let folder = private.join("hosts");
        let ca = ca.map_or_else(|| RunCa::create(&folder).map(Arc::new), Ok)?;
        account.note([FileDifference::minor(
            "The names, folders and certificates that the files expect were created, and every host trusts \
             their CA.",
            "your DNS, firewalls, file permissions, real certificates and the paths of the files themselves",
        )]);
        Ok(Self {
            network: Network::start(&folder)?,
            ca,
            account,
            client_network: Default::default(),
            service_hosts: Default::default(),
            services: Default::default(),
        })
    }

    /// Adds a host that the balancer admits.
    pub fn add_client_host(&self, name: &str) -> Result<Arc<Host>> {
        let Some(admitted) = self.client_network.get() else { return Ok(self.network.add_host(&[name])?) };
        let address = self.free_address(admitted).ok_or("the balancer admits too few addresses")?;
        Ok(self.network.add_host(&[name, &address])?)
    }

    pub fn free_address(&self, within: &Ipv4Net) -> Option<String> {
        within.hosts().rev().map(|address| address.to_string()).find(|name| self.network.find(name).is_none())
    }

    /// Writes a user's file on a host, and accounts for what the host then has.
    pub fn install(&self, host: &Host, path: &Path, file: &EditedFile) -> Result<()> {
        host.files.write(SYSTEM_CA, std::fs::read(self.ca.ca_file())?)?;
        host.files.write(path, &file.text)?;
        self.account.note(file.differences(&std::fs::read_to_string(host.files.outside(path))?));
        Ok(())
    }

    /// The host of a service. `None` if the name is that of a node or of the balancer.
    pub fn service_host(&self, name: &str) -> Result<Option<Arc<Host>>> {
        let mut known = self.service_hosts.lock().unwrap();
        if let Some(host) = self.network.find(name) {
            return Ok(known.contains(&host.address).then_some(host));
        }
        let host = self.network.add_host(&[name])?;
        known.push(host.address);
        Ok(Some(host))
    }

    /// Lets a service respond at an address that a program on `user` connects to, unless something else is
    /// there.
    pub fn serve(
        &self,
        user: &Arc<Host>,
        at: &Address,
        start: impl FnOnce(TcpListener) -> Result<Relay>,
    ) -> Result<()> {
        let host = if at.is_loopback() { Some(user.clone()) } else { self.service_host(&at.host)? };
        host.map_or(Ok(()), |host| self.serve_on(&host, at, start))
    }

    /// The same on any host, also that of a node.
    pub fn serve_on(
        &self,
        host: &Host,
        at: &Address,
        start: impl FnOnce(TcpListener) -> Result<Relay>,
    ) -> Result<()> {
        let by_name = if at.is_loopback() { Ipv4Addr::LOCALHOST.into() } else { host.address };
        let socket = SocketAddr::new(at.host.parse().unwrap_or(by_name), at.port_or_default());
        if let Entry::Vacant(free) = self.services.lock().unwrap().entry((host.address, socket)) {
            free.insert(start(host.listen(socket)?)?);
        }
        Ok(())
    }

    /// The same for a service of the run that listens on this machine.
    pub fn forward(&self, user: &Arc<Host>, at: &Address, to: SocketAddr) -> Result<()> {
        self.serve(user, at, |listener| Ok(Relay::outward(listener, to)?))
    }

    pub fn tls_acceptor(&self, names: &[String]) -> Result<TlsAcceptor> {
        let identity = self.ca.identity(names)?;
        tls_acceptor(identity.certificate.as_bytes(), identity.key.as_bytes())
    }
}

/// Both are PEM.
pub fn tls_acceptor(certificate: &[u8], key: &[u8]) -> Result<TlsAcceptor> {
    tls_acceptor_with(certificate, key, Arc::new(NoClientAuth))
}

pub fn tls_acceptor_with(
    certificate: &[u8],
    key: &[u8],
    clients: Arc<dyn ClientCertVerifier>,
) -> Result<TlsAcceptor> {
    let config = rustls::ServerConfig::builder_with_provider(vaultquake_client::crypto_provider())
        .with_safe_default_protocol_versions()?
        .with_client_cert_verifier(clients)
        .with_single_cert(
            vec![CertificateDer::from_pem_slice(certificate)?],
            PrivateKeyDer::from_pem_slice(key)?,
        )?;
    Ok(Arc::new(config).into())
}
