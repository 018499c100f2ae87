//! Makes the KMS, the storage and the sinks of metrics respond where a node's files expect them.
//!
//! No file shows that a service exists. So what all nodes agree on is taken to be right, and what differs
//! between nodes or in a rollout keeps the verdict undecided. Keys, databases, tables and paths with other
//! names are really others.

mod assumptions;
mod aws_key;
mod cloud;
mod consumer;
mod copy;
mod seal;
mod stand_in_seal;
mod storage;
mod telemetry;
#[cfg(test)]
mod tests;

pub(super) use seal::refuse_migration;
pub(super) use stand_in_seal::{is_kms_plugin, is_replaced_seal};

use super::certificates::replace_inline;
use super::config::NodeConfig;
use super::surroundings::Site;
use crate::snapshot_copy::SnapshotCopy;
use consumer::{Consumer, Shared};
use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tokio::sync::OnceCell;
use vaultquake_cluster::hosts::Host;
use vaultquake_cluster::services::{SealKms, StorageAccess};
use vaultquake_model::Server;
use vaultquake_model::error::Result;

/// What the run has started on this machine.
pub struct Services {
    pub collector: Option<SocketAddr>,
    /// Present when the nodes get the data of a snapshot.
    pub copied: Option<Arc<dyn SnapshotCopy>>,
    /// It is started late if only a later node or the next files need it.
    kms: OnceCell<Arc<SealKms>>,
    storage: Option<StorageAccess>,
    server: Server,
    binary: PathBuf,
    private: PathBuf,
    shared: Arc<Shared>,
}

impl Services {
    pub fn new(
        kms: Option<Arc<SealKms>>,
        storage: Option<StorageAccess>,
        collector: Option<SocketAddr>,
        server: &Server,
        binary: &Path,
        private: &Path,
    ) -> Self {
        let server = server.clone();
        let binary = binary.into();
        let private = private.into();
        Self {
            collector,
            copied: None,
            kms: OnceCell::new_with(kms),
            storage,
            server,
            binary,
            private,
            shared: Arc::default(),
        }
    }

    /// May edit the files and add variables. Nodes must come in the order of the cluster. An error means that
    /// the files cannot run as they are.
    pub async fn provide(
        &self,
        site: &Site,
        host: &Arc<Host>,
        front: &Host,
        config: &mut NodeConfig,
    ) -> Result<()> {
        let node = Consumer::new(site, host, front, config, &self.shared);
        self.provide_to(&node, config).await.map_err(|error| site.account.cannot_host(config.path(), &error))
    }

    async fn provide_to(&self, node: &Consumer<'_>, config: &mut NodeConfig) -> Result<()> {
        if let Some(copied) = &self.copied {
            copy::replace_seal(node.site, node.host, config, copied.seal_stanza())?;
            copied
                .plugins()
                .map_or(Ok(()), |folder| copy::provide_plugins(node.site, node.host, config, folder))?;
        }
        cloud::replace_auto_join(&node.assumptions, config, self.shared.first_node())?;
        aws_key::compare(&node.assumptions, config)?;
        cloud::switch_off(config)?;
        stand_in_seal::replace(&node.assumptions, config, !self.server.lacks_cloud_seals())?;
        seal::provide_static_keys(node, config)?;
        if config.stanzas("seal").iter().any(|seal| matches!(&*seal.kind, "transit" | "awskms")) {
            seal::provide(node, config, self.kms.get_or_try_init(|| self.start_kms()).await?)?;
        }
        storage::provide(node, config, self.storage.as_ref(), self.server.is_vault()).await?;
        telemetry::provide(node, config)?;
        let identity = node.site.ca.identity(&node.host.names())?;
        config.edit(|file, hcl| replace_inline(file, hcl, &identity))
    }

    async fn start_kms(&self) -> Result<Arc<SealKms>> {
        let kms = SealKms::transit_of(&self.server, &self.binary, &self.private).await?;
        kms.open_at(Ipv4Addr::LOCALHOST)?;
        Ok(kms.into())
    }
}
