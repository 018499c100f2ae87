//! The evidence for the excuse `nature-of-fault`: which violations the descriptors of a run's faults account
//! for.

use crate::facts::{Facts, FaultFact, KeyOp};
use vaultquake_model::{
    Breakage, Criterion, Entry, Event, InvariantId, Operation, Violation, ViolationCode as Code,
};

/// The evidence, if a fault that took effect causes the violation of this row by its nature.
pub(super) fn explains(facts: &Facts, row: &str, violation: &Violation) -> Option<String> {
    let (fault, breakage) =
        cause_of_stale_read(facts, violation).map(|fault| (fault, Breakage::Freshness)).or_else(|| {
            facts.faults.iter().filter(|fault| fault.applied.is_some()).find_map(|fault| {
                let mut breakages = fault.kind.breaks().iter().copied();
                Some((fault, breakages.find(|breakage| causes(facts, fault, *breakage, row, violation))?))
            })
        })?;
    Some(format!("`{}` {}", fault.kind, breakage.description()))
}

fn cause_of_stale_read<'f>(facts: &'f Facts, violation: &Violation) -> Option<&'f FaultFact> {
    if violation.typed_code() != Some(Code::StaleRead) {
        return None;
    }
    // The stale read is the last line of the evidence.
    let read: Operation = serde_json::from_slice(violation.evidence.last()?.as_bytes()).ok()?;
    facts.fault_that_delayed(read.node.as_ref(), &KeyOp::from_operation(&read, 0, false))
}

fn causes(facts: &Facts, fault: &FaultFact, breakage: Breakage, row: &str, violation: &Violation) -> bool {
    match breakage {
        Breakage::UnsyncedAuditEntries => violation.typed_code() == Some(Code::AuditLostWithPower),
        Breakage::Visibility => violation.typed_code() == Some(Code::DamageUnnoticed),
        Breakage::NewestChanges => {
            let has_majority = facts.keeps_majority_without(&fault.nodes);
            let is_about_changes = Criterion::find(row).is_some_and(|it| it.invalidated_by_restore)
                || violation.typed_code() == Some(Code::TwoLeadersSameVersion);
            !has_majority
                && is_about_changes
                && row != InvariantId::LostOnlyNewest.name()
                && !outlives_rollback(violation, fault.requested_ms, fault.over_ms().unwrap_or(f64::INFINITY))
        }
        // The rows that a restore spoils keep only the violations that it cannot cause.
        Breakage::LaterChanges => false,
        // `cause_of_stale_read` looks at all faults together.
        Breakage::Freshness => false,
    }
}

/// Whether the violation stands although the cluster went back to an earlier state between these moments.
pub(super) fn outlives_rollback(violation: &Violation, from_ms: f64, until_ms: f64) -> bool {
    match violation.typed_code() {
        // No earlier state explains these.
        Some(Code::WrongPlaintext | Code::SerialReused | Code::LeaseTooLong) => true,
        // The requests in the evidence prove these, without anything that happened before or after them.
        Some(
            Code::NotLinearizable
            | Code::VersionReused
            | Code::WritesReordered
            | Code::StaleRead
            | Code::CasSkippedVersion
            | Code::CasTwoWinners
            | Code::RejectedCasRead
            | Code::OldKeyVersionUsed,
        ) => {
            all_requests(violation, |op| op.done_ms() < from_ms)
                || all_requests(violation, |op| op.sent_ms() > until_ms)
        }
        // A snapshot that was complete before does not change any more.
        Some(Code::SnapshotLacksWrite | Code::SnapshotHasLaterWrite | Code::SnapshotHasWrongValue) => {
            let mut entries = violation
                .evidence
                .iter()
                .filter_map(|line| serde_json::from_slice::<Entry>(line.as_bytes()).ok());
            entries.any(|entry| matches!(entry.event, Event::SnapshotTaken { .. }) && entry.t_ms < from_ms)
        }
        _ => false,
    }
}

/// Whether the evidence consists of requests, and each is a wanted one.
fn all_requests(violation: &Violation, is_wanted: impl Fn(&Operation) -> bool) -> bool {
    let is_wanted_request =
        |line: &String| serde_json::from_slice::<Operation>(line.as_bytes()).is_ok_and(|op| is_wanted(&op));
    !violation.evidence.is_empty() && violation.evidence.iter().all(is_wanted_request)
}

#[cfg(test)]
mod tests {
    use crate::verdict::judge;
    use vaultquake_model::record::SavedRun;
    use vaultquake_model::testing::*;
    use vaultquake_model::{Excuse, Operation, Verdict, Workload};

    /// The exemption of one read, in which the node returns the first version of a secret.
    fn exemption(mut run: SavedRun, through: &str, t_s: u64) -> Option<Excuse> {
        let first = run.history.iter().find(|op| op.is_ok() && op.version == Some(1)).unwrap().clone();
        let sent_us = t_s * 1_000_000;
        let node = Some(node(through));
        let id = run.history.len() as u64;
        let old = Operation {
            id,
            op: Workload::Kv2Read,
            node,
            due_us: sent_us,
            sent_us,
            done_us: sent_us + 900,
            ..first
        };
        run.history.push(Operation { load: Some(0), client: None, request: None, ..old });
        let result = judge(&run);
        let row = result.invariants.iter().find(|row| row.id == "session").unwrap();
        let excuse = row
            .violations
            .iter()
            .find(|it| it.summary.contains("returned version 1,"))
            .unwrap()
            .details
            .excused_by;
        assert!(excuse.is_some() || result.verdict == Verdict::Fail, "{:?}", result.reasons);
        excuse
    }

    #[test]
    fn a_fault_explains_stale_reads_of_other_nodes_only_around_the_election() {
        // The leader n1 is down from 12 s to 27 s, and n2 acknowledges writes from 23 s on.
        for (through, t_s, is_explained) in
            [("n3", 11, false), ("n3", 20, true), ("n3", 27, true), ("n3", 30, false), ("n1", 30, true)]
        {
            let expected = if is_explained { Some(Excuse::NatureOfFault) } else { None };
            assert_eq!(
                exemption(kill_run().promise("staleness", "<= 1 s").build(), through, t_s),
                expected,
                "{through} at {t_s} s"
            );
        }
    }

    #[test]
    fn a_node_must_catch_up_after_its_fault() {
        assert_eq!(exemption(kill_run().build(), "n1", 46), Some(Excuse::NatureOfFault));
        assert_eq!(exemption(kill_run().build(), "n1", 48), None);
    }
}
