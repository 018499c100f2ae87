//! Saves the storage of a newly initialised first node for later runs. Most of the time to a cluster of three
//! voters is the first election, and a node that restarts alone becomes leader at once. A store that was
//! filled is saved in the same way, until its leases expire.
//!
//! The node has a new address in each run. The server reads it from its own recovery file, `raft/peers.json`.

use super::BootstrapError;
use crate::backend::{Credentials, DataDir};
use crate::machine::{blocking, copy_below};
use jiff::Timestamp;
use serde_json::json;
use sha2::{Digest, Sha256};
use std::fs::{self, DirBuilder, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use vaultquake_model::{Blueprint, Fill};

/// The format of the saved storage. Increase it when the format changes, so that storage saved by earlier
/// versions is ignored.
const FORMAT: &str = "1";
const STORE: &str = "store";
const ACCESS: &str = "access.json";
/// Has the time at which the first lease in the store expires.
const EXPIRES: &str = "expires";

/// The place where the storage of one kind of first node is saved. It may not exist yet.
#[derive(Clone, Debug)]
pub struct SavedState {
    folder: PathBuf,
    is_filled: bool,
}

impl SavedState {
    /// The place below `root` for this server and this blueprint. Only the blueprint's seal and audit devices
    /// count, because the storage depends on nothing else in it.
    pub fn of(root: &Path, server: &str, blueprint: &Blueprint) -> Self {
        Self::at(root, server, &json!([blueprint.seal, blueprint.audit]), false)
    }

    /// The place for a filled store. It is made without audit devices, so it fits any.
    pub fn of_fill(root: &Path, server: &str, blueprint: &Blueprint, fill: &Fill) -> Self {
        let kv_version = blueprint.kv().map(|(_, kv)| kv.version);
        Self::at(root, server, &json!([blueprint.seal, kv_version, fill]), true)
    }

    fn at(root: &Path, server: &str, contents: &serde_json::Value, is_filled: bool) -> Self {
        let digest = Sha256::digest(format!("{FORMAT}\n{server}\n{contents}"));
        let key = hex::encode(&digest[..16]);
        Self { folder: root.join(key), is_filled }
    }

    /// Everything below `root`, also what a killed run had begun to save.
    pub fn all(root: &Path) -> Vec<Self> {
        let entries = fs::read_dir(root).into_iter().flatten().flatten();
        entries.map(|entry| Self { folder: entry.path(), is_filled: false }).collect()
    }

    pub fn folder(&self) -> &Path {
        &self.folder
    }

    /// A filled store is large, and takes long to make again.
    pub fn is_filled(&self) -> bool {
        self.is_filled
    }

    /// When its first lease expires; `None` if it has none.
    pub fn expires(&self) -> Option<Timestamp> {
        fs::read_to_string(self.folder.join(EXPIRES)).ok()?.parse().ok()
    }

    pub fn exists(&self) -> bool {
        self.folder.join(ACCESS).is_file()
    }

    /// Fills the empty data folder of a node that does not run yet, and returns the keys to that storage.
    pub async fn restore(&self, store: &DataDir) -> Result<Credentials, BootstrapError> {
        let folder = self.folder.clone();
        let store = store.clone();
        let restored = blocking(move || {
            let access = serde_json::from_slice(&fs::read(folder.join(ACCESS))?)?;
            copy_below(&folder.join(STORE), &store.data)?;
            store.write_recovery_file(std::slice::from_ref(&store))?;
            Ok(access)
        });
        restored.await.map_err(cannot("use the saved storage"))
    }

    /// Saves the storage of a node that does not run. If another run has saved it meanwhile, that copy is
    /// kept: it is equally good.
    pub async fn save(&self, store: &DataDir, access: &Credentials) -> Result<(), BootstrapError> {
        self.save_until(store, access, None).await
    }

    /// The same for storage with leases.
    pub async fn save_until(
        &self,
        store: &DataDir,
        access: &Credentials,
        expires: Option<Timestamp>,
    ) -> Result<(), BootstrapError> {
        let folder = self.folder.clone();
        let store = store.clone();
        let access = access.clone();
        let kept = blocking(move || {
            let root = folder.parent().unwrap_or(Path::new("."));
            DirBuilder::new().recursive(true).mode(0o700).create(root)?;
            let part = root.join(format!(".{}", rand::random::<u64>()));
            let copied = copy_below(&store.data, &part.join(STORE)).and_then(|()| {
                let mut file =
                    OpenOptions::new().write(true).create_new(true).mode(0o600).open(part.join(ACCESS))?;
                file.write_all(&serde_json::to_vec(&access)?)?;
                expires.map_or(Ok(()), |expires| fs::write(part.join(EXPIRES), expires.to_string()))?;
                fs::rename(&part, &folder)
            });
            copied.or_else(|error| {
                let _ = fs::remove_dir_all(&part);
                if folder.is_dir() { Ok(()) } else { Err(error) }
            })
        });
        kept.await.map_err(cannot("save the storage for later runs"))
    }

    /// Removes saved storage, to be called when a node did not start with it.
    pub fn remove(&self) {
        let _ = fs::remove_dir_all(&self.folder);
    }
}

fn cannot(doing: &str) -> impl FnOnce(io::Error) -> BootstrapError {
    move |error| BootstrapError::Unexpected(format!("cannot {doing}: {error}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::PermissionsExt;

    fn data_dir(data: PathBuf) -> DataDir {
        DataDir { node: vaultquake_model::NodeId::new("n1"), data, raft_addr: "127.0.0.1:7".to_owned() }
    }

    #[tokio::test]
    async fn a_filled_store_is_kept_apart_by_what_it_holds_and_knows_its_end() {
        let folder = tempfile::tempdir().unwrap();
        let root = folder.path().join("states");
        let data = folder.path().join("data");
        fs::create_dir(&data).unwrap();
        let blueprint = vaultquake_model::testing::steady_run().build().info.scenario.blueprint;
        let fill = Fill { secrets: 1, leases: 2, ..Fill::EMPTY };
        let state = |server, fill| SavedState::of_fill(&root, server, &blueprint, &fill);
        let end = Some(Timestamp::UNIX_EPOCH);
        state("a", fill).save_until(&data_dir(data), &Credentials::default(), end).await.unwrap();
        assert!(
            state("a", fill).exists()
                && !state("b", fill).exists()
                && !state("a", Fill { leases: 3, ..fill }).exists()
        );
        assert!(!SavedState::of(&root, "a", &blueprint).exists());
        assert_eq!(SavedState::all(&root).iter().map(SavedState::expires).collect::<Vec<_>>(), [end]);
    }

    #[tokio::test]
    async fn saved_storage_is_restored_with_a_new_address() {
        let folder = tempfile::tempdir().unwrap();
        let at = |name: &str| folder.path().join(name);
        fs::create_dir_all(at("old/raft")).unwrap();
        fs::write(at("old/vault.db"), "store").unwrap();
        let blueprint = vaultquake_model::testing::steady_run().build().info.scenario.blueprint;
        let saved = SavedState::of(&at("states"), "openbao 2.7.2", &blueprint);
        assert_ne!(saved.folder, SavedState::of(&at("states"), "openbao 2.7.1", &blueprint).folder);
        assert!(!saved.exists());
        let access = Credentials { root_token: "secret".into(), ..Credentials::default() };
        saved.save(&data_dir(at("old")), &access).await.unwrap();
        // Saving a second time changes nothing.
        saved.save(&data_dir(at("old")), &access).await.unwrap();
        let mode = |path: PathBuf| fs::metadata(path).unwrap().permissions().mode() & 0o777;
        assert_eq!((mode(at("states")), mode(saved.folder.join(ACCESS))), (0o700, 0o600));
        assert_eq!(fs::read_dir(at("states")).unwrap().count(), 1, "no unfinished copy is left");

        fs::create_dir(at("new")).unwrap();
        let back = saved.restore(&data_dir(at("new"))).await.unwrap();
        assert_eq!(back.root_token, "secret");
        assert_eq!(fs::read_to_string(at("new/vault.db")).unwrap(), "store");
        let peers = fs::read_to_string(at("new/raft/peers.json")).unwrap();
        assert!(peers.contains(r#""address":"127.0.0.1:7""#), "{peers}");
        saved.remove();
        assert!(!saved.exists() && saved.restore(&data_dir(at("new"))).await.is_err());
    }
}
