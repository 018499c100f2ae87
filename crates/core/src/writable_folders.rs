//! Checks whether a run can write to its folders, before anything is downloaded or started. `doctor` uses the
//! same check.

use std::path::Path;
use std::{fs, io};
use vaultquake_cluster::server::cache_folder;
use vaultquake_model::error::{Context, Result};

pub const CACHE_HINT: &str = "choose another place with VAULTQUAKE_CACHE=DIR";
pub const REPORTS_HINT: &str = "choose another place with --out DIR";

/// Creates and removes a folder in `path`, or in its nearest existing parent.
pub fn try_folder(path: &Path) -> io::Result<()> {
    let path = std::path::absolute(path)?;
    // Not `exists`, which is false for a broken symbolic link. Such a link also blocks the folder.
    let there = path.ancestors().find(|ancestor| ancestor.symlink_metadata().is_ok());
    let there = there.unwrap_or(Path::new("/"));
    let tried = there.join(format!(".vaultquake-{}", std::process::id()));
    match fs::create_dir(&tried) {
        Ok(()) => fs::remove_dir(&tried),
        // Another thread made the same attempt, so the folder is writable.
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists => Ok(()),
        Err(error) => Err(error),
    }
}

/// # Errors
/// Run folders cannot be created in `out`. The message says how to choose another folder.
pub fn check_out(out: &Path) -> Result<()> {
    try_folder(out).explain(|error| format!("cannot write in {}: {error}; {REPORTS_HINT}", out.display()))
}

/// If the error is about the cache, adds how to choose another cache folder.
pub fn add_cache_hint(reason: String) -> String {
    let is_about_it = cache_folder().is_ok_and(|cache| reason.contains(&*cache.to_string_lossy()));
    if is_about_it && !reason.contains("VAULTQUAKE_CACHE") {
        format!("{reason}; {CACHE_HINT}")
    } else {
        reason
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_check_creates_no_folder_and_reports_one_that_cannot_be_created() {
        let folder = tempfile::tempdir().unwrap();
        let out = folder.path().join("not/there/yet");
        check_out(&out).unwrap();
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 0);
        fs::write(folder.path().join("taken"), "a file").unwrap();
        std::os::unix::fs::symlink("nowhere", folder.path().join("astray")).unwrap();
        for below in ["taken", "taken/below", "astray"] {
            let reason = check_out(&folder.path().join(below)).unwrap_err().to_string();
            assert!(reason.contains(below) && reason.ends_with("--out DIR"), "{reason}");
        }
    }
}
