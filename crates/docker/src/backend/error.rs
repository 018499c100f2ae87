//! Why the containers of a cluster could not be prepared.

use crate::engine::DockerError;
use std::io;
use vaultquake_model::record::RecordError;

#[derive(Debug, thiserror::Error)]
pub enum DockerClusterError {
    #[error(transparent)]
    Engine(#[from] DockerError),
    #[error(transparent)]
    Record(#[from] RecordError),
    #[error("cannot prepare the nodes: {0}")]
    Nodes(#[from] io::Error),
}
