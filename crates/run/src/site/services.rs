//! Makes the KMS and the storage respond where a node's files expect them.

use super::config::{NodeConfig, address};
use super::surroundings::Site;
use std::net::SocketAddr;
use std::sync::Arc;
use vaultquake_cluster::hosts::Host;
use vaultquake_cluster::services::SealKms;
use vaultquake_configcheck::STAND_IN_SECRET;
use vaultquake_model::bail;
use vaultquake_model::error::Result;

/// What the run has started on this machine.
pub struct Services {
    pub kms: Option<Arc<SealKms>>,
    pub collector: Option<SocketAddr>,
}

impl Services {
    /// May edit the files and add variables. An error means that the files cannot run as they are.
    pub async fn provide(&self, site: &Site, host: &Arc<Host>, config: &mut NodeConfig) -> Result<()> {
        if config.raft().is_none() {
            bail!("the sandbox lacks its storage");
        }
        for seal in config.stanzas("seal") {
            let (Some(kms), "transit") = (&self.kms, &*seal.kind) else {
                bail!("the sandbox lacks its seal")
            };
            let text = |key| seal.text(key).unwrap_or_default();
            let at = address(&text("address")).ok_or("its seal has no address")?;
            let to = kms.add_key(&text("mount_path"), &text("key_name"), STAND_IN_SECRET).await?;
            site.forward(host, &at, seal.text("tls_server_name").as_slice(), to)?;
        }
        config.environment.insert("VAULT_TOKEN".into(), STAND_IN_SECRET.into());
        Ok(())
    }
}
