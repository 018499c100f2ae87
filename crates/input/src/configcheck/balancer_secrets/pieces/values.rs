//! Finds the values in a word, and decides on each as a whole. Every character of a value may belong to a
//! password, so a value either stays or is replaced with all its punctuation.

use super::super::vocabulary::HAPROXY;
use super::super::word::{Position, Program};
use super::{Alphabet, Found, PIECE, Reading, SHORT_BYTES_MAX, STAND_IN, matched};
use crate::client_path::is_in;
use crate::configcheck::stanza::is_near_miss;
use regex_lite::Regex;
use std::ops::Range;
use std::sync::LazyLock;

/// The punctuation between the words of a header, a log format or a text in JSON.
const SEPARATORS: &str = " ,;:=/.-_\"'()[]{}";
/// The variables of nginx that have no `_` in their names.
const NGINX_VARIABLES: &str =
    "args connection host hostname https msec pid pipe protocol request scheme status uri";
const LOG_TAGS: &str = "o B CC CS H HM HP HPO HQ HU HV ID ST T Ta Tc Td Th Ti Tl Tq TR Tr Ts Tt Tu Tw U ac b bc \
    bi bp bq ci cp f fc fi fp ft hr hrl hs hsl lc ms pid r rc rt s sc si sp sq sslc sslv t tr trg trl ts tsc";
/// A shorter variable, such as `$1` or `%b`, occurs in generated passwords by chance.
const CERTAIN_VARIABLE_BYTES_MIN: usize = 5;

pattern!(SCHEME = r"(?i)^((bearer|basic|negotiate)( +|$)|token +)");
pattern!(HARMLESS_ESCAPE = r"^(\\[rnt1-9]|%[0-7][0-9a-fA-F])");
pattern!(VARIABLE = r"^\$(\{([A-Za-z_]\w*)(\[\*\])?[-}]|(\d|[A-Za-z_]\w*))");
pattern!(LOG_TAG = r"^%(\{[-+,A-Z]+\})?([a-zA-Z0-9]+)");
pattern!(SCOPED_VARIABLE = r"^(proc|sess|txn|req|res|check)\.[\w.]+$");
pattern!(EXPRESSION_START = r"^%(\{[-+,A-Z]+\})?\[([\w.-]+)");
pattern!(LITERAL_RUN = r"^(\\\W|[^\\^$*+?()\[\]{}|/])+");
pattern!(SEGMENT_END = r"[/? ]|\\[rn]|%\[");
pattern!(LINE_END = r"\\r\\n|\\[rn]$");
pattern!(NEXT_PARAMETER = r" |\\r\\n|[&?]([\w.-]+)(=?)");

/// What begins at one place of a value, with its length in bytes.
enum Token {
    /// The program inserts something here, so the text on its two sides is judged separately.
    Variable(usize),
    /// A sample expression of HAProxy, and the offset at which its first function begins.
    Expression(usize, usize),
    Known(usize),
    Unknown(usize),
    /// Punctuation such as `^` or `&`, which is a sign of a password.
    Unusual(usize),
}

