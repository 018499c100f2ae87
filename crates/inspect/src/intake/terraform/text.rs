//! A string that may have gaps, and that remembers the lines of the template from which it was rendered.

use crate::intake::{Source, SourceLocation};
use base64::Engine;
use std::collections::BTreeMap;
use std::io::Read;
use std::rc::Rc;
pub use vaultquake_input::UNKNOWN;

pub const BYTES_MAX: usize = 1 << 20;

#[derive(Clone, Default)]
pub struct Text {
    pub content: String,
    /// For each line of the content, the line of the file that it comes from. Empty if no file has it in
    /// lines.
    pub lines: Vec<usize>,
    /// Where the lines of inserted files and heredocs come from, by their index in the content.
    pub inserted: BTreeMap<usize, SourceLocation>,
    pub indent: usize,
    /// The address of each resource of which it has an attribute, after what precedes that in its line.
    pub attributes: Vec<(String, Rc<str>)>,
    /// Why a part of it may be wrong.
    pub uncertainty: Option<Rc<str>>,
    /// The content with a gap for each doubtful word. `None` if whole lines may be different.
    pub certain_part: Option<String>,
}

impl Text {
    /// The source can be edited if empty lines are enough to bring each line to where the file has it.
    pub fn source(&self, location: &SourceLocation) -> Source {
        let first_line = self.lines.first().copied().unwrap_or(location.line);
        let location = SourceLocation { file: location.file.clone(), line: first_line };
        match self.aligned() {
            Some(text) => {
                Source { indent: self.indent, is_editable: true, ..Source::implied(&location, text) }
            }
            None => Source {
                origins: self.origins(&location).collect(),
                ..Source::implied(&location, self.content.replace("\r\n", "\n"))
            },
        }
    }

    /// Where each line comes from, for a text that is written at this place.
    pub fn origins(&self, location: &SourceLocation) -> impl Iterator<Item = SourceLocation> {
        self.lines.iter().enumerate().map(|(index, &line)| {
            self.inserted
                .get(&index)
                .cloned()
                .unwrap_or_else(|| SourceLocation { file: location.file.clone(), line })
        })
    }

    fn aligned(&self) -> Option<String> {
        let mut text = String::new();
        let mut next = *self.lines.first()?;
        let mut furthest = 0;
        for (index, line) in self.content.split_inclusive('\n').enumerate() {
            let wanted = *self.lines.get(index)?;
            let is_continued = text.ends_with("\\\n");
            if line.trim().is_empty() && !is_continued {
                continue;
            }
            if wanted > furthest && wanted < next {
                return None;
            }
            if wanted > next && !is_continued {
                text += &"\n".repeat(wanted - next);
                next = wanted;
            }
            text += line;
            next += 1;
            furthest = furthest.max(wanted);
        }
        Some(text)
    }
}

/// The text behind base64, and behind gzip if it is packed.
pub fn decoded(encoded: &str) -> Option<String> {
    let bytes = base64::engine::general_purpose::STANDARD.decode(encoded.trim()).ok()?;
    if !bytes.starts_with(&[0x1f, 0x8b]) {
        return String::from_utf8(bytes).ok();
    }
    let mut text = String::new();
    flate2::read::GzDecoder::new(&bytes[..]).take(BYTES_MAX as u64).read_to_string(&mut text).ok()?;
    if text.len() < BYTES_MAX { Some(text) } else { None }
}
