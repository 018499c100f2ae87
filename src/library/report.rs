//! A saved run.

use super::Error;
use std::fmt;
use std::path::{Path, PathBuf};
use vaultquake_core::file_records::FileRecords;
use vaultquake_core::write_reports::read_judged;
use vaultquake_model::record::RunFolder;
use vaultquake_model::{ChartData, RunResult, Verdict, Violation};
use vaultquake_report as report;

/// The result of a run that has ended. `Display` prints it as the terminal does.
pub struct Report {
    folder: RunFolder,
    result: RunResult,
    charts: ChartData,
}

impl Report {
    pub(super) fn new(folder: RunFolder, result: RunResult, charts: ChartData) -> Self {
        Self { folder, result, charts }
    }

    /// Reads a run folder, and writes nothing to it. It is an error if Vaultquake itself failed in that run.
    pub fn open(folder: impl Into<PathBuf>) -> Result<Self, Error> {
        let folder = RunFolder::at(folder.into());
        let (judged, charts) = read_judged(&folder).map_err(Error::new)?;
        match judged.harness_failed {
            None => Ok(Self::new(folder, judged.result, charts)),
            Some(reason) => Err(Error::of_harness(folder.root(), &reason)),
        }
    }

    /// Only [`Verdict::Pass`] means that every required check was made and passed.
    pub fn verdict(&self) -> Verdict {
        self.result.verdict
    }

    /// Every violation that a check found, including known and accepted ones.
    pub fn violations(&self) -> impl Iterator<Item = &Violation> {
        self.result.invariants.iter().flat_map(|check| &check.violations)
    }

    /// All that `result.json` holds.
    pub fn result(&self) -> &RunResult {
        &self.result
    }

    pub fn folder(&self) -> &Path {
        self.folder.root()
    }

    /// The report as one page, with its charts.
    pub fn html(&self) -> String {
        report::html_with_differences(
            &self.result,
            &self.charts,
            &FileRecords::read(&self.folder).differences,
        )
    }

    pub fn junit(&self) -> String {
        report::junit(&self.result)
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&report::terminal_brief(&self.result, false))
    }
}
