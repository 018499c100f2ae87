//! Reads a token in any format in which people keep one, and a password.

use super::{InputError, kind_of, read_text};
use serde_json::Value;
use std::path::Path;

/// Where the JSON responses of `operator init` and of logins contain the token.
const POINTERS: [&str; 4] = ["/root_token", "/auth/client_token", "/client_token", "/token"];
/// The names that shells and `.env` files use.
const VARIABLES: [&str; 2] = ["VAULT_TOKEN", "BAO_TOKEN"];
/// The labels before the token in the output of `operator init`, as text and as YAML.
const LABELS: [&str; 2] = ["Initial Root Token", "root_token"];

/// Reads the token from a file.
///
/// # Errors
/// The file cannot be read, or contains something else. The message does not quote it.
pub fn read_token(path: &Path) -> Result<String, InputError> {
    let text = read_text(path)?;
    token_of(&text).ok_or_else(|| {
        let found = match kind_of(&text) {
            Some(kind) => format!(", but it contains {kind}"),
            None if text.trim().is_empty() => ", but it is empty".to_owned(),
            None => String::new(),
        };
        InputError::new(path, format!("it must contain a token and nothing else{found}"))
    })
}

/// Reads a password: the whole file without its line ending.
///
/// # Errors
/// The file cannot be read.
pub fn read_password(path: &Path) -> Result<String, InputError> {
    Ok(read_text(path)?.trim_end().to_owned())
}

fn token_of(text: &str) -> Option<String> {
    if text.trim_start().starts_with('{') {
        let response: Value = serde_json::from_str(text).ok()?;
        return POINTERS.iter().find_map(|pointer| response.pointer(pointer)?.as_str()).and_then(one_word);
    }
    let lines = text.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#'));
    let lines: Vec<&str> = lines.collect();
    let mut named: Vec<&str> =
        lines.iter().filter_map(|line| assigned(line).or_else(|| labelled(line))).collect();
    named.dedup();
    match (&named[..], &lines[..]) {
        ([only], _) | ([], [only]) => one_word(only),
        _ => None,
    }
}

/// `VAULT_TOKEN=…`, also after `export`, `set` or `$env:`.
fn assigned(line: &str) -> Option<&str> {
    let (name, value) = line.split_once('=')?;
    if VARIABLES.iter().any(|variable| name.trim_end().ends_with(variable)) { Some(value) } else { None }
}

fn labelled(line: &str) -> Option<&str> {
    let (name, value) = line.split_once(':')?;
    if LABELS.contains(&name) { Some(value) } else { None }
}

/// The text without quotes and a final semicolon, if it can be a token.
fn one_word(text: &str) -> Option<String> {
    let word = text.trim().trim_end_matches(';').trim_matches(['"', '\'']);
    if !word.is_empty() && word.chars().all(|c| c.is_ascii_graphic()) { Some(word.to_owned()) } else { None }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_is_read_in_every_common_format() {
        for text in [
            "s.madeUp",
            "s.madeUp\n",
            "  \"s.madeUp\"\n",
            "VAULT_TOKEN=s.madeUp",
            "export BAO_TOKEN='s.madeUp'\n",
            "# mine\nVAULT_ADDR=https://127.0.0.1:8200\nVAULT_TOKEN=s.madeUp\n",
            "$env:VAULT_TOKEN = \"s.madeUp\"",
            "{ \"root_token\": \"s.madeUp\", \"unseal_keys_b64\": [] }",
            "{ \"auth\": { \"client_token\": \"s.madeUp\", \"accessor\": \"x\" } }",
            "Unseal Key 1: abc\n\nInitial Root Token: s.madeUp\n\nVault initialized with 1 key share.\n",
            "root_token: s.madeUp\nunseal_keys_b64:\n- abc\n",
        ] {
            assert_eq!(token_of(text).as_deref(), Some("s.madeUp"), "{text}");
        }
    }

    #[test]
    fn a_text_that_is_not_a_token_is_rejected_and_not_quoted() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("token");
        for (text, found) in [
            ("two words", "nothing else"),
            ("one\ntwo", "several lines"),
            ("VAULT_TOKEN=a\nBAO_TOKEN=b", "several lines"),
            ("{ \"data\": 1 }", "nothing else"),
            ("käse", "nothing else"),
            ("\n", "but it is empty"),
            (
                "-----BEGIN PRIVATE KEY-----\nhunter2\n-----END PRIVATE KEY-----\n",
                "but it contains a private key",
            ),
        ] {
            std::fs::write(&path, text).unwrap();
            let reason = read_token(&path).unwrap_err().to_string();
            assert!(reason.contains(found) && !reason.contains("hunter2"), "{text}: {reason}");
            assert!(reason.starts_with(&path.display().to_string()), "{reason}");
        }
    }

    #[test]
    fn a_password_keeps_its_quotes_and_loses_its_line_end() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("password");
        std::fs::write(&path, "\u{feff}\"a b\"\r\n").unwrap();
        assert_eq!(read_password(&path).as_deref(), Ok("\"a b\""));
    }
}
