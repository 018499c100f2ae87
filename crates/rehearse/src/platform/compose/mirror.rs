//! A second view of this machine's files, in which some files are copies and all others are links. So the
//! steps can edit the copies, and Compose still finds everything that they refer to.

use std::fs;
use std::io;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

pub struct Mirror {
    root: PathBuf,
    pub copied: Vec<PathBuf>,
}

impl Mirror {
    pub fn new(root: PathBuf) -> Self {
        Self { root, copied: Vec::new() }
    }

    /// Returns the path of the copy. No link leads to it, so no edit of it can reach the original.
    pub fn copy(&mut self, file: &Path) -> io::Result<PathBuf> {
        let file = std::path::absolute(file)?;
        let folder = file.parent().unwrap_or(&file).canonicalize()?;
        for ancestor in folder.ancestors().collect::<Vec<_>>().into_iter().rev() {
            let mirrored = self.path_of(ancestor);
            if mirrored.is_symlink() {
                fs::remove_file(&mirrored)?;
            } else if mirrored.exists() {
                continue;
            }
            fs::create_dir(&mirrored)?;
            // A folder above the files may be closed to listing.
            for entry in fs::read_dir(ancestor).into_iter().flatten().flatten() {
                symlink(entry.path(), mirrored.join(entry.file_name()))?;
            }
        }
        let copy = self.path_of(&folder).join(file.file_name().unwrap_or_default());
        if !self.copied.contains(&copy) {
            let content = fs::read(&file)?;
            fs::remove_file(&copy)?;
            fs::write(&copy, content)?;
            self.copied.push(copy.clone());
        }
        Ok(copy)
    }

    fn path_of(&self, absolute: &Path) -> PathBuf {
        absolute.iter().skip(1).fold(self.root.clone(), |path, part| path.join(part))
    }

    /// What a path in the mirror stands for, with its links resolved as far as it exists. The engine would
    /// follow a link out of the copied files.
    pub fn original(&self, path: &Path) -> PathBuf {
        let path =
            path.strip_prefix(&self.root).map_or(path.to_owned(), |inside| Path::new("/").join(inside));
        let resolved = path.ancestors().find_map(|existing| {
            let rest = path.strip_prefix(existing).ok()?;
            Some(rest.iter().fold(existing.canonicalize().ok()?, |path, part| path.join(part)))
        });
        resolved.unwrap_or(path)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_edit_never_reaches_the_original_even_through_links() {
        let [team, ours] = [(); 2].map(|()| tempfile::tempdir().unwrap());
        let real = team.path().canonicalize().unwrap().join("real");
        fs::create_dir_all(real.join("tls")).unwrap();
        fs::write(real.join("shared.env"), "old").unwrap();
        symlink(real.join("shared.env"), real.join(".env")).unwrap();
        symlink(&real, team.path().join("infra")).unwrap();

        let mut mirror = Mirror::new(ours.path().join("mirror"));
        let copy = mirror.copy(&team.path().join("infra/.env")).unwrap();
        fs::write(&copy, "new").unwrap();
        assert_eq!(fs::read_to_string(real.join(".env")).unwrap(), "old");
        assert_eq!(mirror.copy(&real.join(".env")).unwrap(), copy);
        assert!(copy.with_file_name("tls").is_dir());
        assert_eq!(mirror.original(&copy.with_file_name("tls/missing")), real.join("tls/missing"));
        assert_eq!(mirror.original(&team.path().join("infra/tls")), real.join("tls"));
    }
}
