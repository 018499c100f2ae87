//! Splits a word at its punctuation, and finds the pieces that are not known to be public.
//!
//! The punctuation stays, so a URL, a format or a regular expression is as valid as it was, and a path still
//! begins with the paths above it.

use super::stand_ins::{Alphabet, Piece, STAND_IN};
use super::vocabulary::{HAPROXY, KeywordGroup, NGINX};
use super::word::{Position, Program, Word, WordEffect, unquoted};
use core::net::IpAddr;
use regex_lite::Regex;
use std::collections::HashSet;
use std::ops::Range;
use std::sync::LazyLock;
use vaultquake_input::client_path::is_in;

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

pattern!(PIECE = r"^\$?[\w\x{c0}-\x{d7ff}\x{ff00}-\x{10ffff}]+"
    r"((\.|[-@!#+~]+)[\w\x{c0}-\x{d7ff}\x{ff00}-\x{10ffff}]+)*");
// Escapes, and the classes, counts and named groups of regular expressions.
pattern!(SYNTAX = r"^(\\x0[0-9a-fA-F]|\\[^x$]|%[0-7][0-9a-fA-F]|\$\d\b|\{\d{1,4}(,\d{0,4})?\}|\(\?P?<\w+>"
    r"|\[(\w-\w|\\.|\[:[a-z]{4,6}:\]|[^\w\]]|_)*\w{0,3}\])");
// A stand-in is not valid inside a class or an escape, so it replaces all of it.
pattern!(INDIVISIBLE = r"^(\[\^?[\w.+/=-]+\]|(\\x[0-9a-fA-F]{2})+)");
pattern!(USER_INFO = r#"^[^\s/"']+@|^[\w.-]+:[^\s"'\d][^\s"']*@"#);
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
pattern!(QUANTITY = r"^(\d{1,5}(us|ms|[smhdkKMgGr])|\d{1,3}([-.]\d{1,3})+)$");
pattern!(NUMBER = r"^((\d{1,12}[a-zA-Z]{0,2}[-.]?){1,4}|\d{1,6}[a-z]{1,7}|0x[\da-fA-F]{1,8})$");

/// What is public in one file.
pub struct Public<'t> {
    program: Program,
    text: &'t str,
    /// The names that the copy shows anyway. A rule that refers to one must keep it.
    names: HashSet<&'t str>,
}

impl<'t> Public<'t> {
    pub fn new(program: Program, text: &'t str, words: &[Word]) -> Self {
        let named = words.iter().filter(|word| is_name(word, &text[word.span.clone()]));
        let pieces = |word: &Word| {
            text[word.span.clone()].split(|letter: char| !letter.is_alphanumeric() && !"_-.".contains(letter))
        };
        Self { program, text, names: named.flat_map(pieces).collect() }
    }

    pub fn private_pieces(&self, word: &Word) -> Vec<Piece> {
        let written = &self.text[word.span.clone()];
        let bare = unquoted(written);
        let whole = 0..written.len();
        let is_hex = bare.len().is_multiple_of(2) && bare.chars().all(|digit| digit.is_ascii_hexdigit());
        let is_variable = self.variable_length(written, 1).is_some_and(|length| length + 1 >= bare.len());
        let mut found = match word.position {
            _ if is_name(word, written) => Vec::new(),
            Position::Hex if is_hex => vec![(whole, Alphabet::Hex)],
            Position::Password if !is_variable => password_pieces(written),
            _ if bare.split('/').next().is_some_and(|host| host.parse::<IpAddr>().is_ok())
                && bare.split('/').skip(1).all(|bits| bits.parse::<u8>().is_ok()) =>
            {
                Vec::new()
            }
            _ => self.scan(word, written),
        };
        found.retain(|(span, _)| !STAND_IN.replace_all(unquoted(&written[span.clone()]), "").is_empty());
        let piece = |(span, alphabet): (Range<usize>, Alphabet)| {
            // The requests of a drill may have this part of a path, such as a mount that an Agent reads.
            let in_api = written[..span.start].split_once("v1").is_some_and(|(_, path)| {
                word.effect != WordEffect::Display
                    && path.contains('/')
                    && !path.replace("(?", "").contains(['?', ' '])
            });
            let effect = if in_api { WordEffect::Result } else { word.effect };
            Piece { span: word.span.start + span.start..word.span.start + span.end, alphabet, effect }
        };
        found.into_iter().map(piece).collect()
    }

