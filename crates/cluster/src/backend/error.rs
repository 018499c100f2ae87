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

/// Only the first lines are quoted, because they say what a dump is about.
const QUOTED_LINES: usize = 4;

fn beginning(log: &[String]) -> String {
    quote(&log[..log.len().min(QUOTED_LINES)])
}

/// The last of the lines that [`ClusterError::Ended`] quotes. Unlike those before it, it seldom differs
/// between nodes.
pub fn last_quoted_line(log: &[String]) -> String {
    let end = log.len().min(QUOTED_LINES);
    quote(&log[end.saturating_sub(1)..end])
}

fn quote(lines: &[String]) -> String {
    let lines = lines.join(" | ");
    if lines.contains("Failed to lock memory") { format!("{lines}. {CANNOT_LOCK}") } else { lines }
}

impl From<vaultquake_model::error::Error> for ClusterError {
    fn from(error: vaultquake_model::error::Error) -> Self {
        Self::Failed(error.into())
    }
}
