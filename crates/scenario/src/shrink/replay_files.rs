//! Writes the files of a run folder that repeat the run: the schedule, the smallest schedule, and the files that both need.

use super::recorded_schedule::{SCHEDULE, Schedule, happened, named};
use super::search::{Shrunk, Smallest};
use crate::{Notes, as_file};
use serde_json::json;
use std::collections::BTreeSet;
use std::path::PathBuf;
use vaultquake_model::Scenario;
use vaultquake_model::record::{BLUEPRINT, RecordError, RunFolder, SavedRun};

/// The smallest schedule that also failed.
pub const SMALLEST: &str = "smallest.yaml";
const KNOWN_FINDINGS: &str = "known-findings.yaml";

/// Writes the schedule of a run with random faults, and the known findings of the run. Writes nothing for other runs.
///
/// # Errors
/// A file cannot be written.
pub fn save_schedule(folder: &RunFolder, run: &SavedRun) -> Result<Option<PathBuf>, RecordError> {
    let Some(Schedule { scenario, notes }) =
        happened(run).filter(|found| !found.scenario.timeline.is_empty())
    else {
        return Ok(None);
    };
    // A scenario that cannot be written to a separate file is repeated from its own file.
    let Ok(text) = as_file(&scenario, &beside(), &notes) else { return Ok(None) };
    if !run.info.known_findings.is_empty() {
        let findings = json!({ "findings": run.info.known_findings });
        let text = serde_json::to_string_pretty(&findings).expect("model types serialise");
        folder.write_whole(KNOWN_FINDINGS, text.as_bytes())?;
    }
    folder.write_whole(SCHEDULE, text.as_bytes()).map(Some)
}

/// Writes the smallest schedule; `rows` are the rows that failed.
///
/// # Errors
/// The file cannot be written.
pub fn save_smallest(
    folder: &RunFolder,
    schedule: &Scenario,
    smallest: &Smallest,
    rows: &BTreeSet<String>,
    shrunk: Option<&Shrunk>,
) -> Result<PathBuf, RecordError> {
    let rows: Vec<_> = rows.iter().map(String::as_str).collect();
    let mut head = vec![format!("Fails in {} runs: {}.", smallest.rate.words(), rows.join(", "))];
    head.push(match shrunk {
        Some(Shrunk { finished: true, runs, .. }) => {
            format!(
                "Smallest schedule found in {runs} runs; the original schedule has {} faults.",
                schedule.timeline.len()
            )
        }
        Some(Shrunk { runs, .. }) => {
            format!("Smallest schedule so far: the search was stopped after {runs} runs.")
        }
        None => "Smallest schedule so far: the search is still active, or was killed.".to_owned(),
    });
    let scenario = Scenario {
        name: named(&schedule.name, "smallest"),
        timeline: smallest.steps.clone(),
        ..schedule.clone()
    };
    let text = as_file(&scenario, &beside(), &Notes { head, steps: Vec::new() })
        .expect("what was read from a written schedule can be written");
    folder.write_whole(SMALLEST, text.as_bytes())
}

fn beside() -> String {
    format!("./{BLUEPRINT}")
}
