//! Starts a ready-to-use cluster, in the foreground or in the background with an owner process, and stops it.
//! Measures and judges nothing.
//!
//! The owner restarts a node only after its process has ended. A server closes its port within milliseconds
//! of SIGTERM, but the process of a leader can live up to a second longer.

mod attach_file;
mod detach;
mod down;
mod folder;
mod request;
mod supervisor;

pub use detach::{detach, own};
pub use down::{Down, down};
pub use folder::{UpFolder, state_root};
pub use request::{UpRequest, steady_scenario, without_load};
pub use supervisor::run;

use serde::{Deserialize, Serialize};
use std::path::PathBuf;
use std::{fmt, io};
use vaultquake_cluster::bootstrap::BootstrapError;
use vaultquake_model::NodeId;

/// State of an `up`, saved as `state.json` in its folder. Contains no secrets, only the paths of their files.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "status", rename_all = "snake_case")]
pub enum UpState {
    Starting,
    Ready(UpCluster),
    Failed { reason: String },
}

/// A running cluster. Its `Display` is the text for users.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct UpCluster {
    pub name: String,
    /// The process that owns the servers.
    pub pid: u32,
    pub cluster_id: String,
    pub endpoints: Vec<(NodeId, String)>,
    pub ca_file: Option<PathBuf>,
    /// Contains the root token; mode 0600.
    pub token_file: PathBuf,
    /// For `run --backend attach --cluster`.
    pub attach_file: PathBuf,
}

#[derive(Debug, thiserror::Error)]
pub enum UpError {
    #[error("`{0}` is not a valid name for a cluster: use lower-case letters, digits and `-`, at most 40")]
    BadName(String),
    #[error(
        "a cluster named `{name}` is already up; stop it with `vaultquake down {name}`, or choose another \
         name"
    )]
    AlreadyUp { name: String },
    #[error("no cluster named `{name}` is up; running clusters: {}", up.join(", "))]
    NotUp { name: String, up: Vec<String> },
    #[error("no cluster is up")]
    NoneUp,
    #[error("several clusters are up; name one of them: {}", up.join(", "))]
    SeveralUp { up: Vec<String> },
    #[error("{what}: {}: {source}", path.display())]
    Io { what: &'static str, path: PathBuf, source: io::Error },
    #[error("cannot start the cluster: {0}")]
    Bootstrap(#[from] BootstrapError),
    /// Stopped before the cluster was up. Nothing remains.
    #[error("interrupted before the cluster was up")]
    Interrupted,
    #[error("{0}")]
    Failed(String),
}

impl fmt::Display for UpCluster {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "cluster `{}` is up, process {}", self.name, self.pid)?;
        for (id, url) in &self.endpoints {
            writeln!(f, "  {:<12} {url}", id.as_str())?;
        }
        if let Some(ca) = &self.ca_file {
            writeln!(f, "  CA           {}", ca.display())?;
        }
        writeln!(f, "  token file   {}", self.token_file.display())?;
        writeln!(f, "  attach file  {}", self.attach_file.display())
    }
}
