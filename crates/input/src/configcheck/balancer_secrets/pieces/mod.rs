//! Finds the pieces of a word that are not known to be public. A URL, a request, an expression and a regular
//! expression keep their syntax, and `values` decides on what stands inside it.

use super::decoded::Decoded;
use super::stand_ins::{Alphabet, Piece, STAND_IN};
use super::vocabulary::{HAPROXY, KeywordGroup, NGINX};
use super::word::{Position, Program, Word, WordEffect, unquoted};
use crate::client_path::is_in;
use core::net::IpAddr;
use regex_lite::Regex;
use std::collections::HashSet;
use std::ops::Range;
use std::sync::LazyLock;

/// Such short pieces are flags, statuses and parts of regular expressions.
const SHORT_BYTES_MAX: usize = 3;
/// HAProxy's functions whose first argument is a name, a path or a number, by a part of their own names.
const NAMING_FUNCTIONS: &str =
    "hdr shdr fhdr cook scook cookie urlp param map acl env srv table payload rate";

macro_rules! pattern {
    ($name:ident = $($part:literal)+) => {
        static $name: LazyLock<Regex> = LazyLock::new(|| Regex::new(concat!($($part),+)).expect("it is valid"));
    };
}

// It follows the macro, which it uses.
mod values;

pattern!(PIECE = r"^\$?[\w\x{c0}-\x{d7ff}\x{ff00}-\x{10ffff}]+"
    r"((\.|[-@!#+~]+)[\w\x{c0}-\x{d7ff}\x{ff00}-\x{10ffff}]+)*");
// Escapes, and the classes, counts and named groups of regular expressions.
pattern!(SYNTAX = r"^(\\x0[0-9a-fA-F]|\\[^x$]|%[0-7][0-9a-fA-F]|\$\d\b|\{\d{1,4}(,\d{0,4})?\}|\(\?P?<\w+>"
    r"|\[(\w-\w|\\.|\[:[a-z]{4,6}:\]|[^\w\]]|_)*\w{0,3}\])");
// A stand-in is not valid inside a class or an escape, so it replaces all of it.
pattern!(INDIVISIBLE = r"^(\[\^?[\w.+/=-]+\]|(\\x[0-9a-fA-F]{2})+)");
pattern!(USER_INFO = r"^[\w.-]+:\d*[^\d/?$].*@|^[^\s/]+@");
pattern!(HOST = r"^(unix:[\w/.-]+|[\w.-]+(:\d{1,5}\b)?|\[[\da-fA-F:]+\](:\d{1,5}\b)?)");
pattern!(PORT = r"^:\d{1,5}\b");
pattern!(NGINX_VARIABLE = r"^\$(\d|\{?\w+)");
pattern!(
    HAPROXY_VARIABLE =
        r"^(%(\{[-+,A-Z]+\})?(\[|(ssl[cv]|[a-zA-Z]{1,3})(_|\b))|(proc|sess|txn|req|res|check|lua)\.[\w.]+)"
);
pattern!(ENVIRONMENT = r"^\$\{?([A-Za-z_]\w*)");
pattern!(ARGUMENT = r"^[\w/.-]+");
pattern!(BASE64_KEY = r#"^(hmac|aes_gcm_dec|aes_gcm_enc)\([^)]*"#);
pattern!(NAMED_GROUP = r"\(\?P?<(\w+)>");
pattern!(QUANTITY = r"^(\d{1,5}(us|ms|[smhdkKMgGr])|\d{1,3}([-.]\d{1,3})+)$");
pattern!(NUMBER = r"^((\d{1,12}[a-zA-Z]{0,2}[-.]?){1,4}|\d{1,6}[a-z]{1,7}|0x[\da-fA-F]{1,8})$");

/// A part of a decoded word that gets a stand-in.
type Found = (Range<usize>, Alphabet);

/// What is public in one file.
pub struct Public<'t> {
    program: Program,
    text: &'t str,
    /// The names that the copy shows anyway. A rule that refers to one must keep it.
    names: HashSet<&'t str>,
    /// The variables that an nginx.conf defines or tests.
    variables: HashSet<&'t str>,
}

impl<'t> Public<'t> {
    pub fn new(program: Program, text: &'t str, words: &[Word]) -> Self {
        let written = |word: &Word| &text[word.span.clone()];
        let named = words.iter().filter(|word| is_name(word, written(word)));
        let pieces = |word: &Word| {
            written(word).split(|letter: char| !letter.is_alphanumeric() && !"_-.".contains(letter))
        };
        let others = words.iter().filter(|word| !word.position.is_value());
        let variables = others.filter_map(|word| written(word).strip_prefix('$'));
        let groups = NAMED_GROUP.captures_iter(text).filter_map(|groups| Some(groups.get(1)?.as_str()));
        Self {
            program,
            text,
            names: named.flat_map(pieces).collect(),
            variables: variables.chain(groups).collect(),
        }
    }

