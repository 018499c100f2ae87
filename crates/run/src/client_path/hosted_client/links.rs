//! Lets a client's `vault.address` lead to the cluster, and Vaultquake's requests to its listener.

use super::file::{ClientFile, text};
use crate::client_path::setting::ClientEnvironment;
use crate::site::{HostedNodes, Site};
use rustls::pki_types::ServerName;
use std::fs::File;
use std::io::{self, ErrorKind};
use std::net::{IpAddr, Ipv4Addr, SocketAddr, TcpListener};
use std::path::Path;
use std::sync::Arc;
use tokio::net::{TcpStream, UnixStream};
use tokio_rustls::{TlsAcceptor, TlsConnector};
use vaultquake_client::{Endpoint, TlsMaterial, TlsVersions};
use vaultquake_cluster::hosts::{Host, Relay, Stream};
use vaultquake_cluster::machine::socket_path;
use vaultquake_input::Hcl;
use vaultquake_input::configcheck::{Address, is_near_miss};
use vaultquake_model::error::Result;
use vaultquake_model::{FileDifference, bail};

const LOOPBACK: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);
const DEFAULT_LISTENER: &str = "127.0.0.1:8200";

pub struct Links<'l> {
    pub site: &'l Site,
    pub host: &'l Arc<Host>,
    pub relays: Vec<Relay>,
}

impl Links<'_> {
    /// Returns whether the client's own TLS connection reaches the route.
    pub fn lead_to(
        &mut self,
        route: &Endpoint,
        file: &mut ClientFile,
        setting: &ClientEnvironment,
        has_balancer: bool,
    ) -> Result<bool> {
        if setting.hosted.is_none() {
            // A standby redirects to these ports.
            setting.nodes.iter().try_for_each(|node| self.share_port(node.endpoint.address))?;
        }
        let route_has_tls = route.url.starts_with("https");
        let Some(address) = text(&file.hcl, &["vault", "address"]) else {
            let done = "VAULT_ADDR was set, because the file has no `vault.address`.";
            file.differences.push(FileDifference::decisive(done, "whether your client gets it"));
            return self.share_port(route.address).map(|()| route_has_tls);
        };
        let Some(at) = Address::parse(&address).filter(|at| !at.host.is_empty()) else {
            bail!("nothing serves the socket of `vault.address`");
        };
        let has_tls = at.scheme.as_deref() == Some("https");
        let is_local = at.is_loopback() || at.is_unspecified();
        let mut owner = self.host.clone();
        match setting.hosted {
            _ if is_local => {}
            None => owner = self.site.network.add_host(&[&at.host])?,
            Some(hosted) => {
                owner = self.site.network.find(&at.host).ok_or("no host has the name of `vault.address`")?;
                let is_front = Arc::ptr_eq(&owner, &hosted.front);
                if is_front {
                    file.differences.extend(uncertainty_about_name(&at.host, &known_names(hosted)));
                }
                let known = [known_names(hosted), vec![at.host.clone()]].concat();
                for name in file.texts("tls_server_name") {
                    file.differences.extend(uncertainty_about_name(&name.to_lowercase(), &known));
                }
                if !is_front || has_balancer {
                    return Ok(true);
                }
            }
        }
        let port = at.port_or_default();
        let is_unlike_nodes = setting.hosted.is_some_and(|hosted| {
            let api_port = hosted.nodes[0].process.launch.lock().unwrap().api.port();
            let is_like = port == api_port && has_tls == setting.nodes[0].endpoint.url.starts_with("https");
            !is_like && (is_local || port != if has_tls { 443 } else { 80 })
        });
        let done = format!("Port {port} of {} was made to lead to the cluster.", at.host);
        let difference = FileDifference::minor(done, "whether it does, with that scheme");
        file.differences.push(FileDifference { can_change_result: is_unlike_nodes, ..difference });

        // Only nodes on hosts have the name in their certificates.
        let passes = has_tls == route_has_tls && setting.hosted.is_some();
        let names = [vec![at.host.clone()], file.texts("tls_server_name")].concat();
        let acceptor = if has_tls && !passes { Some(self.site.tls_acceptor(&names)?) } else { None };
        let connector = match &route.tls {
            Some(tls) if route_has_tls && !passes => Some(connector(tls)?),
            _ => None,
        };
        let ip = at.host.parse().unwrap_or(if is_local { LOOPBACK } else { owner.address });
        let to = route.address;
        if let Some(listener) = listen(&owner, SocketAddr::new(ip, port))? {
            let serve = move |stream| join(stream, acceptor.clone(), to, connector.clone());
            self.relays.push(Relay::serving(listener, serve)?);
        }
        Ok(passes)
    }

    fn share_port(&mut self, at: SocketAddr) -> Result<()> {
        self.relays.extend(listen(self.host, at)?.map(|listener| Relay::outward(listener, at)).transpose()?);
        Ok(())
    }

    /// Gives the host the addresses and the folders of the listeners.
    pub fn prepare_listeners(&self, file: &ClientFile) -> Result<()> {
        for (kind, listener) in file.stanzas("listener") {
            let Some(address) = text(listener, &["address"]) else { continue };
            if kind == "unix" {
                self.host.files.create_parent(address)?;
            } else if let Some(at) =
                Address::parse(&address).filter(|at| !at.is_loopback() && !at.is_unspecified())
            {
                self.site.network.add_name(self.host, &at.host)?;
            }
        }
        Ok(())
    }

    /// Serves a listener without TLS on a port of this machine.
    pub fn expose(&mut self, kind: &str, listener: &Hcl, port: SocketAddr) -> Result<()> {
        let address = text(listener, &["address"]).unwrap_or_else(|| DEFAULT_LISTENER.to_owned());
        let mut tls = None;
        if !listener.is_on("tls_disable") {
            let certificate = self.site.ca.issue(&self.host.name, LOOPBACK)?;
            let identity = Some((&*certificate.cert_file, &*certificate.key_file));
            tls = Some(connector(&TlsMaterial::from_files(&self.site.ca.ca_file(), identity)?)?);
        }
        let host = self.host.clone();
        let is_unix = kind == "unix";
        let connect = move || {
            let host = host.clone();
            let address = address.clone();
            let tls = tls.clone();
            async move {
                if is_unix {
                    return secured(connect_unix(&host.files.outside(address)).await?, tls).await;
                }
                let at = Address::parse(&address).ok_or(ErrorKind::InvalidInput)?;
                let by_name = if at.is_loopback() || at.is_unspecified() { LOOPBACK } else { host.address };
                let at = SocketAddr::new(at.host.parse().unwrap_or(by_name), at.port_or_default());
                secured(host.connect(at).await?, tls).await
            }
        };
        self.relays.push(Relay::new(TcpListener::bind(port)?, connect)?);
        Ok(())
    }
}

