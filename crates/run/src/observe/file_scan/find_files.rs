//! Finds the files of a node: the named ones, their rotated versions, and everything below a folder.

use std::path::{Path, PathBuf};
use std::{fs, io};

/// An audit file and its rotated versions, which are in the same folder and whose names begin with its name.
pub fn with_rotated(file: &Path) -> io::Result<Vec<PathBuf>> {
    let (Some(folder), Some(name)) = (file.parent(), file.file_name()) else { return Ok(Vec::new()) };
    let name = name.to_string_lossy();
    let mut found = Vec::new();
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        let begins = path.file_name().is_some_and(|other| other.to_string_lossy().starts_with(&*name));
        if begins && path.is_file() {
            found.push(path);
        }
    }
    found.sort();
    if found.is_empty() {
        Err(io::Error::new(io::ErrorKind::NotFound, format!("there is no {name}")))
    } else {
        Ok(found)
    }
}

/// Every file below a folder. Anything that is neither a file nor a folder is skipped.
pub fn below(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let mut found = Vec::new();
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let kind = entry.file_type()?;
        if kind.is_dir() {
            found.extend(below(&entry.path())?);
        } else if kind.is_file() {
            found.push(entry.path());
        }
    }
    found.sort();
    Ok(found)
}

pub fn name(path: &Path) -> String {
    path.file_name().unwrap_or_default().to_string_lossy().into_owned()
}

/// A log rotation may compress files. The content of compressed files is not checked.
pub fn is_compressed(path: &Path) -> bool {
    path.extension()
        .is_some_and(|extension| ["gz", "bz2", "xz", "zst"].iter().any(|known| extension == *known))
}
