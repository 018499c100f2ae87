//! Finds the positions in an nginx.conf that are known to be public.

use super::vocabulary::{KeywordGroup, NGINX};
use super::word::{Position, Word, WordEffect, effect_of_path_regex, position_in_header};
use crate::client_path::{Directive, is_in};
use std::ops::Range;

/// The longest key of a `map` that fits the usual `map_hash_bucket_size`.
pub const MAP_KEY_BYTES_MAX: usize = 46;

/// The directives whose first argument is a name, an address or a path, without a prefix such as `proxy_`.
const WITH_NAME: &str = "upstream server listen pass bind zone include load_module pid lock_file error_log \
    access_log log_format root alias working_directory temp_path cache_path client_body_temp_path cache \
    ssl_certificate ssl_certificate_key ssl_trusted_certificate ssl_client_certificate ssl_crl ssl_dhparam \
    ssl_password_file ssl_session_ticket_key ssl_stapling_file ssl_session_cache ssl_name ssl_ciphers \
    ssl_ecdh_curve auth_basic_user_file set_real_ip_from real_ip_header allow deny set_header hide_header \
    pass_header add_header add_trailer param limit_conn default_type charset source_charset thread_pool";
/// All their arguments are names.
const WITH_NAMES: &str = "server_name user resolver ignore_headers index ssl_conf_command gzip_types \
    charset_types sub_filter_types";
const NAME_PARAMETERS: &str = "zone keys_zone service";
const HOST_VARIABLES: &str = "host server_name ssl_server_name ssl_preread_server_name remote_addr";
const NUMBER_VARIABLES: &str = "server_port remote_port content_length";
const DISPLAYING: &str = "log_format return error_page try_files sub_filter more_set_headers";

/// `None`: the text has a syntax error.
pub fn words(text: &str) -> Option<Vec<Word>> {
    let mut found = Vec::new();
    add_words(text, &Directive::parse(text).ok()?, &mut found);
    Some(found)
}

fn add_words(text: &str, block: &Directive, found: &mut Vec<Word>) {
    if block.name().ends_with("_lua_block") {
        let spans = block.descendants().into_iter().flat_map(|inner| inner.word_spans.clone());
        let position = Position::Value;
        let effect = WordEffect::Request;
        return found.extend(spans.map(|span| Word {
            span,
            position,
            effect,
            expands: false,
            value_of: None,
        }));
    }
    let is_table = is_in("map geo split_clients types charset_map", block.name());
    for directive in block.inside() {
        let words: Vec<_> = directive.words.iter().map(String::as_str).collect();
        let mut first = 0;
        for (index, span) in directive.word_spans.iter().cloned().enumerate() {
            // After a forgotten `;`, the words of the next directive must not pass for names.
            if text[..span.start].trim_end_matches([' ', '\t']).ends_with('\n')
                && matches!(NGINX.group(words[index]), Some(KeywordGroup::Setting | KeywordGroup::Directive))
            {
                first = index;
            }
            let before = &words[first..index];
            let word = words[index];
            let (position, effect) =
                if is_table { classify_in_table(text, block, before, word) } else { classify(before, word) };
            let effect = if continues_outer_location(block, directive) { WordEffect::Result } else { effect };
            let variable = match before {
                [_] if is_table => block.words.last().map(String::as_str),
                ["set", name] => Some(*name),
                _ => None,
            };
            let value_of = variable.map(|name| name.trim_start_matches('$').to_owned());
            let expands = position != Position::Pattern && !(is_table && before.is_empty());
            found.push(Word {
                span: without_syntax(text, directive, index, span),
                position,
                effect,
                expands,
                value_of,
            });
        }
        add_words(text, directive, found);
    }
}

/// The parentheses around the condition of an `if` are no part of its first and last word, and the name in
/// `env NAME=value` is no part of the value.
fn without_syntax(text: &str, directive: &Directive, index: usize, span: Range<usize>) -> Range<usize> {
    let written = &text[span.clone()];
    if directive.name() == "env"
        && let Some((name, _)) = written.split_once('=')
        && name.chars().all(|letter| letter.is_ascii_uppercase() || letter == '_')
    {
        return span.start + name.len() + 1..span.end;
    }
    let is_condition = directive.name() == "if";
    let opens = is_condition && index == 1 && written.starts_with('(');
    let closes = is_condition && index + 1 == directive.words.len() && written.ends_with(')');
    span.start + usize::from(opens)..span.end - usize::from(closes)
}

