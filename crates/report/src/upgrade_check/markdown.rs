//! The upgrade report in GitHub-flavoured Markdown, for a ticket or a pull request.

use super::section::{Section, Shape};
use super::sections::sections;
use super::{about, title, word};
use crate::markdown::{escape, icon};
use std::fmt::Write;
use vaultquake_model::RehearsalReport;

const ROWS_MAX: usize = 50;

pub fn upgrade_report_markdown(whole: &RehearsalReport) -> String {
    let report = &whole.copy;
    let mut text = String::new();
    // Writing to a String cannot fail.
    let _ = writeln!(text, "## {} {}: {}\n", icon(report.verdict), word(report), escape(&title(whole)));
    let _ = writeln!(text, "**{}**", escape(&report.headline));
    for section in sections(whole) {
        table(&mut text, &section);
    }
    let about: Vec<String> =
        about(report).into_iter().map(|(name, value)| format!("{name}: {value}")).collect();
    let _ = writeln!(text, "\n{}", escape(&about.join(" · ")));
    text
}

fn table(text: &mut String, section: &Section) {
    // The evidence is long, so it is folded.
    let _ = match section.is_first {
        true => writeln!(text, "\n### {}\n", section.title),
        false => writeln!(text, "\n<details><summary>{}</summary>\n", section.title),
    };
    if !section.intro.is_empty() {
        let _ = writeln!(text, "{}\n", escape(&section.intro));
    }
    if !section.rows.is_empty() {
        let names: Vec<&str> = section.columns.iter().map(|(name, _)| *name).collect();
        let rule =
            section.columns.iter().map(|(_, shape)| if *shape == Shape::Number { "---:" } else { "---" });
        let _ = writeln!(text, "| {} |\n|{}|", names.join(" | "), rule.collect::<Vec<_>>().join("|"));
    }
    for row in section.rows.iter().take(ROWS_MAX) {
        let cells: Vec<String> = row.iter().map(|cell| escape(cell)).collect();
        let _ = writeln!(text, "| {} |", cells.join(" | "));
    }
    let more = section.rows.len().saturating_sub(ROWS_MAX) + section.more;
    if more > 0 {
        let _ = writeln!(text, "\n… {more} more rows in the saved report");
    }
    if !section.is_first {
        let _ = writeln!(text, "\n</details>");
    }
}
