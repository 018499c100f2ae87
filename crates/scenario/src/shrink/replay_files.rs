//! Writes the files of a run folder that repeat the run: the schedule, the smallest schedule, and the files
//! that both need.

use super::recorded_schedule::{SCHEDULE, Schedule, happened, named};
use super::search::{Shrunk, Smallest};
use super::source::{derive, has_secrets};
use crate::{Notes, as_file, load_scenario};
use serde_json::json;
use std::collections::BTreeSet;
use std::path::PathBuf;
use vaultquake_model::Scenario;
use vaultquake_model::record::{
    BLUEPRINT, KNOWN_FINDINGS, RecordError, RunFolder, SCENARIO_SOURCE, SavedRun,
};

/// The smallest schedule that also failed.
pub const SMALLEST: &str = "smallest.yaml";

/// Writes the schedule of a run with random faults, and the known findings of the run. Writes nothing for
/// other runs.
///
/// # Errors
/// A file cannot be written.
pub fn save_schedule(folder: &RunFolder, run: &SavedRun) -> Result<Option<PathBuf>, RecordError> {
    let Some(Schedule { scenario, notes }) =
        happened(run).filter(|found| !found.scenario.timeline.is_empty())
    else {
        return Ok(None);
    };
    let derived = folder.find_private(SCENARIO_SOURCE).and_then(|source| derive(&source, &scenario, &notes));
    let is_private = derived.is_some() && has_secrets(&scenario);
    let Some(text) = derived.or_else(|| as_file(&scenario, &beside(), &notes).ok()) else { return Ok(None) };
    if !run.info.known_findings.is_empty() {
        let findings = json!({ "findings": run.info.known_findings });
        let text = serde_json::to_string_pretty(&findings).expect("model types serialise");
        folder.write_whole(KNOWN_FINDINGS, text.as_bytes())?;
    }
    write(folder, SCHEDULE, &text, is_private).map(Some)
}

/// Where the schedule of a run is, if it has one. One that may contain secrets is in the run's state folder.
pub fn schedule_path(folder: &RunFolder) -> PathBuf {
    folder.find_private(SCHEDULE).unwrap_or_else(|| folder.root().join(SCHEDULE))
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
    let path = schedule_path(folder);
    let notes = Notes { head, steps: Vec::new() };
    // A caller of the library may pass a scenario that is not the folder's schedule.
    let is_saved = load_scenario(&path).is_ok_and(|saved| saved == *schedule);
    let text = match is_saved.then(|| derive(&path, &scenario, &notes)).flatten() {
        Some(text) => text,
        None => as_file(&scenario, &beside(), &notes).map_err(|error| RecordError {
            path: path.with_file_name(SMALLEST),
            source: std::io::Error::other(format!("the scenario differs from {SCHEDULE}, and {error}")),
        })?,
    };
    write(folder, SMALLEST, &text, folder.find_private(SCHEDULE).is_some())
}

fn write(folder: &RunFolder, name: &str, text: &str, is_private: bool) -> Result<PathBuf, RecordError> {
    if is_private {
        folder.make_state_for_schedule()?.write_secret(name, text.as_bytes())
    } else {
        folder.write_whole(name, text.as_bytes())
    }
}

fn beside() -> String {
    format!("./{BLUEPRINT}")
}
