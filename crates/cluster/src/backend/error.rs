//! Why a backend could not start, change or examine a node.

use vaultquake_client::ClientError;
use vaultquake_model::NodeId;

#[derive(Debug, thiserror::Error)]
pub enum ClusterError {
    /// Nothing was done, because the node is not in a state in which this applies.
    #[error("{0}")]
    NotApplicable(String),
    #[error("{0}")]
    Failed(String),
    /// A node was started, but its process ended before it responded.
    #[error("{node}: {how}: {}", beginning(said))]
    Ended { node: NodeId, how: String, said: Vec<String> },
    #[error(transparent)]
    Api(#[from] ClientError),
}

impl ClusterError {
    /// A node should be upgraded, but no second version was given.
    pub fn no_second_version() -> Self {
        Self::NotApplicable("there is no second version".to_owned())
    }
}

const CANNOT_LOCK: &str = "This machine does not let the server lock memory: add a last --config file with \
                           `disable_mlock = true`, or run the process backend as root";

/// Only the first lines, because they say what a dump is about.
fn beginning(log: &[String]) -> String {
    let lines = log[..log.len().min(4)].join(" | ");
    if lines.contains("Failed to lock memory") { format!("{lines}. {CANNOT_LOCK}") } else { lines }
}

impl From<vaultquake_model::error::Error> for ClusterError {
    fn from(error: vaultquake_model::error::Error) -> Self {
        Self::Failed(error.into())
    }
}
