//! How a run ended in another process: in the sandbox, or in a runner container.

use serde::{Deserialize, Serialize};
use vaultquake_cluster::bootstrap::BootstrapError;
use vaultquake_run::runner::{RunError, Stop, StopReason};

#[derive(Serialize, Deserialize)]
pub enum End {
    Ran,
    /// Vaultquake itself failed after the setup.
    HarnessError(String),
    WrongKeys(String),
    Unsupported(String),
    Failed(String),
}

impl End {
    pub fn of(ended: Result<(), RunError>, stop: &Stop) -> Self {
        match (ended, stop.reason()) {
            (Ok(()), Some(StopReason::Trouble(reason))) => Self::HarnessError(reason),
            (Ok(()), _) => Self::Ran,
            (Err(RunError::Bootstrap(BootstrapError::WrongKeys(reason))), _) => Self::WrongKeys(reason),
            (Err(RunError::Unsupported { what, .. }), _) => Self::Unsupported(what),
            (Err(error), _) => Self::Failed(error.to_string()),
        }
    }

    /// As if the run had been in this process.
    pub fn into_result(self, backend: &'static str, stop: &Stop) -> Result<(), RunError> {
        match self {
            Self::Ran => Ok(()),
            Self::HarnessError(reason) => {
                stop.ask(StopReason::Trouble(reason));
                Ok(())
            }
            Self::WrongKeys(reason) => Err(BootstrapError::WrongKeys(reason).into()),
            Self::Unsupported(what) => Err(RunError::Unsupported { backend, what }),
            Self::Failed(reason) => Err(RunError::SetUp(reason)),
        }
    }
}
