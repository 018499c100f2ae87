//! The upgrade report about an upgrade of one particular cluster, as HTML, Markdown and text. All of them show the same
//! sections in the same order: the decision, what speaks against it, what was not tested, then the evidence.

mod clients;
mod evidence;
mod markdown;
mod page;
mod section;
mod sections;
mod terminal;

pub use markdown::sheet_markdown;
pub use page::sheet_html;
pub use terminal::sheet_terminal;

use vaultquake_model::{Rehearsed, Sheet, UpgradeReport, Verdict};

/// Like [`sheet_html`], for an upgrade report without clients.
pub fn copy_html(sheet: &UpgradeReport) -> String {
    sheet_html(&sheet.clone().into())
}

/// Like [`sheet_markdown`], for an upgrade report without clients.
pub fn copy_markdown(sheet: &UpgradeReport) -> String {
    sheet_markdown(&sheet.clone().into())
}

/// Like [`sheet_terminal`], for an upgrade report without clients.
pub fn copy_terminal(sheet: &UpgradeReport, colour: bool) -> String {
    sheet_terminal(&sheet.clone().into(), colour)
}

fn word(sheet: &UpgradeReport) -> &'static str {
    match sheet.verdict {
        Verdict::Pass => "GO",
        Verdict::Fail => "NO-GO",
        Verdict::Inconclusive => "INCONCLUSIVE",
    }
}

fn title(sheet: &Sheet) -> String {
    let (from, to) = (&sheet.copy.from, &sheet.copy.to);
    match sheet.rehearsed {
        Rehearsed::Change => format!("A change on {} {}", from.product, from.version),
        _ => format!("{} {} → {} {}", from.product, from.version, to.product, to.version),
    }
}

/// Names and values for the top of the report.
fn about(sheet: &UpgradeReport) -> Vec<(&'static str, String)> {
    const TIME: &str = "%Y-%m-%d %H:%M UTC";
    let began = sheet.began_at.strftime(TIME).to_string();
    let mut about = vec![("Rehearsed", began), ("Took", crate::number_format::duration(sheet.took_ms))];
    about.push(("Snapshot", section::bytes(sheet.snapshot_bytes)));
    if let Some(taken) = sheet.snapshot_taken_at {
        about.push(("Snapshot taken", taken.strftime(TIME).to_string()));
    }
    if let Some(ms) = sheet.restore_ms {
        about.push(("Restored in", crate::number_format::duration(ms)));
    }
    if sheet.paths_hidden {
        about.push(("Paths", "replaced by tokens".to_owned()));
    }
    about
}
