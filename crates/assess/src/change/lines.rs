//! The lines in which two versions of a file differ, apart from comments, blank lines and layout.

use similar::{Algorithm, DiffTag, capture_diff_slices};
use std::path::Path;
use vaultquake_input::client_path::is_in;

#[derive(Clone, Debug)]
pub struct ConfigLine {
    pub number: usize,
    pub text: String,
    /// Never empty.
    pub words: Vec<String>,
    /// The keys under which it stands in YAML.
    pub parents: Vec<String>,
}

impl PartialEq for ConfigLine {
    fn eq(&self, other: &Self) -> bool {
        (&self.words, &self.parents) == (&other.words, &other.parents)
    }
}

impl ConfigLine {
    /// The name of what it sets, in lower case.
    pub fn key(&self) -> String {
        let start = self.text.trim_start_matches([' ', '\t', '-', '"']);
        start.split([' ', '\t', '"', ':', '=']).next().unwrap_or_default().to_lowercase()
    }
}

/// A line before and after the change. It lacks one side if it was added or removed.
pub type ChangedLine = [Option<ConfigLine>; 2];

/// The name of the file tells its syntax.
pub fn significant(path: &Path, text: &str) -> Vec<ConfigLine> {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let is_of = |endings| name.split('.').skip(1).any(|ending| is_in(endings, ending));
    let is_yaml = is_of("yaml yml rules");
    let is_hcl = is_of("hcl json tf tfvars nomad");
    let is_unit = is_of("service timer");
    let mut lines = Vec::new();
    let mut open = Vec::<(usize, String)>::new();
    let mut is_in_comment = false;
    for (number, text) in (1..).zip(text.lines()) {
        let mut rest = text.trim_start();
        if is_in_comment || is_hcl && rest.starts_with("/*") {
            is_in_comment = !rest.contains("*/");
            rest = rest.split_once("*/").map_or("", |(_, after)| after);
        }
        let mut words = words(rest, if is_hcl { "={}[]:," } else { "" });
        let is_directive = number == 1 && (rest.starts_with("#!") || rest.starts_with("#cloud-config"));
        let comment = words.iter().position(|word| {
            word.starts_with('#') || is_hcl && word.starts_with("//") || is_unit && word.starts_with(';')
        });
        // systemd takes a comment behind a value for a part of it.
        words.truncate(comment.filter(|at| !is_directive && (*at == 0 || !is_unit)).unwrap_or(usize::MAX));
        if words.is_empty() {
            continue;
        }
        let mut line = ConfigLine { number, text: text.to_owned(), words, parents: Vec::new() };
        if is_yaml {
            let indent = text.len() - text.trim_start_matches([' ', '-']).len();
            open.retain(|(outer, _)| *outer < indent);
            line.parents = open.iter().map(|(_, key)| key.clone()).collect();
            open.push((indent, line.key()));
        }
        lines.push(line);
    }
    lines
}

/// White space separates them, except in quotes. Each character of `punctuation` is a word.
fn words(line: &str, punctuation: &str) -> Vec<String> {
    let mut words = Vec::new();
    let mut word = String::new();
    let mut quote = None;
    for character in line.chars() {
        if quote.is_none() && (character.is_whitespace() || punctuation.contains(character)) {
            words.extend([std::mem::take(&mut word), character.to_string()]);
            continue;
        }
        if "\"'".contains(character) && !word.ends_with('\\') && quote.is_none_or(|open| open == character) {
            quote = quote.xor(Some(character));
        }
        word.push(character);
    }
    words.into_iter().chain([word]).filter(|word| !word.trim().is_empty()).collect()
}

pub fn changed(old: &[ConfigLine], new: &[ConfigLine]) -> Vec<ChangedLine> {
    let [before, after] =
        [old, new].map(|lines| lines.iter().map(|line| (&line.words, &line.parents)).collect::<Vec<_>>());
    let hunks = capture_diff_slices(Algorithm::Myers, &before, &after);
    let changes = hunks.iter().filter(|hunk| hunk.tag() != DiffTag::Equal);
    changes.flat_map(|hunk| paired(&old[hunk.old_range()], &new[hunk.new_range()])).collect()
}

/// Finds out which of the new lines took the place of which old one.
fn paired(old: &[ConfigLine], new: &[ConfigLine]) -> Vec<ChangedLine> {
    if is_rewrapped(old, new) {
        return Vec::new();
    }
    let mut rest = old.to_vec();
    let mut pairs: Vec<_> = new
        .iter()
        .map(|line| {
            let index = rest.iter().position(|other| old.len() + new.len() == 2 || other.key() == line.key());
            [index.map(|index| rest.remove(index)), Some(line.clone())]
        })
        .collect();
    pairs.extend(rest.into_iter().map(|line| [Some(line), None]));
    pairs
}

/// Whether only such line breaks differ as end no statement: behind a backslash, or at a bracket or a comma.
fn is_rewrapped(old: &[ConfigLine], new: &[ConfigLine]) -> bool {
    let flow = |lines: &[ConfigLine]| {
        let text = lines.iter().map(|line| line.words.join(" ")).collect::<Vec<_>>().join("\n");
        let breaks = [" \\\n", "{\n", "[\n", ",\n", "\n}", "\n]"];
        breaks.iter().fold(text, |text, at| text.replace(at, &at.replace("\\\n", "").replace('\n', " ")))
    };
    old.len() != new.len() && flow(old) == flow(new)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn comments_and_layout_count_only_where_they_have_a_meaning() {
        for (name, old, new, count) in [
            ("a.tf", "a { b=1 }", "/* c\n*/\na {\r\n  b = 1 // d\n}", 0),
            ("a.tf", "a = \"b # c\"", "a = \"b # d\"", 1),
            ("a.yml", "a:\n- b: 1\n  c: 2", "a:\n    - b: 1 # d\n\n      c: 2", 0),
            ("a.yml", "a:\n  b: 1\n  c: 2", "a:\n  b: 1\nc: 2", 1),
            ("a.sh", "a b", "a \\\n  b", 0),
            ("a.sh", "a b", "a\n  b", 2),
            ("a.sh", "#!/bin/bash\nb\na=1", "#!/bin/sh\nb\na = 1", 2),
            ("a.service", "User=a", "; b\nUser=a # c", 1),
        ] {
            let [old, new] = [old, new].map(|text| significant(name.as_ref(), text));
            assert_eq!(changed(&old, &new).len(), count, "{new:?}");
        }
    }
}
