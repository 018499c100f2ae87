//! A text that a program reads, and where it stands in the user's files.

use schemars::JsonSchema;
use serde::Serialize;
use std::fmt;
use std::path::PathBuf;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
pub struct Place {
    pub file: PathBuf,
    /// Counted from 1.
    pub line: usize,
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.file.display(), self.line)
    }
}

#[derive(Clone, Debug, PartialEq)]
pub struct Placed<T> {
    pub value: T,
    pub place: Place,
}

/// A whole file, or a part of one, such as the server's configuration in Helm values. It has no `Debug`, because it may
/// contain secrets.
#[derive(Clone)]
pub struct Source {
    pub file: PathBuf,
    /// The line of the file on which the text begins.
    pub first_line: usize,
    /// The columns by which the file indents each line of the text.
    pub indent: usize,
    /// With `\n` as line end, and with stand-ins for the placeholders of a template.
    pub text: String,
    /// Whether the file has the text line for line. A chart's default or an escaped string cannot be edited.
    pub is_editable: bool,
}

impl Source {
    pub fn whole(file: PathBuf, text: &str) -> Self {
        Self { file, first_line: 1, indent: 0, text: text.replace("\r\n", "\n"), is_editable: true }
    }

    /// The place of a line of the text, counted from 1.
    pub fn place(&self, line: usize) -> Place {
        let offset = if self.is_editable { line.saturating_sub(1) } else { 0 };
        Place { file: self.file.clone(), line: self.first_line + offset }
    }
}