impl Reading<'_> {
    /// The length of the value that begins at `at`, if the text before it is that of a URL, a request or a
    /// regular expression.
    pub(super) fn value_length(&self, text: &str, at: usize) -> Option<usize> {
        let (before, rest) = text.split_at(at);
        let until = |end: &Regex| end.find(rest).map_or(rest.len(), |found| found.start());
        let length = if self.word.position == Position::Pattern {
            let is_operator = before.ends_with("(?") || at == 0 && rest.starts_with('~');
            let length = if is_operator { 0 } else { matched(&LITERAL_RUN, rest)? };
            let ends_in_wildcard = rest[..length].ends_with('.')
                && !rest[..length].ends_with("\\.")
                && rest[length..].starts_with(['*', '+']);
            length - usize::from(ends_in_wildcard)
        } else if before.ends_with(' ') && !rest.starts_with('/') && !rest.starts_with("HTTP/") {
            until(&LINE_END)
        } else if before.ends_with('=') && before.contains('?') {
            let is_next = |groups: &regex_lite::Captures| {
                groups.get(1).is_none_or(|name| !groups[2].is_empty() || self.is_known(name.as_str()))
            };
            let next = NEXT_PARAMETER.captures_iter(rest).find(is_next);
            next.and_then(|groups| groups.get(0)).map_or(rest.len(), |found| found.start())
        } else if before.ends_with('/') && !before.ends_with(":/") {
            until(&SEGMENT_END)
        } else {
            0
        };
        (length > 0).then_some(length)
    }

    /// The parts of a value that get stand-ins. `is_argument` tells whether a function of HAProxy takes it.
    pub(super) fn in_value(&self, value: Range<usize>, is_argument: bool) -> Vec<Found> {
        let text = &self.decoded.text[..value.end];
        if is_argument && SCOPED_VARIABLE.is_match(&text[value.clone()]) {
            return Vec::new();
        }
        let mut found = Vec::new();
        let mut at = value.start + matched(&SCHEME, &text[value]).unwrap_or(0);
        let first = at;
        let mut literal = Literal { start: at, ..Literal::default() };
        // In `${NAME-default}`, the brace belongs to the variable.
        let mut is_in_default = false;
        while at < text.len() {
            let ends_default = is_in_default && text[at..].starts_with('}');
            let token = if ends_default { Token::Variable(1) } else { self.token(text, at, is_argument) };
            let (Token::Variable(length)
            | Token::Expression(length, _)
            | Token::Known(length)
            | Token::Unknown(length)
            | Token::Unusual(length)) = token;
            match token {
                Token::Variable(_) | Token::Expression(..) => {
                    found.extend(self.private_part(&literal, at, [literal.start > first, true]));
                    literal = Literal { start: at + length, ..Literal::default() };
                    is_in_default = text[..at + length].ends_with('-');
                }
                Token::Known(_) => {}
                Token::Unknown(_) => literal.unknown_bytes += length,
                Token::Unusual(_) => literal.is_unusual = true,
            }
            if let Token::Expression(_, inner) = token {
                found.extend(self.scan(at + inner..at + length, true));
            }
            at += length;
        }
        found.extend(self.private_part(&literal, at, [literal.start > first, false]));
        found
    }

    /// Whether the program takes a character of this part for the beginning of a variable. It then refuses
    /// the file or sends another text, and does neither with the stand-in.
    pub(super) fn hides_variable(&self, part: &str) -> bool {
        let mark = if self.public.program == Program::Nginx { '$' } else { '%' };
        self.word.position.is_value() && self.word.expands && part.replace("%%", "").contains(mark)
    }

    /// `variables` tells whether a variable stands before the literal text, and whether one follows it.
    fn private_part(&self, literal: &Literal, end: usize, variables: [bool; 2]) -> Option<Found> {
        let (before, mut part) = self.decoded.text[..end].split_at(literal.start);
        let allowed = if self.word.position.is_credential() { 0 } else { SHORT_BYTES_MAX };
        if literal.unknown_bytes <= allowed && (!literal.is_unusual || part.len() <= allowed) {
            return None;
        }
        let is_separator = |letter| SEPARATORS.contains(letter);
        if variables[0] {
            // A stand-in directly after `$name` would become a part of that name.
            let ends_name = usize::from(before.ends_with(|last: char| last.is_alphanumeric() || last == '_'));
            let rest = part.strip_prefix("%%").or(part.get(ends_name..)).unwrap_or(part);
            part = rest.trim_start_matches(is_separator);
        }
        let start = end - part.len();
        let part = if variables[1] { part.trim_end_matches(is_separator) } else { part };
        Some((start..start + part.len(), Alphabet::Plain))
    }

    fn token(&self, text: &str, at: usize, is_argument: bool) -> Token {
        let rest = &text[at..];
        let first = rest.chars().next().unwrap_or_default();
        let is_credential = self.word.position.is_credential();
        let is_format = self.public.program == Program::Haproxy && self.word.expands && !is_argument;
        if let Some(token) = self.variable(rest, at) {
            token
        } else if rest.starts_with("%%") {
            Token::Unusual(2)
        } else if is_format && let Some(token) = self.format_item(rest) {
            token
        } else if !is_credential && let Some(length) = matched(&HARMLESS_ESCAPE, rest) {
            Token::Known(length)
        } else if first != '$'
            && let Some(length) = matched(&PIECE, rest)
        {
            let is_known = |piece: &str| piece.is_empty() || !is_credential && self.is_known(piece);
            if STAND_IN.split(&rest[..length]).all(is_known) {
                Token::Known(length)
            } else {
                Token::Unknown(length)
            }
        } else if SEPARATORS.contains(first) || first == '\\' && self.word.position == Position::Pattern {
            Token::Known(1)
        } else {
            Token::Unusual(first.len_utf8())
        }
    }

    fn variable(&self, rest: &str, at: usize) -> Option<Token> {
        let groups = rest.starts_with('$').then(|| VARIABLE.captures(rest))??;
        let length = groups[0].len();
        let name = groups.get(2).or(groups.get(4))?.as_str();
        let is_braced = groups.get(2).is_some();
        let (is_meant, is_certain) = if self.public.program == Program::Nginx {
            let is_built_in = !name.contains(char::is_uppercase) && name.contains('_')
                || NGINX_VARIABLES
                    .split(' ')
                    .any(|known| known == name || name.len() > 3 && is_near_miss(known, name));
            let is_group = name.starts_with(|first: char| first.is_ascii_digit());
            let is_meant = is_braced || is_built_in || is_group || self.public.variables.contains(name);
            (self.word.expands && is_meant, is_braced || length >= CERTAIN_VARIABLE_BYTES_MIN)
        } else {
            let is_usual = name.chars().all(|letter| letter.is_ascii_uppercase() || letter == '_');
            let is_declared = self.public.names.contains(name);
            let is_meant = is_braced || is_declared || !name.contains(char::is_lowercase);
            let is_certain = is_braced || (is_declared || is_usual) && length >= CERTAIN_VARIABLE_BYTES_MIN;
            (self.decoded.is_in_double_quotes(at) && is_meant, is_certain)
        };
        is_meant.then_some(if is_certain { Token::Variable(length) } else { Token::Known(length) })
    }

    /// A tag such as `%ci`, or an expression such as `%[src]`.
    fn format_item(&self, rest: &str) -> Option<Token> {
        rest.strip_prefix('%')?;
        if let Some(groups) = LOG_TAG.captures(rest).filter(|groups| is_in(LOG_TAGS, &groups[2])) {
            let length = groups[0].len();
            let is_certain = length >= CERTAIN_VARIABLE_BYTES_MIN;
            return Some(if is_certain { Token::Variable(length) } else { Token::Known(length) });
        }
        let function = EXPRESSION_START.captures(rest)?.get(2)?;
        let name = function.as_str();
        let is_function =
            HAPROXY.group(name).is_some() || name.starts_with("lua.") || HAPROXY.is_misspelt(name, false);
        let end = unquoted_marks(rest).find(|(_, mark, depth)| *mark == ']' && *depth == 0)?.0;
        is_function.then_some(Token::Expression(end + 1, function.start()))
    }
}

