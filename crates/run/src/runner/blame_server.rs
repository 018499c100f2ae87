//! Decides whether a failed run is the server's fault. It is when a server broke down.

use super::RunError;
use crate::observe::{self, RunFiles};
use vaultquake_model::Event;
use vaultquake_model::record::Journal;

/// Searches the logs of the servers after they have ended. If a run failed because one of them broke down, it
/// ends as aborted, and the server's failure is judged.
pub(super) async fn aborted_if_a_server_broke_down(
    result: Result<(), RunError>,
    remains: &RunFiles,
    started_at: impl Into<observe::LogStart>,
    journal: &Journal,
) -> Result<(), RunError> {
    let looked = observe::search_logs(remains, started_at.into(), journal).await;
    let broke_down = looked.unwrap_or_else(|error| {
        journal.write(Event::HarnessError { reason: format!("the servers' logs: {error}") });
        false
    });
    match result {
        Err(error @ (RunError::Bootstrap(_) | RunError::Api(_) | RunError::SetUp(_))) if broke_down => {
            journal.write(Event::Aborted { reason: error.to_string() });
            Ok(())
        }
        result => result,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::observe::NodeRemains;
    use std::time::Instant;
    use vaultquake_cluster::backend::NodeFiles;
    use vaultquake_model::NodeId;

    #[tokio::test]
    async fn a_run_that_failed_after_a_panic_is_no_harness_error() {
        for (logged, is_ours) in [("panic: failed to store data\n", false), ("all is well\n", true)] {
            let folder = tempfile::tempdir().unwrap();
            let log = folder.path().join("n1.log");
            std::fs::write(&log, logged).unwrap();
            let files = NodeFiles { log: Some(log), ..NodeFiles::default() };
            let node = NodeRemains { id: NodeId::new("n1"), url: String::new(), files };
            let remains = RunFiles { nodes: vec![node], kv_mount: String::new(), stored: String::new() };
            let path = folder.path().join("journal.jsonl");
            let journal = Journal::create(&path, Instant::now()).unwrap();
            let failed = || Err(RunError::SetUp("n1 does not answer".into()));
            let result =
                aborted_if_a_server_broke_down(failed(), &remains, jiff::Timestamp::UNIX_EPOCH, &journal)
                    .await;
            assert_eq!(result.is_err(), is_ours, "{logged}");
            let text = std::fs::read_to_string(&path).unwrap();
            assert_eq!(
                text.contains(r#""event":"aborted","reason":"n1 does not answer""#),
                !is_ours,
                "{text}"
            );
        }
    }
}
