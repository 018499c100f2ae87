//! Finds the positions in a haproxy.cfg that are known to be public.

use super::vocabulary::{HAPROXY, KeywordGroup};
use super::word::{Position, Word, WordEffect, effect_of_path_regex, position_in_header, unquoted};
use crate::client_path::{Section, Sections, is_in};

/// The statements whose first argument is a name, an address or a path.
const WITH_NAME: &str = "defaults frontend listen backend resolvers peers mailers ring program userlist cache \
    log-forward log-profile fcgi-app http-errors crt-store acl bind dgram-bind default_backend use_backend \
    use-server user group chroot pidfile log log-send-hostname source dispatch crt-base ca-base lua-load \
    lua-load-per-thread lua-prepend-path ssl-dh-param-file issuers-chain-path server-state-file \
    server-state-base server-state-file-name setenv presetenv cookie errorfiles unique-id-header \
    http-send-name-header localpeer table guid docroot use-fcgi-app";
const WITH_TWO_NAMES: &str = "server server-template nameserver peer mailer errorfile h1-case-adjust";
/// The options of addresses, such as those of `bind` and `server`, that take a name, an address or a path.
const NAME_OPTIONS: &str = "crt crt-list ca-file ca-verify-file ca-sign-file crl-file tls-ticket-keys ciphers \
    ciphersuites curves ecdhe sigalgs sni check-sni verifyhost addr agent-addr source usesrc socks4 resolvers \
    resolve-net track interface namespace name user group guid peers from header socket";
const HEADER_ACTIONS: &str = "set-header add-header del-header replace-header replace-value";
const RULES: &str =
    "http-request http-response http-after-response http-error tcp-request tcp-response stick";
const RULE_NAME_OPTIONS: &str = "file lf-file errorfile errorfiles table cache-use cache-store hdr";
const NUMBER_OPTIONS: &str = "status rstatus deny_status inspect-delay len min-recv maxidle maxlife refresh \
    maxconn timeout time at-least set-mark set-tos set-nice";
const DISPLAYING: &str = "stats description node log-format log-format-sd error-log-format log-tag capture \
    unique-id-format email-alert errorloc errorloc302 errorloc303 monitor-uri compression cookie http-error";

/// `None`: the text has a syntax error.
pub fn words(text: &str) -> Option<Vec<Word>> {
    const HEAD: &str = "global\n";
    Sections::parse(text).ok()?;
    // The parser skips lines such as `.if`, so it gets them without their dot, and inside a section.
    let undotted = |line: &str| line.replacen('.', " ", line.trim_start().starts_with('.').into());
    let text = HEAD.to_owned() + &text.split_inclusive('\n').map(undotted).collect::<String>();
    let sections = Sections::parse(&text).ok()?;
    let mut found = Vec::new();
    for section in &sections.0 {
        let may_check_nodes = may_check_nodes(section);
        for line in [&section.head].into_iter().chain(&section.lines).filter(|line| line.number > 1) {
            let is_check = is_in("http-check tcp-check", line.word(0)) && may_check_nodes;
            for (index, word) in line.words.iter().enumerate() {
                let before = &line.words[..index];
                let (position, effect) = match classify(before, word) {
                    (position, WordEffect::Match) if is_check => (position, WordEffect::Result),
                    other => other,
                };
                let value_of = match before {
                    ["setenv" | "presetenv", name] => Some(name.to_string()),
                    _ => None,
                };
                let start = word.as_ptr().addr() - text.as_ptr().addr() - HEAD.len();
                let is_format = matches!(before, [.., "set-header" | "add-header" | "hdr", _]);
                // The `!` of a condition is no part of the ACL's name.
                let negation = usize::from(
                    is_in_condition(before) && open_test(before).is_none() && word.starts_with('!'),
                );
                let span = start + negation..start + word.len();
                found.push(Word {
                    span,
                    position,
                    effect,
                    expands: is_format || !position.is_value(),
                    value_of,
                });
            }
        }
    }
    Some(found)
}

fn is_in_condition(before: &[&str]) -> bool {
    before.iter().any(|word| matches!(*word, "if" | "unless"))
}

/// A section that checks a path outside the API is that of another application.
fn may_check_nodes(section: &Section) -> bool {
    let words = section.with("option http-check").flat_map(|line| &line.words);
    let paths: Vec<_> = words.filter(|word| unquoted(word).starts_with('/')).collect();
    paths.is_empty() || paths.iter().any(|path| path.contains("/v1/"))
}

