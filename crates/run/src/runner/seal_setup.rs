//! Prepares the key of a cluster with auto-unseal, and keeps a cluster's keys for the search for secrets.

use super::RunError;
use super::run_error::setup_failed;
use crate::fault::KeepKeys;
use serde_json::json;
use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::path::Path;
use std::sync::Arc;
use vaultquake_cluster::backend::{Credentials, NewSeal, SealStanza};
use vaultquake_cluster::services::SealKms;
use vaultquake_model::record::RunFolder;
use vaultquake_model::{Scenario, SealKind, Server};

#[derive(Clone, Default)]
pub struct SealSetup {
    /// The seal's part of every node's configuration; `None` where people unseal the nodes.
    pub stanza: Option<SealStanza>,
    pub kms: Option<Arc<SealKms>>,
}

impl SealSetup {
    /// Starts the seals that the scenario migrates to, for nodes that are processes.
    pub async fn start_new_seals(
        scenario: &Scenario,
        server: &Server,
        binary: &Path,
        private: &Path,
    ) -> Result<Vec<NewSeal>, RunError> {
        let mut seals = Vec::new();
        for name in scenario.timeline.iter().filter_map(|step| step.to_seal).collect::<BTreeSet<_>>() {
            let Some(kind) = SealKind::of_target(name) else { continue };
            let folder = private.join(format!("new-{}", name.name()));
            std::fs::create_dir_all(&folder).map_err(setup_failed)?;
            let setup = Self::start(kind, "process", server, Some(binary), &folder).await?;
            let Some(stanza) = setup.stanza.clone() else { continue };
            seals.push(NewSeal { name, stanza, kms: Box::new(setup.open_at(Ipv4Addr::LOCALHOST)?) });
        }
        Ok(seals)
    }

    /// Starts what such a seal needs. `server` runs on this backend, and `binary` is its program on this
    /// machine.
    pub async fn start(
        kind: SealKind,
        backend: &'static str,
        server: &Server,
        binary: Option<&Path>,
        private: &Path,
    ) -> Result<Self, RunError> {
        match kind {
            SealKind::Shamir => Ok(Self { stanza: None, kms: None }),
            SealKind::Static if server.is_vault() => {
                let what = "HashiCorp Vault has no static seal; only OpenBao has one".to_owned();
                Err(RunError::Unsupported { backend, what })
            }
            SealKind::Static => {
                Ok(Self { stanza: Some(SealStanza::Static { key: rand::random() }), kms: None })
            }
            SealKind::Transit => {
                let binary = binary.ok_or_else(|| RunError::Unsupported {
                    backend,
                    what: "a transit seal needs the server's binary on this machine, to run the server that \
                           keeps the key; --server names an image"
                        .to_owned(),
                })?;
                let cannot =
                    |error: std::io::Error| RunError::SetUp(format!("cannot find the run folder: {error}"));
                let private = std::path::absolute(private).map_err(cannot)?;
                Ok(Self::with(SealKms::transit_of(server, binary, &private).await.map_err(setup_failed)?))
            }
            SealKind::AwsKms if server.lacks_cloud_seals() => {
                let what = format!(
                    "{} {} has no built-in awskms seal; releases before OpenBao 2.7 have one, such as \
                     --server openbao@2.6.2",
                    server.product, server.version
                );
                Err(RunError::Unsupported { backend, what })
            }
            SealKind::AwsKms => Ok(Self::with(SealKms::aws(private).await.map_err(setup_failed)?)),
        }
    }

    fn with(kms: SealKms) -> Self {
        Self { stanza: Some(kms.stanza()), kms: Some(Arc::new(kms)) }
    }

    /// Makes the KMS available to the nodes, which reach this machine at `host`.
    pub fn open_at(&self, host: Ipv4Addr) -> Result<Option<Arc<SealKms>>, RunError> {
        let Some(kms) = &self.kms else { return Ok(None) };
        kms.open_for_cluster_at(host).map_err(setup_failed)?;
        Ok(Some(kms.clone()))
    }
}

/// Keeps the keys of an attached cluster for the search for secrets. They are the user's, so they stay in
/// memory.
pub fn remember_in(folder: &RunFolder, canary: &str) -> KeepKeys {
    let folder = folder.clone();
    let canary = canary.to_owned();
    Box::new(move |access| {
        folder.remember_keys(as_json(access, &canary));
        Ok(())
    })
}

/// Saves the keys of a cluster that the run has initialised, until the run's folder is finished. The command
/// outside a runner container needs the file.
pub fn keep_in(folder: &RunFolder, canary: &str) -> KeepKeys {
    let folder = folder.clone();
    let canary = canary.to_owned();
    Box::new(move |access| {
        let written = folder.write_secret("secrets.json", as_json(access, &canary).as_bytes());
        written.map(drop).map_err(|error| error.to_string())
    })
}

fn as_json(access: &Credentials, canary: &str) -> String {
    json!({ "access": access, "canary": canary }).to_string()
}

/// For the copy of a cluster that is in use. Its keys stay in memory.
pub fn in_memory_key_store() -> KeepKeys {
    Box::new(|_| Ok(()))
}
