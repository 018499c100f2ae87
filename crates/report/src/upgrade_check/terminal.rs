//! The upgrade report for a terminal: the decision, what speaks against it, and what was not tested. The evidence is in the
//! other reports.

use super::sections::sections;
use super::{title, word};
use crate::terminal::{Colours, Lines};
use vaultquake_model::RehearsalReport;

const ROWS_MAX: usize = 12;

/// Ends with a line break.
pub fn upgrade_report_terminal(whole: &RehearsalReport, colour: bool) -> String {
    let report = &whole.copy;
    let ink = Colours { colour };
    let mut out = Lines::default();
    out.line(format!("{}  {}", ink.verdict(report.verdict, word(report)), ink.bold(&title(whole))));
    out.wrapped(&report.headline, "  ", "  ", |text| text.to_owned());
    for section in sections(whole).iter().filter(|section| section.is_first) {
        out.line(String::new());
        out.line(ink.bold(section.title));
        out.wrapped(&section.intro, "  ", "  ", |text| text.to_owned());
        let rows_max = if section.decides { usize::MAX } else { ROWS_MAX };
        for row in section.rows.iter().take(rows_max) {
            let (what, rest) =
                row.split_first().map_or(("", row.as_slice()), |(what, rest)| (what.as_str(), rest));
            out.wrapped(what, "  - ", "    ", |text| text.to_owned());
            for cell in rest.iter().filter(|cell| !cell.is_empty()) {
                out.wrapped(cell, "    ", "    ", |text| ink.dim(text));
            }
        }
        out.more(section.rows.len(), rows_max, "rows");
    }
    out.text
}
