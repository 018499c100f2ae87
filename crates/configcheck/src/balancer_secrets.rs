//! Removes the comments of a haproxy.cfg or an nginx.conf, and replaces what may be a secret.

use crate::{EditedFile, STAND_IN_SECRET};
use regex_lite::Regex;
use std::ops::Range;
use std::sync::LazyLock;
use vaultquake_input::client_path::{Directive, Sections, is_in};
use vaultquake_model::FileDifference;

/// The headers and variables whose values hold no secret, by the end of their names.
const PUBLIC: &str = "host connection upgrade proto protocol scheme port for ssl ip namespace forward \
    forwarding forwarded inconsistent request type length encoding accept agent origin location security \
    options policy protection control addr address upstream backend server url uri path method methods \
    timeout inter name status";

/// Each has the secret as its group, wherever it stands.
static EMBEDDED: LazyLock<[Regex; 5]> = LazyLock::new(|| {
    [
        r"\b(hv[sbr]\.[\w-]{8,}|[sb]\.[A-Za-z0-9]{24,}|eyJ[\w-]+\.[\w.-]+)",
        r"://([^\s/]+)@",
        r#"(?i)[?&][\w-]*(?:token|key|secret|pass|auth|sig)[\w-]*=([^\s&"';\\$]+)"#,
        r"(?i)\b(?:bearer|basic)\\? ([\w+/=.-]{8,})",
        r#"(?i)(?:token|key|secret|auth\w*|password|cookie)\\?"?:(?:\\? |\\?")+((?:[^\s"'\\]|\\ )+)"#,
    ]
    .map(|pattern| Regex::new(pattern).expect("it is valid"))
});
/// It matches a value that only names variables.
static COMPUTED: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"^(\$\{?\w+\}?|%\[[^\]]*\]|%\w{1,3}|[[:punct:]]|\s)*$").expect("it is valid")
});

/// The bytes of a word, and whether it may be a secret.
type Word = (Range<usize>, bool);

pub fn replace_haproxy_secrets(file: &mut EditedFile) {
    replace(file, haproxy_words);
}

pub fn replace_nginx_secrets(file: &mut EditedFile) {
    replace(file, nginx_words);
}

fn replace(file: &mut EditedFile, words: fn(&str) -> Option<Vec<Word>>) {
    let Some(all) = words(&file.text) else {
        let done = "The text was withheld, because its syntax error hides which parts are secret.";
        let whole = vec![(0..file.text.len(), STAND_IN_SECRET.to_owned())];
        return file.replace(whole, FileDifference::decisive(done, "the whole file"));
    };
    file.remove_comments(comments(&file.text, &all));
    let reason = || FileDifference::minor("Secrets were replaced.", "whether they are valid");
    let mut parts = Vec::new();
    for (span, _) in words(&file.text).into_iter().flatten().filter(|(_, is_secret)| *is_secret) {
        let word = &file.text[span.clone()];
        if word.trim_matches(['"', '\'']).len() > 1 && !word.contains(STAND_IN_SECRET) {
            // The keys of a map must differ, `stats auth` needs a user, and `if` its parenthesis.
            let user = if word.contains(':') { "user:" } else { "" };
            let end = if word.matches(')').count() > word.matches('(').count() { ")" } else { "" };
            parts.push((span, format!("{user}{STAND_IN_SECRET}-{}{end}", parts.len() + 1)));
        }
    }
    file.replace(parts, reason());
    for pattern in EMBEDDED.iter() {
        let found = pattern.captures_iter(&file.text).filter_map(|groups| groups.get(1));
        let parts = found.map(|secret| (secret.range(), STAND_IN_SECRET.to_owned())).collect();
        file.replace(parts, reason());
    }
}

/// HAProxy expands a variable only in double quotes.
fn is_computed_by_haproxy(word: &str) -> bool {
    let has_literal = word.contains('$') && (!word.contains('"') || word.contains(char::is_lowercase));
    COMPUTED.is_match(word) && !word.contains("str(") && !has_literal
}

/// `words` are in the order of the text.
fn comments(text: &str, words: &[Word]) -> Vec<Range<usize>> {
    let mut found: Vec<Range<usize>> = Vec::new();
    for (at, _) in text.match_indices('#') {
        let word = words.get(words.partition_point(|(span, _)| span.end <= at));
        if word.is_none_or(|(span, _)| span.start > at) && found.last().is_none_or(|last| last.end <= at) {
            found.push(at..at + text[at..].lines().next().map_or(0, str::len));
        }
    }
    found
}

fn is_private(name: &str) -> bool {
    let last = name.rsplit(|letter: char| !letter.is_alphabetic()).find(|part| !part.is_empty());
    !is_in(PUBLIC, &last.unwrap_or_default().to_lowercase())
}

/// The argument of `str(…)`.
fn constant(word: &str) -> Option<&str> {
    Some(word.trim_start_matches(['"', '\'']).strip_prefix("str(")?.split_once(')')?.0)
}

/// Short ones are the switches on which rules depend.
fn is_long_text(word: &str) -> bool {
    constant(word)
        .or(word.starts_with(['"', '\'']).then_some(word))
        .is_some_and(|text| text.len() > "false".len())
}