    pub fn private_pieces(&self, word: &Word) -> Vec<Piece> {
        let written = &self.text[word.span.clone()];
        if is_name(word, written) {
            return Vec::new();
        }
        let reading = Reading { public: self, word, decoded: Decoded::new(self.program, written) };
        let text = &reading.decoded.text;
        let mut found = reading.private_parts();
        found.retain(|(part, _)| !STAND_IN.replace_all(&text[part.clone()], "").is_empty());
        let piece = |(part, alphabet): Found| {
            // The requests of a drill may have this part of a path, such as a mount that an Agent reads.
            let in_api = text[..part.start].split_once("v1").is_some_and(|(_, path)| {
                word.effect != WordEffect::Display
                    && path.contains('/')
                    && !path.replace("(?", "").contains(['?', ' '])
            });
            let (span, quotes) = reading.decoded.written(&part);
            Piece {
                span: word.span.start + span.start..word.span.start + span.end,
                effect: if in_api || reading.hides_variable(&text[part.clone()]) {
                    WordEffect::Result
                } else {
                    word.effect
                },
                // A format, an argument and a regular expression each escape the same password in their own
                // way.
                text: text[part].replace(['\\', '"', '\''], "").replace("%%", "%"),
                quotes,
                alphabet,
            }
        };
        found.into_iter().map(piece).collect()
    }
}

/// One word, as its program reads it.
struct Reading<'r> {
    public: &'r Public<'r>,
    word: &'r Word,
    decoded: Decoded,
}

