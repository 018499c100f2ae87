//! A key of the file with its value, and the kinds of values that several keys share.

use crate::intake::SourceLocation;
use serde_json::Value;
use std::ops::RangeInclusive;
use std::path::Path;
use vaultquake_input::InputError;
use vaultquake_input::configcheck::nearest;
use vaultquake_model::Span;

pub type Result<T> = std::result::Result<T, InputError>;

#[derive(Clone, Copy)]
pub struct SheetEntry<'f> {
    pub path: &'f Path,
    /// The text of the whole file.
    pub text: &'f str,
    pub key: &'f str,
    pub value: &'f Value,
}

impl<'f> SheetEntry<'f> {
    pub fn location(self) -> SourceLocation {
        let has_key = |line: &str| {
            let pairs = line.split('#').next().unwrap_or_default().split([',', '{']);
            let mut keys = pairs.filter_map(|pair| Some(pair.split_once(':')?.0));
            keys.any(|key| key.trim().trim_matches(['"', '\'']) == self.key)
        };
        SourceLocation {
            file: self.path.to_owned(),
            line: self.text.lines().position(has_key).unwrap_or(0) + 1,
        }
    }

    pub fn error(self, reason: impl Into<String>) -> InputError {
        InputError::at(self.path, self.location().line, reason)
    }

    pub fn must_be(self, form: &str) -> InputError {
        self.error(format!("`{}` must be {form}", self.key))
    }

    pub fn entries(self) -> impl Iterator<Item = Self> {
        self.value.as_object().into_iter().flatten().map(move |(key, value)| Self { key, value, ..self })
    }

    /// `form` describes the mapping in the error for any other value.
    pub fn mapping(self, form: &str) -> Result<Self> {
        if self.value.is_object() { Ok(self) } else { Err(self.must_be(form)) }
    }

    /// A single value counts as a list of one.
    pub fn items(self) -> impl Iterator<Item = Self> {
        let items = self.value.as_array().map_or(std::slice::from_ref(self.value), Vec::as_slice);
        items.iter().map(move |value| Self { value, ..self })
    }

    /// A key without a value counts as absent.
    pub fn get(self, key: &str) -> Option<Self> {
        self.entries().find(|entry| entry.key == key && !entry.value.is_null())
    }

    pub fn optional<T>(self, key: &str, read: impl FnOnce(Self) -> Result<T>) -> Result<Option<T>> {
        self.get(key).map(read).transpose()
    }

    pub fn required(self, key: &str, example: &str) -> Result<Self> {
        let missing =
            || self.error(format!("`{}` lacks `{key}`; add for example `{key}: {example}`", self.key));
        self.get(key).ok_or_else(missing)
    }

    pub fn allow_only(self, keys: &[&'static str]) -> Result<()> {
        match self.entries().find(|entry| !keys.contains(&entry.key)) {
            Some(unknown) => Err(unknown.error(unknown_word("key", unknown.key, keys))),
            None => Ok(()),
        }
    }

    pub fn written(self) -> String {
        self.value.as_str().map_or_else(|| self.value.to_string(), |text| text.trim().to_owned())
    }

    pub fn span(self) -> Result<Span> {
        let text = if self.value == 0 { "0s".to_owned() } else { self.written() };
        text.parse().map_err(|error| self.error(format!("`{}`: {error}", self.key)))
    }

    pub fn count(self, range: RangeInclusive<u8>) -> Result<u8> {
        let count = self.written().parse().ok().filter(|count| range.contains(count));
        count.ok_or_else(|| self.must_be(&format!("a number from {} to {}", range.start(), range.end())))
    }

    pub fn flag(self) -> Result<bool> {
        self.written().to_lowercase().parse().map_err(|_| self.must_be("`true` or `false`"))
    }

    /// `what` names the kind of word in an error.
    pub fn one_of<T: Clone>(self, what: &str, words: &[(&'static str, T)]) -> Result<T> {
        let word = self.written().to_lowercase();
        let found = words.iter().find(|(name, _)| *name == word).map(|(_, value)| value.clone());
        let names: Vec<_> = words.iter().map(|(name, _)| *name).collect();
        found.ok_or_else(|| self.error(unknown_word(what, &word, &names)))
    }
}

/// Words that people write for a key, and that no spelling relates to it.
const SYNONYMS: [(&str, &str); 4] =
    [("availability", "slo"), ("product", "server"), ("version", "server"), ("replicas", "nodes")];

pub fn unknown_word(what: &str, word: &str, known: &[&'static str]) -> String {
    let is_name = word.len() <= 24 && word.chars().all(|c| c.is_ascii_alphabetic() || "_- ".contains(c));
    let named = if is_name { format!("the {what} `{word}`") } else { format!("this {what}") };
    let synonym =
        SYNONYMS.into_iter().find(|(other, key)| word.eq_ignore_ascii_case(other) && known.contains(key));
    match synonym.map(|(_, key)| key).or_else(|| nearest(word, known.iter().copied())) {
        Some(near) => format!("{named} is unknown; did you mean `{near}`?"),
        None => format!("{named} is unknown; write one of {}", known.join(", ")),
    }
}
