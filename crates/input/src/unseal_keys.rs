//! Reads unseal keys in any format in which people keep them: the output of `operator init` as text, JSON or
//! YAML, or one key per line.

use super::key_encoding::key_bytes;
use super::{InputError, kind_of, read_text};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::Value;
use std::path::Path;

/// Longer keys are encrypted for their owners (`operator init -pgp-keys`).
const ENCRYPTED_BYTES_MIN: usize = 100;
/// The names under which servers and their clients return unseal keys.
const NAMES: [&str; 5] = ["unseal_keys_b64", "unseal_keys_hex", "keys_base64", "keys_b64", "keys"];

/// The line and what is wrong there. Line 0 means the whole file.
type LineError = (usize, String);

/// Reads the keys of a file as base64, in their order and each once.
///
/// # Errors
/// The file cannot be read, contains something that is not an unseal key, or contains no key. The message
/// quotes nothing of it.
pub fn read_unseal_keys(path: &Path) -> Result<Vec<String>, InputError> {
    keys_of(&read_text(path)?).map_err(|(line, reason)| InputError::at(path, line, reason))
}

/// Like [`read_unseal_keys`], but a file without unseal keys may have recovery keys. They make a root token
/// where nodes unseal themselves, and are the unseal keys after a migration from such a seal.
///
/// # Errors
/// As for [`read_unseal_keys`].
pub fn read_unseal_or_recovery_keys(path: &Path) -> Result<Vec<String>, InputError> {
    any_keys_of(&read_text(path)?).map_err(|(line, reason)| InputError::at(path, line, reason))
}

fn any_keys_of(text: &str) -> Result<Vec<String>, LineError> {
    match keys_of(text) {
        // Recovery keys are saved in the same formats under other names.
        Err((0, reason)) if reason == none(true) => {
            let renamed = match serde_saphyr::from_str::<Value>(text).or_else(|_| serde_json::from_str(text))
            {
                Ok(value) if is_structured(text) => {
                    let names =
                        ["recovery_keys_b64", "recovery_keys_base64", "recovery_keys_hex", "recovery_keys"];
                    names.iter().find_map(|name| value.get(name)).unwrap_or(&Value::Null).to_string()
                }
                _ => text
                    .replace("Recovery", "Unseal")
                    .replace("RECOVERY", "UNSEAL")
                    .replace("recovery", "unseal"),
            };
            keys_of(&renamed)
        }
        read => read,
    }
}

fn keys_of(text: &str) -> Result<Vec<String>, LineError> {
    let found = if is_structured(text) { from_init_output(text)? } else { from_lines(text)? };
    let mut keys: Vec<String> = Vec::new();
    for key in found.into_iter().map(|bytes| STANDARD.encode(bytes)) {
        // The same key in hexadecimal digits and in base64 counts once.
        if !keys.contains(&key) {
            keys.push(key);
        }
    }
    Ok(keys)
}

/// Whether the text is JSON, or YAML with one of the known names.
fn is_structured(text: &str) -> bool {
    let mut lines = text.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#'));
    let names = |line: &str| {
        let name = line.split_once(':').map_or("", |(name, _)| name);
        NAMES.contains(&name.trim().trim_matches(['"', '\'']))
    };
    lines.clone().next().is_some_and(|line| line.starts_with(['{', '['])) || lines.any(names)
}

fn from_init_output(text: &str) -> Result<Vec<Vec<u8>>, LineError> {
    // JSON first, because YAML does not allow all the white space that may indent JSON.
    let parsed = serde_json::from_str::<Value>(text).or_else(|_| serde_saphyr::from_str(text));
    let value = parsed.map_err(|error: serde_saphyr::Error| {
        let line = error.location().and_then(|at| usize::try_from(at.line()).ok()).unwrap_or(0);
        // The parser's own message may quote the file.
        (line, "this looks like the output of `operator init`, but is not valid JSON or YAML".to_owned())
    })?;
    let lists = NAMES.iter().map(|name| &value[*name]).chain([&value]);
    let given: Vec<&str> = lists
        .flat_map(|list| match list {
            Value::String(one) => vec![one.as_str()],
            Value::Array(many) => many.iter().filter_map(Value::as_str).collect(),
            _ => Vec::new(),
        })
        .collect();
    if given.is_empty() {
        return Err((0, none(value.as_object().is_some_and(|map| map.keys().any(|key| is_recovery(key))))));
    }
    let line_of = |word: &str| text.lines().position(|line| line.contains(word)).map_or(0, |at| at + 1);
    given.into_iter().map(|word| key_bytes(word).ok_or_else(|| (line_of(word), no_key(word)))).collect()
}

