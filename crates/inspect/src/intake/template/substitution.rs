//! Puts variables into a template of a shell, ERB or Go. No expression is evaluated: it leaves a gap, and of
//! several branches the first is taken.

use super::stand_ins::GAP;
use super::variables::Variables;
use crate::intake::Source;
use crate::intake::server::ServerText;
use regex_lite::Regex;
use serde_json::Value;
use std::sync::LazyLock;

/// Longer values are certificates or whole stanzas, which get a stand-in.
const VALUE_BYTES_MAX: usize = 500;
/// `pa$word` is more likely a password than a variable.
static TAG: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"(?s:\{\{.*?\}\}|[<{]%.*?%[>}])|\$?\$\{[^{}\n]*\}|\B\$\([^)\n]*\)|\B\$[A-Za-z]\w*")
        .expect("the pattern is valid")
});

/// What becomes of `{{ … }}` and `{% … %}`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Braces {
    Kept,
    Replaced,
}

enum Tag<'t> {
    Text,
    Value(&'t str),
    Begin,
    Else,
    End,
    Nothing,
}

/// The text of the result still has its gaps.
pub fn substitute(source: &Source, variables: &Variables, braces: Braces) -> ServerText {
    let mut result = ServerText::plain(source.clone());
    // For each open block, whether its first branch is over.
    let mut blocks = Vec::new();
    let mut text = String::new();
    let mut line = 1;
    for (tag, piece) in split(&source.text, braces) {
        let is_active = !blocks.contains(&true);
        let line_ends = piece.matches('\n').count();
        let location = source.location(line);
        line += line_ends;
        match tag {
            Tag::Text if is_active => {
                text += piece;
                continue;
            }
            Tag::Value(name) if is_active => text += &value(name, variables).unwrap_or_else(|| GAP.into()),
            Tag::Begin => {
                blocks.push(false);
                result.is_uncertain = true;
                let sentence =
                    format!("{location}: this is not evaluated, so its first branch is read once.");
                result.assumptions.push(sentence);
            }
            Tag::Else => blocks.last_mut().into_iter().for_each(|is_over| *is_over = true),
            Tag::End => blocks.truncate(blocks.len().saturating_sub(1)),
            _ => {}
        }
        text += &"\n".repeat(line_ends);
    }
    result.source.text = text;
    result
}

fn split(template: &str, braces: Braces) -> Vec<(Tag<'_>, &str)> {
    let mut pieces = Vec::new();
    let mut done = 0;
    let has_tags = ["$", "%", "{{"].iter().any(|mark| template.contains(mark));
    for found in TAG.find_iter(if has_tags { template } else { "" }) {
        pieces.push((Tag::Text, &template[done..found.start()]));
        pieces.push((tag(found.as_str(), braces), found.as_str()));
        done = found.end();
    }
    pieces.push((Tag::Text, &template[done..]));
    pieces
}

fn tag(text: &str, braces: Braces) -> Tag<'_> {
    if text.starts_with('$') {
        return Tag::Value(text.trim_matches(['$', '{', '}']));
    }
    let inside = text[2..text.len() - 2].trim_matches(['-', '=']).trim();
    // Servers resolve the templates of go-sockaddr themselves.
    if text.starts_with('{') && (braces == Braces::Kept || inside.starts_with("Get")) {
        return Tag::Text;
    }
    match inside.trim_start_matches(['}', ' ']).split([' ', '(']).next().unwrap_or_default() {
        _ if inside.starts_with(['#', '/']) => Tag::Nothing,
        "if" | "unless" | "with" | "range" | "for" | "case" | "define" => Tag::Begin,
        "else" | "elsif" | "elif" => Tag::Else,
        "end" | "endif" | "endfor" | "" => Tag::End,
        _ if inside.contains(" do |") || inside.ends_with(" do") || inside.ends_with('{') => Tag::Begin,
        _ if text.starts_with("<%=") || text.starts_with("{{") && !inside.contains(":=") => {
            Tag::Value(inside)
        }
        _ => Tag::Nothing,
    }
}

/// The value of a name such as `app.port`, `@port` or `PORT:-8200`.
fn value(inside: &str, variables: &Variables) -> Option<String> {
    let (name, default) = inside.split_once(":-").map_or((inside, None), |(name, rest)| (name, Some(rest)));
    let mut keys = name.trim().trim_start_matches(['@', '.', '$']).trim_start_matches("var.").split('.');
    let found =
        variables.get(keys.next()?).and_then(|first| keys.try_fold(first, |value, key| value.get(key)));
    let text = match found {
        None => default?.to_owned(),
        Some(Value::String(text)) => text.clone(),
        Some(scalar @ (Value::Bool(_) | Value::Number(_))) => scalar.to_string(),
        Some(_) => return None,
    };
    if text.len() <= VALUE_BYTES_MAX && !text.contains(['\n', '$']) && !text.contains("{{") {
        Some(text)
    } else {
        None
    }
}
