//! Writes the defects that a server's log shows to the journal.

use vaultquake_model::record::Journal;
use vaultquake_model::{Defect, Event, NodeId, ServerDefect};

/// Returns whether one of them ended the server.
pub(super) fn note_defects(
    node: &NodeId,
    found: Vec<Defect>,
    started_at: jiff::Timestamp,
    journal: &Journal,
) -> bool {
    let mut broke_down = false;
    for Defect { kind, after, times, lines } in found {
        let after_ms = after.map(|after| after.duration_since(started_at).as_secs_f64() * 1e3);
        if after_ms.is_none_or(|after_ms| after_ms >= 0.0) {
            broke_down |= kind.ends_the_process();
            journal.write(Event::ServerDefect(ServerDefect {
                node: node.clone(),
                kind,
                after_ms,
                times,
                lines,
            }));
        }
    }
    broke_down
}
