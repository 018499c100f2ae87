//! The upgrade report about an upgrade of one particular cluster, as HTML, Markdown and text. All of them show the same
//! sections in the same order: the decision, what speaks against it, what was not tested, then the evidence.

mod clients;
mod evidence;
mod markdown;
mod page;
mod section;
mod sections;
mod terminal;

pub use markdown::upgrade_report_markdown;
pub use page::upgrade_report_html;
pub use terminal::upgrade_report_terminal;

use vaultquake_model::{RehearsalReport, Rehearsed, UpgradeReport, Verdict};

/// Like [`upgrade_report_html`], for an upgrade report without clients.
pub fn copy_html(report: &UpgradeReport) -> String {
    upgrade_report_html(&report.clone().into())
}

/// Like [`upgrade_report_markdown`], for an upgrade report without clients.
pub fn copy_markdown(report: &UpgradeReport) -> String {
    upgrade_report_markdown(&report.clone().into())
}

/// Like [`upgrade_report_terminal`], for an upgrade report without clients.
pub fn copy_terminal(report: &UpgradeReport, colour: bool) -> String {
    upgrade_report_terminal(&report.clone().into(), colour)
}

fn word(report: &UpgradeReport) -> &'static str {
    match report.verdict {
        Verdict::Pass => "GO",
        Verdict::Fail => "NO-GO",
        Verdict::Inconclusive => "INCONCLUSIVE",
    }
}

fn title(report: &RehearsalReport) -> String {
    let (from, to) = (&report.copy.from, &report.copy.to);
    match report.rehearsed {
        Rehearsed::Change => format!("A change on {} {}", from.product, from.version),
        _ => format!("{} {} → {} {}", from.product, from.version, to.product, to.version),
    }
}

/// Names and values for the top of the report.
fn about(report: &UpgradeReport) -> Vec<(&'static str, String)> {
    const TIME: &str = "%Y-%m-%d %H:%M UTC";
    let began = report.began_at.strftime(TIME).to_string();
    let mut about = vec![("Rehearsed", began), ("Took", crate::number_format::duration(report.took_ms))];
    about.push(("Snapshot", section::bytes(report.snapshot_bytes)));
    if let Some(taken) = report.snapshot_taken_at {
        about.push(("Snapshot taken", taken.strftime(TIME).to_string()));
    }
    if let Some(ms) = report.restore_ms {
        about.push(("Restored in", crate::number_format::duration(ms)));
    }
    if report.paths_hidden {
        about.push(("Paths", "replaced by tokens".to_owned()));
    }
    about
}
