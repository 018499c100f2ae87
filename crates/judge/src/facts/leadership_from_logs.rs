//! What the logs of the servers say about leadership, on the run's clock.

use vaultquake_model::record::SavedRun;
use vaultquake_model::{LEADERSHIP_MESSAGES, NodeId};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mark {
    /// `storage.raft: entering leader state`: the node won the election.
    Elected,
    /// `core: acquired lock, enabling active operation`: the node begins to take over.
    TakingOver,
    /// `core: post-unseal setup complete`: the node serves, if this line follows the one above.
    Ready,
    /// `expiration: lease restore complete`: the node has loaded every lease. Until then none expires.
    LeasesRestored,
}

/// In the order of [`LEADERSHIP_MESSAGES`].
const MARKS: [Mark; 4] = [Mark::Elected, Mark::TakingOver, Mark::Ready, Mark::LeasesRestored];

#[derive(Clone, Debug, PartialEq)]
pub struct LogMark {
    pub t_ms: f64,
    pub node: NodeId,
    pub mark: Mark,
}

/// The marks of all nodes, sorted by time.
pub fn marks(run: &SavedRun) -> Vec<LogMark> {
    let started_at = run.info.started_at;
    let mut marks = Vec::new();
    for (node, log) in &run.logs {
        for line in log.lines() {
            let mut kinds = LEADERSHIP_MESSAGES.into_iter().zip(MARKS);
            let Some((_, mark)) = kinds.find(|(text, _)| line.contains(text)) else { continue };
            // A line without a timestamp continues the line before it, so it has no time of its own.
            let time = line.split_whitespace().next().and_then(|word| word.parse::<jiff::Timestamp>().ok());
            if let Some(time) = time {
                let t_ms = time.duration_since(started_at).as_secs_f64() * 1e3;
                marks.push(LogMark { t_ms, node: node.clone(), mark });
            }
        }
    }
    marks.sort_by(|a, b| a.t_ms.total_cmp(&b.t_ms));
    marks
}
