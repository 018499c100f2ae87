//! Reads small files that users write. The size is limited, and error messages never quote the content.

use super::{NotText, decode};
use std::fmt;
use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

/// A key, a token or a certificate has a few hundred bytes.
const BYTES_MAX: u64 = 1024 * 1024;

/// What is wrong with a file. The path is shown only if it exists. Otherwise it may be no path at all, but a
/// secret that was given in its place.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub struct InputError {
    path: Option<PathBuf>,
    /// Counted from 1; 0 when the problem concerns the whole file.
    line: usize,
    reason: String,
}

impl InputError {
    pub fn new(path: &Path, reason: impl Into<String>) -> Self {
        Self::at(path, 0, reason)
    }

    pub fn at(path: &Path, line: usize, reason: impl Into<String>) -> Self {
        Self { path: Some(path.to_owned()), line, reason: reason.into() }
    }

    /// Adds a further error of the same file, on a line of its own.
    #[must_use]
    pub fn and(self, next: Self) -> Self {
        Self { reason: format!("{}\n{next}", self.reason), ..self }
    }

    /// Why the file could not be read.
    fn of_io(path: &Path, error: &io::Error) -> Self {
        if path.exists() {
            return Self::new(path, format!("it cannot be read: {error}"));
        }
        let folder = path.ancestors().skip(1).find(|folder| folder.is_dir());
        let below = folder.map(|folder| format!(" below {}", folder.display())).unwrap_or_default();
        Self { path: None, line: 0, reason: format!("there is no such file{below}") }
    }
}

impl fmt::Display for InputError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (&self.path, self.line) {
            (None, _) => write!(f, "{}", self.reason),
            (Some(path), 0) => write!(f, "{}: {}", path.display(), self.reason),
            (Some(path), line) => write!(f, "{}:{line}: {}", path.display(), self.reason),
        }
    }
}

/// Reads a file.
///
/// # Errors
/// The file does not exist, is not a regular file, or is far too large.
pub fn read_bytes(path: &Path) -> Result<Vec<u8>, InputError> {
    let mut bytes = Vec::new();
    // The limit applies to the bytes that are read, because some files report a wrong length.
    let read = File::open(path).and_then(|file| file.take(BYTES_MAX + 1).read_to_end(&mut bytes));
    read.map_err(|error| InputError::of_io(path, &error))?;
    if bytes.len() as u64 > BYTES_MAX {
        Err(InputError::new(path, "it is larger than 1 MiB; is this the right file?"))
    } else {
        Ok(bytes)
    }
}

/// Reads a file as text, in the encoding that it declares.
///
/// # Errors
/// As for [`read_bytes`], or the file is not text.
pub fn read_text(path: &Path) -> Result<String, InputError> {
    decode(&read_bytes(path)?)
        .map_err(|error @ NotText { line, .. }| InputError::at(path, line, error.to_string()))
}

/// A path from the command line, as a message may show it. A secret in the place of a path is not quoted.
pub fn shown(path: &Path) -> String {
    match super::kind_of(&path.to_string_lossy()) {
        Some(kind) if !path.exists() => format!("({kind}, not a path)"),
        _ => path.display().to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_path_is_not_quoted_but_its_folder_is_named() {
        let folder = tempfile::tempdir().unwrap();
        let message = read_text(&folder.path().join("hunter2")).unwrap_err().to_string();
        assert_eq!(message, format!("there is no such file below {}", folder.path().display()));
        let message = read_text(folder.path()).unwrap_err().to_string();
        assert!(message.starts_with(&folder.path().display().to_string()), "{message}");
        assert_eq!(shown(Path::new("s.madeUpMadeUpMadeUpMadeU")), "(a token, not a path)");
        assert_eq!(shown(Path::new("/nowhere/token")), "/nowhere/token");
    }

    #[test]
    fn the_error_for_a_file_that_is_not_text_names_the_line() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("latin");
        std::fs::write(&path, b"a\nk\xE4se").unwrap();
        let message = read_text(&path).unwrap_err().to_string();
        assert!(
            message.starts_with(&format!("{}:2: ", path.display())) && message.contains("UTF-8"),
            "{message}"
        );
    }
}
