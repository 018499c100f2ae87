//! Replaces the secrets in a file before it is stored or run, because a program may log what it reads.
//!
//! Keys, types and the values that are known to be public stay, so that a mistake in them still fails. All
//! other values get the same stand-in, because a server compares none with another, and the sandbox's
//! services accept only that one.

mod names;
#[cfg(test)]
mod tests;
mod values;

pub use values::STAND_IN_SECRET;

use crate::configcheck::EditedFile;
use crate::{Attribute, Hcl};
use names::Public;
use std::ops::Range;
use vaultquake_model::FileDifference;

/// For servers and Agents, in HCL or JSON. It also removes comments. An Agent's templates and commands stay.
pub fn replace_hcl_secrets(file: &mut EditedFile) {
    if Hcl::parse(&file.text).is_err() {
        let done = "The text was withheld, because its syntax error hides which parts are secret.";
        let whole = vec![(0..file.text.len(), STAND_IN_SECRET.to_owned())];
        return file.replace(whole, FileDifference::decisive(done, "the whole file"));
    }
    file.remove_comments(Spans::find(&file.text).comments);
    let Ok(hcl) = Hcl::parse(&file.text) else { return };
    let strings = Spans::find(&file.text).strings;
    let options = classified(&hcl, &[]).into_iter();
    let parts = options.flat_map(|(option, public)| replacements(option, public, &strings));
    let done = "Words that may be secrets got stand-ins.";
    file.replace(parts.collect(), FileDifference::minor(done, "whether they are valid"));
}

/// The options at any depth. `outer` are the names of the blocks around `block`.
fn classified<'h>(block: &'h Hcl, outer: &[String]) -> Vec<(&'h Attribute, Public)> {
    let is_in_template =
        outer.first().is_some_and(|top| matches!(top.as_str(), "template" | "env_template" | "exec"));
    let mut found = Vec::new();
    for option in block.entries() {
        let name = option.name();
        if !(is_in_template && matches!(name.as_str(), "contents" | "command")) {
            found.push((option, names::public(outer, &name)));
            found.extend(classified(&option.value, &[outer, &[name]].concat()));
        }
    }
    found
}

/// `strings` are all those of the text.
fn replacements(option: &Attribute, public: Public, strings: &[Range<usize>]) -> Vec<(Range<usize>, String)> {
    let span = &option.value_span;
    let replaced = |(value, span): (&serde_json::Value, &Range<usize>)| {
        let new = values::without_secrets(public, value);
        if new != *value { Some((span.clone(), new.to_string())) } else { None }
    };
    if let Hcl::Scalar(value) = &option.value {
        return replaced((value, span)).into_iter().collect::<Vec<_>>();
    }
    let inner = option.value.entries();
    let is_item = |string: &&Range<usize>| {
        span.contains(&string.start)
            && !inner.iter().any(|entry| (entry.key_span.start..entry.value_span.end).contains(&string.start))
    };
    let items = option.value.scalars().into_iter().filter(|value| value.is_string());
    items.zip(strings.iter().filter(is_item)).filter_map(replaced).collect()
}

/// What the parser does not keep of a valid text.
#[derive(Default)]
struct Spans {
    comments: Vec<Range<usize>>,
    /// With their quotes, or the markers of their heredoc.
    strings: Vec<Range<usize>>,
}

impl Spans {
    fn find(text: &str) -> Self {
        let is_json = text.trim_start_matches('\u{feff}').trim_start().starts_with('{');
        let mut spans = Self::default();
        let mut end = 0;
        while let Some(start) = text[end..].find(['"', '<', '#', '/']).map(|skipped| end + skipped) {
            let rest = &text[start..];
            let (list, length) = match rest.as_bytes() {
                [b'"', ..] => (&mut spans.strings, string_length(rest, is_json)),
                [b'<', ..] => (&mut spans.strings, heredoc_length(rest)),
                [b'/', b'*', ..] => (&mut spans.comments, rest[2..].find("*/").map(|inner| inner + 4)),
                _ => (&mut spans.comments, rest.lines().next().map(str::len)),
            };
            end = start + length.unwrap_or(rest.len());
            list.push(start..end);
        }
        spans
    }
}

/// Inside `${…}`, a quote ends nothing.
fn string_length(text: &str, is_json: bool) -> Option<usize> {
    let mut braces = 0;
    let mut characters = text.char_indices().skip(1);
    loop {
        match (characters.next()?, braces) {
            ((at, '"'), 0) => return Some(at + 1),
            ((_, '\\'), 0) => _ = characters.next(),
            ((at, '{'), _) if braces > 0 || text[..at].ends_with('$') && !is_json => braces += 1,
            ((_, '}'), 1..) => braces -= 1,
            _ => {}
        }
    }
}

fn heredoc_length(text: &str) -> Option<usize> {
    let lines = text.split_inclusive('\n');
    let marker = lines.clone().next()?.trim_start_matches(['<', '-']).trim();
    let inner = lines.clone().skip(1).position(|line| line.trim() == marker)?;
    Some(lines.take(inner + 2).map(str::len).sum())
}
