//! Variables, their expansion in words, and the gaps that stand for what is not known.

use super::tokens::enclosed_length;
use std::collections::BTreeMap;

/// Stands for a part of a text that no file decides. The rules do not judge such a value, and nodes do not
/// get it.
pub const UNKNOWN: &str = "${unknown}";
/// What a program prints.
pub const OUTPUT: &str = "${unknown_output}";
/// What `date` prints.
pub const DATE: &str = "${unknown_date}";
/// A longer text is no configuration or script, and becomes a gap.
pub const TEXT_MAX: usize = 128 << 10;
/// The greatest length of an expression in braces. It bounds their nesting.
const EXPRESSION_MAX: usize = 400;
/// Stands between the arguments that one word becomes.
const SEPARATOR: &str = "\0";

/// Whether something happens. The most certain comes first.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Certainty {
    #[default]
    Sure,
    /// It depends on the state of the machine, as on whether its node is the leader.
    AtRunTime,
    /// It depends on the date, or on a setting that no file shows.
    Doubtful,
}

impl Certainty {
    pub fn of(text: &str) -> Self {
        if !has_gap(text) {
            Self::Sure
        } else if has_gap(&text.replace(OUTPUT, "")) {
            Self::Doubtful
        } else {
            Self::AtRunTime
        }
    }

    pub fn gap(self) -> &'static str {
        if self == Self::Doubtful { UNKNOWN } else { OUTPUT }
    }
}

pub fn has_gap(text: &str) -> bool {
    ["${", "{{", "<%"].iter().any(|start| text.contains(start))
}

/// What a variable is that nothing has set.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub enum Unset {
    /// The whole environment is known, as in a container.
    Empty,
    /// It is a gap, unless the script has a default for it.
    #[default]
    Default,
    /// A file of variables is not among the user's.
    Unknown,
}

#[derive(Clone, Default)]
pub struct Variables {
    pub values: BTreeMap<String, String>,
    pub unset: Unset,
    /// Whether programs get a variable that a script has created or exported.
    pub exports: BTreeMap<String, bool>,
    /// `set -a` was seen.
    pub exports_all: bool,
    /// `None` if it is not known how the script is called.
    pub arguments: Option<Vec<String>>,
}

/// Gives the output of the commands in `$(…)`.
type Substitute<'s> = &'s mut dyn FnMut(&str) -> String;

pub fn is_name(text: &str) -> bool {
    !text.is_empty() && name_length(text) == text.len()
}