/// `None` if the address is served already.
fn listen(host: &Host, at: SocketAddr) -> io::Result<Option<TcpListener>> {
    match host.listen(at) {
        Err(error) if error.kind() == ErrorKind::AddrInUse => Ok(None),
        listener => listener.map(Some),
    }
}

async fn connect_unix(path: &Path) -> io::Result<UnixStream> {
    let (folder, name) = path.parent().zip(path.file_name()).ok_or(ErrorKind::InvalidInput)?;
    let folder = File::open(folder)?;
    UnixStream::connect(socket_path(&folder, name)).await
}

fn connector(tls: &TlsMaterial) -> Result<TlsConnector> {
    Ok(Arc::new(tls.client_config(TlsVersions::All)?).into())
}

async fn secured(stream: impl Stream + 'static, tls: Option<TlsConnector>) -> io::Result<Box<dyn Stream>> {
    Ok(match tls {
        Some(tls) => Box::new(tls.connect(ServerName::from(LOOPBACK), stream).await?),
        None => Box::new(stream),
    })
}

async fn join(
    client: TcpStream,
    acceptor: Option<TlsAcceptor>,
    to: SocketAddr,
    tls: Option<TlsConnector>,
) -> io::Result<()> {
    let Ok(server) = TcpStream::connect(to).await else { return client.set_zero_linger() };
    server.set_nodelay(true)?;
    let mut server = secured(server, tls).await?;
    let mut client: Box<dyn Stream> = match acceptor {
        Some(acceptor) => Box::new(acceptor.accept(client).await?),
        None => Box::new(client),
    };
    tokio::io::copy_bidirectional(&mut client, &mut server).await.map(drop)
}

/// The names in the servers' files.
fn known_names(hosted: &HostedNodes) -> Vec<String> {
    let advertised =
        hosted.nodes.iter().filter_map(|node| Some(Address::parse(&node.config.api_addr()?)?.host));
    hosted.nodes.iter().flat_map(|node| node.process.host.names()).chain(advertised).collect()
}

/// `vault` beside `vault1` is the name of a cluster, but `vault4` or another spelling of the domain may be a
/// mistake.
fn uncertainty_about_name(name: &str, known: &[String]) -> Option<FileDifference> {
    let is_new = name.parse::<IpAddr>().is_err() && !known.iter().any(|candidate| candidate == name);
    let (label, domain) = name.split_once('.').unwrap_or((name, ""));
    if !is_new {
        return None;
    }
    let similar = known.iter().find(|known_name| {
        let (own_label, own_domain) = known_name.split_once('.').unwrap_or((known_name, ""));
        let stem = own_label.trim_end_matches(|letter: char| letter.is_ascii_digit() || letter == '-');
        is_near_miss(domain, own_domain)
            || label != stem && (is_near_miss(label, own_label) || is_near_miss(label, stem))
    })?;
    let done = format!("{name} was created, although the servers' files have only the similar {similar}.");
    Some(FileDifference::decisive(done, "whether it exists"))
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_name_that_is_nearly_one_of_the_servers_is_doubted() {
        let is_doubted =
            |name| super::uncertainty_about_name(name, &["vault1.example.test".into()]).is_some();
        assert!(["vault4.example.test", "valut.example.test", "lb.exmaple.test"].into_iter().all(is_doubted));
        assert!(!["vault.example.test", "secrets.example.com", "10.0.0.1"].into_iter().any(is_doubted));
    }
}
