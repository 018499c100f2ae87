//! Collects all errors in one file, and parses words and quantities. Knows no rules for scenarios.

use crate::diagnostic::{Diagnostic, FileErrors};
use crate::source_file::Source;
use crate::spanned::Spanned;
use crate::suggest::{choice, list, nearest, suggest};
use crate::yaml::{Text, shorten};
use std::collections::HashMap;
use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::str::FromStr;
use vaultquake_model::{FaultKind, QuantityError, Span};

const NAME_MAX: usize = 64;

pub(super) struct ErrorCollector<'a> {
    pub source: &'a Source,
    /// Where programs run, and where the paths of configurations and rules start.
    pub folder: PathBuf,
    found: Vec<Diagnostic>,
}

impl<'a> ErrorCollector<'a> {
    pub fn new(source: &'a Source) -> Self {
        Self { source, folder: source.folder().to_owned(), found: Vec::new() }
    }

    pub fn error<T>(&mut self, at: &Spanned<T>, message: impl Into<String>, help: impl Into<String>) {
        self.found.push(self.source.at(at.referenced, message.into(), help.into()));
    }

    /// Reports an error that leaves no value.
    pub fn reject<T, V>(
        &mut self,
        at: &Spanned<T>,
        reason: impl Into<String>,
        help: impl Into<String>,
    ) -> Option<V> {
        self.error(at, reason, help);
        None
    }

    /// Adds the errors of another file.
    pub fn absorb(&mut self, errors: FileErrors) {
        self.found.extend(errors.diagnostics);
    }

    /// Returns the value if there were no errors. Every function that returns `None` has reported an error.
    pub fn finish<T>(mut self, value: Option<T>) -> Result<T, FileErrors> {
        match value {
            Some(value) if self.found.is_empty() => Ok(value),
            _ => {
                self.found.sort_by_key(|diagnostic| (diagnostic.line, diagnostic.column));
                Err(FileErrors { diagnostics: self.found })
            }
        }
    }

    /// A duration, a rate or a bound.
    pub fn quantity<T: FromStr<Err = QuantityError>>(&mut self, text: &Text) -> Option<T> {
        match shorten(&text.value).parse() {
            Ok(value) => Some(value),
            Err(QuantityError(words)) => {
                let (message, help) = words.split_once("; ").unwrap_or((&words, ""));
                self.reject(text, message, help)
            }
        }
    }

    /// A duration that may be missing, for a program that takes only whole seconds. Outer `None`: an error
    /// was found.
    pub fn whole_seconds(&mut self, text: Option<&Text>, least: Span) -> Option<Option<Span>> {
        let Some(text) = text else { return Some(None) };
        let span: Span = self.quantity(text)?;
        if span < least || span.0.subsec_nanos() > 0 {
            self.error(
                text,
                format!("{span} is not allowed"),
                format!("use whole seconds, at least {least}"),
            );
        }
        Some(Some(span))
    }

    /// A number that may be missing. Outer `None`: an error was found.
    pub fn optional_number<T>(&mut self, text: Option<&Text>, range: RangeInclusive<T>) -> Option<Option<T>>
    where
        T: FromStr + PartialOrd + std::fmt::Display,
    {
        text.map_or(Some(None), |text| self.number(text, range).map(Some))
    }

    /// A duration, or `default` if it is missing.
    pub fn span_or(&mut self, text: Option<&Text>, default: Span) -> Option<Span> {
        text.map_or(Some(default), |text| self.quantity(text))
    }

    /// A duration above zero.
    pub fn positive_span(&mut self, text: &Text, reason: &str) -> Option<Span> {
        let span = self.quantity::<Span>(text)?;
        if span.0.is_zero() {
            return self.reject(text, "0s is too short here", reason);
        }
        Some(span)
    }

    pub fn number<T>(&mut self, text: &Text, range: RangeInclusive<T>) -> Option<T>
    where
        T: FromStr + PartialOrd + std::fmt::Display,
    {
        self.in_range(text, range, "whole number")
    }

    /// A number that may have decimals.
    pub fn decimal(&mut self, text: &Text, range: RangeInclusive<f64>) -> Option<f64> {
        self.in_range(text, range, "number")
    }

    fn in_range<T>(&mut self, text: &Text, range: RangeInclusive<T>, what: &str) -> Option<T>
    where
        T: FromStr + PartialOrd + std::fmt::Display,
    {
        text.value.trim().parse().ok().filter(|number| range.contains(number)).or_else(|| {
            let message = format!("`{}` is not a {what} in range", shorten(&text.value));
            self.reject(text, message, format!("from {} to {} is allowed", range.start(), range.end()))
        })
    }

    /// The variant of an enum that has this name.
    pub fn variant<T: Copy>(
        &mut self,
        text: &Text,
        what: &str,
        all: &[T],
        name: fn(T) -> &'static str,
    ) -> Option<T> {
        self.one_of(text, what, all.iter().map(|&variant| (name(variant), variant)))
    }

