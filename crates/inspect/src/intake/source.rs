//! A text that a program reads, and where it stands in the user's files.

use crate::intake::SourceLocation;
use std::path::PathBuf;

/// A whole file, or a part of one, such as the server's configuration in Helm values. It has no `Debug`,
/// because it may contain secrets.
#[derive(Clone, Default)]
pub struct Source {
    pub file: PathBuf,
    /// The line of the file on which the text begins.
    pub first_line: usize,
    /// The columns by which the file indents each line of the text.
    pub indent: usize,
    /// Without a byte-order mark, with `\n` as line end, and with substitutes for the placeholders of a
    /// template.
    pub text: String,
    /// Whether the file has the text line for line. A chart's default or an escaped string cannot be edited.
    pub is_editable: bool,
    /// Whether it is a scalar of YAML in quotes, and so neither a number nor a switch.
    pub is_quoted: bool,
    /// Whether the whole file has the line ends of Windows.
    pub has_crlf: bool,
    /// Where each line of the text comes from, if a template has repeated or inserted some. Otherwise it is
    /// empty.
    pub origins: Vec<SourceLocation>,
}

impl Source {
    pub fn whole(file: PathBuf, text: &str) -> Self {
        let text = text.trim_start_matches('\u{feff}').replace("\r\n", "\n");
        Self { file, first_line: 1, text, is_editable: true, ..Self::default() }
    }

    /// A text that no file has line for line, and that follows from what stands at this place.
    pub fn implied(location: &SourceLocation, text: String) -> Self {
        let text = text.trim_start_matches('\u{feff}').to_owned();
        Self { file: location.file.clone(), first_line: location.line, text, ..Self::default() }
    }

    /// The place of a line of the text, counted from 1.
    pub fn location(&self, line: usize) -> SourceLocation {
        let known = line.min(self.origins.len()).max(1);
        let first = || SourceLocation { file: self.file.clone(), line: self.first_line };
        let mut location = self.origins.get(known - 1).cloned().unwrap_or_else(first);
        location.line += if self.is_editable { line.saturating_sub(known) } else { 0 };
        location
    }

    /// The origins of a part of the text that begins in this line, such as a heredoc.
    pub fn origins_of(&self, part: &str, line: usize) -> Vec<SourceLocation> {
        let count = if self.is_editable || self.origins.is_empty() { 0 } else { part.lines().count() };
        self.origins.iter().skip(line.saturating_sub(1)).take(count).cloned().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn neither_a_file_nor_a_decoded_text_keeps_its_byte_order_mark() {
        let file = Source::whole("vault.service".into(), "\u{feff}[Unit]");
        let decoded = Source::implied(&file.location(1), "\u{feff}[Unit]".into());
        assert_eq!([file.text, decoded.text], ["[Unit]"; 2]);
    }
}
