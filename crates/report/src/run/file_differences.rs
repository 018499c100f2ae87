//! What did not run as the user's files have it.

use crate::document::ParagraphKind::Small;
use crate::document::SectionKind::Main;
use crate::document::Style::QuietBadge;
use crate::document::{Block, Format, with_code};
use std::path::Path;
use vaultquake_model::{FileDifference, Verdict};

/// Such as `vault.hcl:3-5, 9`. The lines are sorted.
pub fn file_with_lines(file: &Path, lines: &[usize]) -> String {
    let ranges = lines.chunk_by(|line, next| next.abs_diff(*line) == 1).map(|range| match range {
        [first, .., last] => format!("{first}-{last}"),
        _ => range[0].to_string(),
    });
    format!("{}:{}", file.display(), ranges.collect::<Vec<_>>().join(", ")).trim_end_matches(':').to_owned()
}

pub(super) fn section(differences: &[FileDifference]) -> Option<Block> {
    let entries = differences.iter().map(|difference| {
        let name = difference.file.as_ref().and_then(|file| file.file_name());
        let mark = if difference.can_change_result { "can change the result" } else { "" };
        let done = with_code(&difference.done, Format::Html);
        let location = name.map(|name| format!("In {}. ", file_with_lines(name.as_ref(), &difference.lines)));
        let details = format!("{}Not tested: {}.", location.unwrap_or_default(), difference.untested);
        (QuietBadge(Verdict::Inconclusive).text(mark).between("", " ") + done, Small.text(details))
    });
    if differences.is_empty() {
        return None;
    }
    Some(Main.titled("What differs from your files", Block::List(entries.collect())))
}
