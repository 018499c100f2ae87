//! Splits an nginx.conf into its directives and blocks.

use super::rewritten::ConfigError;
use std::ops::Range;

const DEPTH_MAX: usize = 32;

#[derive(Default)]
pub struct Directive {
    pub line: usize,
    /// Its bytes in the text, up to and with its `;` or `{`.
    pub span: Range<usize>,
    /// Without their quotes. Never empty.
    pub words: Vec<String>,
    /// The bytes of each word, with its quotes.
    pub word_spans: Vec<Range<usize>>,
    pub block: Option<Vec<Directive>>,
}

impl Directive {
    /// The whole file, as a block without a name.
    pub fn parse(text: &str) -> Result<Self, ConfigError> {
        let file = Self { words: vec![String::new()], block: Some(Vec::new()), ..Self::default() };
        let mut outer = Vec::new();
        let mut open = file;
        let mut next = Self::default();
        let mut at = 0;
        let mut line = 1;
        while let Some(first) = text[at..].chars().next() {
            let rest = &text[at..];
            let mut length = first.len_utf8();
            let error = |reason| Err(ConfigError::new(line, reason, "check the file with `nginx -t`"));
            match first {
                '#' => length = rest.find('\n').unwrap_or(rest.len()),
                ';' | '{' if next.words.is_empty() => return error("a directive has no name"),
                '{' if outer.len() == DEPTH_MAX => return error("the blocks are nested too deeply"),
                ';' | '{' => {
                    next.span.end = at + 1;
                    let ended = std::mem::take(&mut next);
                    match first {
                        ';' => open.block.get_or_insert_default().push(ended),
                        _ => outer
                            .push(std::mem::replace(&mut open, Self { block: Some(Vec::new()), ..ended })),
                    }
                }
                '}' if !next.words.is_empty() => return error("a `;` is missing before this `}`"),
                '}' => {
                    let Some(parent) = outer.pop() else { return error("this `}` closes no block") };
                    let closed = std::mem::replace(&mut open, parent);
                    open.block.get_or_insert_default().push(closed);
                }
                _ if first.is_whitespace() => {}
                _ => {
                    let Some((word, taken)) = word(rest) else { return error("a closing quote is missing") };
                    if next.words.is_empty() {
                        next.line = line;
                        next.span.start = at;
                    }
                    next.words.push(word.to_owned());
                    next.word_spans.push(at..at + taken);
                    length = taken;
                }
            }
            line += rest[..length].matches('\n').count();
            at += length;
        }
        match (next.words.is_empty(), outer.is_empty()) {
            (true, true) => Ok(open),
            (false, _) => Err(ConfigError::new(next.line, "this directive has no `;`", "add it")),
            (_, false) => Err(ConfigError::new(open.line, "this block has no closing `}`", "add it")),
        }
    }

    pub fn name(&self) -> &str {
        self.word(0)
    }

    /// Empty beyond the last word.
    pub fn word(&self, index: usize) -> &str {
        self.words.get(index).map_or("", String::as_str)
    }

    pub fn has(&self, word: &str) -> bool {
        self.words.iter().any(|it| it == word)
    }

    pub fn inside(&self) -> &[Directive] {
        self.block.as_deref().unwrap_or_default()
    }

    /// At any depth, in the order of the text.
    pub fn descendants(&self) -> Vec<&Directive> {
        self.inside().iter().flat_map(|inner| [inner].into_iter().chain(inner.descendants())).collect()
    }

    pub fn all(&self, name: &'static str) -> impl Iterator<Item = &Directive> {
        self.inside().iter().filter(move |it| it.name() == name)
    }
}

/// The word with which the text begins, and the bytes that it takes; `None` if its quote is open.
fn word(text: &str) -> Option<(&str, usize)> {
    let quote = text.chars().next().filter(|first| "\"'".contains(*first));
    let mut is_escaped = false;
    let mut previous = ' ';
    for (at, character) in text.char_indices().skip(usize::from(quote.is_some())) {
        match (character, quote) {
            _ if is_escaped => is_escaped = false,
            ('\\', _) => is_escaped = true,
            (_, Some(open)) if character == open => return Some((&text[1..at], at + 1)),
            ('{', None) if previous == '$' => {}
            (_, None) if character.is_whitespace() || ";{".contains(character) => {
                return Some((&text[..at], at));
            }
            _ => {}
        }
        previous = character;
    }
    if quote.is_none() { Some((text, text.len())) } else { None }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quotes_comments_and_variables_are_read_as_nginx_reads_them() {
        let file = Directive::parse("# a {\r\nb{\r\n\tc 'd;' \"\" ${e}#f; # g\r\n}").unwrap();
        let inner = &file.inside()[0].inside()[0];
        assert_eq!((inner.line, inner.words.join("|").as_str()), (3, "c|d;||${e}#f"));
    }

    #[test]
    fn a_broken_file_is_refused_with_its_line() {
        for (text, line) in [("a;\nb", 2), ("a {\nb;", 1), ("a;\n}", 2), ("a {\nb }", 2), ("\na 'b;", 2)] {
            assert_eq!(Directive::parse(text).err().map(|error| error.line), Some(line), "{text}");
        }
        assert!(Directive::parse(&"a {".repeat(99)).is_err_and(|error| error.reason.contains("deeply")));
    }
}
