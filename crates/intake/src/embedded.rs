//! Finds the texts that a file holds for other programs: heredocs, and the block scalars of YAML.

use crate::Source;

/// The texts directly in this one. They may hold further ones.
pub fn embedded(source: &Source) -> Vec<Source> {
    let lines: Vec<&str> = source.text.lines().collect();
    let mut found = Vec::new();
    let mut next = 0;
    while let Some(line) = lines.get(next) {
        next += 1;
        let rest = &lines[next..];
        let length = if line.trim_start().starts_with('#') {
            continue;
        } else if let Some(word) = heredoc_word(line) {
            // Without its end, the rest of the file is the text, as in a shell.
            rest.iter().position(|line| line.trim() == word).unwrap_or(rest.len())
        } else if opens_block_scalar(line) {
            let indent = rest.iter().find(|line| !line.trim().is_empty()).map_or(0, |line| indent_of(line));
            let is_inside = |inner: &&&str| {
                inner.trim().is_empty() || indent_of(inner) >= indent.max(indent_of(line) + 1)
            };
            rest.iter().take_while(is_inside).count()
        } else {
            continue;
        };
        let body = &rest[..length];
        let indent = body.iter().filter(|line| !line.trim().is_empty()).map(|line| indent_of(line)).min();
        let indent = indent.unwrap_or(0);
        let text = body.iter().flat_map(|line| [line.get(indent..).unwrap_or_default(), "\n"]).collect();
        let first_line = source.first_line + next;
        let indent = source.indent + indent;
        let file = source.file.clone();
        let is_editable = source.is_editable;
        found.push(Source { file, first_line, indent, text, is_editable, ..Source::default() });
        next += length;
    }
    found
}

fn heredoc_word(line: &str) -> Option<&str> {
    let after = line.split_once("<<")?.1.trim_start_matches(['-', '~', ' ', '\'', '"', '\\']);
    let word = after.split(|c: char| !c.is_ascii_alphanumeric() && c != '_').next()?;
    if word.starts_with(|c: char| c.is_ascii_alphabetic() || c == '_') { Some(word) } else { None }
}

fn opens_block_scalar(line: &str) -> bool {
    let line = line.split(" #").next().unwrap_or(line).trim_end().trim_end_matches(['-', '+']);
    line.strip_suffix(['|', '>'])
        .is_some_and(|before| before.ends_with(' ') && before.trim_end().ends_with([':', '-']))
}

fn indent_of(line: &str) -> usize {
    line.len() - line.trim_start_matches(' ').len()
}
