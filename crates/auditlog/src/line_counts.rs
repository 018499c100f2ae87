//! What became of the lines of a log. Every line that is not empty counts as exactly one kind.

use std::path::{Path, PathBuf};

/// A line with several things in it has the last of their kinds in this order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum LineKind {
    /// Such as the server's own log.
    Other,
    /// A piece of a long line, which the next record of a container runtime continues.
    Piece,
    /// The entry that an audit device writes when it is enabled.
    DeviceTest,
    Request,
    Response,
    /// A record of journald whose message is null.
    OmittedByJournald,
    /// A whole entry, in a wrapper or with fields that the reader does not know.
    UnknownFormat,
    TooLong,
    /// It looks like an entry, but is cut or invalid.
    Damaged,
}

impl LineKind {
    pub const ALL: [Self; 9] = [
        Self::Response,
        Self::Request,
        Self::DeviceTest,
        Self::Piece,
        Self::Other,
        Self::OmittedByJournald,
        Self::UnknownFormat,
        Self::TooLong,
        Self::Damaged,
    ];

    /// Whether such a line may stand for a request that was not counted.
    pub fn is_unread(self) -> bool {
        self > Self::Response
    }

    /// What such lines are, to follow their number.
    pub fn description(self) -> &'static str {
        match self {
            Self::Response => "with a response entry",
            Self::Request => "with a request entry",
            Self::DeviceTest => "with the test entry of an audit device",
            Self::Piece => "continued in a later line",
            Self::Other => "without an audit entry",
            Self::OmittedByJournald => "whose long message journalctl left out",
            Self::UnknownFormat => "with an audit entry in an export format that Vaultquake does not read",
            Self::TooLong => "longer than 16 MiB",
            Self::Damaged => "cut off or damaged",
        }
    }

    /// How to get a log without such lines.
    pub fn remedy(self) -> Option<&'static str> {
        match self {
            Self::OmittedByJournald => Some("Export the log again with `journalctl --all -o json`"),
            Self::UnknownFormat => {
                Some("Export the raw entries, one on each line, as the audit device wrote them")
            }
            _ => None,
        }
    }
}

#[derive(Debug, Clone, Default, PartialEq)]
pub struct LineCounts {
    counts: [u64; LineKind::ALL.len()],
    /// The file and the number of the first line of each kind.
    first: [Option<(PathBuf, u64)>; LineKind::ALL.len()],
}

impl LineCounts {
    pub fn count(&self, kind: LineKind) -> u64 {
        self.counts[kind as usize]
    }

    pub fn total(&self) -> u64 {
        self.counts.iter().sum()
    }

    /// The lines that may stand for requests which were not counted.
    pub fn unread(&self) -> u64 {
        LineKind::ALL.into_iter().filter(|kind| kind.is_unread()).map(|kind| self.count(kind)).sum()
    }

    /// The file and the number of the first line of this kind, if the kind is an unread one.
    pub fn first(&self, kind: LineKind) -> Option<(&Path, u64)> {
        self.first[kind as usize].as_ref().map(|(file, number)| (file.as_path(), *number))
    }

    pub(crate) fn add(&mut self, kind: LineKind, file: &Path, number: u64) {
        self.counts[kind as usize] += 1;
        if kind.is_unread() {
            self.first[kind as usize].get_or_insert_with(|| (file.to_owned(), number));
        }
    }

    /// The last piece of a line that never ended stands for that line.
    pub(crate) fn end_piece(&mut self, kind: LineKind, file: &Path, number: u64) {
        if let Some(fewer) = self.count(LineKind::Piece).checked_sub(1) {
            self.counts[LineKind::Piece as usize] = fewer;
            self.add(kind, file, number);
        }
    }

    pub(crate) fn append(&mut self, later: Self) {
        for (index, first) in later.first.into_iter().enumerate() {
            self.counts[index] += later.counts[index];
            self.first[index] = self.first[index].take().or(first);
        }
    }
}
