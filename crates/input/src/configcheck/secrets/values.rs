//! Keeps what is public of one value, which may be a URL, a DSN or a text in JSON.

use super::names::{Public, public};
use crate::UNKNOWN;
use crate::client_path::is_in;
use serde_json::Value;

/// The services of the sandbox accept it as a token and as a password.
pub const STAND_IN_SECRET: &str = "stand-in-secret";

const STAND_IN_PATH: &str = "/stand-in/path";
const FILE_ENDINGS: [&str; 5] = [".pem", ".key", ".crt", ".json", ".p12"];
/// The parts of a URL's path that stay. Any other may be what authorises a request.
const API_SEGMENTS: &str = "v1 ui sys health vault #";
/// A longer number may be a key.
const NUMBER_LENGTH_MAX: usize = 12;

pub fn without_secrets(own: Public, value: &Value) -> Value {
    match value {
        Value::Number(number) if !stays(own, &number.to_string()) => STAND_IN_SECRET.into(),
        Value::String(text) => text_without_secrets(own, text).into(),
        Value::Array(items) => items.iter().map(|item| without_secrets(own, item)).collect(),
        Value::Object(entries) => Value::from_iter(entries.iter().map(|(key, value)| {
            let inner = if own == Public::Value { public(&[], &key.to_lowercase()) } else { own };
            (key.clone(), without_secrets(inner, value))
        })),
        other => other.clone(),
    }
}

fn text_without_secrets(public: Public, text: &str) -> String {
    if let Ok(json @ (Value::Array(_) | Value::Object(_))) = serde_json::from_str(text) {
        let new = without_secrets(public, &json);
        return if new == json { text.to_owned() } else { new.to_string() };
    }
    if !stays(public, text) {
        return stand_in(text).to_owned();
    }
    // Base64 ends in `=`, which would be taken for a parameter.
    if text.contains("-----BEGIN CERTIFICATE") {
        return text.to_owned();
    }
    without_private_path(&without_secret_parameters(&without_password(text)))
}

fn stays(public: Public, text: &str) -> bool {
    let is_of_quantity = |letter: char| letter.is_ascii_digit() || "-.numshd".contains(letter);
    holds_no_secret(text)
        || match public {
            // People put a key or a token where its file belongs.
            Public::Value => !text.contains("PRIVATE KEY") && !crate::is_token(text),
            Public::Path => text != UNKNOWN && is_path(&text.replace(UNKNOWN, "/a/b")),
            Public::Quantity => {
                text == UNKNOWN || text.len() <= NUMBER_LENGTH_MAX && text.chars().all(is_of_quantity)
            }
            Public::Nothing => false,
        }
}

/// A path in place of a token or a password may be a mistake, so its stand-in is not accepted either.
fn stand_in(text: &str) -> &'static str {
    if is_path(text) { STAND_IN_PATH } else { STAND_IN_SECRET }
}

/// For the path of an HTTP URL, and for a query that has no parameters.
fn without_private_path(url: &str) -> String {
    let Some((_, rest)) = url.split_once("://").filter(|(scheme, _)| is_in("http https", scheme)) else {
        return url.to_owned();
    };
    let end = url.find('?').filter(|query| url[*query..].contains('=')).unwrap_or(url.len());
    // The template of an address can have a slash, and a list has further hosts.
    let ends = ["}}", ",http://", ",https://"].map(|mark| Some(url[..end].rfind(mark)? + mark.len()));
    let host = ends.into_iter().flatten().fold(url.len() - rest.len(), usize::max);
    let Some(start) = url[host..end].find(['/', '?', '#']).map(|at| host + at + 1) else {
        return url.to_owned();
    };
    let is_public = |segment: &str| segment.is_empty() || is_in(API_SEGMENTS, segment);
    let segments =
        url[start..end].split('/').map(|segment| if is_public(segment) { segment } else { STAND_IN_SECRET });
    [&url[..start], &segments.collect::<Vec<_>>().join("/"), &url[end..]].concat()
}

/// It is empty or a switch, or it says where the secret is.
fn holds_no_secret(text: &str) -> bool {
    text.is_empty()
        || is_in("true false 0 1", &text.to_lowercase())
        || text.starts_with("env://")
        || text.starts_with("file://")
}

