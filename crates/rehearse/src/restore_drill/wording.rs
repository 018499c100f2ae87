//! Times, numbers and files in the sentences of a restore drill.

use std::path::Path;
use vaultquake_model::rehearsal::RestoreCheck;
use vaultquake_model::{Verdict, thousands};

pub(crate) fn check(name: &str, verdict: Verdict, text: String) -> RestoreCheck {
    RestoreCheck { name: name.to_owned(), verdict, text }
}

/// Such as `12.4 s`, `14 min`, `6 h 12 min` or `3 days 4 h`.
pub(crate) fn time(ms: f64) -> String {
    let with_rest = |whole: u64, unit: &str, rest: u64, of_rest: &str| match rest {
        0 => format!("{whole} {unit}"),
        _ => format!("{whole} {unit} {rest} {of_rest}"),
    };
    match (ms / 1e3).round() as u64 {
        ..120 => format!("{} s", (ms / 100.0).round() / 10.0),
        seconds @ ..3600 => with_rest(seconds / 60, "min", seconds % 60, "s"),
        seconds @ ..172_800 => with_rest(seconds / 3600, "h", seconds % 3600 / 60, "min"),
        seconds => with_rest(seconds / 86_400, "days", seconds % 86_400 / 3600, "h"),
    }
}

pub(crate) fn first_sentence(text: &str) -> String {
    text.split_once(". ").map_or(text.to_owned(), |(sentence, _)| format!("{sentence}."))
}

/// An estimate, with two digits that count.
pub(super) fn about(number: u64) -> String {
    let unit = 10u64.pow(number.checked_ilog10().unwrap_or(0).saturating_sub(1));
    thousands(number.saturating_add(unit / 2) / unit * unit)
}

pub(crate) fn entries(count: u64) -> String {
    format!("{} {}", thousands(count), if count == 1 { "entry" } else { "entries" })
}

pub(super) fn file_name(path: &Path) -> String {
    path.file_name().unwrap_or(path.as_os_str()).to_string_lossy().into_owned()
}