/// The text between two variables.
#[derive(Default)]
struct Literal {
    start: usize,
    unknown_bytes: usize,
    is_unusual: bool,
}

/// The length of the argument with which the text begins. `str` takes only one, so a comma or a parenthesis
/// that the user has not quoted is a part of it.
pub(super) fn argument_length(function: &str, text: &str) -> usize {
    let ends_call = |at: usize| {
        let rest = &text[at + 1..];
        let next = rest.strip_prefix(',').and_then(|next| next.split(['(', ',', ']']).next());
        matches!(rest, "" | "]") || next.is_some_and(|converter| HAPROXY.group(converter).is_some())
    };
    let is_end = |(at, mark, _): &(usize, char, usize)| match function {
        "str" => *mark == ')' && ends_call(*at),
        _ => matches!(mark, ',' | ')'),
    };
    let end = unquoted_marks(text).find(is_end).map(|(at, ..)| at);
    end.or(text.rfind(')')).unwrap_or(text.len())
}

/// The characters of an expression that are neither quoted nor escaped, with their places and the number of
/// parentheses that are open before them.
fn unquoted_marks(text: &str) -> impl Iterator<Item = (usize, char, usize)> {
    let mut characters = text.char_indices();
    let mut quote = None;
    let mut depth = 0_usize;
    std::iter::from_fn(move || {
        loop {
            let (at, character) = characters.next()?;
            match (character, quote) {
                ('\\', None | Some('"')) => _ = characters.next(),
                ('"' | '\'', None) => quote = Some(character),
                (_, Some(_)) => quote = quote.filter(|open| character != *open),
                (_, None) => {
                    let before = depth;
                    depth = (depth + usize::from(character == '(')).saturating_sub((character == ')').into());
                    return Some((at, character, before));
                }
            }
        }
    })
}
