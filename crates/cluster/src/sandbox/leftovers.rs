//! What a rehearsal puts on disk of the copied cluster, and its removal.
//!
//! The list is written before anything of it exists. So it is also removed after a rehearsal that was killed,
//! by `vaultquake clean`.

use std::path::PathBuf;
use std::{fs, io};
use vaultquake_model::record::{RecordError, RunFolder};

/// The name of the socket of the relay to a KMS, in a folder that only its owner can enter.
pub const KMS_SOCKET: &str = "kms.sock";

/// In the private folder. Says that everything below is of a copied cluster.
const MARK: &str = "copy-of-a-cluster";
/// The folder for the two sides whose responses are compared.
pub const SIDES: &str = "sides";
/// The empty folder in which the file system of the sandbox is put together.
pub const ROOM: &str = "room";

/// The extension of a snapshot whose keys were wrapped again.
pub const REWRAPPED: &str = "rewrapped";

/// To be called before anything of the copied cluster is written.
pub fn expect_copy(folder: &RunFolder) -> Result<(), RecordError> {
    let notice = "This folder holds parts of a copied cluster. `vaultquake clean` removes them.\n";
    folder.write_secret(MARK, notice.as_bytes()).map(drop)
}

/// Whether the folder holds parts of a copied cluster.
pub fn has_copy(folder: &RunFolder) -> bool {
    fs::symlink_metadata(folder.private().join(MARK)).is_ok_and(|about| about.is_file())
}

/// Removes everything of a copied cluster, and then the list. Returns what was there. Does nothing in other
/// run folders.
pub fn remove_copy(folder: &RunFolder) -> io::Result<Vec<PathBuf>> {
    let private = folder.private();
    if !has_copy(folder) {
        return Ok(Vec::new());
    }
    let mut removed = Vec::new();
    let mut first_error = None;
    // Every folder: besides stores, they hold what clients have read from the copy.
    let mut paths: Vec<_> = fs::read_dir(&private)?.flatten().map(|entry| entry.path()).collect();
    paths.retain(|path| {
        path.is_dir() || path.ends_with(KMS_SOCKET) || path.extension() == Some(REWRAPPED.as_ref())
    });
    for path in paths.into_iter().chain(folder.snapshots()?) {
        let done = match fs::symlink_metadata(&path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
            Err(error) => Err(error),
            Ok(about) if about.is_dir() => fs::remove_dir_all(&path),
            Ok(_) => fs::remove_file(&path),
        };
        match done {
            Ok(()) => removed.push(path),
            // Everything else is removed all the same.
            Err(error) => first_error = first_error.or(Some(error)),
        }
    }
    if let Some(error) = first_error {
        return Err(error);
    }
    fs::remove_file(private.join(MARK))?;
    Ok(removed)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_is_marked_as_a_copy_is_removed() {
        let out = tempfile::tempdir().unwrap();
        let folder = RunFolder::make(out.path().join("run")).unwrap();
        let fill = || {
            fs::create_dir_all(folder.private().join("nodes/n1/data")).unwrap();
            fs::create_dir_all(folder.private().join("home-of-a-client")).unwrap();
            folder.write_snapshot("before-the-upgrade", b"store").unwrap();
            folder.write_secret("secrets.json", b"{}").unwrap();
        };
        fill();
        assert!(remove_copy(&folder).unwrap().is_empty() && folder.private().join("nodes").exists());
        expect_copy(&folder).unwrap();
        assert_eq!(remove_copy(&folder).unwrap().len(), 3);
        let mut left: Vec<_> =
            fs::read_dir(folder.private()).unwrap().map(|entry| entry.unwrap().file_name()).collect();
        left.sort();
        assert_eq!(left, [".gitignore", "secrets.json"]);
        assert!(remove_copy(&folder).unwrap().is_empty());
    }
}
