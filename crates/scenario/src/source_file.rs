//! The text of one file and its path. Reads it with a size limit and points to places in it. Does not parse.

use crate::builtin::shipped_text;
use crate::diagnostic::Diagnostic;
use crate::suggest::nearest;
use serde_saphyr::Location;
use std::fs;
use std::io::Read;
use std::path::{Path, PathBuf};
use vaultquake_input::decode;

/// A larger file is a mistake, not a scenario.
const FILE_BYTES_MAX: u64 = 1024 * 1024;

pub(super) struct Source {
    pub path: PathBuf,
    pub text: String,
    /// The file refers to secrets and may contain one by mistake, so messages show none of its values.
    pub confidential: bool,
}

impl Source {
    pub fn new(path: impl Into<PathBuf>, text: impl Into<String>) -> Self {
        Self { path: path.into(), text: text.into(), confidential: false }
    }

    pub fn read(path: &Path) -> Result<Self, Diagnostic> {
        if let Some(text) = shipped_text(path) {
            return Ok(Self::new(path, text));
        }
        let file_error = |message: &str, help: String| Diagnostic::of_file(path, message, help);
        let metadata = fs::metadata(path).map_err(|error| match error.kind() {
            std::io::ErrorKind::NotFound => file_error("there is no such file", nearest_name_help(path)),
            _ => file_error("it cannot be read", error.to_string()),
        })?;
        if !metadata.is_file() {
            return Err(file_error("this is not a file", "name a YAML file".into()));
        }
        let mut bytes = Vec::new();
        // Limits what is actually read: the file may grow, and some files report no correct length.
        fs::File::open(path)
            .and_then(|file| file.take(FILE_BYTES_MAX + 1).read_to_end(&mut bytes))
            .map_err(|error| file_error("it cannot be read", error.to_string()))?;
        Self::from_bytes(path, bytes)
    }

    pub fn from_bytes(path: &Path, bytes: Vec<u8>) -> Result<Self, Diagnostic> {
        if bytes.len() as u64 > FILE_BYTES_MAX {
            let help = "a scenario takes a few hundred bytes; is this the right file?";
            return Err(Diagnostic::of_file(path, "the file is larger than 1 MiB", help));
        }
        match decode(&bytes) {
            Ok(text) => Ok(Self::new(path, text)),
            Err(wrong) => {
                let text = String::from_utf8_lossy(&bytes).into_owned();
                let message = wrong.what.into();
                let help = wrong.help.into();
                Err(Self::new(path, text).diagnostic(wrong.line, wrong.column, 1, message, help))
            }
        }
    }

    pub fn folder(&self) -> &Path {
        self.path.parent().unwrap_or(Path::new(""))
    }

    pub fn confidential(self) -> Self {
        Self { confidential: true, ..self }
    }

    /// An error at `location`, or for the whole file if the location is unknown.
    pub fn at(&self, location: Location, message: String, help: String) -> Diagnostic {
        let [line, column, width] =
            [location.line(), location.column(), location.span().len()].map(|n| n.try_into().unwrap_or(0));
        self.diagnostic(line, column, width, message, help)
    }

    pub fn diagnostic(
        &self,
        line: usize,
        column: usize,
        width: usize,
        message: String,
        help: String,
    ) -> Diagnostic {
        let mut diagnostic = Diagnostic::of_file(&self.path, message, help);
        if line == 0 {
            return diagnostic;
        }
        if let Some(source_line) = self.text.lines().nth(line - 1) {
            diagnostic.line = line;
            diagnostic.column = column.max(1);
            diagnostic.width = width;
            diagnostic.source_line = if self.confidential { String::new() } else { source_line.to_string() };
        } else if let Some((index, last)) =
            self.text.lines().enumerate().filter(|(_, line)| !line.trim().is_empty()).last()
        {
            // At the end of the file the parser reports one line too many. Show the last one.
            diagnostic.line = index + 1;
            diagnostic.column = last.chars().count() + 1;
            diagnostic.source_line = if self.confidential { String::new() } else { last.to_string() };
        }
        diagnostic
    }
}

/// The help text for a missing path: a similar name that exists.
pub(super) fn nearest_name_help(path: &Path) -> String {
    let folder = match path.parent() {
        Some(parent) if parent.as_os_str().is_empty() => Path::new("."),
        Some(parent) => parent,
        None => Path::new("/"),
    };
    let Ok(entries) = fs::read_dir(folder) else {
        return format!("there is no folder `{}` either", folder.display());
    };
    let names: Vec<String> =
        entries.flatten().map(|entry| entry.file_name().to_string_lossy().into_owned()).collect();
    let wanted = path.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
    let near = nearest(&wanted, names.iter().map(String::as_str));
    match near {
        Some(near) => format!("did you mean `{}`?", path.with_file_name(near).display()),
        None => format!("no name in `{}` is similar", folder.display()),
    }
}