/// Such as `/apps` inside `/app`. nginx demands that one begins with the other, and their stand-ins do not.
fn continues_outer_location(outer: &Directive, inner: &Directive) -> bool {
    let [start, path] = [outer, inner].map(|directive| directive.word(directive.words.len() - 1));
    [outer.name(), inner.name()] == ["location"; 2]
        && !start.ends_with('/')
        && path.strip_prefix(start).is_some_and(|rest| rest.starts_with(|next| next != '/'))
}

fn classify(before: &[&str], word: &str) -> (Position, WordEffect) {
    use {Position::*, WordEffect::*};
    let Some((&directive, arguments)) = before.split_first() else { return (Text, Result) };
    let prefixed =
        directive.split_once('_').filter(|(module, _)| is_in("proxy grpc fastcgi uwsgi scgi", module));
    let name = prefixed.map_or(directive, |(_, name)| name);
    let parameter = word.split_once('=').map_or("", |(parameter, _)| parameter);
    let is_setting = NGINX.group(directive) == Some(KeywordGroup::Setting) || name.ends_with("_zone");
    match (name, arguments) {
        // A key can stand in place of its file.
        ("ssl_certificate" | "ssl_certificate_key", []) if word.contains(':') => (Text, Result),
        (_, []) if is_in(WITH_NAME, name) => (Name, Request),
        _ if is_in(WITH_NAMES, name) || is_setting && is_in(NAME_PARAMETERS, parameter) => (Name, Result),
        ("access_log", [_]) => (Name, Display),
        _ if is_setting => (Setting, Result),
        ("set_header", [header]) => (position_in_header(header), Request),
        ("set" | "param", [_]) | ("env", []) => (Value, Request),
        ("add_header", [header]) => (position_in_header(header), Display),
        ("if", [.., variable, operator]) => compared_with(variable, word, operator.contains('~')),
        ("location", ["~" | "~*"]) | ("rewrite", []) => (Pattern, effect_of_path_regex(word)),
        ("location", _) => compared_with("$uri", word, word.starts_with('~')),
        _ if is_in(DISPLAYING, name) => (Text, Display),
        _ => (Text, Request),
    }
}

fn classify_in_table(text: &str, table: &Directive, before: &[&str], word: &str) -> (Position, WordEffect) {
    let is_regex = word.starts_with('~');
    match (table.name(), before) {
        ("types" | "charset_map", _) | (_, ["include"]) => (Position::Name, WordEffect::Result),
        ("map", []) => match compared_with(table.word(1), word, is_regex) {
            (position, effect) if position == Position::Text || position.is_value() => {
                let may_not_fit = word.len() > MAP_KEY_BYTES_MAX && !text.contains("map_hash_bucket_size");
                let position = if position == Position::Text { Position::MapKey } else { position };
                (position, if may_not_fit { WordEffect::Result } else { effect })
            }
            other => other,
        },
        (_, []) => (Position::Setting, WordEffect::Result),
        _ => (Position::Value, WordEffect::Request),
    }
}

fn compared_with(variable: &str, pattern: &str, is_regex: bool) -> (Position, WordEffect) {
    match variable.trim_start_matches(['(', '$']) {
        "uri" | "request_uri" | "request" if is_regex => (Position::Pattern, effect_of_path_regex(pattern)),
        "uri" | "request_uri" | "request" => (Position::Text, WordEffect::Match),
        name if is_in(HOST_VARIABLES, name) => (Position::Name, WordEffect::Match),
        name if is_in(NUMBER_VARIABLES, name) => (Position::Setting, WordEffect::Match),
        name => {
            let position = name.strip_prefix("http_").map_or(Position::Value, position_in_header);
            let is_keyword = is_in("default hostnames volatile include", pattern);
            match position {
                _ if is_regex && position.is_value() => (Position::Pattern, WordEffect::Match),
                Position::Credential if is_keyword => (Position::Value, WordEffect::Match),
                _ => (position, WordEffect::Match),
            }
        }
    }
}