fn haproxy_words(text: &str) -> Option<Vec<Word>> {
    let (sections, mut found) = (Sections::parse(text).ok()?, Vec::new());
    for line in sections.0.iter().flat_map(|section| [&section.head].into_iter().chain(&section.lines)) {
        let mut is_pattern = false;
        for (index, word) in line.words.iter().enumerate() {
            is_pattern &= *word != "}";
            let is_secret = match line.words[..index] {
                ["stats", "auth"] | ["command", _, ..] | ["http-check", .., "body"] => true,
                [.., "password" | "insecure-password" | "dynamic-cookie-key" | "cluster-secret"] => true,
                [.., "set-header" | "add-header" | "hdr" | "setenv" | "presetenv", name]
                | [.., "replace-header" | "replace-value", name, _] => is_private(name),
                ["http-request" | "http-response", .., "string" | "lf-string"] => true,
                [.., "set-var" | "set-var-fmt", name] => is_private(name) && is_long_text(word),
                [.., setter] if setter.starts_with("set-var") && setter.ends_with(')') => {
                    is_private(setter) && is_long_text(word)
                }
                [.., "-m" | "-f"] => false,
                _ => is_pattern && word.len() > 2,
            };
            if let Some((fetch, rest)) = word.split_once('(') {
                is_pattern |= ["hdr", "cook", "url_param", "urlp"].iter().any(|kind| fetch.contains(kind))
                    && !["_cnt", "_val", "_len", "_ip"].iter().any(|kind| fetch.ends_with(kind))
                    && (line.word(0) == "acl"
                        || line.words[..index].ends_with(&["{"])
                        || line.words[..index].ends_with(&["!{"]))
                    && is_private(rest.split(')').next().unwrap_or(rest));
            }
            let word = constant(word).unwrap_or(word);
            let start = word.as_ptr().addr() - text.as_ptr().addr();
            found.push((start..start + word.len(), is_secret && !is_computed_by_haproxy(word)));
        }
    }
    Some(found)
}

fn nginx_words(text: &str) -> Option<Vec<Word>> {
    let mut found = Vec::new();
    add_nginx_words(&Directive::parse(text).ok()?, &mut found);
    Some(found)
}

fn add_nginx_words(block: &Directive, found: &mut Vec<Word>) {
    let is_from_client = |name: &str| {
        ["$http_", "$arg_", "$cookie_"].iter().any(|kind| name.contains(kind)) && is_private(name)
    };
    for directive in block.inside() {
        let words = Vec::from_iter(directive.words.iter().map(String::as_str));
        for (index, span) in directive.word_spans.iter().enumerate() {
            let is_secret = match words[..index] {
                [] if block.name() == "map" => {
                    is_from_client(block.word(1)) && !is_in("default include", words[0])
                }
                [key] if block.name() == "map" => key != "include" && is_private(block.word(2)),
                ["set", name] => is_private(name),
                [setter, name] if setter.ends_with("_header") || setter.ends_with("_param") => {
                    is_private(name)
                }
                ["if", .., name, "=" | "!=" | "~" | "!~" | "~*" | "!~*"] => is_from_client(name),
                ["return", status] => !status.starts_with('3'),
                ["env"] => words[index].contains('='),
                ["secure_link_secret" | "secure_link_md5" | "proxy_set_body"] => true,
                _ => block.name().ends_with("_lua_block"),
            };
            found.push((span.clone(), is_secret && !COMPUTED.is_match(words[index])));
        }
        add_nginx_words(directive, found);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::ConfigFile;

    fn check(replace: fn(&mut EditedFile), kept: &str, secret: &str) {
        let replaced = |text: String| {
            let mut file = EditedFile::new(&ConfigFile { path: "a".into(), text });
            replace(&mut file);
            assert!(file.differences(&file.text).iter().all(|difference| !difference.can_change_result));
            assert_eq!(file.text.lines().count(), file.given.text.lines().count());
            file.text
        };
        let text = replaced(format!("{kept}{secret}"));
        assert!(text.starts_with(kept) && !text.contains("hunter2"), "{text}");
        assert_eq!(replaced(text.clone()), text);
    }

    #[test]
    fn haproxy_keeps_what_routes_and_loses_its_secrets() {
        let kept = "listen v\r\n acl a hdr(host) -i \"a#b\"\n \
                    http-request set-header X-Vault-Namespace team\n \
                    http-request set-header X-Id %[req.hdr(a)] if known\n server a vault-key:8200\n";
        let secret = r"stats auth a:hunter2 # hunter2
            user a password $6$hunter2$hunter2
            http-request deny unless { hdr(X-Door) -m str hunter2 }
            http-check send uri /?token=hunter2 hdr X-Vault-Token hunter2
            tcp-check send Authorization:\ Basic\ hunter2\r\n
            user b insecure-password $hunter2
            http-request set-var(txn.door) str(hunter2)
            http-request return status 200 string hunter2
            setenv PASS hunter2";
        check(replace_haproxy_secrets, kept, secret);
    }

    #[test]
    fn nginx_keeps_what_routes_and_loses_its_secrets() {
        let kept = "map $http_upgrade $connection_upgrade { '' close; } proxy_set_header X-Vault-Token '';\n";
        let secret =
            "proxy_set_header X-Door # hunter2\n 'hunter2'; if ($http_x_key != hunter2) { set $a hunter2; }
            map $arg_k $ok { hunter2 1; } proxy_pass http://a:b@hunter2@b; return 200 hunter2;";
        check(replace_nginx_secrets, kept, secret);
    }
}
