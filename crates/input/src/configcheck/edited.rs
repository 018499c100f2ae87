//! A file of the user on its way to a program, with the reason for each edit.

use std::ops::Range;
use vaultquake_model::{ConfigFile, FileDifference};

#[derive(Clone)]
pub struct EditedFile {
    pub given: ConfigFile,
    /// Each line has the number that it has in the given file.
    pub text: String,
    /// The lines that may run without an explanation.
    expected: Vec<String>,
    explained: Vec<FileDifference>,
}

impl EditedFile {
    pub fn new(given: &ConfigFile) -> Self {
        let text = given.text.clone();
        let expected = lines(&given.text);
        Self { text, given: given.clone(), expected, explained: Vec::new() }
    }

    /// Replaces parts of the text that do not overlap. A replacement must be one line.
    pub fn replace(&mut self, parts: Vec<(Range<usize>, String)>, reason: FileDifference) {
        let before = lines(&self.text);
        self.splice(parts);
        let lines = changed_lines(&before, &lines(&self.text));
        if !lines.is_empty() {
            self.explained.push(FileDifference { lines, ..reason.in_file(&self.given.path) });
        }
    }

    /// Like [`Self::replace`], in the copy of a file whose original runs too. So no line is left untested.
    pub fn replace_in_copy(&mut self, parts: Vec<(Range<usize>, String)>, reason: FileDifference) {
        if !parts.is_empty() {
            self.explained.push(reason.in_file(&self.given.path));
        }
        self.splice_as_expected(parts);
    }

    /// Comments may hold secrets. No program reads them, so their removal is no difference.
    pub fn remove_comments(&mut self, spans: Vec<Range<usize>>) {
        let gap = |span: Range<usize>| {
            let precedes_word = self.text[span.end..].starts_with(|next: char| !next.is_whitespace())
                && !self.text[span.clone()].contains('\n');
            (span, " ".repeat(precedes_word.into()))
        };
        self.splice_as_expected(spans.into_iter().map(gap).collect());
    }

    /// The given text, line for line, without the comments that were removed before any other edit.
    pub fn without_comments(&self) -> String {
        self.expected.join("\n")
    }

    /// Compares the text that a program got with the given one. What no edit explains can change a result.
    pub fn differences(&self, ran: &str) -> Vec<FileDifference> {
        let mut lines = changed_lines(&self.expected, &lines(ran));
        lines.retain(|line| !self.explained.iter().any(|known| known.lines.contains(line)));
        let other = FileDifference::decisive("Other text ran in place of these lines.", "what they say");
        let other = if lines.is_empty() {
            None
        } else {
            Some(FileDifference { lines, ..other.in_file(&self.given.path) })
        };
        self.explained.iter().cloned().chain(other).collect()
    }

    fn splice(&mut self, mut parts: Vec<(Range<usize>, String)>) {
        parts.sort_by_key(|(span, _)| span.start);
        let mut text = String::new();
        let mut copied = 0;
        for (span, new) in parts {
            let span = span.start.max(copied)..span.end.max(copied);
            let line_ends = "\n".repeat(self.text[span.clone()].matches('\n').count());
            text.extend([&self.text[copied..span.start], &new, &line_ends]);
            copied = span.end;
        }
        self.text = text + &self.text[copied..];
    }

    fn splice_as_expected(&mut self, parts: Vec<(Range<usize>, String)>) {
        let before = lines(&self.text);
        self.splice(parts);
        for ((expected, before), after) in self.expected.iter_mut().zip(before).zip(lines(&self.text)) {
            if *expected == before {
                *expected = after;
            }
        }
    }
}

fn lines(text: &str) -> Vec<String> {
    text.split('\n').map(|line| line.trim_end_matches('\r').to_owned()).collect()
}

fn changed_lines(one: &[String], other: &[String]) -> Vec<usize> {
    let differs = |index: &usize| {
        one.get(*index).map_or("", String::as_str) != other.get(*index).map_or("", String::as_str)
    };
    (0..one.len().max(other.len())).filter(differs).map(|index| index + 1).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_removed_comment_is_no_difference_and_hides_none() {
        let mut file = EditedFile::new(&ConfigFile { path: "a".into(), text: "a 1 # b\r\n# c".into() });
        file.remove_comments(vec![4..7, 9..12]);
        assert_eq!(file.differences(&file.text), []);
        let found = file.differences(&file.text.replace('1', "2"));
        assert!(found[0].can_change_result && found[0].lines == [1]);
    }
}
