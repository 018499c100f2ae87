//! Divides the servers' logs into the stages of a rehearsal.

use crate::inventory::logs::{attempts, group};
use std::path::PathBuf;
use vaultquake_cluster::backend::Cluster;
use vaultquake_cluster::server_log::read_part;
use vaultquake_model::NodeId;
use vaultquake_model::rehearsal::{CopyStage, EgressAttempt, StageLogs};

/// The part of one log that belongs to one stage.
struct Part {
    stage: CopyStage,
    node: NodeId,
    log: PathBuf,
    from: u64,
    to: Option<u64>,
}

#[derive(Default)]
pub struct StagedLogs(Vec<Part>);

impl StagedLogs {
    /// What the nodes log from now on belongs to `stage`.
    pub fn begin(&mut self, stage: CopyStage, cluster: &dyn Cluster) {
        for node in cluster.nodes() {
            let Some(log) = cluster.files(&node.id).log else { continue };
            let from = std::fs::metadata(&log).map_or(0, |about| about.len());
            for part in self.0.iter_mut().filter(|part| part.log == log && part.to.is_none()) {
                part.to = Some(from);
            }
            self.0.push(Part { stage, node: node.id.clone(), log, from, to: None });
        }
    }

    /// Reads and groups all logs. A log that cannot be read is missing in the result.
    pub fn read(&self) -> (Vec<StageLogs>, Vec<EgressAttempt>) {
        let mut logs = Vec::new();
        let mut tried = Vec::new();
        for part in &self.0 {
            let Ok(text) = read_part(&part.log, part.from, part.to) else { continue };
            let groups = group(&text);
            tried.extend(attempts(part.stage, &text));
            logs.push(StageLogs { stage: part.stage, node: part.node.clone(), groups });
        }
        (logs, tried)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stage_has_what_was_logged_in_it() {
        let folder = tempfile::tempdir().unwrap();
        let log = folder.path().join("n1.log");
        std::fs::write(&log, "first\nsecond\nthird\n").unwrap();
        assert_eq!(read_part(&log, 6, Some(13)).unwrap(), "second\n");
        assert_eq!(read_part(&log, 13, None).unwrap(), "third\n");
        assert!(read_part(&folder.path().join("n2.log"), 0, None).is_err());
    }
}
