//! Rewrites a template, line for line, so that each of its expressions is passed to a function as a string.

use crate::intake::budget::{Budget, DEPTH_MAX, Limit};
use std::collections::BTreeMap;
use std::ops::Range;

/// minijinja compiles a chain of operators by recursion, so a longer expression could overflow the stack.
pub const CODE_BYTES_MAX: usize = 2_000;
const MUTATIONS: [&str; 6] = [".append(", ".extend(", ".update(", ".insert(", ".pop(", ".remove("];

struct Tag<'t> {
    /// The bytes between its delimiters, without the marks that control white space.
    range: Range<usize>,
    line: usize,
    /// The first word of a statement, or nothing for `{{ … }}`.
    keyword: &'t str,
    rest: &'t str,
}

/// The functions of a statement also get its line and the line on which its block ends.
/// Returns `None` beyond a limit.
pub fn instrument(template: &str) -> Option<String> {
    let tags = tags(template);
    let ends = block_ends(&tags)?;
    let mut text = String::new();
    let mut done = 0;
    for (index, tag) in tags.iter().enumerate() {
        let lines = format!("{}, {}", tag.line, ends.get(&index).unwrap_or(&tag.line));
        let Some(new) = rewritten(tag, &lines) else {
            if !Budget::fits(tag.rest.len(), CODE_BYTES_MAX, "bytes of code") {
                return None;
            }
            continue;
        };
        let line_ends = "\n".repeat(template[tag.range.clone()].matches('\n').count());
        text.extend([&template[done..tag.range.start], " ", &new, &line_ends, " "]);
        done = tag.range.end;
    }
    Some(text + &template[done..])
}

/// The expression of a text that is nothing but `{{ … }}`.
pub fn sole_expression(text: &str) -> Option<&str> {
    let text = text.trim_end_matches('\n');
    let [tag] = &tags(text)[..] else { return None };
    if text.starts_with("{{") && text[tag.range.end..].trim_start_matches('-') == "}}" {
        Some(tag.rest)
    } else {
        None
    }
}

fn rewritten(Tag { keyword, rest, .. }: &Tag, lines: &str) -> Option<String> {
    let quoted = |text: &str| serde_json::Value::from(text.trim()).to_string();
    let mutates = MUTATIONS.iter().any(|method| rest.contains(method));
    Some(match *keyword {
        "" | "do" | "if" if mutates => format!("{keyword} _unsupported({lines})"),
        "set" if mutates => format!("do _unsupported({lines})"),
        "with" => format!("with _ = _unsupported({lines})"),
        "import" | "from" => format!("do _unsupported({lines})"),
        // Servers resolve the templates of go-sockaddr themselves.
        "" if rest.starts_with("Get") => quoted(&format!("{{{{ {rest} }}}}")),
        "" => format!("_write({})", quoted(rest)),
        "if" | "elif" => format!("{keyword} _holds({}, {lines})", quoted(rest)),
        "set" => {
            let (name, value) = rest.split_once('=')?;
            format!("set {} = _value({})", name.trim(), quoted(value))
        }
        "for" => {
            let rest = rest.replace('\n', " ");
            let (names, list) = rest.split_once(" in ")?;
            let (list, filter) =
                find_outside(list, " if ").map_or((list, "true"), |at| (&list[..at], &list[at + 4..]));
            let list = quoted(list);
            let filter = quoted(filter);
            let width = names.split(',').count();
            format!("for {names} in _items({list}, {width}, {lines}) if _holds({filter}, {lines})")
        }
        "include" => {
            let name = rest.trim_end_matches("with context").trim_end().trim_end_matches("ignore missing");
            format!("include _template({}, {lines}) ignore missing", quoted(name))
        }
        _ => return None,
    })
}

fn tags(template: &str) -> Vec<Tag<'_>> {
    let mut tags = Vec::<Tag>::new();
    let mut done = 0;
    let mut line = 1;
    for (at, mark) in template.match_indices(['{', '\n']) {
        line += usize::from(mark == "\n");
        if at < done {
            continue;
        }
        let Some((open, after)) = template[at..].split_at_checked(2) else { continue };
        let length = match open {
            "{{" => find_outside(after, "}}"),
            "{%" => find_outside(after, "%}"),
            "{#" => after.find("#}"),
            _ => continue,
        };
        let Some(length) = length else { break };
        done = at + length + 4;
        let start = at + 2 + usize::from(after.starts_with(['-', '+']));
        let inside = template[start..done - 2].trim_end_matches(['-', '+']);
        let range = start..start + inside.len();
        let inside = inside.trim();
        let word = inside.find(|letter: char| !letter.is_ascii_alphabetic()).unwrap_or(inside.len());
        let (keyword, rest) = inside.split_at(if open == "{%" { word } else { 0 });
        if keyword == "raw" {
            done += template[done..].find("endraw").unwrap_or(template.len() - done);
        }
        if open != "{#" {
            tags.push(Tag { range, line, keyword, rest: rest.trim() });
        }
    }
    tags
}

/// Where the word first stands outside of strings and brackets.
fn find_outside(text: &str, word: &str) -> Option<usize> {
    let mut quote = None;
    let mut depth = 0_usize;
    let mut letters = text.char_indices();
    while let Some((at, letter)) = letters.next() {
        match (quote, letter) {
            (Some(_), '\\') => _ = letters.next(),
            (Some(open), _) if open == letter => quote = None,
            (None, _) if depth == 0 && text[at..].starts_with(word) => return Some(at),
            (None, '"' | '\'') => quote = Some(letter),
            (None, '(' | '[' | '{') => depth += 1,
            (None, ')' | ']' | '}') => depth = depth.saturating_sub(1),
            _ => {}
        }
    }
    None
}

/// The last line of the block of each `if`, `elif` and `for`, by the index of its tag.
fn block_ends(tags: &[Tag]) -> Option<BTreeMap<usize, usize>> {
    let mut ends = BTreeMap::new();
    let mut open = Vec::new();
    for (index, tag) in tags.iter().enumerate() {
        match (tag.keyword, open.last_mut()) {
            ("if" | "for", _) => open.push(vec![index]),
            ("elif", Some(branches)) => branches.push(index),
            ("endif" | "endfor", _) => {
                ends.extend(open.pop().into_iter().flatten().map(|index| (index, tag.line)))
            }
            _ => {}
        }
        // To the parser, each `elif` is nested in the branch before it.
        if !Budget::require(open.iter().map(Vec::len).sum::<usize>() <= DEPTH_MAX, Limit::Depth) {
            return None;
        }
    }
    Some(ends)
}
