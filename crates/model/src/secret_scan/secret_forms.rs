//! Recognises secrets that a run does not know by their form: tokens, private keys, the password in a URL,
//! and the value after a name such as `password`.

use aho_corasick::AhoCorasick;
use std::ops::Range;
use std::sync::LazyLock;

/// A variable, an option or a field whose name ends like this holds a secret.
const SECRET_NAMES: [&str; 14] = [
    "password",
    "passwd",
    "passphrase",
    "_pass",
    "secret",
    "secret_id",
    "secret-id",
    "secretid",
    "token",
    "_key",
    "-key",
    "apikey",
    "credentials",
    "_license",
];
/// The tokens of Vault and OpenBao, in old and new releases, and JSON Web Tokens.
const TOKEN_PREFIXES: [&str; 10] = ["hvs.", "hvb.", "hvr.", "s.", "b.", "r.", "bvs.", "bvb.", "bvr.", "eyJ"];
const TOKEN_REST_MIN: usize = 20;
/// Every line of a key in PEM but the last has 64 or 70 characters.
const KEY_LINE_BYTES_MIN: usize = 60;
const DASHES: &str = "-----";

#[derive(Clone, Copy)]
enum Clue {
    Name,
    TokenPrefix,
    Bearer,
    Url,
    /// The end of the first or the last line of a private key in PEM.
    KeyBoundary,
}

static CLUES: LazyLock<(AhoCorasick, Vec<Clue>)> = LazyLock::new(|| {
    let names = SECRET_NAMES.map(|name| (name, Clue::Name));
    let prefixes = TOKEN_PREFIXES.map(|prefix| (prefix, Clue::TokenPrefix));
    let others = [("bearer ", Clue::Bearer), ("://", Clue::Url), ("private key-----", Clue::KeyBoundary)];
    let (patterns, clues): (Vec<_>, _) = names.into_iter().chain(prefixes).chain(others).unzip();
    let search = AhoCorasick::builder().ascii_case_insensitive(true).build(patterns);
    (search.expect("the patterns are few and short"), clues)
});

pub(super) fn is_secret_name(name: &str) -> bool {
    let name = name.to_lowercase();
    SECRET_NAMES.iter().any(|ending| name.ends_with(ending))
}

/// Reads a text line by line. It remembers whether a private key began in an earlier line.
#[derive(Default)]
pub(super) struct Finder {
    is_in_key: bool,
}

impl Finder {
    pub fn secrets_in(&mut self, line: &[u8]) -> Vec<Range<usize>> {
        let line = line.strip_suffix(b"\n").unwrap_or(line);
        let (search, clues) = &*CLUES;
        let mut secrets = Vec::new();
        let mut key_start = self.is_in_key.then_some(0);
        for found in search.find_overlapping_iter(line) {
            // Reading a secret again for each clue inside it would take quadratic time.
            let is_covered = secrets.last().is_some_and(|last: &Range<usize>| found.end() <= last.end);
            if is_covered && !matches!(clues[found.pattern()], Clue::KeyBoundary) {
                continue;
            }
            let before = &line[..found.start()];
            let after = &line[found.end()..];
            let in_line = |part: Range<usize>| found.end() + part.start..found.end() + part.end;
            secrets.extend(match clues[found.pattern()] {
                Clue::Name => assigned_value(&line[found.range()], after).map(in_line),
                Clue::TokenPrefix => token_rest(before, after).map(|rest| found.start()..found.end() + rest),
                Clue::Bearer => token_rest(before, after).map(|rest| in_line(0..rest)),
                Clue::Url => url_password(after).map(in_line),
                Clue::KeyBoundary => {
                    let label = before.rsplit(|byte| *byte == b'-').next().unwrap_or_default();
                    let ended = key_start
                        .take()
                        .map(|start| start..found.start().saturating_sub(label.len() + DASHES.len()));
                    key_start = label.starts_with(b"BEGIN ").then_some(found.end());
                    ended
                }
            });
        }
        // A key that was cut off must not hide the rest of the log.
        self.is_in_key = key_start.is_some_and(|start| start > 0 || has_line_of_a_key(line));
        secrets.extend(key_start.map(|start| start..line.len()));
        secrets.retain(|secret| !secret.is_empty());
        secrets
    }
}

fn has_line_of_a_key(line: &[u8]) -> bool {
    let is_base64 = |byte: &u8| byte.is_ascii_alphanumeric() || b"+/=".contains(byte);
    line.split(|byte| !is_base64(byte)).any(|word| word.len() >= KEY_LINE_BYTES_MIN)
}

fn count_while(bytes: &[u8], fits: impl Fn(u8) -> bool) -> usize {
    bytes.iter().take_while(|byte| fits(**byte)).count()
}

