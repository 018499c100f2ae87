//! Copies folders with their contents.

use std::path::Path;
use std::{fs, io};

/// Copies regular files and folders, with their modes.
pub fn copy_below(from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir_all(to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let to = to.join(entry.file_name());
        match entry.file_type()? {
            kind if kind.is_dir() => copy_below(&entry.path(), &to)?,
            _ => {
                fs::copy(entry.path(), to)?;
            }
        }
    }
    Ok(())
}