fn from_lines(text: &str) -> Result<Vec<Vec<u8>>, LineError> {
    // The output of `operator init` has other text after the keys, which is skipped.
    let names_keys = |line| label(line).is_some_and(|(label, _)| is_of_a_key(label) || is_recovery(label));
    let is_printed = text.lines().any(names_keys);
    let mut keys = Vec::new();
    let mut has_recovery = false;
    for (number, line) in (1..).zip(text.lines()) {
        let line = line.trim();
        let line = line.split_once(" #").map_or(line, |(before, _)| before);
        if line.is_empty() || line.starts_with('#') || line == "---" {
            continue;
        }
        let (name, value) = label(line).unwrap_or(("", line));
        if is_recovery(name) {
            has_recovery = true;
            continue;
        }
        let plain = |word: &str| word.trim_matches(['"', '\'']).to_owned();
        let words = value.trim_start_matches("- ").split([' ', '\t', ',']).map(plain);
        let words: Vec<String> = words.filter(|word| !word.is_empty()).collect();
        let read: Option<Vec<_>> = words.iter().map(|word| key_bytes(word)).collect();
        match read {
            Some(read) => keys.extend(read),
            None if is_printed && !is_of_a_key(name) => {}
            None => return Err((number, no_key(&words.join(" ")))),
        }
    }
    if keys.is_empty() { Err((0, none(has_recovery))) } else { Ok(keys) }
}

/// `Unseal Key 1: …`, or `UNSEAL_KEY_1=…` as in a shell. A `=` at the end of base64 separates no name.
fn label(line: &str) -> Option<(&str, &str)> {
    if let Some(pair) = line.split_once(':') {
        return Some(pair);
    }
    let is_name = |name: &str| name.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '_' | ' '));
    line.split_once('=').filter(|(name, value)| is_name(name) && value.len() > 1)
}

/// `Unseal Key 1`, and `Key 1` after a rekey.
fn is_of_a_key(label: &str) -> bool {
    let label = label.trim().to_ascii_lowercase().replace('_', " ");
    label.contains("unseal key") || label.starts_with("key ")
}

fn is_recovery(label: &str) -> bool {
    label.to_ascii_lowercase().contains("recovery")
}

fn none(has_recovery: bool) -> String {
    if has_recovery {
        "it contains recovery keys, which cannot unseal a node; a cluster with such keys unseals \
                 itself, so leave this file out"
            .to_owned()
    } else {
        "it contains no unseal key; write one unseal key per line, or save the output of `operator \
                  init`"
            .to_owned()
    }
}

