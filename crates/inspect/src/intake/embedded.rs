//! Finds the texts that a file holds for other programs: heredocs, and the block scalars of YAML.

use crate::intake::Source;

/// The texts directly in this one. They may hold further ones.
pub fn embedded(source: &Source) -> Vec<Source> {
    let lines: Vec<&str> = source.text.lines().collect();
    let mut found = Vec::new();
    let mut next = 0;
    while let Some(line) = lines.get(next) {
        next += 1;
        let Some(body) = body_after(line, &lines[next..]) else { continue };
        let indents = body.iter().filter(|line| !is_blank(line)).map(|line| indent_of(line));
        let indent = indents.min().unwrap_or(0);
        found.push(Source {
            file: source.file.clone(),
            first_line: source.first_line + next,
            indent: source.indent + indent,
            text: body.iter().flat_map(|line| [line.get(indent..).unwrap_or_default(), "\n"]).collect(),
            is_editable: source.is_editable,
            ..Source::default()
        });
        next += body.len();
    }
    found
}

/// The lines of the heredoc or block scalar that `opening` begins. `rest` are all lines after it.
fn body_after<'l>(opening: &str, rest: &'l [&'l str]) -> Option<&'l [&'l str]> {
    if opening.trim_start().starts_with('#') {
        return None;
    }
    let end = if let Some(word) = heredoc_word(opening) {
        rest.iter().position(|line| line.trim() == word)
    } else if opens_block_scalar(opening) {
        let first_indent = rest.iter().find(|line| !is_blank(line)).map_or(0, |line| indent_of(line));
        let indent = first_indent.max(indent_of(opening) + 1);
        rest.iter().position(|line| !is_blank(line) && indent_of(line) < indent)
    } else {
        return None;
    };
    // Without its end, the rest of the file is the text, as in a shell.
    Some(&rest[..end.unwrap_or(rest.len())])
}

fn is_blank(line: &str) -> bool {
    line.trim().is_empty()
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