    /// One of a few words; `what` names the kind of word, such as `workload`.
    pub fn one_of<'w, T: Copy>(
        &mut self,
        text: &Text,
        what: &str,
        known: impl IntoIterator<Item = (&'w str, T)>,
    ) -> Option<T> {
        let known: Vec<(&str, T)> = known.into_iter().collect();
        let value = known.iter().find(|(word, _)| *word == text.value).map(|(_, value)| *value);
        if value.is_none() {
            self.unknown_word(text, what, &known.iter().map(|(word, _)| *word).collect::<Vec<_>>());
        }
        value
    }

    pub fn unknown_word(&mut self, text: &Text, what: &str, known: &[&str]) {
        let message = format!("unknown {what} `{}`", shorten(&text.value));
        self.error(text, message, suggest(&text.value, known.iter().copied()));
    }

    /// Text that is not blank.
    pub fn not_blank(&mut self, text: &Text, what: &str) -> Option<String> {
        let trimmed = text.value.trim();
        if trimmed.is_empty() {
            return self.reject(text, format!("the {what} is empty"), "add a value");
        }
        Some(trimmed.to_string())
    }

    /// A name that is safe in paths, reports and command lines.
    pub fn kebab_case(&mut self, text: &Text, what: &str) -> Option<String> {
        let name = &text.value;
        if !is_kebab_case(name) {
            return self.reject(
                text,
                format!("`{}` is not a valid {what}", shorten(name)),
                format!(
                    "use lower-case letters, digits and hyphens, at most {NAME_MAX}, such as `leader-kill`"
                ),
            );
        }
        Some(name.clone())
    }

    /// Refuses an option of a step whose fault does not take it.
    pub fn belongs<T>(
        &mut self,
        fault: FaultKind,
        key: &str,
        given: &Option<Spanned<T>>,
        help: &str,
    ) -> Option<()> {
        match given {
            Some(given) if !fault.takes(key) => {
                self.reject(given, format!("`{fault}` takes no `{key}`"), help)
            }
            _ => Some(()),
        }
    }

    /// Reports every repeated word.
    pub fn no_duplicates<'t>(&mut self, texts: impl IntoIterator<Item = &'t Text>, what: &str) {
        let mut first_lines = HashMap::new();
        for text in texts {
            if let Some(line) = first_lines.insert(text.value.as_str(), text.referenced.line()) {
                let named = if self.source.confidential {
                    format!("this {what}")
                } else {
                    format!("the {what} `{}`", shorten(&text.value))
                };
                let message = format!("{named} appears twice");
                self.error(text, message, format!("it is already in line {line}"));
            }
        }
    }

    /// A list that must not be empty.
    pub fn not_empty<T>(&mut self, entries: &Spanned<Vec<T>>, key: &str, help: &str) -> Option<()> {
        if entries.value.is_empty() {
            return self.reject(entries, format!("`{key}` is empty"), help);
        }
        Some(())
    }
}

/// Checks a key that may be missing. Outer `None`: an error was found. Inner `None`: the key is missing.
pub(super) fn optional<R, T>(raw: &Option<R>, check: impl FnOnce(&R) -> Option<T>) -> Option<Option<T>> {
    raw.as_ref().map_or(Some(None), |raw| check(raw).map(Some))
}

/// Goes on after an error, so that those of all entries are reported.
pub(super) fn check_all<R, T>(entries: &[R], check: impl FnMut(&R) -> Option<T>) -> Option<Vec<T>> {
    entries.iter().map(check).collect::<Vec<_>>().into_iter().collect()
}

pub(super) fn is_kebab_case(name: &str) -> bool {
    let allowed = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit();
    name.len() <= NAME_MAX && name.split('-').all(|part| !part.is_empty() && part.chars().all(allowed))
}

/// The node ids of a cluster that Vaultquake starts: n1 to nN.
pub(super) fn node_ids(nodes: u8) -> Vec<String> {
    (1..=nodes).map(|number| format!("n{number}")).collect()
}

/// The help text for a word that is neither in `words` nor a node of the cluster.
pub(super) fn words_or_nodes(word: &str, words: &[&str], nodes: u8) -> String {
    let looks_like_a_node = word
        .strip_prefix('n')
        .is_some_and(|rest| !rest.is_empty() && rest.chars().all(|c| c.is_ascii_digit()));
    if looks_like_a_node {
        return format!(
            "the cluster has {nodes} nodes: {}",
            list(node_ids(nodes).iter().map(String::as_str))
        );
    }
    let known = choice(words.iter().copied(), Some("a node id such as `n1`"));
    match nearest(word, words.iter().copied()) {
        Some(near) => format!("did you mean `{near}`? Possible values: {known}"),
        None => format!("possible values: {known}"),
    }
}
