//! Writes the defects that a server's log shows to the journal.

use vaultquake_model::record::Journal;
use vaultquake_model::{Defect, Event, NodeId, ResourceFault, Scenario, ServerDefect};

/// Where a run begins in the logs of its servers.
#[derive(Clone, Copy)]
pub struct LogStart {
    started_at: jiff::Timestamp,
    /// Negative if a clock is set back, because its lines can then seem older than the run.
    earliest_ms: f64,
}

impl LogStart {
    pub fn new(started_at: jiff::Timestamp, scenario: &Scenario) -> Self {
        let offsets_s = scenario.possible_steps().map(|step| match step.strain {
            Some(ResourceFault::Clock { by_s }) => by_s,
            _ => 0,
        });
        Self { started_at, earliest_ms: offsets_s.fold(0, i64::min) as f64 * 1e3 }
    }
}

impl From<jiff::Timestamp> for LogStart {
    fn from(started_at: jiff::Timestamp) -> Self {
        Self { started_at, earliest_ms: 0.0 }
    }
}

/// Returns whether one of them ended the server.
pub(super) fn note_defects(node: &NodeId, found: Vec<Defect>, start: LogStart, journal: &Journal) -> bool {
    let mut broke_down = false;
    for Defect { kind, after, times, lines } in found {
        let after_ms = after.map(|after| after.duration_since(start.started_at).as_secs_f64() * 1e3);
        if after_ms.is_none_or(|after_ms| after_ms >= start.earliest_ms) {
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

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::testing::RunBuilder;
    use vaultquake_model::{DefectKind, FaultKind};

    #[test]
    fn a_panic_under_a_clock_that_is_behind_is_not_older_than_the_run() {
        let behind = ResourceFault::Clock { by_s: -300 };
        let info = RunBuilder::new()
            .requested_strain(0.0, "f1", (FaultKind::Clock, "n1", &["n1"]), behind)
            .build()
            .info;
        let folder = tempfile::tempdir().unwrap();
        let journal = Journal::create(&folder.path().join("journal"), std::time::Instant::now()).unwrap();
        let counts = |before_s| {
            let after = Some(info.started_at - std::time::Duration::from_secs(before_s));
            let found = vec![Defect { kind: DefectKind::Panic, after, times: 1, lines: Vec::new() }];
            note_defects(&NodeId::new("n1"), found, LogStart::new(info.started_at, &info.scenario), &journal)
        };
        assert!(counts(290) && !counts(310));
    }
}
