//! Splits a Go template into tokens. Together they are the whole text, even if it has a syntax error.

use crate::Hcl;

#[derive(Clone, Copy, PartialEq)]
pub(super) enum TokenKind {
    /// Outside the actions.
    Text,
    Comment,
    /// With its quotes.
    Quoted,
    /// A keyword, a function, a number, or a chain such as `$secret.Data.name`.
    Word,
    Space,
    Punctuation,
}

#[derive(Clone, Copy)]
pub(super) struct Token<'t> {
    pub kind: TokenKind,
    pub text: &'t str,
}

impl<'t> Token<'t> {
    pub fn string(&self) -> Option<&'t str> {
        if self.kind == TokenKind::Quoted { Some(self.text.trim_matches(['"', '`'])) } else { None }
    }
}

/// `stanza` may set the delimiters.
pub(super) fn tokens<'t>(mut rest: &'t str, stanza: &Hcl) -> Vec<Token<'t>> {
    let [left, right] = [("left_delimiter", "{{"), ("right_delimiter", "}}")]
        .map(|(key, default)| stanza.get(key).and_then(Hcl::text).unwrap_or_else(|| default.to_owned()));
    let is_of_word = |letter: char| letter.is_alphanumeric() || "_.$".contains(letter);
    let is_closed = |rest: &str| rest.split(&left).next().is_some_and(|action| action.contains(&right));
    let mut found = Vec::new();
    let mut is_in_action = false;
    while let Some(first) = rest.chars().next() {
        let (kind, length) = match first {
            _ if rest.starts_with(&left) => (TokenKind::Punctuation, Some(left.len())),
            _ if !is_in_action => (TokenKind::Text, rest.find(&left)),
            _ if rest.starts_with(&right) => (TokenKind::Punctuation, Some(right.len())),
            _ if rest.starts_with("/*") => (TokenKind::Comment, rest.find("*/").map(|end| end + 2)),
            '"' | '`' => (TokenKind::Quoted, quoted_length(rest, first)),
            _ if is_of_word(first) => (TokenKind::Word, rest.find(|letter| !is_of_word(letter))),
            _ if first.is_whitespace() => (TokenKind::Space, Some(first.len_utf8())),
            _ => (TokenKind::Punctuation, Some(first.len_utf8())),
        };
        let (text, after) = rest.split_at(length.unwrap_or(rest.len()));
        // What follows an action that is not closed may be secret text.
        let ends_action = text == right || text == "}" || text == "\n" && !is_closed(after);
        is_in_action = if is_in_action { !ends_action } else { text == left };
        found.push(Token { kind, text });
        rest = after;
    }
    found
}

fn quoted_length(text: &str, quote: char) -> Option<usize> {
    let mut letters = text.char_indices().skip(1);
    loop {
        match (letters.next()?, quote) {
            ((at, letter), _) if letter == quote => return Some(at + 1),
            ((at, '\n'), '"') => return Some(at),
            ((_, '\\'), '"') => _ = letters.next(),
            _ => {}
        }
    }
}
