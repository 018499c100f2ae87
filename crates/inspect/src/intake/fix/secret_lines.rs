//! Tells the lines that a patch should not show, because patches are shared.

const WORDS: [&str; 10] =
    ["token", "passw", "pwd", "secret", "key", "connection_url", "credential", "auth", "bearer", "cookie"];
/// Options such as `secret_id_file_path` say where a secret is or how long it lasts.
const HARMLESS_ENDINGS: [&str; 5] = ["_file", "_path", "_ttl", "_interval", "_threshold"];
/// Longer than the words of a name, and shorter than any key or token.
const RANDOM_LENGTH_MIN: usize = 20;

/// `previous` is the line above it, which may name a value that stands on a line of its own.
pub(super) fn may_hold_secret(previous: &str, line: &str) -> bool {
    let previous = previous.trim();
    let line = line.trim();
    let is_open = previous.ends_with([':', '=', '|', '>', '-', '\\', '[']) || previous.contains("<<");
    let continues = !line.is_empty() && (is_open || line.starts_with("value:")) && names_secret(previous);
    continues || has_userinfo(line) || has_random_word(line) || names_secret(line) && !shows_no_value(line)
}

fn names_secret(line: &str) -> bool {
    let line = line.to_ascii_lowercase();
    WORDS.iter().any(|word| line.contains(word))
        || line.split(|c: char| !c.is_ascii_alphabetic()).any(|word| matches!(word, "pin" | "pass"))
}

fn shows_no_value(line: &str) -> bool {
    let opens_block = line.strip_suffix('{').is_some_and(|start| !start.contains(['{', '#', '/', ',']));
    let Some((key, value)) = line.split_once(['=', ':']) else { return opens_block };
    let key = key.trim().trim_matches('"');
    let value = value.trim().trim_end_matches(',').trim_matches('"');
    let is_one_option = !key.contains(char::is_whitespace) && !value.contains([' ', '\t', '"']);
    is_one_option
        && (matches!(value, "" | "{" | "[" | "true" | "false")
            || HARMLESS_ENDINGS.iter().any(|ending| key.ends_with(ending)))
}

fn has_userinfo(line: &str) -> bool {
    let mut urls = line.split("://").skip(1);
    urls.any(|rest| rest.split_whitespace().next().is_some_and(|url| url.contains('@')))
}

/// Such as a token, a UUID, or a line of a key in Base64.
fn has_random_word(line: &str) -> bool {
    let is_long = |word: &str| word.len() >= RANDOM_LENGTH_MIN && word.contains(|c: char| c.is_ascii_digit());
    line.split(|c: char| !c.is_ascii_alphanumeric() && c != '+').any(is_long)
        || line.split(|c: char| !c.is_ascii_hexdigit() && c != '-').any(is_long)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_that_may_be_secrets_are_told() {
        for (previous, line) in [
            ("", "  token = \"made-up\""),
            ("", "stats auth admin:made-up"),
            ("", "url = \"postgres://vault:made-up@db/vault\""),
            ("", "pin = \"1234\""),
            ("", "# old: s.madeUp1madeUp2madeUp3made"),
            ("", "id = \"0a1b2c3d-0a1b-0a1b-0a1b-0a1b2c3d4e5f\""),
            ("", "seal \"transit\" { key_file = \"a\" token = \"b\" }"),
            ("password: |", "  made-up"),
            ("- name: DB_PASSWORD", "  value: made-up"),
        ] {
            assert!(may_hold_secret(previous, line), "{line}");
        }
    }

    #[test]
    fn names_without_a_secret_value_are_harmless() {
        for line in [
            "auto_auth {",
            "\"auto_auth\": {",
            "  static_secret_render_interval = \"5m\"",
            "secret_id_file_path = \"/etc/vault/id\"",
            "use_auto_auth_token = true",
            "api_addr = \"https://vault.example.com:8200\"",
            "}",
        ] {
            assert!(!may_hold_secret("token = \"made-up\"", line), "{line}");
        }
    }
}