    fn scan(&self, word: &Word, written: &str) -> Vec<(Range<usize>, Alphabet)> {
        let mut found = Vec::new();
        let mut at = 0;
        let mut host_start = None;
        let mut keys = 0..0;
        while let Some(first) = written[at..].chars().next() {
            let (before, rest) = written.split_at(at);
            let length_of = |pattern: &Regex| matched(pattern, rest);
            let follows_scheme = before.ends_with("://");
            let is_host = follows_scheme || host_start == Some(at) || follows_host_header(before);
            if let Some(length) = length_of(&BASE64_KEY) {
                keys = at + rest[..length].find(',').unwrap_or(length)..at + length;
            }
            let key = rest.split(|letter: char| !letter.is_ascii_alphanumeric() && !"+/=".contains(letter));
            let key_length = key.take(keys.contains(&at).into()).map(str::len).sum::<usize>();
            let (length, alphabet) = if let Some(length) = length_of(&USER_INFO)
                && follows_scheme
            {
                host_start = Some(at + length);
                (length - 1, Some(Alphabet::Plain))
            } else if let Some(length) = length_of(&HOST)
                && is_host
            {
                (length, None)
            } else if let Some(length) = self.syntax_length(written, at) {
                (length, None)
            } else if key_length > 0 && key_length.is_multiple_of(4) {
                (key_length, Some(Alphabet::Base64))
            } else if let Some(length) = length_of(&INDIVISIBLE) {
                (length, Some(Alphabet::Plain))
            } else if let Some(length) = length_of(&PIECE) {
                let is_public = STAND_IN.split(&rest[..length]).all(|piece| self.is_public(word, piece));
                (length, (!is_public).then_some(Alphabet::Plain))
            } else {
                (first.len_utf8(), None)
            };
            found.extend(alphabet.map(|alphabet| (at..at + length, alphabet)));
            at += length;
        }
        found
    }

    /// The length of the variable, the escape, the port or the name in a function's call that begins at `at`.
    fn syntax_length(&self, written: &str, at: usize) -> Option<usize> {
        let (before, rest) = written.split_at(at);
        let is_in_authority = before.rsplit_once("://").is_some_and(|(_, host)| !host.contains(['/', '?']));
        let function = before.strip_suffix('(').and_then(|call| call.rsplit(['[', ',', '"', '\'']).next());
        let takes_name = self.program == Program::Haproxy
            && function.is_some_and(|name| {
                HAPROXY.group(name) == Some(KeywordGroup::Number)
                    || name.split(['.', '_', '-']).any(|part| is_in(NAMING_FUNCTIONS, part))
            });
        self.variable_length(written, at)
            .or_else(|| matched(&SYNTAX, rest))
            .or_else(|| if is_in_authority { matched(&PORT, rest) } else { None })
            .or_else(|| if takes_name { matched(&ARGUMENT, rest) } else { None })
    }

    fn variable_length(&self, written: &str, at: usize) -> Option<usize> {
        let (before, rest) = written.split_at_checked(at)?;
        if self.program == Program::Nginx {
            return matched(&NGINX_VARIABLE, rest);
        }
        let Some(groups) = ENVIRONMENT.captures(rest) else { return matched(&HAPROXY_VARIABLE, rest) };
        // HAProxy expands a variable only in double quotes. A password can have a `$` there by mistake.
        let is_meant = !groups[1].contains(char::is_lowercase) || self.names.contains(&groups[1]);
        if rest.starts_with("${") || before.contains('"') && is_meant { Some(groups[0].len()) } else { None }
    }

    fn is_public(&self, word: &Word, piece: &str) -> bool {
        let vocabulary = if self.program == Program::Nginx { &NGINX } else { &HAPROXY };
        piece.len() <= SHORT_BYTES_MAX
            || vocabulary.group(piece).is_some()
            || self.names.contains(piece)
            || QUANTITY.is_match(piece)
            || word.position == Position::Setting && NUMBER.is_match(piece)
            || vocabulary.is_misspelt(piece, word.effect == WordEffect::Result)
    }
}

fn matched(pattern: &Regex, text: &str) -> Option<usize> {
    pattern.find(text).map(|found| found.end())
}

/// A URL, a format or a sentence at the position of a name has other parts too.
fn is_name(word: &Word, written: &str) -> bool {
    word.position == Position::Name
        && !["://", "%[", " ", "\n"].iter().any(|mark| written.contains(mark))
        && !written.split_once('?').is_some_and(|(_, query)| query.contains('='))
        && !vaultquake_input::is_token(unquoted(written))
}

fn follows_host_header(before: &str) -> bool {
    ["Host:", "host:"].iter().any(|name| before.trim_end_matches([' ', '\\']).ends_with(name))
}

/// `stats auth` needs the colon after its user. Quotes are replaced with the rest.
fn password_pieces(written: &str) -> Vec<(Range<usize>, Alphabet)> {
    let Some(colon) = written.find(':') else { return vec![(0..written.len(), Alphabet::Plain)] };
    let quote = usize::from(written.len() == unquoted(written).len() + 2);
    vec![(quote..colon, Alphabet::Plain), (colon + 1..written.len() - quote, Alphabet::Plain)]
}