fn classify(before: &[&str], word: &str) -> (Position, WordEffect) {
    use {Position::*, WordEffect::*};
    if let Some(test) = open_test(before)
        && word != "}"
    {
        return classify_in_test(test, word);
    }
    let (Some(&first), Some(&previous)) = (before.first(), before.last()) else { return (Text, Result) };
    let is_rule = is_in(RULES, first);
    let is_setting = HAPROXY.group(first) == Some(KeywordGroup::Setting)
        || matches!(before, ["stats", "socket", ..] | ["option", "forwardfor" | "originalto", ..])
        || matches!(before, ["http-check" | "tcp-check", "connect", ..] | ["option"]);
    match *before {
        ["stats", "auth"] => (Login, Display),
        ["user", _, .., "password" | "insecure-password"] => (Credential, Request),
        ["setenv" | "presetenv", _] => (Value, Request),
        [_, _, ..] if is_in_condition(before) => (Text, Display),
        [_] if is_in(WITH_NAME, first) => (Name, Result),
        [_] if first.starts_with("ssl-default-") && !first.ends_with("options") => (Name, Result),
        [_] | [_, _] if is_in(WITH_TWO_NAMES, first) => (Name, Result),
        ["server-template", _, _] | ["capture", _, "header"] | ["balance", "url_param"] => (Name, Result),
        ["cookie", .., "domain"] | ["filter", .., "config"] => (Name, Result),
        [.., "ca-sign-pass"] | [.., "dynamic-cookie-key"] => (Credential, Display),
        [.., "cookie" | "agent-send" | "redir" | "comment"] => (Value, Display),
        _ if is_setting && is_in(NAME_OPTIONS, previous) => (Name, Result),
        _ if is_setting => (Setting, Result),
        ["tcp-check", .., "send-binary" | "binary"] => (Hex, Match),
        [_, "expect", .., "status" | "rstatus" | "min-recv"] => (Setting, Match),
        [_, "expect", .., "string"] => (Value, Match),
        [_, "expect", .., "rstring"] => (Pattern, Match),
        [_, "expect", ..] => (Text, Match),
        [_, action] if is_in(HEADER_ACTIONS, action) => (Name, Request),
        ["http-check", .., "hdr"] => (Name, Request),
        ["http-request" | "http-check", .., "set-header" | "add-header" | "hdr", name] => {
            (position_in_header(name), Request)
        }
        [_, "replace-header" | "replace-value", _] => (Pattern, Display),
        [_, "replace-header" | "replace-value", _, _] => (Text, Display),
        [_, action, name, ..] if is_in(HEADER_ACTIONS, action) => (position_in_header(name), Display),
        [_, "replace-path" | "replace-pathq" | "replace-uri"] => (Pattern, effect_of_path_regex(word)),
        _ if is_rule && is_in(RULE_NAME_OPTIONS, previous) => (Name, Result),
        [_, "set-timeout", _] => (Setting, Result),
        _ if is_in(NUMBER_OPTIONS, previous) => (Setting, Request),
        [_] if is_rule => (Text, Result),
        ["redirect", ..] | [_, "redirect" | "return" | "deny", ..] => (Text, Display),
        _ if is_in(DISPLAYING, first) => (Text, Display),
        _ => (Text, Request),
    }
}

/// The words so far of the named or anonymous ACL that the next word belongs to, from its fetch on.
fn open_test<'w>(before: &'w [&'w str]) -> Option<&'w [&'w str]> {
    if let ["acl", _, test @ ..] = before {
        return Some(test);
    }
    let brace = before.iter().rposition(|word| is_in("{ !{ }", word))?;
    if before[brace] != "}" { Some(&before[brace + 1..]) } else { None }
}

fn classify_in_test(test: &[&str], word: &str) -> (Position, WordEffect) {
    let Some(sample) = test.first().map(|sample| sample.to_lowercase()) else {
        return (Position::Text, WordEffect::Match);
    };
    let method = test.windows(2).find(|pair| pair[0] == "-m").map_or("", |pair| pair[1]);
    let mut parts = sample.split(['(', ',', ')']);
    let fetch = parts.next().unwrap_or_default();
    let argument = parts.next().unwrap_or_default();
    let is_number = is_in("int len", method)
        || test.iter().any(|word| is_in("eq ge gt le lt", word))
        || fetch.ends_with("_len")
        || fetch.ends_with("_val")
        || sample.split(['(', ',']).any(|name| HAPROXY.group(name) == Some(KeywordGroup::Number));
    let (subject, suffix) = fetch.split_once('_').unwrap_or((fetch, ""));
    let method = if method.is_empty() { suffix } else { method };
    let is_path = is_in("path pathq url base capture.req.uri", subject) && suffix != "param";
    let position = match test {
        [.., "-f"] => Position::Name,
        [.., "-m"] => Position::Text,
        _ if is_in("-i -f -m -n -M -u --", word) => Position::Text,
        _ if is_number => Position::Setting,
        _ if method == "bin" || !test.contains(&"-m") && fetch.contains("payload") => Position::Hex,
        _ if is_in("src dst", fetch) || fetch.contains("_sni") => Position::Name,
        _ if fetch.contains("hdr") => position_in_header(argument),
        _ if is_in("http_auth_bearer http_auth_pass", fetch) => Position::Credential,
        _ if is_path => Position::Text,
        _ => Position::Value,
    };
    let is_regex = method == "reg" && (position.is_value() || is_path && position == Position::Text);
    let position = if is_regex { Position::Pattern } else { position };
    let effect = match (subject, method) {
        _ if suffix == "param" => WordEffect::Match,
        ("path" | "pathq" | "url", "reg") => effect_of_path_regex(word),
        ("path" | "pathq" | "url", "sub" | "dir" | "end") | ("base", _) => WordEffect::Result,
        _ => WordEffect::Match,
    };
    (position, effect)
}