/// Says what a word is that is not an unseal key, without quoting it.
fn no_key(word: &str) -> String {
    let decoded = STANDARD.decode(word).map_or(0, |bytes| bytes.len());
    match kind_of(word) {
        Some(kind) => format!("this is {kind}, not an unseal key"),
        None if decoded >= ENCRYPTED_BYTES_MIN => {
            "this key is encrypted (`operator init -pgp-keys`): decrypt it first".to_owned()
        }
        None => {
            "this is not an unseal key: a key has 32 or 33 bytes, in hexadecimal digits or base64".to_owned()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key(number: u8) -> [u8; 33] {
        std::array::from_fn(|at| number.wrapping_mul(37).wrapping_add((at as u8).wrapping_mul(11)))
    }

    fn base64(number: u8) -> String {
        STANDARD.encode(key(number))
    }

    fn hex(number: u8) -> String {
        hex::encode(key(number))
    }

    #[test]
    fn keys_are_read_in_every_common_format() {
        let a = base64(1);
        let b = base64(2);
        let printed = format!(
            "Unseal Key 1: {a}\nUnseal Key 2: {b}\n\nInitial Root Token: s.madeUpMadeUpMadeUpMadeU\n\nVault \
             initialized with 2 key shares and a key threshold of 2. Please securely\ndistribute the key \
             shares.\n"
        );
        let json = serde_json::json!({ "unseal_keys_b64": [a, b], "unseal_keys_hex": [hex(1), hex(2)],
            "unseal_threshold": 2, "recovery_keys_b64": [], "root_token": "s.replaced" });
        for text in [
            format!("{a}\n{b}\n"),
            format!("# of the test cluster\n\n\"{a}\"  # Alice's\n'{b}'\n"),
            format!("{}\n{}", hex(1).to_uppercase(), hex(2)),
            format!("{a}\n{}\n{b}\n{a}", hex(1)),
            printed,
            json.to_string(),
            serde_json::to_string_pretty(&json).unwrap(),
            format!(
                "recovery_keys_b64: []\nroot_token: s.x\nunseal_keys_b64:\n- {a}\n- {b}\nunseal_shares: 2\n"
            ),
            serde_json::json!({ "keys": [hex(1), hex(2)], "keys_base64": [a, b] }).to_string(),
            serde_json::json!([a, b]).to_string(),
            format!("- {a}\n- {b}\n"),
            format!("Key 1: {a}\nKey 2: {b}"),
            format!("UNSEAL_KEY_1={a}\nexport UNSEAL_KEY_2=\"{b}\""),
            format!("{a}, {b}"),
        ] {
            assert_eq!(keys_of(&text).as_deref(), Ok(&[a.clone(), b.clone()][..]), "{text}");
        }
    }

    #[test]
    fn recovery_keys_are_read_only_where_they_are_asked_for() {
        let a = base64(1);
        let b = base64(2);
        for text in [
            format!(
                "Recovery Key 1: {a}\nRecovery Key 2: {b}\n\nInitial Root Token: \
                 s.madeUpMadeUpMadeUpMadeU\n\nSuccess! Vault is initialized\n\nRecovery key initialized \
                 with 2 key shares and a key threshold of 2. Please\n"
            ),
            serde_json::json!({ "unseal_keys_b64": [], "recovery_keys_b64": [a, b] }).to_string(),
            serde_json::json!({ "keys": [], "recovery_keys": [hex(1), hex(2)] }).to_string(),
            format!("recovery_keys_b64:\n- {a}\n- {b}\nrecovery_keys_shares: 2\nunseal_keys_b64: []\n"),
            format!("RECOVERY_KEY_1={a}\nRECOVERY_KEY_2={b}"),
        ] {
            assert!(keys_of(&text).is_err());
            assert_eq!(any_keys_of(&text).as_deref(), Ok(&[a.clone(), b.clone()][..]), "{text}");
        }
        assert!(any_keys_of("{ \"recovery_keys_b64\": [] }").unwrap_err().1.contains("no unseal key"));
    }

    #[test]
    fn an_error_names_line_and_kind_and_never_quotes_the_file() {
        let a = base64(1);
        for (text, line, kind) in [
            (format!("{a}\ns.madeUpMadeUpMadeUpMadeU\n"), 2, "this is a token"),
            (format!("{a}\n\nhunter2"), 3, "this is not an unseal key"),
            (format!("Unseal Key 1: {a}\nUnseal Key 2: hunter2"), 2, "this is not an unseal key"),
            (format!("{{ \"keys\": [\n\"{a}\",\n\"hunter2\"] }}"), 3, "this is not an unseal key"),
            (format!("{{ \"keys\": [\"{a}\""), 1, "not valid JSON or YAML"),
            (STANDARD.encode([7; 200]), 1, "is encrypted"),
            ("-----BEGIN PRIVATE KEY-----\nhunter2\n".into(), 1, "this is a private key"),
            (format!("Recovery Key 1: {a}\n"), 0, "recovery keys, which cannot unseal a node"),
            (
                format!("Recovery Key 1: {a}\n\nInitial Root Token: s.madeUpMadeUpMadeUpMadeU\n\nSuccess!\n"),
                0,
                "so leave this file out",
            ),
            ("{ \"recovery_keys_b64\": [] }".into(), 0, "recovery keys"),
            ("# nothing\n".into(), 0, "no unseal key"),
        ] {
            let (at, reason) = keys_of(&text).unwrap_err();
            assert_eq!(at, line, "{text}: {reason}");
            assert!(reason.contains(kind) && !reason.contains("hunter2") && !reason.contains(&a), "{reason}");
        }
    }
}
