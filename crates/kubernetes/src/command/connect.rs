//! Connects to the API of Kubernetes.

use crate::api::KubeApi;
use tokio::runtime::Runtime;
use vaultquake_core::error::{CommandError, usage};
use vaultquake_core::exit::Exit;
use vaultquake_core::options::KubeLocation;

pub fn runtime() -> Result<Runtime, CommandError> {
    vaultquake_core::runtime::runtime().map_err(setup_failed)
}

/// Connects to the named cluster. Neither the context nor the namespace has a default.
pub async fn open(location: &KubeLocation) -> Result<KubeApi, CommandError> {
    let named = |value: &Option<String>, what: &str| {
        value.clone().ok_or_else(|| usage(format!("name the {what} with --{what} NAME")))
    };
    let context = named(&location.context, "context")?;
    let namespace = named(&location.namespace, "namespace")?;
    KubeApi::open(Some(&context), &namespace).await.map_err(setup_failed)
}

pub fn setup_failed(reason: impl ToString) -> CommandError {
    CommandError::setup(reason)
}

pub fn interruption() -> CommandError {
    CommandError { exit: Exit::Interrupted, ..usage("interrupted before the run began") }
}
