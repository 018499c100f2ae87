//! What opens a copy beside its unseal keys and its seal.

use super::CopiedCluster;
use crate::copy::namespaces::{NamespaceKeys, unseal_namespaces};
use crate::wrapped_keys::Rewrapped;
use std::path::{Path, PathBuf};
use vaultquake_client::Client;
use vaultquake_cluster::bootstrap::BootstrapError;
use vaultquake_cluster::sandbox::leftovers::REWRAPPED;

pub(crate) struct MoreKeys {
    pub rewrapped: Option<Rewrapped>,
    pub namespaces: NamespaceKeys,
    /// For the snapshot with the rewrapped keys.
    pub private: PathBuf,
}

impl CopiedCluster {
    pub(crate) fn add_keys(&self, keys: MoreKeys) {
        let _ = self.more_keys.set(keys);
    }

    pub fn snapshot(&self) -> &Path {
        &self.snapshot
    }

    /// The snapshot in a form that the seal of the copy opens. A rewritten file is removed when the result is
    /// dropped.
    pub fn restorable(&self, snapshot: &Path) -> Result<Box<dyn AsRef<Path> + Send + Sync>, BootstrapError> {
        let Some(MoreKeys { rewrapped: Some(rewrapped), private, .. }) = self.more_keys.get() else {
            return Ok(Box::new(snapshot.to_owned()));
        };
        let written = tempfile::NamedTempFile::with_suffix_in(format!(".{REWRAPPED}"), private)
            .and_then(|file| rewrapped.rewrite(snapshot, &file).map(|()| file));
        let failed =
            |error| BootstrapError::Unexpected(format!("cannot rewrite {}: {error}", snapshot.display()));
        Ok(Box::new(written.map_err(failed)?))
    }

    /// `operator` is a client of the active node.
    pub(crate) async fn unseal_namespaces(&self, operator: &Client) -> Result<(), BootstrapError> {
        match self.more_keys.get() {
            Some(keys) => unseal_namespaces(operator, &keys.namespaces).await,
            None => Ok(()),
        }
    }
}
