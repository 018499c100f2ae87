//! Reads a word as its program does, without quotes and escapes, so that a password is the same text however
//! the file quotes it.

use super::word::Program;
use std::ops::Range;

#[derive(Default)]
pub struct Decoded {
    pub text: String,
    /// One for each byte of the text.
    origins: Vec<Origin>,
}

#[derive(Clone)]
struct Origin {
    /// The bytes of the character in the written word, with its backslash.
    span: Range<usize>,
    quote: Option<char>,
}

impl Decoded {
    /// Escapes such as `\r` and `\d` stay, because they are syntax of a health check or a regular expression.
    pub fn new(program: Program, written: &str) -> Self {
        let mut decoded = Self::default();
        let mut quote = None;
        let mut characters = written.char_indices().peekable();
        while let Some((start, character)) = characters.next() {
            let escapable = match (program, quote) {
                (Program::Nginx, _) => "\\\"'",
                (Program::Haproxy, Some('\'')) => "",
                (Program::Haproxy, Some(_)) => "\\\"' #$",
                (Program::Haproxy, None) => "\\\"' #",
            };
            let may_open = quote.is_none() && (program == Program::Haproxy || start == 0);
            if quote == Some(character) || may_open && matches!(character, '"' | '\'') {
                quote = quote.xor(Some(character));
                continue;
            }
            let escaped = characters.next_if(|(_, next)| character == '\\' && escapable.contains(*next));
            let (last, character) = escaped.unwrap_or((start, character));
            decoded.text.push(character);
            let origin = Origin { span: start..last + character.len_utf8(), quote };
            decoded.origins.resize(decoded.text.len(), origin);
        }
        decoded
    }

    /// Whether HAProxy expands a variable that begins at this byte of the text.
    pub fn is_in_double_quotes(&self, at: usize) -> bool {
        self.origins.get(at).is_some_and(|origin| origin.quote == Some('"') && origin.span.len() == 1)
    }

    /// Where a part of the text is written, and the quotes that must follow its replacement so that the word
    /// stays balanced. The part must not be empty.
    pub fn written(&self, part: &Range<usize>) -> (Range<usize>, String) {
        let first = &self.origins[part.start];
        let last = &self.origins[part.end - 1];
        let quotes = if first.quote == last.quote { [None; 2] } else { [first.quote, last.quote] };
        (first.span.start..last.span.end, quotes.into_iter().flatten().collect())
    }
}
