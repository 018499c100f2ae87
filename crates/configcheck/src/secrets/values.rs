//! Takes the secrets out of one value: all of it, or the credentials in a URL, a DSN or a text in JSON.

use super::names::{Secrecy, names_secret, secrecy};
use serde_json::Value;
use vaultquake_input::Hcl;

/// The services of the sandbox accept it as a token and as a password.
pub const STAND_IN_SECRET: &str = "stand-in-secret";

const STAND_IN_PATH: &str = "/stand-in/path";
const FILE_ENDINGS: [&str; 5] = [".pem", ".key", ".crt", ".json", ".p12"];
/// The path of these URLs is what authorises a request.
const WEBHOOKS: [&str; 2] = ["circonus_submission_url", "uri"];
/// A longer number may be a key.
const NUMBER_LENGTH_MAX: usize = 10;

pub fn without_secrets(name: &str, own: Secrecy, value: &Value) -> Value {
    match value {
        Value::Number(number) if own == Secrecy::Secret && number.as_u64().is_none_or(|whole| whole > 1) => {
            STAND_IN_SECRET.into()
        }
        Value::String(text) => text_without_secrets(name, own, text).into(),
        Value::Array(items) => items.iter().map(|item| without_secrets(name, own, item)).collect(),
        Value::Object(entries) => Value::from_iter(entries.iter().map(|(key, value)| {
            let name = key.to_lowercase();
            let inner = if own == Secrecy::Public { secrecy(&[], &name) } else { own };
            (key.clone(), without_secrets(&name, inner, value))
        })),
        other => other.clone(),
    }
}

fn text_without_secrets(name: &str, own: Secrecy, text: &str) -> String {
    if let Ok(json @ (Value::Array(_) | Value::Object(_))) = serde_json::from_str(text) {
        let new = without_secrets(name, own, &json);
        return if new == json { text.to_owned() } else { new.to_string() };
    }
    let is_quantity = text.len() <= NUMBER_LENGTH_MAX && Hcl::Scalar(text.into()).seconds().is_some();
    let is_key = text.contains("PRIVATE KEY") || ["hvs.", "hvb."].iter().any(|start| text.starts_with(start));
    if own == Secrecy::Secret {
        return stand_in(name, text).to_owned();
    }
    if holds_no_secret(text) || is_path(text) || own == Secrecy::Unknown && is_quantity {
        return text.to_owned();
    }
    if own != Secrecy::Public || is_key {
        return STAND_IN_SECRET.to_owned();
    }
    // Base64 ends in `=`, which would be taken for a parameter.
    if text.contains("-----BEGIN CERTIFICATE") {
        return text.to_owned();
    }
    let text = without_password(&without_secret_parameters(text));
    match text.match_indices('/').nth(2).filter(|_| WEBHOOKS.contains(&name)) {
        Some((path, _)) => format!("{}/{STAND_IN_SECRET}", &text[..path]),
        None => text,
    }
}

/// For the value of an option that takes a secret. Only keys and credentials can be files. Any other value that looks like a
/// path is a secret or a mistake, so its stand-in is not accepted either.
fn stand_in<'t>(name: &str, text: &'t str) -> &'t str {
    let takes_file = ["client_key", "tls_key", "credentials"].iter().any(|ending| name.ends_with(ending));
    if holds_no_secret(text) || takes_file && is_path(text) {
        text
    } else if is_path(text) {
        STAND_IN_PATH
    } else {
        STAND_IN_SECRET
    }
}

/// It is empty or a switch, or it says where the secret is.
fn holds_no_secret(text: &str) -> bool {
    matches!(text, "" | "true" | "false") || text.starts_with("env://") || text.starts_with("file://")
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
    let (mut kept, mut rest) = (text[..query].to_owned(), &text[query..]);
    while let Some((before, after)) = rest.split_once('=') {
        let name = before.trim_end().rsplit(|letter: char| !letter.is_alphanumeric() && letter != '_').next();
        let start = rest.len() - after.trim_start().len();
        kept += &rest[..start];
        rest = &rest[start..];
        let value = &rest[..parameter_length(rest, is_url)];
        let name = name.unwrap_or_default().to_lowercase();
        if names_secret(&name) {
            kept += stand_in(&name, value);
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
            '&' if is_in_url => return at,
            _ if is_in_url => {}
            '\\' => _ = characters.next(),
            _ if quote == Some(character) => return at + 1,
            _ if quote.is_none() && character.is_whitespace() => return at,
            _ => {}
        }
    }
    text.len()
}

/// The length of the URL if it has no query. A `?` before an `@` can belong to the password.
fn query_start(url: &str) -> usize {
    let authority = url.find("://").map_or(0, |scheme| scheme + 3);
    let begins_query = |at: &usize| {
        let path = url.get(authority..*at).and_then(|before| before.rsplit('@').next()?.split_once('/'));
        let port = path.map(|(host, _)| host.rsplit_once(':').map_or("0", |(_, port)| port));
        !url[*at..].contains('@') || port.is_some_and(|port| port.parse::<u16>().is_ok())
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
