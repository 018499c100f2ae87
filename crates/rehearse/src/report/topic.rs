//! A section of a rehearsal's report, and how much of it each format shows.

use vaultquake_model::Verdict;
use vaultquake_report::document::ParagraphKind::Normal;
use vaultquake_report::document::SectionKind::{Folded, Main};
use vaultquake_report::document::{Block, Format, Layout, Table, group};

pub(super) const TIME: &str = "%Y-%m-%d %H:%M UTC";

pub(super) fn word(verdict: Verdict) -> &'static str {
    match verdict {
        Verdict::Pass => "GO",
        Verdict::Fail => "NO-GO",
        Verdict::Inconclusive => "INCONCLUSIVE",
    }
}

pub(super) struct Topic {
    title: &'static str,
    intro: String,
    pub table: Table,
    rank: Rank,
}

#[derive(Clone, Copy)]
pub(super) enum Rank {
    /// Only Markdown cuts it.
    Decisive,
    /// Every format shows it.
    Summary,
    /// A terminal leaves it out, and Markdown folds it.
    Evidence,
}

impl Topic {
    pub fn new(title: &'static str, intro: impl Into<String>, table: Table) -> Self {
        Self { title, intro: intro.into(), table, rank: Rank::Evidence }
    }

    pub fn ranked(self, rank: Rank) -> Self {
        Self { rank, table: self.table.layout(Layout::Findings), ..self }
    }

    pub fn folded(self, format: Format) -> Option<Block> {
        self.section(format).map(|section| match section {
            Block::Section(_, title, body) => Block::Section(Folded, title, body),
            other => other,
        })
    }

    /// `None` also for a table that has columns but no rows.
    pub fn section(self, format: Format) -> Option<Block> {
        let (kind, rows_max) = match (format, self.rank) {
            _ if self.table.rows.is_empty() && !self.table.columns.is_empty() => return None,
            (Format::Terminal, Rank::Evidence) => return None,
            (Format::Markdown, Rank::Evidence) => (Folded, 50),
            (Format::Markdown, _) => (Main, 50),
            (_, Rank::Decisive) => (Main, usize::MAX),
            (Format::Terminal, _) => (Main, 12),
            (Format::Html, _) => (Main, 300),
        };
        let rest = if format == Format::Terminal { "rows in the report" } else { "rows in the saved report" };
        Some(kind.titled(self.title, group![Normal.text(self.intro), self.table.cut(rows_max, rest)]))
    }
}