impl Reading<'_> {
    fn private_parts(&self) -> Vec<Found> {
        let text = self.decoded.text.as_str();
        let whole = 0..text.len();
        let is_hex = text.len().is_multiple_of(2) && text.chars().all(|digit| digit.is_ascii_hexdigit());
        let is_network = text.split('/').next().is_some_and(|host| host.parse::<IpAddr>().is_ok())
            && text.split('/').skip(1).all(|bits| bits.parse::<u8>().is_ok());
        let is_url = text.starts_with("http://") || text.starts_with("https://") || text.contains("/v1/");
        match self.word.position {
            Position::Hex if is_hex => vec![(whole, Alphabet::Hex)],
            Position::Login if let Some(colon) = text.find(':') => [0..colon, colon + 1..text.len()]
                .into_iter()
                .flat_map(|part| self.in_value(part, false))
                .collect(),
            Position::Login | Position::Credential => self.in_value(whole, false),
            _ if is_network => Vec::new(),
            Position::Value if !is_url => self.in_value(whole, false),
            Position::Text | Position::MapKey if !is_url && !self.has_syntax() => self.in_value(whole, false),
            _ => self.scan(whole, false),
        }
    }

    /// Whether a word at a position of which nothing is known is a path, a request, a call or a keyword.
    fn has_syntax(&self) -> bool {
        let text = &self.decoded.text;
        let function = text.split(['(', ',']).next().filter(|name| name.len() < text.len());
        text.starts_with(['/', '@'])
            || ["://", "\\r\\n", "HTTP/1"].iter().any(|mark| text.contains(mark))
            || follows_host_header(text.split(' ').next().unwrap_or_default())
            || self.public.program == Program::Haproxy && function.is_some_and(|name| self.is_known(name))
            || self.word.effect == WordEffect::Result
    }

    /// `is_expression` tells whether the part is the inside of `%[…]`.
    fn scan(&self, part: Range<usize>, is_expression: bool) -> Vec<Found> {
        let text = &self.decoded.text[..part.end];
        let mut found = Vec::new();
        let mut at = part.start;
        let mut host_start = None;
        let mut keys = 0..0;
        // The function of HAProxy among whose arguments `at` is.
        let mut call = None;
        while let Some(first) = text[at..].chars().next() {
            let (before, rest) = text.split_at(at);
            let length_of = |pattern: &Regex| matched(pattern, rest);
            let follows_scheme = before.ends_with("://");
            let is_host = follows_scheme || host_start == Some(at) || follows_host_header(before);
            if let Some(length) = length_of(&BASE64_KEY) {
                keys = at + rest[..length].find(',').unwrap_or(length)..at + length;
            }
            let ends_call = first == ')' && !before.ends_with("str(");
            call = if ends_call { None } else { self.function_before(before).or(call) };
            let value_length = match call {
                Some(function)
                    if before.ends_with(['(', ',']) && takes_values(function) && !keys.contains(&at) =>
                {
                    // A short argument of a converter is a number or a delimiter.
                    let shortest = if function == "str" { 1 } else { SHORT_BYTES_MAX + 1 };
                    Some(values::argument_length(function, rest)).filter(|length| *length >= shortest)
                }
                None if !is_expression && !follows_scheme && host_start != Some(at + 1) => {
                    self.value_length(text, at)
                }
                _ => None,
            };
            let key = rest.split(|letter: char| !letter.is_ascii_alphanumeric() && !"+/=".contains(letter));
            let key_length = key.take(keys.contains(&at).into()).map(str::len).sum::<usize>();
            let (length, alphabet) = if follows_scheme && let Some(length) = length_of(&USER_INFO) {
                host_start = Some(at + length);
                (length - 1, Some(Alphabet::Plain))
            } else if is_host && let Some(length) = length_of(&HOST) {
                (length, None)
            } else if let Some(length) = value_length {
                found.extend(self.in_value(at..at + length, call.is_some()));
                (length, None)
            } else if let Some(length) = self.syntax_length(text, at) {
                (length, None)
            } else if key_length > 0 && key_length.is_multiple_of(4) {
                (key_length, Some(Alphabet::Base64))
            } else if let Some(length) = length_of(&INDIVISIBLE) {
                (length, Some(Alphabet::Plain))
            } else if let Some(length) = length_of(&PIECE) {
                let is_public = |piece: &str| piece.len() <= SHORT_BYTES_MAX || self.is_known(piece);
                (length, (!STAND_IN.split(&rest[..length]).all(is_public)).then_some(Alphabet::Plain))
            } else {
                (first.len_utf8(), None)
            };
            found.extend(alphabet.map(|alphabet| (at..at + length, alphabet)));
            at += length;
        }
        found
    }

    /// The function of HAProxy whose first argument follows this text.
    fn function_before<'b>(&self, before: &'b str) -> Option<&'b str> {
        let has_calls = self.public.program == Program::Haproxy && self.word.position != Position::Pattern;
        let name = before.strip_suffix('(')?.rsplit(['[', ',', '!']).next()?;
        (has_calls && name.starts_with(char::is_alphabetic)).then_some(name)
    }

    /// The length of the variable, the escape, the port or the name in a function's call that begins at `at`.
    fn syntax_length(&self, text: &str, at: usize) -> Option<usize> {
        let (before, rest) = text.split_at(at);
        let is_in_authority = before.rsplit_once("://").is_some_and(|(_, host)| !host.contains(['/', '?']));
        let takes_name = self.function_before(before).is_some_and(takes_name);
        self.variable_length(rest, at)
            .or_else(|| matched(&SYNTAX, rest))
            .or_else(|| if is_in_authority { matched(&PORT, rest) } else { None })
            .or_else(|| if takes_name { matched(&ARGUMENT, rest) } else { None })
    }

    fn variable_length(&self, rest: &str, at: usize) -> Option<usize> {
        if self.public.program == Program::Nginx {
            return matched(&NGINX_VARIABLE, rest);
        }
        let Some(groups) = ENVIRONMENT.captures(rest) else { return matched(&HAPROXY_VARIABLE, rest) };
        // HAProxy expands a variable only in double quotes. A password can have a `$` there by mistake.
        let is_meant = !groups[1].contains(char::is_lowercase) || self.public.names.contains(&groups[1]);
        (rest.starts_with("${") || self.decoded.is_in_double_quotes(at) && is_meant).then(|| groups[0].len())
    }

    /// A value is no keyword, so a slip in it may be somebody's password.
    fn is_known(&self, piece: &str) -> bool {
        let vocabulary = if self.public.program == Program::Nginx { &NGINX } else { &HAPROXY };
        let Word { position, effect, .. } = *self.word;
        let may_be_misspelt =
            piece.len() > SHORT_BYTES_MAX && (!position.is_value() || self.decoded.text.contains("/v1/"));
        vocabulary.group(piece).is_some()
            || self.public.names.contains(piece)
            || QUANTITY.is_match(piece)
            || position == Position::Setting && NUMBER.is_match(piece)
            || may_be_misspelt && vocabulary.is_misspelt(piece, effect == WordEffect::Result)
    }
}

fn matched(pattern: &Regex, text: &str) -> Option<usize> {
    pattern.find(text).map(|found| found.end())
}

fn takes_name(function: &str) -> bool {
    HAPROXY.group(function) == Some(KeywordGroup::Number)
        || function.split(['.', '_', '-']).any(|part| is_in(NAMING_FUNCTIONS, part))
}

/// The arguments of `regsub` are regular expressions, and that of `set-var` is a variable.
fn takes_values(function: &str) -> bool {
    function != "regsub" && !function.contains("var") && !takes_name(function)
}

/// A URL, a format or a sentence at the position of a name has other parts too.
fn is_name(word: &Word, written: &str) -> bool {
    word.position == Position::Name
        && !["://", "%[", " ", "\n"].iter().any(|mark| written.contains(mark))
        && !written.split_once('?').is_some_and(|(_, query)| query.contains('='))
        && !crate::is_token(unquoted(written))
}

fn follows_host_header(before: &str) -> bool {
    ["Host:", "host:"].iter().any(|name| before.trim_end_matches(' ').ends_with(name))
}
