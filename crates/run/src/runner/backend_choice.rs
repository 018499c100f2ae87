//! Who runs the nodes of a run.

use super::storage_setup::Nodes;
use crate::snapshot_copy::SnapshotCopy;
use futures_util::future::BoxFuture;
use std::path::PathBuf;
use std::sync::Arc;
use vaultquake_cluster::backend::Cluster;
use vaultquake_cluster::launch::ContainerBackend;
use vaultquake_model::{AttachFile, Server};

#[derive(Clone)]
pub enum BackendChoice {
    /// Child processes of this server binary. `upgrade_to` is the binary for upgraded nodes.
    Process { binary: PathBuf, upgrade_to: Option<PathBuf> },
    /// Containers of this image (name or id), in which `program` is the server. `upgrade_to` is the image and
    /// the program for upgraded nodes. `here` is the binary of the same server on this machine, if there is
    /// one. Services use it.
    Docker {
        image: String,
        program: String,
        upgrade_to: Option<(String, String)>,
        here: Option<PathBuf>,
        containers: &'static dyn ContainerBackend,
    },
    /// An attached cluster. `exe` is this program, which is started again as the watchdog. Hooks that upgrade
    /// a node get `upgrade_to`.
    Attach { file: Box<AttachFile>, exe: PathBuf, upgrade_to: Option<String> },
    /// Child processes, whose store is the copy of another cluster.
    Copied { binary: PathBuf, upgrade_to: Option<PathBuf>, copied: Arc<dyn SnapshotCopy> },
    /// Another backend, with `front` between the harness and its nodes.
    Behind { backend: Box<BackendChoice>, front: Front },
}

impl BackendChoice {
    /// What tells the saved stores of this server from those of others; `None` if the store is that of
    /// another cluster.
    pub(super) fn store_key(&self, server: &Server) -> Option<String> {
        // A replaced binary counts as another server, whatever version it reports.
        let program = match self {
            Self::Process { binary, .. } => {
                let about = std::fs::metadata(binary).ok();
                let about = about.and_then(|about| Some((about.len(), about.modified().ok()?)));
                format!("{} {about:?}", binary.display())
            }
            Self::Docker { image, .. } => image.clone(),
            Self::Behind { backend, .. } => return backend.store_key(server),
            Self::Attach { .. } | Self::Copied { .. } => return None,
        };
        Some(format!("{} {} {program}", server.product, server.version))
    }

    pub(super) fn nodes(&self) -> Nodes {
        match self {
            Self::Process { .. } => Nodes::Processes,
            Self::Copied { .. } => Nodes::Copies,
            Self::Docker { .. } => Nodes::Containers,
            Self::Attach { .. } => Nodes::Attached,
            Self::Behind { backend, .. } => backend.nodes(),
        }
    }

    /// The same backend with the version that nodes have after the upgrade. An earlier version need not
    /// understand the latest data.
    pub fn after_upgrades(&self) -> Self {
        match self {
            Self::Process { upgrade_to: Some(binary), .. } => {
                Self::Process { binary: binary.clone(), upgrade_to: None }
            }
            Self::Docker { upgrade_to: Some((image, program)), here, containers, .. } => Self::Docker {
                containers: *containers,
                image: image.clone(),
                program: program.clone(),
                upgrade_to: None,
                here: here.clone(),
            },
            Self::Copied { upgrade_to: Some(binary), copied, .. } => {
                Self::Copied { binary: binary.clone(), upgrade_to: None, copied: copied.clone() }
            }
            Self::Behind { backend, front } => {
                Self::Behind { backend: Box::new(backend.after_upgrades()), front: front.clone() }
            }
            Self::Process { .. } | Self::Docker { .. } | Self::Attach { .. } | Self::Copied { .. } => {
                self.clone()
            }
        }
    }
}

/// Puts something, such as proxies, in front of a cluster's nodes. The run sees only the cluster that this
/// returns. Called once for each cluster that the run starts.
pub type Front =
    Arc<dyn Fn(Arc<dyn Cluster>) -> BoxFuture<'static, Result<Arc<dyn Cluster>, String>> + Send + Sync>;
