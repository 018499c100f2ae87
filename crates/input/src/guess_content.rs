//! Guesses from the form of a text what it is, for messages that must not quote it.

use super::key_encoding::key_bytes;
use std::fmt;

/// Content that was given where a path, a name or another secret belongs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    PrivateKey,
    Certificate,
    Token,
    UnsealKey,
    Lines,
}

impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Kind::PrivateKey => "a private key",
            Kind::Certificate => "a certificate",
            Kind::Token => "a token",
            Kind::UnsealKey => "an unseal key",
            Kind::Lines => "several lines of text",
        })
    }
}

/// Tokens of Vault and OpenBao: service, batch and recovery tokens, of old and new releases.
const TOKEN_PREFIXES: [&str; 9] = ["hvs.", "hvb.", "hvr.", "s.", "b.", "r.", "bvs.", "bvb.", "bvr."];
/// The minimum length of the part after the prefix.
const TOKEN_REST_MIN: usize = 20;

/// What the text looks like; `None` for ordinary words and paths.
pub fn kind_of(text: &str) -> Option<Kind> {
    let text = text.trim();
    if text.contains("PRIVATE KEY-----") {
        Some(Kind::PrivateKey)
    } else if text.contains("-----BEGIN ") {
        Some(Kind::Certificate)
    } else if text.contains('\n') {
        Some(Kind::Lines)
    } else if is_token(text) {
        Some(Kind::Token)
    } else {
        key_bytes(text).map(|_| Kind::UnsealKey)
    }
}

/// Whether the whole text looks like a token of a server, or like a JSON Web Token.
pub fn is_token(text: &str) -> bool {
    let plain = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_');
    let of_server = TOKEN_PREFIXES.iter().filter_map(|prefix| text.strip_prefix(prefix)).any(|rest| {
        // The id of the namespace may follow after another dot.
        rest.len() >= TOKEN_REST_MIN && rest.chars().all(|c| plain(c) || c == '.')
    });
    // A JSON Web Token: three parts, of which the first begins with an encoded `{"`.
    let parts: Vec<&str> = text.split('.').collect();
    let web = parts.len() == 3 && text.starts_with("eyJ") && parts.iter().all(|part| part.chars().all(plain));
    of_server || web
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_are_recognised_and_paths_are_not_taken_for_them() {
        let pem = |what: &str| format!("-----BEGIN {what}-----\nMIIB\n-----END {what}-----\n");
        for (text, kind) in [
            (pem("EC PRIVATE KEY"), Kind::PrivateKey),
            (pem("CERTIFICATE"), Kind::Certificate),
            ("s.madeUpMadeUpMadeUpMadeU".into(), Kind::Token),
            ("hvs.madeUpMadeUpMadeUpMadeUpMade-Up_Made".into(), Kind::Token),
            ("eyJhbGciOiJub25lIn0.eyJzdWIiOiJ4In0.c2ln".into(), Kind::Token),
            ("ab".repeat(33), Kind::UnsealKey),
            ("one\ntwo".into(), Kind::Lines),
        ] {
            assert_eq!(kind_of(&text), Some(kind), "{text}");
        }
        for path in
            ["ca.pem", "/etc/vault/token", "~/.vault-token", "s.pem", "b.d/unseal-keys", "token\n", ""]
        {
            assert_eq!(kind_of(path), None, "{path}");
        }
    }
}
