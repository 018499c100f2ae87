//! Connects to the API of Kubernetes.

use tokio::runtime::Runtime;
use vaultquake_driver::exit::Exit;
use vaultquake_driver::options::KubeLocation;
use vaultquake_kubernetes::api::KubeApi;

/// Why a command cannot go on, and its exit code.
pub type KubeFailure = (Exit, String);

pub fn runtime() -> Result<Runtime, KubeFailure> {
    vaultquake_driver::runtime::runtime().map_err(setup_failed)
}

/// Connects to the named cluster. Neither the context nor the namespace has a default.
pub async fn open(place: &KubeLocation) -> Result<KubeApi, KubeFailure> {
    let named = |value: &Option<String>, what: &str| {
        value.clone().ok_or_else(|| (Exit::Usage, format!("name the {what} with --{what} NAME")))
    };
    let (context, namespace) = (named(&place.context, "context")?, named(&place.namespace, "namespace")?);
    KubeApi::open(Some(&context), &namespace).await.map_err(|error| (Exit::Trouble, error.to_string()))
}

pub fn setup_failed(error: impl std::fmt::Display) -> KubeFailure {
    (Exit::Trouble, error.to_string())
}
