//! Reads a part of a server's log, and removes the credentials from its messages.

use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::path::Path;

/// A server that repeats itself has logged everything long before it has written this much.
const PART_BYTES_MAX: u64 = 64 << 20;

pub fn read_part(log: &Path, from: u64, to: Option<u64>) -> io::Result<String> {
    let mut file = File::open(log)?;
    file.seek(SeekFrom::Start(from))?;
    let length = to.map_or(PART_BYTES_MAX, |to| to.saturating_sub(from).min(PART_BYTES_MAX));
    let mut bytes = Vec::new();
    file.take(length).read_to_end(&mut bytes)?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

/// Names of fields whose values may be secret.
const SECRET: [&str; 6] = ["password", "passwd", "secret_id", "token", "pwd", "secret"];

/// Removes credentials, which some servers log as a part of an address or an error.
pub fn without_credentials(text: &str) -> String {
    text.split(' ').map(|word| without_user(&without_value(word))).collect::<Vec<_>>().join(" ")
}

/// `password=…` for `password=hunter2`, also inside a longer word.
fn without_value(word: &str) -> String {
    let lower = word.to_ascii_lowercase();
    let found = SECRET.iter().filter_map(|name| {
        let at = lower.find(&format!("{name}=")).or_else(|| lower.find(&format!("{name}:")))?;
        Some(at + name.len() + 1)
    });
    match found.min() {
        Some(end) if end < word.len() => format!("{}…", &word[..end]),
        _ => word.to_owned(),
    }
}

/// `postgresql://…@db` for `postgresql://admin:hunter2@db`.
fn without_user(word: &str) -> String {
    let Some((scheme, rest)) = word.split_once("://") else { return word.to_owned() };
    match rest.rsplit_once('@') {
        Some((_, host)) => format!("{scheme}://…@{host}"),
        None => word.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn credentials_are_removed() {
        let text =
            "dial postgresql://admin:hunter2@db:5432/x?password=hunter2 \"password=hunter2\" token:hunter2";
        let clean = without_credentials(text);
        assert!(!clean.contains("hunter2"), "{clean}");
        assert!(clean.contains("postgresql://"), "{clean}");
        assert_eq!(without_credentials("path=secret/ a token expired"), "path=secret/ a token expired");
    }
}
