//! The index page of a folder of runs.

use vaultquake_judge::compare;
use vaultquake_model::record::{RecordError, RunFolder, SUITE_JSON};
use vaultquake_model::{PastRun, SloReport, SuiteReport};
use vaultquake_report as report;

/// File name of the index page in a folder of runs.
pub const INDEX: &str = "index.html";
const SLO_JSON: &str = "slo.json";

/// `None` also if it is that of another night.
pub fn read_slo(folder: &RunFolder, suite: &SuiteReport) -> Option<SloReport> {
    let slo: SloReport = serde_json::from_slice(&std::fs::read(folder.root().join(SLO_JSON)).ok()?).ok()?;
    if slo.started_at == suite.started_at { Some(slo) } else { None }
}

/// Writes the result of a suite for programs, for pull requests, and as the index page of these runs.
///
/// # Errors
/// A file cannot be written.
pub fn write_suite(
    folder: &RunFolder,
    suite: &SuiteReport,
    shards: &report::Shards,
    slo: Option<&SloReport>,
    runs: &[PastRun],
) -> Result<(), RecordError> {
    let mut json = serde_json::to_vec_pretty(suite).expect("model types serialise");
    json.push(b'\n');
    folder.write_whole(SUITE_JSON, &json)?;
    if let Some(slo) = slo {
        folder.write_whole(SLO_JSON, &serde_json::to_vec_pretty(slo).expect("model types serialise"))?;
        folder.write_whole("junit.xml", report::slo_junit(&suite.suite, slo).as_bytes())?;
    }
    folder.write_whole("summary.md", report::shards_markdown(suite, shards, slo).as_bytes())?;
    let page = report::shards_index(runs, &compare::trends(runs), Some(suite), shards, slo);
    folder.write_whole(INDEX, page.as_bytes()).map(drop)
}
