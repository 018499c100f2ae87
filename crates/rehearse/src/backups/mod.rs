//! What a restore drill learns without a key or a server: which snapshot is the newest, whether it is whole,
//! what it and the one before it hold, and how fast the cluster writes.

mod contents;
mod folder;
mod write_rate;

pub use contents::Contents;
pub(crate) use contents::{folder_of, for_each_entry};
pub use folder::SnapshotFile;
pub use write_rate::LoggedWrites;

use serde::{Deserialize, Serialize};
use std::fs::File;
use std::path::{Path, PathBuf};
use vaultquake_cluster::snapshot::look_into;
use vaultquake_model::error::{Context, Result};

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Backups {
    pub newest: SnapshotFile,
    pub condition: Condition,
    /// The newest of the others that is whole.
    pub previous: Option<(SnapshotFile, Contents)>,
    /// The snapshots between the two, which are not whole.
    pub broken: Vec<PathBuf>,
    /// A file of the folder that is no snapshot, and was changed after the newest one.
    pub newer_file: Option<PathBuf>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Condition {
    Whole(Contents),
    Broken { why: String },
}

impl Backups {
    /// `path` is a snapshot, or a folder of them. Each file that is read is announced to `progress`.
    pub fn read(path: &Path, progress: &dyn Fn(&str)) -> Result<Self> {
        let folder::Listing { newest, older, newer_file } = folder::list(path)?;
        let condition = condition_of(&newest, progress)?;
        let mut previous = None;
        let mut broken = Vec::new();
        for file in older {
            // An older file that cannot be opened must not keep the newest from being tested.
            if let Ok(Condition::Whole(contents)) = condition_of(&file, progress) {
                previous = Some((file, contents));
                break;
            }
            broken.push(file.path);
        }
        Ok(Self { newest, condition, previous, broken, newer_file })
    }

    pub fn contents(&self) -> Option<&Contents> {
        match &self.condition {
            Condition::Whole(contents) => Some(contents),
            Condition::Broken { .. } => None,
        }
    }
}

fn condition_of(file: &SnapshotFile, progress: &dyn Fn(&str)) -> Result<Condition> {
    let path = file.path.display();
    progress(&format!("checking {path}"));
    let open = || File::open(&file.path).explain(|error| format!("--snapshot: cannot read {path}: {error}"));
    if file.bytes == 0 {
        return Ok(Condition::Broken { why: "it is empty".to_owned() });
    }
    if let Err(reason) = look_into(open()?) {
        let reason = reason.trim_start_matches("the snapshot is damaged: ");
        return Ok(Condition::Broken { why: format!("it is cut off or damaged ({reason})") });
    }
    Ok(match Contents::read(open()?) {
        Ok(contents) if contents.entries() > 0 => Condition::Whole(contents),
        Ok(_) => Condition::Broken { why: "it holds no entry".to_owned() },
        Err(error) => Condition::Broken { why: format!("its checksums are valid, but {error}") },
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_cluster::snapshot::testing::snapshot;

    #[test]
    fn a_broken_newest_file_is_never_skipped() {
        let whole = snapshot(&[("core/keyring", "x"), ("logical/a/b", "y")]);
        for (content, expected) in [(&whole[..0], "empty"), (&whole[..5], "cut off")] {
            let folder = tempfile::tempdir().unwrap();
            std::fs::write(folder.path().join("raft-1"), &whole).unwrap();
            let newest = folder.path().join("raft-2");
            std::fs::write(&newest, content).unwrap();
            let later = std::time::UNIX_EPOCH + std::time::Duration::from_secs(1_800_000_000);
            File::options().write(true).open(&newest).unwrap().set_modified(later).unwrap();
            let backups = Backups::read(folder.path(), &|_| {}).unwrap();
            assert_eq!(backups.newest.path, newest);
            assert!(matches!(&backups.condition, Condition::Broken { why } if why.contains(expected)));
            assert_eq!(backups.previous.unwrap().1.entries(), 2);
        }
    }
}
