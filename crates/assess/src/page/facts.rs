//! The sheet of facts, and the files that were not understood.

use vaultquake_inspect::intake::{Basis, MentioningFile, SheetRow};
use vaultquake_model::Verdict;
use vaultquake_report::document::Shape::{Prose, Short};
use vaultquake_report::document::Style::{Code, Plain, QuietBadge};
use vaultquake_report::document::{Format, Layout, Table, Text, row, with_code};

pub const NOT_UNDERSTOOD: &str = "Files that mention the server and were not understood";

pub fn sheet(rows: &[SheetRow], format: Format) -> Table {
    let line = |row: &SheetRow| {
        let (style, basis) = match row.basis {
            Basis::Stated => (Plain, "stated"),
            Basis::Read => (Plain, "read"),
            Basis::Guessed => (QuietBadge(Verdict::Inconclusive), "guessed"),
            Basis::Unknown => (QuietBadge(Verdict::Inconclusive), "unknown"),
        };
        let label = row.fact.describe().label;
        let value = row.value.as_deref().unwrap_or("?");
        let source =
            row.location.as_ref().map(ToString::to_string).or(row.reason.clone()).unwrap_or_default();
        if format == Format::Terminal {
            let head = Text::from(format!("{label:<12}")) + style.text(format!("{basis:<7}"));
            row![head, Text::from(value) + Text::from(source).between(" (", ")")]
        } else {
            let source = if row.location.is_some() {
                Code.text(source).between(" at ", "")
            } else {
                with_code(&source, format).between(" because ", "")
            };
            row![label, value, style.text(basis) + source]
        }
    };
    if format == Format::Terminal {
        return Table::new(&[("", Short), ("", Prose)], rows.iter().map(line)).layout(Layout::Dated);
    }
    let columns = [("Fact", Short), ("Value", Prose), ("How it is known", Prose)];
    Table::new(&columns, rows.iter().map(line)).layout(Layout::Findings)
}

pub fn not_understood(files: &[MentioningFile], shown: usize) -> Table {
    let rows = files.iter().map(|file| row![file.kind, Code.text(file.path.to_string_lossy())]);
    Table::new(&[("", Short), ("", Prose)], rows).cut(shown, "files, which the JSON lists")
}
