//! The evidence for the excuse `nature-of-fault`: which violations the descriptors of a run's faults account
//! for.

use crate::facts::{ELECTION_MS, Facts, FaultFact};
use crate::invariants::time_span_ms;
use vaultquake_model::{Breakage, Criterion, InvariantId, Operation, Violation, ViolationCode as Code};

/// The evidence, if a fault that took effect causes the violation of this row by its nature.
pub(super) fn explains(facts: &Facts, row: &str, violation: &Violation) -> Option<String> {
    facts.faults.iter().filter(|fault| fault.applied.is_some()).find_map(|fault| {
        let mut breakages = fault.kind.breaks().iter();
        let breakage = breakages.find(|breakage| causes(facts, fault, **breakage, row, violation))?;
        Some(format!("`{}` {}", fault.kind, breakage.description()))
    })
}

fn causes(facts: &Facts, fault: &FaultFact, breakage: Breakage, row: &str, violation: &Violation) -> bool {
    match breakage {
        Breakage::UnsyncedAuditEntries => violation.typed_code() == Some(Code::AuditLostWithPower),
        Breakage::Visibility => violation.typed_code() == Some(Code::DamageUnnoticed),
        Breakage::Freshness => {
            // The stale read is the last of the evidence. A node needs some time to catch up.
            violation.typed_code() == Some(Code::StaleRead)
                && time_span_ms(violation)
                    .is_some_and(|(_, read_ms)| fault.is_felt_in(read_ms - ELECTION_MS, read_ms))
        }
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
        _ => false,
    }
}

/// Whether the evidence consists of requests, and each is a wanted one.
fn all_requests(violation: &Violation, is_wanted: impl Fn(&Operation) -> bool) -> bool {
    let is_wanted_request =
        |line: &String| serde_json::from_slice::<Operation>(line.as_bytes()).is_ok_and(|op| is_wanted(&op));
    !violation.evidence.is_empty() && violation.evidence.iter().all(is_wanted_request)
}
