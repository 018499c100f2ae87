//! A file of the user on its way to a program, with the reason for each edit.

use std::ops::Range;
use vaultquake_model::{ConfigFile, FileDifference};

#[derive(Clone)]
pub struct EditedFile {
    pub given: ConfigFile,
    /// Each line has the number that it has in the given file.
    pub text: String,
    explained: Vec<FileDifference>,
}

impl EditedFile {
    pub fn new(given: &ConfigFile) -> Self {
        Self { text: given.text.clone(), given: given.clone(), explained: Vec::new() }
    }

    /// Replaces parts of the text that do not overlap. A replacement must be one line.
    pub fn replace(&mut self, mut parts: Vec<(Range<usize>, String)>, reason: FileDifference) {
        parts.sort_by_key(|(span, _)| span.start);
        let (mut text, mut copied) = (String::new(), 0);
        for (span, new) in parts {
            let line_ends = "\n".repeat(self.text[span.clone()].matches('\n').count());
            text.extend([&self.text[copied..span.start], &new, &line_ends]);
            copied = span.end;
        }
        text += &self.text[copied..];
        let lines = changed_lines(&self.text, &text);
        if !lines.is_empty() {
            self.explained.push(FileDifference { lines, ..reason.in_file(&self.given.path) });
        }
        self.text = text;
    }

    /// Compares the text that a program got with the given one. What no edit explains can change a result.
    pub fn differences(&self, ran: &str) -> Vec<FileDifference> {
        let mut lines = changed_lines(&self.given.text, ran);
        lines.retain(|line| !self.explained.iter().any(|known| known.lines.contains(line)));
        let other = FileDifference::decisive("Other text ran in place of these lines.", "what they say");
        let other = (!lines.is_empty()).then(|| FileDifference { lines, ..other.in_file(&self.given.path) });
        self.explained.iter().cloned().chain(other).collect()
    }
}

fn changed_lines(one: &str, other: &str) -> Vec<usize> {
    let [one, other] = [one, other].map(|text| Vec::from_iter(text.lines()));
    (0..one.len().max(other.len()))
        .filter(|index| one.get(*index) != other.get(*index))
        .map(|index| index + 1)
        .collect()
}
