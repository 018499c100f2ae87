//! Reads the copy of a storage other than Raft: the folder of `file`, an export of Consul, or a dump of
//! PostgreSQL.
//!
//! Only the entries are taken. No statement of a dump is executed, and no server gets the user's own files.

mod consul_export;
mod file_folder;
mod postgresql_dump;
#[cfg(test)]
mod tests;

pub(crate) use file_folder::write_entry;

use crate::wrapped_keys::WrappedKeys;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{BufRead, BufReader};
use std::path::Path;
use vaultquake_cluster::snapshot::{SealSeen, SnapshotSeen};
use vaultquake_model::bail;
use vaultquake_model::error::Result;

const FORMS: &str = "name the folder that `storage \"file\"` has as its `path`, the output of `consul kv \
                     export`, or that of `pg_dump` in its plain format, not compressed";
const SEAL_CONFIG: &str = "core/seal-config";
const LEADERS_LOCK: &str = "core/lock";
const MIGRATION_LOCK: &str = "core/migration";

/// The stored values by their keys.
pub type Entries = BTreeMap<String, Vec<u8>>;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum StoreKind {
    File,
    Consul,
    Postgresql,
}

impl StoreKind {
    /// As in a `storage` stanza.
    pub fn name(self) -> &'static str {
        match self {
            Self::File => "file",
            Self::Consul => "consul",
            Self::Postgresql => "postgresql",
        }
    }
}

pub struct OldStore {
    pub kind: StoreKind,
    pub entries: Entries,
}

impl OldStore {
    pub fn read(path: &Path) -> Result<Self> {
        let (kind, mut entries) = if path.is_dir() {
            (StoreKind::File, file_folder::read(path)?)
        } else {
            let mut text = BufReader::new(File::open(path)?);
            if text.fill_buf()?.starts_with("\u{feff}".as_bytes()) {
                text.consume('\u{feff}'.len_utf8());
            }
            match text.fill_buf()?.trim_ascii_start().first() {
                Some(b'[') => (StoreKind::Consul, consul_export::read(text)?),
                _ => (StoreKind::Postgresql, postgresql_dump::read(text)?),
            }
        };
        if !entries.contains_key(SEAL_CONFIG) {
            bail!("it holds no store that can be migrated to Raft; {FORMS}");
        }
        if entries.contains_key(MIGRATION_LOCK) {
            bail!(
                "it has the lock of a migration that has not ended, so no server starts on it; if none is \
                 running, remove the lock with `operator migrate -reset`, and copy the store again"
            );
        }
        entries.remove(LEADERS_LOCK);
        Ok(Self { kind, entries })
    }

    /// What it shows without a key.
    pub fn seen(&self) -> Result<(SnapshotSeen, SealSeen)> {
        let config = |key| serde_json::from_slice::<SealSeen>(self.entries.get(key)?).ok();
        let mut seal = config(SEAL_CONFIG).ok_or("the entry that describes its seal is damaged")?;
        if seal.kind != "shamir"
            && let Some(recovery) = config("core/recovery-config")
        {
            seal.threshold = recovery.threshold;
        }
        let versions = self.entries.keys().filter_map(|key| key.strip_prefix("core/versions/"));
        let seen = SnapshotSeen {
            bytes: self.entries.iter().map(|(key, value)| (key.len() + value.len()) as u64).sum(),
            versions: versions.map(str::to_owned).collect(),
            ..SnapshotSeen::default()
        };
        Ok((seen, seal))
    }

    pub fn wrapped_keys(&self) -> Result<WrappedKeys> {
        WrappedKeys::among(&self.entries)
    }
}