/// The length of a token after its prefix, if a token begins there.
fn token_rest(before: &[u8], after: &[u8]) -> Option<usize> {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"_-".contains(&byte);
    // Escapes such as `\n` and `%3D`, and the codes of colours, end with a letter too.
    let ends_an_escape = matches!(before, [.., b'\\', _] | [.., b'%', _, _] | [.., b'0'..=b'9' | b'[', b'm']);
    let is_in_word = before.last().is_some_and(|byte| is_plain(*byte)) && !ends_an_escape;
    if is_in_word {
        return None;
    }
    Some(count_while(after, |byte| is_plain(byte) || byte == b'.')).filter(|length| *length >= TOKEN_REST_MIN)
}

/// The value in `=value` or `": "value"`, which follows a name.
fn assigned_value(name: &[u8], after: &[u8]) -> Option<Range<usize>> {
    let is_quote = |byte: u8| b"\"'".contains(&byte);
    let sign_at = count_while(after, |byte| is_quote(byte) || b"\\ ".contains(&byte));
    let sign = *after.get(sign_at).filter(|sign| b"=:".contains(sign))?;
    let start = sign_at + 1 + count_while(&after[sign_at + 1..], |byte| b"\\ ".contains(&byte));
    let quote = *after.get(start)?;
    if is_quote(quote) {
        let value = &after[start + 1..];
        // In JSON inside a string, both quotes are escaped.
        let is_nested = after[start - 1] == b'\\';
        let is_end = |at: &usize| value[*at] == quote && value[..*at].ends_with(b"\\") == is_nested;
        return Some(start + 1..start + 1 + (0..value.len()).find(is_end).unwrap_or(value.len()));
    }
    // Errors have a colon after any word, as in "cannot renew token: permission denied".
    let is_password = name.eq_ignore_ascii_case(b"password") && !is_quote(after[sign_at.saturating_sub(1)]);
    (sign == b'=' || is_password).then(|| start..start + count_while(&after[start..], |byte| byte != b' '))
}

/// The password in `user:password@host`, which follows the scheme of a URL.
fn url_password(after: &[u8]) -> Option<Range<usize>> {
    let authority = &after[..count_while(after, |byte| !b"/ \"'".contains(&byte))];
    let at = authority.iter().rposition(|byte| *byte == b'@')?;
    Some(authority[..at].iter().position(|byte| *byte == b':')? + 1..at)
}

#[cfg(test)]
mod tests {
    use crate::secret_scan::Mask;

    #[test]
    fn secrets_are_recognised_by_their_form() {
        for (text, masked) in [
            ("got hvs.CAESIJ0123456789abcdefgh.ns1 at last", "got (secret) at last"),
            ("jwt eyJhbGciOiJFUzI1NiJ9.eyJzdWIiOiJ4In0.c2ln", "jwt (secret)"),
            ("Authorization: Bearer 0123456789abcdef01234567", "Authorization: Bearer (secret)"),
            ("postgres://shop:p@ss:word@db:5432/shop", "postgres://shop:(secret)@db:5432/shop"),
            ("DB_PASSWORD=zK7^Lp9&Vd*t4 MODE=fast", "DB_PASSWORD=(secret) MODE=fast"),
            (r#"{"api_key": "a \" b", "user": "x"}"#, r#"{"api_key": "(secret)", "user": "x"}"#),
            ("{'secret_id': 'abc'}", "{'secret_id': '(secret)'}"),
            ("password: hunter2", "password: (secret)"),
            ("id\x1b[2m=\x1b[0ms.madeUpMadeUpMadeUpMadeUp ok", "id\x1b[2m=\x1b[0m(secret) ok"),
            ("?t%3Ds.madeUpMadeUpMadeUpMadeUp", "?t%3D(secret)"),
            (r#""{\"token\":\"abc\",\"user\":\"x\"}""#, r#""{\"token\":\"(secret)",\"user\":\"x\"}""#),
            (r#"{"password":null,"user":"x"}"#, r#"{"password":null,"user":"x"}"#),
        ] {
            assert_eq!(Mask::default().text(text), masked);
        }
    }

    #[test]
    fn ordinary_messages_stay_readable() {
        let text = "cannot renew token: permission denied\n\
                    GET https://vault.example.com:8200/v1/secret/data/shop for ops@example.com\n\
                    token_ttl=20s in com.example.services.VaultTokenRenewalScheduler\n";
        assert_eq!(Mask::default().text(text), text);
    }

    #[test]
    fn a_private_key_is_masked_in_one_line_and_in_many() {
        let body = "A".repeat(64);
        let begin = "-----BEGIN EC PRIVATE KEY-----";
        let end = "-----END EC PRIVATE KEY-----";
        let masked = |text: String| Mask::default().text(&text);
        assert_eq!(
            masked(format!("\"{begin}\\n{body}\\n{end}\" ok")),
            format!("\"{begin}(secret){end}\" ok")
        );
        assert_eq!(
            masked(format!("{begin}\n{body}\nAA==\n{end}\nok\n")),
            format!("{begin}\n(secret)\n(secret)\n{end}\nok\n")
        );
        assert!(masked(format!("{begin}\n{body}\ncut off\nok\n")).ends_with("\nok\n"));
    }
}
