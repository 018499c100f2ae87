//! Turns a blueprint into a Compose file that users start themselves, with node configurations and
//! certificates. Once the cluster runs, it also writes the files to attach to it. Starts no container.
//!
//! * Nodes have the names of their services, in the file and in the certificates, and are published on
//!   loopback.
//! * Faults on such a cluster are hooks that run `docker`, so it is attached to like any other cluster.
//! * The committed files contain no secret: `compose --out` writes keys and configurations next to them. A
//!   test compares the committed copies with the output of the program.

mod attach_file;
mod bootstrap;
mod files;
mod ports;

pub use bootstrap::{Bootstrapped, bootstrap};
pub use files::{HELPERS, render, render_at, write_cluster_at, write_helpers};
pub use ports::taken_ports;

use std::io;
use std::path::{Path, PathBuf};
use vaultquake_cluster::bootstrap::BootstrapError;
use vaultquake_model::{Blueprint, NodeId};

/// Name of the Compose file in the output folder.
pub const COMPOSE_FILE: &str = "compose.yaml";

/// Default port of the first node.
pub const FIRST_PORT: u16 = API_PORT;

/// Inside its container, every node listens on the same ports.
const API_PORT: u16 = 8200;
const CLUSTER_PORT: u16 = 8201;

#[derive(Debug, thiserror::Error)]
pub enum ComposeError {
    #[error("{what} {}: {source}", path.display())]
    Io { what: &'static str, path: PathBuf, source: io::Error },
    #[error(
        "{} already exists, and new certificates would lock out its cluster; remove the folder, or choose another",
        .0.display()
    )]
    Taken(PathBuf),
    #[error("{} is missing; write it with `vaultquake compose {blueprint} --out {}`", path.display(), out.display())]
    NotWritten { path: PathBuf, blueprint: String, out: PathBuf },
    #[error(
        "{node} at {url} does not answer: {why}; start it first with `docker-compose up -d` in {}", out.display()
    )]
    NotUp { node: NodeId, url: String, why: String, out: PathBuf },
    #[error(
        "{node} at {url} is already initialised, and its keys cannot be read again. For a new cluster, use \
         `docker-compose down` and another folder"
    )]
    Initialised { node: NodeId, url: String },
    #[error("cannot set up the cluster: {0}")]
    Bootstrap(#[from] BootstrapError),
    #[error("{0}")]
    Failed(String),
}

impl ComposeError {
    fn io(what: &'static str, path: &std::path::Path) -> impl FnOnce(std::io::Error) -> Self {
        move |source| Self::Io { what, path: path.to_owned(), source }
    }
}

/// A node in the Compose file.
struct ComposeNode {
    id: String,
    container: String,
    /// Port on this machine's loopback address: 8200, 8202, 8204 by default.
    host_port: u16,
}

fn nodes_of(blueprint: &Blueprint, first_port: u16) -> Vec<ComposeNode> {
    let node = |index: u16| {
        let id = format!("n{}", index + 1);
        let host_port = first_port.saturating_add(2 * index);
        ComposeNode { container: format!("{}-{id}", blueprint.name), id, host_port }
    };
    (0..u16::from(blueprint.nodes)).map(node).collect()
}

fn scheme(blueprint: &Blueprint) -> &'static str {
    if blueprint.tls.enabled { "https" } else { "http" }
}

fn ca_file(out: &Path) -> PathBuf {
    out.join("tls/ca.pem")
}
