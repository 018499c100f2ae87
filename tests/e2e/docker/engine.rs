//! Whether there is a container engine for nodes, for tests that need one.

use vaultquake_docker::engine::Engine;
use vaultquake_test_support::Unmet;

/// Checks it as the program itself does.
pub fn docker_engine() -> Result<(), Unmet> {
    let runtime = tokio::runtime::Runtime::new().map_err(|error| Unmet::Broken(error.to_string()))?;
    let asked = runtime.block_on(async { Engine::connect().await.and_then(|engine| engine.check()) });
    asked.map_err(|error| Unmet::Missing(error.to_string()))
}
