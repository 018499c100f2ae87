//! The folder of a database. Normally it is in the run's private folder. PostgreSQL refuses to run as root,
//! and no other user may enter the private folder. So if we are root, the folder is in the temporary folder,
//! and the private folder contains a link to it.

use crate::machine::{MountedDisk, unmount_left};
use crate::services::PostgresError;
use rustix::fs::{Gid, Uid, chown};
use std::fs::{self, Permissions};
use std::io;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The name in a run's private folder, of the folder itself or of a link to it.
const LINK: &str = "postgres";
const PREFIX: &str = "vaultquake-postgres-";
/// The user id of `nobody` on every Linux system. This user owns nothing and may do nothing.
const NOBODY: u32 = 65_534;

/// Dropping this removes the folder.
pub(crate) struct DataDir {
    pub root: PathBuf,
    link: Option<PathBuf>,
    /// The user who runs the database; `None` if that is our own user.
    pub user: Option<u32>,
    pub disk: Option<Arc<MountedDisk>>,
}

impl DataDir {
    pub fn make(private: &Path) -> Result<Self, PostgresError> {
        let link = private.join(LINK);
        let failed = |path: &Path| {
            let doing = format!("make the folder {}", path.display());
            move |error: io::Error| PostgresError::failed(&doing, error)
        };
        if !rustix::process::geteuid().is_root() {
            fs::create_dir(&link).map_err(failed(&link))?;
            let home = Self { root: link.clone(), link: None, user: None, disk: None };
            fs::set_permissions(&link, Permissions::from_mode(0o700)).map_err(failed(&link))?;
            return Ok(home);
        }
        let temporary = std::env::temp_dir();
        let made =
            tempfile::Builder::new().prefix(PREFIX).tempdir_in(&temporary).map_err(failed(&temporary))?;
        let root = made.keep();
        let home = Self { root: root.clone(), link: Some(link.clone()), user: Some(NOBODY), disk: None };
        symlink(&root, &link).map_err(failed(&link))?;
        home.give_ownership(&root).map_err(failed(&root))?;
        Ok(home)
    }

    pub fn data(&self) -> PathBuf {
        self.root.join("data")
    }

    /// Puts the data on a disk that can lose power.
    pub fn mount_disk(&mut self) -> io::Result<()> {
        fs::create_dir(self.data())?;
        self.disk = Some(MountedDisk::on_device(&self.data())?.into());
        self.give_ownership(&self.data())
    }

    /// Makes the user who runs the database the owner of a file or folder.
    pub fn give_ownership(&self, path: &Path) -> io::Result<()> {
        match self.user {
            Some(user) => Ok(chown(path, Some(Uid::from_raw(user)), Some(Gid::from_raw(user)))?),
            None => Ok(()),
        }
    }
}

impl Drop for DataDir {
    fn drop(&mut self) {
        if let Some(disk) = &self.disk {
            let _ = disk.close();
        }
        let _ = fs::remove_dir_all(&self.root);
        if let Some(link) = &self.link {
            let _ = fs::remove_file(link);
        }
    }
}

/// Removes what a killed run left behind. Returns its path, if there was anything.
pub fn remove_left(private: &Path) -> io::Result<Option<PathBuf>> {
    let link = private.join(LINK);
    let about = match fs::symlink_metadata(&link) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        about => about?,
    };
    if !about.file_type().is_symlink() {
        fs::remove_dir_all(&link)?;
        return Ok(Some(link));
    }
    let root = fs::read_link(&link)?;
    let name = root.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
    // Whatever the link points to, only a folder that we created is ever removed.
    let is_ours = name.starts_with(PREFIX) && root.parent() == Some(&*std::env::temp_dir());
    if !is_ours {
        return Err(io::Error::other(format!("{} is not a folder that Vaultquake creates", root.display())));
    }
    match fs::symlink_metadata(&root) {
        Ok(about) if about.is_dir() => unmount_left(&root).and_then(|_| fs::remove_dir_all(&root))?,
        Ok(_) => return Err(io::Error::other(format!("{} is not a folder", root.display()))),
        Err(error) if error.kind() == io::ErrorKind::NotFound => {}
        Err(error) => return Err(error),
    }
    fs::remove_file(&link)?;
    Ok(Some(root))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_folder_is_removed_and_a_leftover_is_found() {
        let private = tempfile::tempdir().unwrap();
        let home = DataDir::make(private.path()).unwrap();
        let root = home.root.clone();
        assert!(root.is_dir() && private.path().join(LINK).is_dir());
        drop(home);
        assert!(!root.exists() && fs::symlink_metadata(private.path().join(LINK)).is_err());
        let left = DataDir::make(private.path()).unwrap();
        let root = left.root.clone();
        std::mem::forget(left);
        assert_eq!(remove_left(private.path()).unwrap(), Some(root.clone()));
        assert!(!root.exists());
        assert_eq!(remove_left(private.path()).unwrap(), None);
    }

    #[test]
    fn a_link_to_somewhere_else_is_left_alone() {
        let private = tempfile::tempdir().unwrap();
        let other = tempfile::tempdir().unwrap();
        symlink(other.path(), private.path().join(LINK)).unwrap();
        assert!(remove_left(private.path()).is_err());
        assert!(other.path().exists());
    }
}
