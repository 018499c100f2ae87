//! Why a run failed before or after its load.

use vaultquake_client::{ClientError, EndpointError};
use vaultquake_cluster::bootstrap::BootstrapError;
use vaultquake_model::record::RecordError;

#[derive(Debug, thiserror::Error)]
pub enum RunError {
    #[error(transparent)]
    Record(#[from] RecordError),
    #[error(transparent)]
    Bootstrap(#[from] BootstrapError),
    #[error(transparent)]
    Api(#[from] ClientError),
    #[error(transparent)]
    Endpoint(#[from] EndpointError),
    #[error("{0}")]
    SetUp(String),
    /// A test before the load failed. The last lines of its hook may contain a secret, so the message does
    /// not quote them.
    #[error("{why}")]
    Trial { why: String, last_lines: Vec<String> },
    /// A backend cannot do what the scenario needs, by design.
    #[error("unsupported on the {backend} backend: {what}")]
    Unsupported { backend: &'static str, what: String },
    /// The run failed, and afterwards something could not be cleaned up.
    #[error("{first}\n  {left}")]
    Left { first: Box<RunError>, left: Box<RunError> },
}

impl RunError {
    /// The last lines of the hook that failed. They are for the terminal only.
    pub fn last_lines(&self) -> &[String] {
        match self {
            RunError::Trial { last_lines, .. } => last_lines,
            RunError::Left { first, .. } => first.last_lines(),
            _ => &[],
        }
    }
}

pub(super) fn setup_failed(error: impl std::fmt::Display) -> RunError {
    RunError::SetUp(error.to_string())
}
