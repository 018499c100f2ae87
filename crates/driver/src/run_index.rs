//! The index page of a folder of runs.

use vaultquake_judge::compare;
use vaultquake_model::SuiteReport;
use vaultquake_model::record::{RecordError, RunFolder, find_past_runs};
use vaultquake_report as report;

/// File name of the index page in a folder of runs.
pub const INDEX: &str = "index.html";

/// Writes the index page of a folder of runs, with the last suite that ran there.
///
/// # Errors
/// The page cannot be written.
pub fn write_index(folder: &RunFolder, suite: Option<&SuiteReport>) -> Result<(), RecordError> {
    let (runs, _) = find_past_runs(folder.root());
    folder.write_whole(INDEX, report::index(&runs, &compare::trends(&runs), suite).as_bytes()).map(drop)
}
