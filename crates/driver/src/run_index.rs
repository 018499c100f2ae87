//! The index page of a folder of runs.

use vaultquake_judge::compare;
use vaultquake_model::record::{RecordError, RunFolder, SUITE_JSON};
use vaultquake_model::{PastRun, SuiteReport};
use vaultquake_report as report;

/// File name of the index page in a folder of runs.
pub const INDEX: &str = "index.html";

/// Writes the result of a suite for programs, for pull requests, and as the index page of these runs.
///
/// # Errors
/// A file cannot be written.
pub fn write_suite(
    folder: &RunFolder,
    suite: &SuiteReport,
    shards: &report::Shards,
    runs: &[PastRun],
) -> Result<(), RecordError> {
    let mut json = serde_json::to_vec_pretty(suite).expect("model types serialise");
    json.push(b'\n');
    folder.write_whole(SUITE_JSON, &json)?;
    folder.write_whole("summary.md", report::shards_markdown(suite, shards).as_bytes())?;
    let page = report::shards_index(runs, &compare::trends(runs), Some(suite), shards);
    folder.write_whole(INDEX, page.as_bytes()).map(drop)
}
