//! The excuses that a verdict rests on, for the pages of runs, nights, rehearsals and assessments.

use crate::document::SectionKind::Main;
use crate::document::Shape::Prose;
use crate::document::Style::{Code, Muted};
use crate::document::{Block, Table, row};
use vaultquake_model::UsedExcuse;

/// A section with one row for each excuse. Without excuses there is none.
pub fn excuses_section(excuses: &[UsedExcuse]) -> Option<Block> {
    if excuses.is_empty() {
        return None;
    }
    let rows = excuses.iter().map(|used| {
        let rule = used.excuse.rule();
        row![
            Code.text(&used.check),
            Code.text(rule.name) + Muted.text(rule.covers.replace('`', "")),
            used.evidence.as_str(),
            rule.bound.replace('`', "")
        ]
    });
    let columns = [("Check", Prose), ("Excuse", Prose), ("Evidence", Prose), ("Bound", Prose)];
    Some(Main.titled("What was excused", Table::new(&columns, rows)))
}
