//! Why a log cannot be read, and how to fix it. No message quotes the log, which may hold secrets.

use crate::line_counts::LineKind;
use std::io;
use std::path::{Path, PathBuf};

#[derive(Debug, thiserror::Error)]
#[error("{}: {cause}", file.display())]
pub struct LogError {
    pub file: PathBuf,
    pub cause: Cause,
}

#[derive(Debug, thiserror::Error)]
pub enum Cause {
    #[error(
        "cannot be read: {0}. Name an audit log that exists and that this user may read, or a copy of it"
    )]
    Unreadable(#[from] io::Error),
    #[error(
        "is a pipe, a socket or a device, and a log is read more than once. Save it to a file and name that"
    )]
    NotRegular,
    #[error("is a folder without files. Name the audit log, or the folder that holds it")]
    EmptyFolder,
    #[error("is {format}. Unpack it with `{command} {file}` and name the result")]
    Packed { format: &'static str, command: &'static str, file: String },
    #[error("is in the format jsonx. Name the log of an audit device with `format=json`")]
    Xml,
    #[error(
        "is compressed, and is cut or corrupt before its first audit entry. Copy it again, or name it \
         unpacked"
    )]
    Damaged,
    #[error(
        "has no audit entry near its beginning. Name the JSON log of an audit device; \
         `vault audit list -detailed` or `bao audit list -detailed` shows where it is written"
    )]
    NoEntry,
    #[error(
        "has no readable audit entry near its beginning, but {count} line{} {}, from line {first} on. {}",
        if *count == 1 { "" } else { "s" },
        kind.description(),
        kind.remedy().unwrap_or_default()
    )]
    UnreadLines { kind: LineKind, count: u64, first: u64 },
}

impl LogError {
    pub(crate) fn new(file: &Path, cause: impl Into<Cause>) -> Self {
        LogError { file: file.to_owned(), cause: cause.into() }
    }
}

/// The path as one word of a shell command.
pub(crate) fn quoted(file: &Path) -> String {
    let text = file.to_string_lossy();
    let is_plain = text.chars().all(|c| c.is_alphanumeric() || "/._-".contains(c));
    if is_plain { text.into_owned() } else { format!("'{}'", text.replace('\'', r"'\''")) }
}
