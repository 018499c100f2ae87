//! Replaces what may be secret in templates and commands. What decides an Agent's requests stays.

use super::template::{READERS, template_stanzas};
use super::tokens::{Token, TokenKind, tokens};
use crate::configcheck::{EditedFile, replace_hcl_secrets};
use crate::{Attribute, Hcl};
use serde_json::json;
use std::ops::Range;
use vaultquake_model::FileDifference;

const STAND_IN: &str = "text";
/// The strings that these take are names.
const TAKE_NAMES: [&str; 7] =
    ["index", "env", "file", "writeToFile", "define", "template", "executeTemplate"];
/// The public parameters of a request for a certificate.
const OF_CERTIFICATES: [&str; 9] = [
    "common_name",
    "alt_names",
    "ip_sans",
    "uri_sans",
    "ttl",
    "format",
    "private_key_format",
    "exclude_cn_from_sans",
    "remove_roots_from_chain",
];

pub fn replace_agent_secrets(file: &mut EditedFile) {
    replace_hcl_secrets(file);
    let Ok(hcl) = Hcl::parse(&file.text) else { return };
    let mut parts: Vec<_> = commands(&hcl).into_iter().filter_map(without_arguments).collect();
    for stanza in template_stanzas(&hcl) {
        for option in stanza.entries().into_iter().filter(|option| option.name() == "contents") {
            let (span, Some(text)) = (option.value_span.clone(), option.value.text()) else { continue };
            let written = file.text[span.clone()].trim_end();
            match written.find('\n').zip(written.rfind('\n')) {
                Some((first, last)) if written.starts_with("<<") => {
                    parts.extend(by_line(&written[first..last], span.start + first, stanza))
                }
                _ => {
                    let new = Some(without_text(&text, stanza)).filter(|new| *new != text);
                    // HCL reads no escapes after `${`.
                    parts.extend(new.map(|new| (span, json!(new).to_string().replace("${", "$ {"))));
                }
            }
        }
    }
    file.replace(parts, reason());
}

/// For the file that `stanza` names as its `source`.
pub fn replace_template_secrets(file: &mut EditedFile, stanza: &Hcl) {
    file.replace(by_line(&file.text, 0, stanza), reason());
}

fn reason() -> FileDifference {
    FileDifference::minor(
        "The literal text of templates and the arguments of commands were replaced, because they may be \
         secrets.",
        "whether the application can use what is rendered",
    )
}

/// Each option `command`, with its words.
pub fn commands(file: &Hcl) -> Vec<(&Attribute, Vec<&str>)> {
    fn with_words(option: &Attribute) -> (&Attribute, Vec<&str>) {
        let texts = option.value.scalars().into_iter().filter_map(|value| value.as_str());
        (option, texts.flat_map(str::split_whitespace).collect())
    }
    let is_command = |option: &&Attribute| option.name() == "command" && !option.value.is_block();
    file.descendants().into_iter().filter(is_command).map(with_words).collect()
}

fn without_arguments((option, words): (&Attribute, Vec<&str>)) -> Option<(Range<usize>, String)> {
    let is_path =
        |word: &&str| word.chars().all(|letter| letter.is_alphanumeric() || "/._-".contains(letter));
    let program = Some(*words.first()?).filter(is_path).unwrap_or(STAND_IN);
    let new = match option.value {
        _ if words == [program] => return None,
        Hcl::List(_) => json!([program, STAND_IN]),
        _ => json!(format!("{program} {STAND_IN}")),
    };
    Some((option.value_span.clone(), new.to_string()))
}

/// The edits for a template that begins at `start` of its file.
fn by_line(text: &str, mut start: usize, stanza: &Hcl) -> Vec<(Range<usize>, String)> {
    let mut parts = Vec::new();
    for (old, new) in text.split('\n').zip(without_text(text, stanza).split('\n')) {
        parts.push((start..start + old.len(), new.to_owned()));
        start += old.len() + 1;
    }
    parts
}

/// It keeps the lines, and the syntax errors.
fn without_text(template: &str, stanza: &Hcl) -> String {
    let mut new = String::new();
    let mut previous = "";
    let mut takes_names = false;
    for token @ Token { kind, text } in tokens(template, stanza) {
        let is_public = token.string().is_some_and(|string| {
            let is_name = (takes_names || READERS.contains(&previous)) && !string.contains('}');
            is_name || string.split_once('=').is_some_and(|(key, _)| OF_CERTIFICATES.contains(&key))
        });
        match kind {
            TokenKind::Text | TokenKind::Comment | TokenKind::Quoted if !is_public => {
                let [open, inner, close] = delimited(token);
                new += open;
                new.extend(inner.split_inclusive('\n').map(masked));
                new += close;
            }
            _ => new += text,
        }
        takes_names = TAKE_NAMES.contains(&text) || takes_names && kind != TokenKind::Punctuation;
        previous = if kind == TokenKind::Space { previous } else { text };
    }
    new
}

/// The quotes of a string or the marks of a comment, and the text between them. One that is open stays so.
fn delimited(Token { kind, text }: Token<'_>) -> [&str; 3] {
    let (open, rest) = text.split_at(match kind {
        TokenKind::Quoted => 1,
        TokenKind::Comment => 2,
        _ => 0,
    });
    let close = if kind == TokenKind::Comment { "*/" } else { open };
    let is_escaped =
        |inner: &str| open == "\"" && (inner.len() - inner.trim_end_matches('\\').len()) % 2 == 1;
    rest.strip_suffix(close)
        .filter(|inner| !is_escaped(inner))
        .map_or([open, rest, ""], |inner| [open, inner, close])
}

/// Keeps a key such as `PASSWORD=` before an action, a line that has only brackets, and the space around any
/// other text. The punctuation at its ends may belong to a password.
fn masked(line: &str) -> String {
    let is_name = |key: &str| key.chars().all(|letter| letter.is_ascii_uppercase() || letter == '_');
    let is_layout = |letter: char| letter.is_whitespace() || "\"{}[],".contains(letter);
    if line.strip_suffix('=').is_some_and(is_name) || line.chars().all(is_layout) {
        return line.to_owned();
    }
    line.replacen(line.trim(), STAND_IN, 1)
}
