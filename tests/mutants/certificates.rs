//! Certificates of the proxies, for runs that replace those of nodes. Clients see only the certificate of a
//! proxy, so each proxy has its own, which is replaced instead of the node's.

use rustls::ServerConfig;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use std::io;
use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use tempfile::TempDir;
use vaultquake_client::certificates::{NodeCertificate, RunCa, Validity};

/// The certificate that a proxy shows while the current one has expired: the current one or the previous one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Which {
    Current,
    Before,
}

/// Chooses the certificate for the connection with this number.
pub type Shows = fn(u64) -> Which;

pub struct Certificates {
    ca: RunCa,
    nodes: Vec<OfNode>,
    connections: AtomicU64,
    _folder: TempDir,
}

struct OfNode {
    name: String,
    files: NodeCertificate,
    /// Whether the certificate in the files has expired.
    is_over: AtomicBool,
    /// The current certificate and the previous one.
    shown: Mutex<[Arc<ServerConfig>; 2]>,
}

impl Certificates {
    pub fn new(nodes: impl Iterator<Item = String>) -> io::Result<Self> {
        let folder = tempfile::tempdir()?;
        let ca = RunCa::create(folder.path())?;
        let of_node = |name: String| {
            let files = ca.issue(&name, Ipv4Addr::LOCALHOST.into())?;
            let shown = config(&files)?;
            let is_over = AtomicBool::new(false);
            io::Result::Ok(OfNode { name, files, is_over, shown: Mutex::new([shown.clone(), shown]) })
        };
        let nodes = nodes.map(of_node).collect::<io::Result<_>>()?;
        Ok(Self { ca, nodes, connections: AtomicU64::new(0), _folder: folder })
    }

    pub fn ca_file(&self) -> PathBuf {
        self.ca.ca_file()
    }

    /// Writes a new certificate to the files of a node's proxy and returns its fingerprint.
    pub fn renew(&self, node: usize, validity: Validity) -> io::Result<String> {
        let OfNode { name, files, is_over, .. } = &self.nodes[node];
        is_over.store(validity == Validity::Over, Ordering::Relaxed);
        self.ca.renew(files, name, Ipv4Addr::LOCALHOST.into(), validity)
    }

    /// From now on the proxy shows the certificate in the files.
    pub fn reopen(&self, node: usize) -> io::Result<()> {
        let OfNode { files, shown, .. } = &self.nodes[node];
        let next = config(files)?;
        let mut shown = shown.lock().unwrap();
        let before = shown[0].clone();
        *shown = [next, before];
        Ok(())
    }

    /// The certificate for one connection.
    pub fn for_one(&self, node: usize, shows: Shows) -> Arc<ServerConfig> {
        let which = shows(self.connections.fetch_add(1, Ordering::Relaxed));
        let OfNode { is_over, shown, .. } = &self.nodes[node];
        let shown = shown.lock().unwrap();
        let old = which == Which::Before && is_over.load(Ordering::Relaxed);
        shown[usize::from(old)].clone()
    }
}

fn config(files: &NodeCertificate) -> io::Result<Arc<ServerConfig>> {
    let chain = CertificateDer::pem_file_iter(&files.cert_file).map_err(io::Error::other)?;
    let chain = chain.collect::<Result<Vec<_>, _>>().map_err(io::Error::other)?;
    let key = PrivateKeyDer::from_pem_file(&files.key_file).map_err(io::Error::other)?;
    let provider = vaultquake_client::crypto_provider();
    let builder = ServerConfig::builder_with_provider(provider);
    let builder = builder.with_safe_default_protocol_versions().map_err(io::Error::other)?;
    let config = builder.with_no_client_auth().with_single_cert(chain, key);
    Ok(Arc::new(config.map_err(io::Error::other)?))
}
