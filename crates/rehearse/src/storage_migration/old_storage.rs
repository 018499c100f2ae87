//! A real storage in the sandbox that holds the user's entries.

use crate::old_store::{OldStore, StoreKind, write_entry};
use crate::sandbox::{Job, StorageMigration};
use std::path::Path;
use std::time::Instant;
use vaultquake_cluster::bootstrap::Progress;
use vaultquake_cluster::services::FilledStorage;
use vaultquake_model::error::{Context, Result};

/// Dropping this ends its server.
pub(super) struct OldStorage {
    /// What follows the word `storage` in a configuration.
    pub stanza: String,
    _server: Option<FilledStorage>,
}

impl OldStorage {
    pub async fn fill(
        OldStore { kind, entries }: &OldStore,
        job: &Job,
        plan: &StorageMigration,
        folder: &Path,
        progress: &dyn Progress,
    ) -> Result<Self> {
        let began = Instant::now();
        let what = format!("put the entries into a new storage `{}`", kind.name());
        std::fs::create_dir_all(folder)?;
        let server = match kind {
            StoreKind::File => {
                entries.iter().try_for_each(|(key, value)| write_entry(folder, key, value)).map(|()| None)
            }
            StoreKind::Consul => {
                let program = plan.consul.clone().ok_or("there is no Consul")?;
                FilledStorage::consul(program, folder, entries).await.map(Some)
            }
            StoreKind::Postgresql => {
                let programs = job.run.postgres.as_ref().ok_or("there is no PostgreSQL")?;
                FilledStorage::postgresql(programs, folder, entries).await.map(Some)
            }
        };
        let server = server.context(&format!("cannot {what}"))?;
        progress.step(&what, began.elapsed());
        let options = server.as_ref().map_or_else(|| format!("path = {folder:?}"), FilledStorage::options);
        Ok(Self { stanza: format!("{:?} {{\n{options}\n}}", kind.name()), _server: server })
    }
}
