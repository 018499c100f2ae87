//! The lines of a user's file as they are on disk. A [`Source`] differs from them where a template has
//! placeholders.

use crate::intake::Source;
use std::path::Path;
use vaultquake_input::InputError;
use vaultquake_model::error::Result;

/// The text with its BOM and its line ends. Git takes UTF-16 for binary data, and only a line feed for a line
/// end.
pub(super) fn read_original(file: &Path) -> Result<String> {
    let bytes =
        std::fs::read(file).map_err(|error| InputError::new(file, format!("it cannot be read: {error}")))?;
    let is_plain = |text: &String| text.matches('\r').count() == text.matches("\r\n").count();
    let reason = "a patch needs UTF-8 with LF or CRLF as line ends; save it so";
    Ok(String::from_utf8(bytes).ok().filter(is_plain).ok_or_else(|| InputError::new(file, reason))?)
}

/// The lines of a source beside those of its file. Both are counted from 0, at the start of the source.
pub(super) struct Lines<'s> {
    pub source: &'s Source,
    pub text: Vec<&'s str>,
    /// The lines on disk, to the end of the file.
    real: Vec<String>,
}

impl<'s> Lines<'s> {
    /// `None` if the source cannot be edited.
    pub fn of(source: &'s Source) -> Option<Self> {
        if !source.is_editable {
            return None;
        }
        let original = read_original(&source.file).ok()?;
        let real = original.trim_start_matches('\u{feff}').lines().skip(source.first_line.saturating_sub(1));
        Some(Self { source, text: source.text.lines().collect(), real: real.map(str::to_owned).collect() })
    }

    pub fn real(&self, index: usize) -> &str {
        self.real.get(self.number(index).saturating_sub(self.source.first_line)).map_or("", String::as_str)
    }

    /// The number of the line in the file, counted from 1.
    pub fn number(&self, index: usize) -> usize {
        self.source.location(index + 1).line
    }

    /// Whether the file has the line as the source has it, but for indentation.
    pub fn is_literal(&self, index: usize) -> bool {
        let text = self.text.get(index).map(|text| text.trim_start_matches('\u{feff}').trim());
        text == Some(self.real(index).trim())
    }

    /// Whether it is a line such as `{% if … %}`, after which lines may be left out or repeated.
    pub fn is_directive(&self, index: usize) -> bool {
        let real = self.real(index).trim_start();
        !self.is_literal(index)
            && (self.text.get(index).is_none_or(|text| text.trim().is_empty())
                || ["{%", "%{", "{{", "<%"].iter().any(|start| real.starts_with(start)))
    }
}

pub(super) fn indentation(line: &str) -> &str {
    &line[..line.len() - line.trim_start().len()]
}
