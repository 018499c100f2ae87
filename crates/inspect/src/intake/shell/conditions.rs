//! Decides `test` and the patterns of `case`, as far as their words are known.

use super::files::ShellFiles;
use vaultquake_input::shell::{Certainty, file_name, has_gap};

/// A file with such a name is a setting, and not the trace of an earlier command.
const SWITCHES: [&str; 5] = ["enable", "disable", "skip", "pause", "maintenance"];

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Status {
    Known(bool),
    /// The status of a program that does some work. It succeeds unless the script asks.
    Presumed,
    Open(Certainty),
}

impl Status {
    pub fn negated(self) -> Self {
        match self {
            Self::Known(holds) => Self::Known(!holds),
            other => Self::Open(other.certainty()),
        }
    }

    /// The certainty of a branch that depends on it.
    pub fn certainty(self) -> Certainty {
        match self {
            Self::Known(_) => Certainty::Sure,
            Self::Presumed => Certainty::AtRunTime,
            Self::Open(certainty) => certainty,
        }
    }

    /// The status of `a && b` if `needs` is true, and else that of `a || b`.
    pub fn joined(self, needs: bool, next: Self) -> Self {
        if self == Self::Known(!needs) || next == Self::Known(!needs) {
            Self::Known(!needs)
        } else if self == Self::Known(needs) {
            next
        } else if next == Self::Known(needs) || next == self {
            self
        } else {
            Self::Open(self.certainty().max(next.certainty()))
        }
    }
}

pub(super) fn test(words: &[&str], files: &ShellFiles) -> Status {
    let all = |words: &[&str]| {
        let parts = words.split(|word| matches!(*word, "&&" | "-a"));
        parts.fold(Status::Known(true), |status, part| match part {
            ["!", rest @ ..] => status.joined(true, comparison(rest, files).negated()),
            _ => status.joined(true, comparison(part, files)),
        })
    };
    if words.contains(&"(") {
        return Status::Open(Certainty::Doubtful);
    }
    let alternatives = words.split(|word| matches!(*word, "||" | "-o"));
    alternatives.fold(Status::Known(false), |status, part| status.joined(false, all(part)))
}

fn comparison(words: &[&str], files: &ShellFiles) -> Status {
    match *words {
        ["-f" | "-e" | "-r" | "-x", path]
            if files.get(path).is_some_and(|text| text.certainty == Certainty::Sure) =>
        {
            Status::Known(true)
        }
        ["-f" | "-e", path] if SWITCHES.iter().any(|word| file_name(path).to_lowercase().contains(word)) => {
            Status::Open(Certainty::Doubtful)
        }
        ["-f" | "-e" | "-r" | "-x" | "-s" | "-d" | "-w" | "-b" | "-S" | "-L", _] => {
            Status::Open(Certainty::AtRunTime)
        }
        _ if words.iter().any(|word| has_gap(word)) => Status::Open(Certainty::of(&words.concat())),
        [] => Status::Known(false),
        ["-z", text] => Status::Known(text.is_empty()),
        ["-n", text] | [text] => Status::Known(!text.is_empty()),
        [text, "=" | "==", pattern] => matches(text, pattern),
        [text, "!=", pattern] => matches(text, pattern).negated(),
        [left, operator, right] => {
            numbers(left, operator, right).map_or(Status::Open(Certainty::Doubtful), Status::Known)
        }
        _ => Status::Open(Certainty::Doubtful),
    }
}

fn numbers(left: &str, operator: &str, right: &str) -> Option<bool> {
    let order = left.parse::<i64>().ok()?.cmp(&right.parse().ok()?);
    Some(match operator {
        "-eq" => order.is_eq(),
        "-ne" => order.is_ne(),
        "-lt" => order.is_lt(),
        "-le" => order.is_le(),
        "-gt" => order.is_gt(),
        "-ge" => order.is_ge(),
        _ => return None,
    })
}

pub(super) fn matches(text: &str, pattern: &str) -> Status {
    match pattern {
        "*" => Status::Known(true),
        _ if has_gap(text) => Status::Open(Certainty::of(text)),
        _ if pattern.contains(['?', '[', '{']) => Status::Open(Certainty::Doubtful),
        _ => Status::Known(vaultquake_model::fits_glob(pattern, text)),
    }
}
