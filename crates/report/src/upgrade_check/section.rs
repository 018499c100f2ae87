//! A part of the report, in a form that every output format can render.

use crate::number_format;
use serde::Serialize;

/// How a column is set.
#[derive(Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Shape {
    Short,
    Text,
    Number,
}

#[derive(Serialize)]
pub(super) struct Section {
    pub title: &'static str,
    pub intro: String,
    pub columns: Vec<(&'static str, Shape)>,
    pub rows: Vec<Vec<String>>,
    /// Rows that were left out.
    pub more: usize,
    /// Every medium shows it.
    pub is_first: bool,
    /// No medium cuts it.
    pub decides: bool,
}

/// Longer tables are cut. The saved report has all rows.
const ROWS_MAX: usize = 300;

impl Section {
    pub fn new(title: &'static str, intro: impl Into<String>, columns: &[(&'static str, Shape)]) -> Self {
        let (intro, columns) = (intro.into(), columns.to_vec());
        Self { title, intro, columns, rows: Vec::new(), more: 0, is_first: false, decides: false }
    }

    pub fn with(mut self, mut rows: Vec<Vec<String>>) -> Self {
        self.more = rows.len().saturating_sub(ROWS_MAX);
        rows.truncate(ROWS_MAX);
        self.rows = rows;
        self
    }

    pub fn first(mut self) -> Self {
        self.is_first = true;
        self
    }
}

/// For example `1.28 GB`.
pub(super) fn bytes(bytes: u64) -> String {
    match bytes as f64 {
        few if few < 1e3 => number_format::counted(bytes, "byte"),
        some if some < 1e6 => format!("{} kB", number_format::three_digits(some / 1e3)),
        many if many < 1e9 => format!("{} MB", number_format::three_digits(many / 1e6)),
        most => format!("{} GB", number_format::three_digits(most / 1e9)),
    }
}
