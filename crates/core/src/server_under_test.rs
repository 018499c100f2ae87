//! What a command tests: a server on this machine, or an existing cluster.

use crate::error::{CommandError, usage};
use crate::exit::Exit;
use crate::options::ServerChoice;
use crate::writable_folders::add_cache_hint;
use std::path::PathBuf;
use vaultquake_cluster::server::{ProvisionOptions, ServerBinary, ServerSpec, provision};
use vaultquake_cluster::services::{self, Installation, PostgresError};
use vaultquake_model::Server;
use vaultquake_run::runner::BackendChoice;

#[derive(Clone)]
pub struct ServerUnderTest {
    pub backend: BackendChoice,
    /// For an attached cluster only the product is known; the cluster reports its version.
    pub server: Server,
    /// The version after the upgrade, for upgrade scenarios.
    pub upgraded_to: Option<Server>,
    /// Facts about the server that reports must mention.
    pub overrides: Vec<String>,
    /// For scenarios that use a database; only searched for if there are any.
    pub postgres: Option<Installation>,
    /// The server's program on this machine, which is also a client. `None` if it exists only in an image or
    /// on other machines.
    pub program: Option<PathBuf>,
}

/// Finds or downloads the server; `progress` receives the steps.
pub fn server_binary(
    choice: &ServerChoice,
    progress: &mut dyn FnMut(&str),
) -> Result<ServerBinary, CommandError> {
    let spec: ServerSpec = choice.server.parse().map_err(|error| usage(format!("--server: {error}")))?;
    let options = ProvisionOptions { allow_unpinned: choice.allow_unpinned, ..ProvisionOptions::from_env()? };
    let server = provision(&spec, &options, progress)?;
    progress(&format!("{} {} from {}", server.product, server.version, server.path.display()));
    progress(&server.provenance());
    Ok(server)
}

impl ServerUnderTest {
    pub fn new(
        backend: BackendChoice,
        server: Server,
        overrides: Vec<String>,
        program: Option<PathBuf>,
    ) -> Self {
        Self { backend, server, upgraded_to: None, overrides, postgres: None, program }
    }

    /// Finds or downloads the database that some scenarios use. On an error, they are skipped or the command
    /// exits.
    pub fn find_postgres(&mut self, progress: &mut dyn FnMut(&str)) -> Result<(), CommandError> {
        if let BackendChoice::Attach { file, .. } = &self.backend {
            let reason = file.source().pick(
                "the attach file has no `postgres`: add it with `url`, `server_url` and `password_file`",
                "it needs a database, which --backend kubernetes does not provide",
            );
            let missing = || CommandError { exit: Exit::Trouble, why: reason.to_owned(), missing: true };
            return file.postgres.as_ref().map(drop).ok_or_else(missing);
        }
        let found = services::fetch_or_find(&ProvisionOptions::from_env()?, progress).map_err(|error| {
            CommandError {
                exit: Exit::Trouble,
                missing: matches!(error, PostgresError::Missing { .. }),
                why: add_cache_hint(error.to_string()),
            }
        })?;
        progress(&format!("PostgreSQL from {found}"));
        self.postgres = Some(found);
        Ok(())
    }
}

pub fn as_process(
    choice: &ServerChoice,
    progress: &mut dyn FnMut(&str),
) -> Result<ServerUnderTest, CommandError> {
    let server = server_binary(choice, progress)?;
    let overrides = vec![server.provenance()];
    let about = Server { product: server.product.to_string(), version: server.version };
    let backend = BackendChoice::Process { binary: server.path.clone(), upgrade_to: None };
    Ok(ServerUnderTest::new(backend, about, overrides, Some(server.path)))
}