fn name_length(text: &str) -> usize {
    text.find(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_').unwrap_or(text.len())
}

impl Variables {
    pub fn set(&mut self, name: &str, value: &str) {
        self.values.insert(name.to_owned(), value.to_owned());
    }

    /// Takes the lines `NAME=value` of a file of variables.
    pub fn load(&mut self, text: &str) {
        for line in text.trim_start_matches('\u{feff}').lines() {
            if let Some((name, value)) = line.trim().trim_start_matches("export ").split_once('=')
                && is_name(name.trim())
            {
                let value = value.split(" #").next().unwrap_or_default().trim().trim_matches(['"', '\'']);
                self.set(name.trim(), &self.interpolate(value));
            }
        }
    }

    /// As Compose and Dockerfiles do it: quotes and commands stay, and `$$` is a dollar sign.
    pub fn interpolate(&self, text: &str) -> String {
        let expanded = |part| self.expand(part, false, &mut |commands| format!("$({commands})"));
        text.split("$$").map(expanded).collect::<Vec<_>>().join("$")
    }

    /// The arguments that a word becomes.
    pub fn fields(&self, word: &str, substitute: Substitute) -> Vec<String> {
        let keeps_empty = word.contains(['"', '\'']) && !word.contains('@');
        let text = self.expand(word, true, substitute);
        text.split(SEPARATOR).filter(|field| keeps_empty || !field.is_empty()).map(str::to_owned).collect()
    }

    /// Quotes count in a word, and not in a heredoc.
    pub fn expand(&self, mut rest: &str, is_word: bool, substitute: Substitute) -> String {
        let is_assignment = rest.split_once('=').is_some_and(|(name, _)| is_name(name));
        let mut text = String::new();
        let mut is_quoted = !is_word;
        while let Some(letter) = rest.chars().next() {
            if text.len() > TEXT_MAX {
                return UNKNOWN.into();
            }
            if let Some((value, after)) = self.reference(rest, substitute) {
                let is_split = !is_quoted && !is_assignment && !has_gap(&value);
                text += &if is_split { value.replace([' ', '\t', '\n'], SEPARATOR) } else { value };
                rest = after;
                continue;
            }
            rest = &rest[letter.len_utf8()..];
            match (letter, rest.chars().next()) {
                ('"', _) if is_word => is_quoted = !is_quoted,
                ('\'', _) if !is_quoted => {
                    let (literal, after) = rest.split_once('\'').unwrap_or((rest, ""));
                    text += literal;
                    rest = after;
                }
                ('\\', Some(next))
                    if !is_quoted || "$`\\".contains(next) || is_word && "\"\n".contains(next) =>
                {
                    if next != '\n' {
                        text.push(next);
                    }
                    rest = &rest[next.len_utf8()..];
                }
                _ => text.push(letter),
            }
        }
        if is_word && !is_assignment { text } else { text.replace(SEPARATOR, " ") }
    }

    /// The value of the variable or the commands at the start of a text, and the rest of the text.
    fn reference<'t>(&self, text: &'t str, substitute: Substitute) -> Option<(String, &'t str)> {
        let text = if text.starts_with('`') { text } else { text.strip_prefix('$')? };
        if !text.starts_with(['`', '(', '{']) {
            let is_special =
                text.starts_with(|first: char| first.is_ascii_digit() || "@*#?$!".contains(first));
            let (name, rest) = text.split_at(if is_special { 1 } else { name_length(text) });
            return if name.is_empty() { None } else { Some((self.parameter(name, substitute), rest)) };
        }
        let Some(length) = enclosed_length(text.as_bytes()) else { return Some((UNKNOWN.into(), "")) };
        let inner = &text[1..length - 1];
        let value = if text.starts_with('{') {
            self.parameter(inner, substitute)
        } else if text.starts_with("((") {
            self.product(inner).map_or(OUTPUT.into(), |number| number.to_string())
        } else {
            substitute(inner)
        };
        Some((value, &text[length..]))
    }

    /// Arithmetic such as `6 * 3600`.
    fn product(&self, expression: &str) -> Option<u64> {
        expression.split('*').try_fold(1, |product: u64, factor| {
            let factor = factor.trim_matches(['(', ')', ' ', '$']);
            product.checked_mul(self.values.get(factor).map_or(factor, String::as_str).parse().ok()?)
        })
    }

    fn parameter(&self, expression: &str, substitute: Substitute) -> String {
        let (name, operation) = expression.split_at(name_length(expression));
        let value = match (&self.arguments, expression, name.parse::<usize>()) {
            _ if expression.len() > EXPRESSION_MAX => return UNKNOWN.into(),
            _ if name.starts_with("unknown") => return format!("${{{name}}}"),
            (
                _,
                "?" | "$" | "!" | "0" | "HOSTNAME" | "HOME" | "EUID" | "UID" | "RANDOM" | "BASH_SOURCE[0]",
                _,
            ) => {
                return self.values.get(expression).map_or(OUTPUT, String::as_str).into();
            }
            (Some(arguments), "@" | "*", _) => return arguments.join(SEPARATOR),
            (Some(arguments), "#", _) => return arguments.len().to_string(),
            (Some(arguments), _, Ok(number @ 1..)) => {
                Some(arguments.get(number - 1).map_or("", String::as_str))
            }
            (None, _, Ok(_)) => return UNKNOWN.into(),
            _ if name.is_empty() => return UNKNOWN.into(),
            _ => self.values.get(name).map(String::as_str),
        };
        let value = value.or((self.unset == Unset::Unknown).then_some(UNKNOWN));
        let filled = value.filter(|value| !value.is_empty());
        if let Some((offset, length)) = slice(operation)
            && let Some(value) =
                value.or((self.unset == Unset::Empty).then_some("")).filter(|value| !has_gap(value))
        {
            return value.chars().skip(offset).take(length).collect();
        }
        let mut operation = operation.trim_start_matches(':').chars();
        match (operation.next(), filled) {
            (None | Some('-' | '=' | '?'), Some(value)) => value.into(),
            (None, None) if value.is_some() || self.unset == Unset::Empty => String::new(),
            (Some('-' | '='), None) => {
                self.expand(operation.as_str(), true, substitute).replace(SEPARATOR, " ")
            }
            (Some('+'), None) => String::new(),
            (_, Some(value)) if has_gap(value) => value.into(),
            _ => UNKNOWN.into(),
        }
    }
}

/// The offset and the length in `:2` or `:0:1`. After a sign, the text is a default or an alternative.
fn slice(operation: &str) -> Option<(usize, usize)> {
    let mut numbers =
        operation.strip_prefix(':').filter(|rest| !rest.starts_with('+'))?.splitn(2, ':').map(str::parse);
    Some((numbers.next()?.ok()?, numbers.next().unwrap_or(Ok(usize::MAX)).ok()?))
}

/// The words of a command line that no shell reads, without their quotes.
pub fn split(line: &str) -> Vec<String> {
    let mut words = Vec::new();
    let mut word: Option<String> = None;
    let mut quote = None;
    let mut letters = line.chars();
    while let Some(letter) = letters.next() {
        match letter {
            _ if quote == Some(letter) => quote = None,
            '\\' if quote != Some('\'') => {
                word.get_or_insert_default().extend(letters.next().filter(|next| *next != '\n'))
            }
            '"' | '\'' if quote.is_none() => quote = Some(letter),
            _ if quote.is_none() && letter.is_whitespace() => words.extend(word.take()),
            _ => word.get_or_insert_default().push(letter),
        }
    }
    words.extend(word);
    words
}

pub fn file_name(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

pub fn is_shell(program: &str) -> bool {
    matches!(file_name(program), "sh" | "bash" | "dash" | "ash" | "zsh" | "ksh")
}
