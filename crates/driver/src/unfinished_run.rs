//! `vaultquake report` for a run without a result: one that is still going on, or whose harness was killed.
//!
//! Only the reports are written. A `result.json` would make `trend` and `compare` take the run for a finished one.

use crate::write_reports::{JudgedRun, ReportError, judge_only, lock_reports, render_again, write_reports};
use std::fs::{File, TryLockError};
use vaultquake_judge::verdict::{EXCUSED, UNFINISHED};
use vaultquake_model::record::RunFolder;
use vaultquake_model::{RunResult, Span, Verdict};

const NOT_JUDGED: &str = "not judged, because it is checked at the end: the read-back of the writes, and the audit files, \
                          logs and stored data that are still on disk. A row that passes covers only the time so far";

/// Renders the reports again from the saved result. Without one, judges what was recorded so far.
pub fn report(folder: &RunFolder) -> Result<JudgedRun, ReportError> {
    if !folder.result_json().exists() {
        let was_alive = is_alive(folder);
        if was_alive {
            // The run measures on this machine. Threads that start later inherit the priority.
            let _ = rustix::process::setpriority_process(None, 19);
        }
        let (mut judged, picture) = judge_only(folder)?;
        explain(&mut judged.result, was_alive, judged.harness_failed.is_some());
        let _lock = lock_reports(folder);
        // The run may have ended meanwhile.
        if !folder.result_json().exists() {
            write_reports(folder, &picture, &judged.result)?;
            return judged.without_secrets(folder);
        }
    }
    let _lock = lock_reports(folder);
    render_again(folder)
}

fn is_alive(folder: &RunFolder) -> bool {
    File::open(folder.lock())
        .is_ok_and(|lock| matches!(lock.try_lock_shared(), Err(TryLockError::WouldBlock)))
}

/// The judge cannot know whether a run without an end is alive.
fn explain(result: &mut RunResult, is_alive: bool, has_failed: bool) {
    let Some(index) = result.reasons.iter().position(|reason| reason == UNFINISHED) else { return };
    result.reasons.remove(index);
    let so_far = Span::from_secs((result.duration_ms / 1e3) as u64);
    let state = match is_alive {
        true => format!("the run is in progress: this report covers its first {so_far}"),
        false => format!(
            "the run did not finish: Vaultquake was killed after {so_far}, or this is a copy of its folder"
        ),
    };
    if is_alive {
        // The line that is just being written.
        result.reasons.retain(|reason| !reason.ends_with("the last line is cut off"));
    }
    let notes = result.objectives.iter_mut().map(|row| &mut row.note);
    for text in notes.chain(&mut result.reasons).filter(|_| !has_failed) {
        *text = text.replace(EXCUSED, "missed so far");
    }
    result.reasons.splice(0..0, [state, NOT_JUDGED.to_owned()]);
    result.verdict = result.verdict.max(Verdict::Inconclusive);
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;
    use vaultquake_model::Event;
    use vaultquake_model::testing::kill_run;

    #[test]
    fn a_run_without_an_end_is_never_a_pass_and_gets_no_result() {
        let place = tempfile::tempdir().unwrap();
        let folder = RunFolder::make(place.path()).unwrap();
        let run = kill_run().build();
        let entries = run.journal.iter().filter(|entry| entry.event != Event::Ended);
        let journal: String = entries.map(|entry| format!("{}\n", serde_json::json!(entry))).collect();
        let history: String = run.history.iter().map(|op| format!("{}\n", serde_json::json!(op))).collect();
        fs::write(folder.run_json(), serde_json::to_vec(&run.info).unwrap()).unwrap();
        fs::write(folder.journal(), journal + "{\"t_ms\":").unwrap();
        fs::write(folder.history(), history).unwrap();
        let page = || {
            assert_eq!(report(&folder).unwrap().result.verdict, Verdict::Inconclusive);
            assert!(!folder.result_json().exists());
            fs::read_to_string(place.path().join("report.html")).unwrap()
        };
        let lock = File::create(folder.lock()).unwrap();
        lock.lock().unwrap();
        let alive = page();
        assert!(alive.contains("the run is in progress") && !alive.contains("damaged"));
        lock.unlock().unwrap();
        let killed = page();
        assert!(killed.contains("Vaultquake was killed after") && killed.contains("not judged, because"));
    }
}
