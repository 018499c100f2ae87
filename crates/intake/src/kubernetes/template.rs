//! Stand-ins for the expressions of a Go template, line for line.

use crate::Source;
use crate::yaml_tree::Node;

/// Of each `if` the first branch is kept. A value that the chart's `values` have is put in.
pub(super) fn fill(source: &Source, values: Option<&Node>) -> Source {
    let (mut text, mut rest) = (String::new(), source.text.as_str());
    // The depth of the open `if`s, and the depth at which an `else` began.
    let (mut depth, mut hidden_from) = (0_usize, None);
    let mut line = Line::default();
    while let Some((before, (expression, after))) =
        rest.split_once("{{").and_then(|(before, after)| Some((before, after.split_once("}}")?)))
    {
        if hidden_from.is_none() {
            text += before;
            line.follow(before);
        } else {
            text.extend(before.matches('\n'));
        }
        let action = expression.trim_matches(|c: char| c == '-' || c.is_whitespace());
        match action.split_whitespace().next().unwrap_or_default() {
            "if" | "range" | "with" | "define" => depth += 1,
            "else" => hidden_from = hidden_from.or(Some(depth)),
            "end" => {
                hidden_from = hidden_from.filter(|from| *from < depth);
                depth = depth.saturating_sub(1);
            }
            // Alone on its line, it stands for whole options.
            _ if hidden_from.is_some()
                || !line.has_text
                || action.starts_with("/*")
                || action.contains(":=") => {}
            _ => text += &stand_in(action, values, line.is_in_quotes),
        }
        text.extend(expression.matches('\n'));
        rest = after;
    }
    Source { text: text + rest, ..source.clone() }
}

#[derive(Default)]
struct Line {
    has_text: bool,
    is_in_quotes: bool,
}

impl Line {
    fn follow(&mut self, text: &str) {
        for c in text.chars() {
            self.has_text = c != '\n' && (self.has_text || !c.is_whitespace());
            self.is_in_quotes = c != '\n' && self.is_in_quotes != (c == '"');
        }
    }
}

fn stand_in(action: &str, values: Option<&Node>, is_in_quotes: bool) -> String {
    let path = action
        .split_whitespace()
        .next()
        .and_then(|word| word.trim_start_matches('$').strip_prefix(".Values."));
    let value = path.and_then(|path| values?.text(path)).filter(|value| !value.contains(['\n', '"', '\\']));
    match value {
        Some(value) if is_in_quotes || value.parse::<bool>().is_ok() || value.parse::<u64>().is_ok() => {
            value.into()
        }
        Some(value) => format!("\"{value}\""),
        // The rules take a word in capitals for a value that is not known.
        None if is_in_quotes => "FROM_TEMPLATE".into(),
        None => "\"FROM_TEMPLATE\"".into(),
    }
}
