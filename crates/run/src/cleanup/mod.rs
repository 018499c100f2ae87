//! Removes what killed runs left on attached clusters. Never touches anything of a live run, or
//! anything without Vaultquake's name or label.

mod attached_cluster;

pub use attached_cluster::{clean_cluster, clean_runs_on_cluster};

use std::path::PathBuf;

/// The result for one run folder, one cluster, or the container engine.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Cleaned {
    /// `None` for a cluster or an engine.
    pub folder: Option<PathBuf>,
    /// The run is alive, because it holds its lock. Nothing was touched.
    pub alive: bool,
    /// What was done, one sentence each; empty when nothing was left.
    pub did: Vec<String>,
    /// What could not be done, one sentence each.
    pub trouble: Vec<String>,
}

#[derive(Debug, thiserror::Error)]
pub enum CleanError {
    #[error("{} is not a run folder: it lacks private/lock or journal.jsonl", .0.display())]
    NotARun(PathBuf),
    /// Nothing was done on the cluster.
    #[error("{0}")]
    Refused(String),
    #[error("{0}")]
    Failed(String),
}
