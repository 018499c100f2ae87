//! `vaultquake report` for a run without a result: one that is still going on, or whose harness was killed.
//!
//! Only the reports are written. A `result.json` would make `trend` and `compare` take the run for a finished
//! one.

use crate::write_reports::{JudgedRun, ReportError, judge_only, lock_reports, render_again, write_reports};
use std::fs::{File, TryLockError};
use vaultquake_judge::verdict::Unfinished;
use vaultquake_model::record::RunFolder;

/// Renders the reports again from the saved result. Without one, judges what was recorded so far.
pub fn report(folder: &RunFolder) -> Result<JudgedRun, ReportError> {
    if !folder.result_json().exists() {
        let was_alive = is_alive(folder);
        if was_alive {
            // The run measures on this machine. Threads that start later inherit the priority.
            let _ = rustix::process::setpriority_process(None, 19);
        }
        let state = if was_alive { Unfinished::InProgress } else { Unfinished::Killed };
        let (judged, picture) = judge_only(folder, state)?;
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

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;
    use vaultquake_model::testing::kill_run;
    use vaultquake_model::{Event, Verdict};

    #[test]
    fn a_run_without_an_end_is_never_a_pass_and_gets_no_result() {
        let directory = tempfile::tempdir().unwrap();
        let folder = RunFolder::make(directory.path()).unwrap();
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
            fs::read_to_string(directory.path().join("report.html")).unwrap()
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
