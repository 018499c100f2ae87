//! Takes the values of a configuration out of a server's message, because any of them may be a secret.

use super::host::FOLDER;
use crate::Hcl;
use crate::configcheck::options;
use crate::configcheck::stanza::{Config, nested};
use serde_json::Value;
use std::collections::HashSet;

const LENGTH_MAX: usize = 300;

fn words(text: &str) -> impl Iterator<Item = String> {
    text.split(|c: char| !c.is_alphanumeric() && c != '_').map(str::to_lowercase)
}

/// Hides what stands in double quotes, and whatever has a word of a value. The names of options stay.
pub fn redact(message: &str, config: &Config) -> String {
    let is_option = |word: &str| options::all().any(|known| known.name == word);
    let text = |value: &Hcl| match value {
        Hcl::Scalar(Value::String(text)) => Some(text.clone()),
        Hcl::Scalar(Value::Number(number)) => Some(number.to_string()),
        _ => None,
    };
    let values: Vec<_> = config.all("").flat_map(|top| nested(top.body)).filter_map(text).collect();
    let of_values = values.iter().flat_map(|value| words(value));
    let hidden: HashSet<_> = of_values
        .filter(|word| word.len() > 3 || word.len() > 1 && word.contains(char::is_numeric))
        .collect();

    // The finding has the place.
    let message =
        message.rsplit_once(".hcl: ").filter(|(start, _)| start.contains(FOLDER)).map_or(message, |it| it.1);
    let parts = message.split('"').enumerate();
    // The server quotes its own errors too.
    let is_kept = |part: &str| is_option(part) || part.starts_with("failed to ");
    let parts: Vec<_> =
        parts.map(|(index, part)| if index % 2 == 0 || is_kept(part) { part } else { "…" }).collect();
    let unquoted = parts.join("\"");
    let is_hidden = |token: &str| words(token).any(|word| hidden.contains(&word) && !is_option(&word));
    let mut tokens: Vec<_> =
        unquoted.split_whitespace().map(|token| if is_hidden(token) { "…" } else { token }).collect();
    tokens.dedup_by(|a, b| *a == "…" && *b == "…");
    let shown: String = tokens.join(" ").chars().filter(|c| !c.is_control()).collect();
    match shown.char_indices().nth(LENGTH_MAX) {
        Some((end, _)) => format!("{} …", &shown[..end]),
        None => shown,
    }
}