fn is_path(text: &str) -> bool {
    let is_plain = text.chars().all(|letter| letter.is_ascii_alphanumeric() || "/._-".contains(letter));
    // A key in Base64 can begin with a slash too.
    let is_absolute =
        text.strip_prefix('/').is_some_and(|rest| rest.contains('/')) && !text.contains(char::is_uppercase);
    is_plain && (is_absolute || FILE_ENDINGS.iter().any(|ending| text.ends_with(ending)))
}

/// For `name=value` in a query, a DSN or `auto_join`.
fn without_secret_parameters(text: &str) -> String {
    let is_url = text.split('=').next().is_some_and(|start| start.contains("://"));
    let query = if is_url { query_start(text) } else { 0 };
    let mut kept = text[..query].to_owned();
    let mut rest = &text[query..];
    while let Some((before, after)) = rest.split_once('=') {
        let name = before.trim_end().rsplit(|letter: char| !letter.is_alphanumeric() && letter != '_').next();
        let start = rest.len() - after.trim_start().len();
        kept += &rest[..start];
        rest = &rest[start..];
        let value = &rest[..parameter_length(rest, is_url)];
        let name = name.unwrap_or_default().to_lowercase();
        if !stays(public(&[], &name), value.trim_matches(['"', '\''])) {
            kept += stand_in(value);
            rest = &rest[value.len()..];
        } else if name.ends_with("_selector") {
            // Its labels look like further parameters.
            kept += value;
            rest = &rest[value.len()..];
        }
    }
    kept + rest
}

fn parameter_length(text: &str, is_in_url: bool) -> usize {
    let quote = text.chars().next().filter(|first| !is_in_url && "'\"".contains(*first));
    let mut characters = text.char_indices().skip(quote.is_some().into());
    while let Some((at, character)) = characters.next() {
        match character {
            '&' if is_in_url && begins_with_parameter(&text[at + 1..]) => return at,
            _ if is_in_url => {}
            '\\' => _ = characters.next(),
            _ if quote == Some(character) => return at + 1,
            _ if quote.is_none() && character.is_whitespace() => return at,
            _ => {}
        }
    }
    text.len()
}

/// Any other text after a `?` or a `&` may be the rest of a password.
fn begins_with_parameter(text: &str) -> bool {
    let is_of_name = |letter: char| letter.is_ascii_alphabetic() || "_-".contains(letter);
    text.split_once('=').is_some_and(|(name, _)| name.len() > 3 && name.chars().all(is_of_name))
}

/// The length of the URL if it has no query. A `?` before an `@` can belong to the password.
fn query_start(url: &str) -> usize {
    let authority = url.find("://").map_or(0, |scheme| scheme + 3);
    let begins_query = |at: &usize| {
        let path = url.get(authority..*at).and_then(|before| before.rsplit('@').next()?.split_once('/'));
        let port = path.map(|(host, _)| host.rsplit_once(':').map_or("0", |(_, port)| port));
        !url[*at..].contains('@')
            || port.is_some_and(|port| port.parse::<u16>().is_ok()) && begins_with_parameter(&url[at + 1..])
    };
    url.match_indices(['?', ';']).map(|(at, _)| at).find(begins_query).unwrap_or(url.len())
}

/// For `user:password@host`, with or without a scheme.
fn without_password(text: &str) -> String {
    let user = text.find("://").map_or(0, |scheme| scheme + 3);
    let Some(end) = text[..query_start(text)].rfind('@').filter(|end| *end > user) else {
        return text.to_owned();
    };
    let start = match text[user..end].split_once(':') {
        Some((name, _)) if !name.contains('=') => user + name.len() + 1,
        None if user > 0 && text.starts_with("http") => user,
        _ => return text.to_owned(),
    };
    // A password that is not escaped breaks its URL, and so must the stand-in.
    let flaw = if user > 0 && text[start..end].contains(['/', '?', '#', ' ']) { "/" } else { "" };
    format!("{}{STAND_IN_SECRET}{flaw}{}", &text[..start], &text[end..])
}
