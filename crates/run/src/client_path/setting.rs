//! What balancers and clients need from the run.

use crate::journalled_steps::JournalledSteps;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Instant;
use std::{fs, io};
use tokio_rustls::TlsAcceptor;
use vaultquake_client::certificates::RunCa;
use vaultquake_client::{Client, ClientTrust, Endpoint, TlsMaterial};
use vaultquake_cluster::backend::containers::ContainerCluster;
use vaultquake_cluster::backend::{ClusterView, Credentials, Node};
use vaultquake_cluster::bootstrap::{CreatedResource, Progress};
use vaultquake_cluster::services::Database;
use vaultquake_input::client_path::{CA_FILE, CERTIFICATE_FILE};
use vaultquake_load::Keyspace;
use vaultquake_model::error::{Context, Result};
use vaultquake_model::record::{Journal, RecordError, put_whole};
use vaultquake_model::secret_scan::Mask;
use vaultquake_model::{AttachFile, NodeId, Scenario};

pub struct ClientEnvironment<'a> {
    pub scenario: &'a Scenario,
    pub nodes: &'a [Node],
    /// The services of an attached cluster.
    pub services: &'a [Node],
    /// The attach file, and this program.
    pub attached: Option<(&'a AttachFile, &'a Path)>,
    /// Lists what has to be removed from an attached cluster.
    pub about_to_make: &'a (dyn Fn(&CreatedResource) -> Result<(), RecordError> + Sync),
    pub ca_file: Option<&'a Path>,
    pub hosted: Option<&'a crate::site::HostedNodes>,
    pub docker: Option<&'a dyn ContainerCluster>,
    pub account: &'a crate::site::Account,
    pub view: &'a Arc<ClusterView>,
    pub access: &'a Credentials,
    pub keys: &'a Arc<Keyspace>,
    pub database: Option<&'a Database>,
    /// The beginning of every name that the run creates.
    pub prefix: &'a str,
    /// The run's private folder, as an absolute path.
    pub private: &'a Path,
    /// Collects the secrets that programs get, to mask them in their logs.
    pub mask: &'a Mask,
    pub journal: &'a Journal,
    pub progress: &'a dyn Progress,
}

/// A balancer that ends TLS shows the first node's certificate, which is for the same address. So clients
/// need one CA, also when a standby redirects them to a node.
pub(super) struct Trust {
    pub ca_file: PathBuf,
    /// A balancer's certificate and key.
    identity: Vec<u8>,
}

impl Trust {
    pub fn acceptor(&self) -> Result<TlsAcceptor> {
        crate::site::tls_acceptor(&self.identity, &self.identity)
    }

    /// It also asks each client for a certificate.
    pub fn acceptor_of_clients(&self, clients: Arc<ClientTrust>) -> Result<TlsAcceptor> {
        crate::site::tls_acceptor_with(&self.identity, &self.identity, clients)
    }

    pub fn service(&self, id: &str, url: &str) -> Result<Node> {
        let tls = TlsMaterial::from_files(&self.ca_file, None)?;
        Ok(Node { id: NodeId::new(id), endpoint: Endpoint::new(url, Some(&tls))? })
    }
}

impl ClientEnvironment<'_> {
    pub(super) fn operator(&self) -> Result<Client> {
        Ok(Client::new(&self.nodes[self.view.followed()].endpoint)?.with_token(&self.access.root_token))
    }

    pub(super) fn approle_mount(&self) -> String {
        format!("{}{}", self.prefix, self.scenario.blueprint.approle.mount)
    }

    pub(super) async fn create_token(&self, options: serde_json::Value) -> Result<String> {
        let created = self.operator()?.post("auth/token/create-orphan", options).await?;
        Ok(created.body["auth"]["client_token"].as_str().ok_or("the response has no token")?.to_owned())
    }

    pub(super) fn trust(&self) -> io::Result<Trust> {
        let folder = self.private.join("clients");
        fs::create_dir_all(&folder)?;
        let (ca_file, files) = match (self.ca_file, self.nodes.first()) {
            (Some(ca_file), Some(Node { id, .. })) => {
                let of_node = |ending| ca_file.with_file_name(id.as_str()).join(format!("{id}.{ending}"));
                (ca_file.to_owned(), ["pem", "key"].map(of_node))
            }
            _ => {
                let ca = RunCa::create(&folder)?;
                let certificate = ca.issue("balancer", Ipv4Addr::LOCALHOST.into())?;
                (ca.ca_file(), [certificate.cert_file, certificate.key_file])
            }
        };
        Ok(Trust { ca_file, identity: [fs::read(&files[0])?, fs::read(&files[1])?].concat() })
    }

    /// Creates the folder of one program, with the certificates and these files.
    pub(super) fn folder(&self, id: &str, trust: Option<&Trust>, files: &[(&str, &str)]) -> Result<PathBuf> {
        let folder = self.private.join("clients").join(id);
        let write = || {
            fs::create_dir_all(&folder)?;
            if let Some(trust) = trust {
                fs::copy(&trust.ca_file, folder.join(CA_FILE))?;
                put_whole(&folder.join(CERTIFICATE_FILE), &trust.identity, 0o600)?;
            }
            files.iter().try_for_each(|(name, text)| put_whole(&folder.join(name), text.as_bytes(), 0o600))
        };
        write().explain(|error| format!("cannot write in {}: {error}", folder.display()))?;
        Ok(folder)
    }

    pub(super) fn step(&self, step: &str, began: Instant) {
        JournalledSteps { journal: self.journal, progress: self.progress }.step(step, began.elapsed());
    }
}
