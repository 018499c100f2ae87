//! Applies edits to the text of a file.

use super::Edit;
use crate::intake::lists::push_new;
use std::path::Path;

const BOM: &str = "\u{feff}";

/// A line of a text after the edits, with its line end.
pub(super) enum Line<'a> {
    Kept(&'a str),
    Removed(&'a str),
    Added(String),
}

impl Line<'_> {
    pub fn text(&self) -> &str {
        match self {
            Self::Kept(text) | Self::Removed(text) => text,
            Self::Added(text) => text,
        }
    }
}

/// The text with those of the edits that are for `file`. Line ends, a BOM and a missing final newline are
/// kept.
pub(crate) fn apply(file: &Path, text: &str, edits: &[Edit]) -> String {
    let lines = changed_lines(file, text, edits);
    lines.iter().filter(|line| !matches!(line, Line::Removed(_))).map(Line::text).collect()
}

/// Every line of the text before and after the edits. An edit that is given twice counts once. Edits of
/// different parts of one line are merged, and any other that overlaps an earlier one is left out.
pub(super) fn changed_lines<'a>(file: &Path, text: &'a str, edits: &[Edit]) -> Vec<Line<'a>> {
    let old: Vec<&str> = text.split_inclusive('\n').collect();
    let line_end = if old.first().is_some_and(|line| line.ends_with("\r\n")) { "\r\n" } else { "\n" };
    let mut of_file = Vec::new();
    edits.iter().filter(|edit| edit.file == file).for_each(|edit| push_new(&mut of_file, edit.clone()));
    of_file.sort_by_key(|edit| (edit.line, edit.removed));
    of_file.dedup_by(|later, earlier| {
        let is_same_line = (later.line, later.removed, earlier.removed) == (earlier.line, 1, 1);
        if is_same_line
            && let Some(old) = old.get(later.line.saturating_sub(1))
            && let ([first], [second]) = (&mut earlier.inserted[..], &later.inserted[..])
            && let Some(both) =
                merged(old.trim_start_matches(BOM).trim_end_matches(['\r', '\n']), first, second)
        {
            *first = both;
        }
        is_same_line
    });

    let mut lines = Vec::with_capacity(old.len());
    let mut next = 0;
    for edit in of_file {
        let start = edit.line.saturating_sub(1).min(old.len());
        if start < next {
            continue;
        }
        let end = start.saturating_add(edit.removed).min(old.len());
        lines.extend(old[next..start].iter().copied().map(Line::Kept));
        lines.extend(old[start..end].iter().copied().map(Line::Removed));
        lines.extend(edit.inserted.iter().map(|line| Line::Added(format!("{line}{line_end}"))));
        next = end;
    }
    lines.extend(old[next..].iter().copied().map(Line::Kept));

    saved_like(text, line_end, lines)
}

/// A line with the changes of both edits, if they only replace words.
fn merged(old: &str, first: &str, second: &str) -> Option<String> {
    let [old, first, second] =
        [old, first, second].map(|line| line.split_inclusive([' ', ',']).collect::<Vec<_>>());
    let word = |index: usize| if first[index] == old[index] { second[index] } else { first[index] };
    if first.len() == old.len() && second.len() == old.len() {
        Some((0..old.len()).map(word).collect())
    } else {
        None
    }
}

/// Moves the BOM to the new first line, and the lack of a line end to the new last one.
fn saved_like<'a>(text: &str, line_end: &str, lines: Vec<Line<'a>>) -> Vec<Line<'a>> {
    let last = lines.iter().rposition(|line| !matches!(line, Line::Removed(_)));
    let lacks_final_newline = !text.is_empty() && !text.ends_with('\n');
    let mut bom = if text.starts_with(BOM) { BOM } else { "" };
    let mut result = Vec::with_capacity(lines.len() + 2);
    for (index, line) in lines.into_iter().enumerate() {
        if matches!(line, Line::Removed(_)) {
            result.push(line);
            continue;
        }
        let bare = line.text().trim_start_matches(BOM);
        let content = bare.strip_suffix('\n').map_or(bare, |rest| rest.strip_suffix('\r').unwrap_or(rest));
        let end = match &bare[content.len()..] {
            _ if lacks_final_newline && Some(index) == last => "",
            "" => line_end,
            end => end,
        };
        let wanted = format!("{}{content}{end}", std::mem::take(&mut bom));
        match line {
            Line::Kept(kept) if kept == wanted => result.push(line),
            Line::Kept(kept) => result.extend([Line::Removed(kept), Line::Added(wanted)]),
            _ => result.push(Line::Added(wanted)),
        }
    }
    result
}

#[cfg(test)]
mod tests {
    use super::*;

    fn edit(line: usize, removed: usize, inserted: &[&str]) -> Edit {
        Edit { file: "a".into(), line, removed, inserted: inserted.iter().map(ToString::to_string).collect() }
    }

    fn applied(text: &str, edits: &[Edit]) -> String {
        apply(Path::new("a"), text, edits)
    }

    #[test]
    fn lines_count_in_the_original() {
        let edits = [edit(3, 1, &["C"]), edit(1, 0, &["x", "y"]), edit(3, 0, &["z"]), edit(4, 0, &["d"])];
        assert_eq!(applied("a\nb\nc\n", &edits), "x\ny\na\nb\nz\nC\nd\n");
        assert_eq!(apply(Path::new("other"), "a\n", &edits), "a\n");
    }

    #[test]
    fn the_way_in_which_a_file_was_saved_is_kept() {
        assert_eq!(applied("a\r\nb", &[edit(3, 0, &["c"])]), "a\r\nb\r\nc");
        assert_eq!(applied("a\r\nb", &[edit(2, 1, &[])]), "a");
        assert_eq!(applied("\u{feff}a\n", &[edit(1, 0, &["x"])]), "\u{feff}x\na\n");
        assert_eq!(applied("\u{feff}a\n", &[edit(1, 1, &["x"])]), "\u{feff}x\n");
        assert_eq!(applied("", &[edit(1, 0, &["x"])]), "x\n");
    }

    #[test]
    fn repeated_and_overlapping_edits_count_once() {
        let edits = [edit(1, 0, &["x"]), edit(2, 1, &["B"]), edit(1, 0, &["x"]), edit(2, 1, &["other"])];
        assert_eq!(applied("a\nb\n", &edits), "x\na\nB\n");
    }
}
