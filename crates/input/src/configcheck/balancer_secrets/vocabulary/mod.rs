//! The words that are public wherever they stand, because a program or a protocol defines them.

use crate::configcheck::stanza::{is_near_miss, nearest};
use std::collections::HashMap;
use std::sync::LazyLock;

pub static HAPROXY: LazyLock<Vocabulary> = LazyLock::new(|| Vocabulary::read(include_str!("haproxy.txt")));
pub static NGINX: LazyLock<Vocabulary> = LazyLock::new(|| Vocabulary::read(include_str!("nginx.txt")));

/// The heading under which a file lists a word.
#[derive(Clone, Copy, PartialEq)]
pub enum KeywordGroup {
    /// It begins a statement that takes no free text.
    Setting,
    /// It is any other directive of nginx.
    Directive,
    /// It is a fetch or a converter of HAProxy that returns a number.
    Number,
    Word,
}

/// The words are in lower case.
pub struct Vocabulary(HashMap<&'static str, KeywordGroup>);

impl Vocabulary {
    fn read(listed: &'static str) -> Self {
        let mut words = HashMap::new();
        let mut group = KeywordGroup::Word;
        let lines = listed.lines().chain(include_str!("http.txt").lines());
        for word in lines.filter(|line| !line.starts_with('#')).flat_map(str::split_whitespace) {
            match word {
                "[settings]" => group = KeywordGroup::Setting,
                "[directives]" => group = KeywordGroup::Directive,
                "[numbers]" => group = KeywordGroup::Number,
                "[words]" => group = KeywordGroup::Word,
                _ => _ = words.entry(word).or_insert(group),
            }
        }
        Self(words)
    }

    pub fn group(&self, word: &str) -> Option<KeywordGroup> {
        self.0.get(&*word.to_lowercase()).copied()
    }

    /// A misspelt keyword stays, so that the program's error names it. Where only a keyword can stand, it may
    /// have more than one slip.
    pub fn is_misspelt(&self, word: &str, must_be_keyword: bool) -> bool {
        let known = || self.0.keys().copied();
        word.chars().all(|letter| letter.is_ascii_lowercase() || "-_.".contains(letter))
            && (known().any(|known_word| {
                known_word.len().abs_diff(word.len()) < 2 && is_near_miss(known_word, word)
            }) || must_be_keyword && nearest(word, known()).is_some())
    }
}
