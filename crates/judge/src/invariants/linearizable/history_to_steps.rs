//! Turns the saved operations into steps.

use super::kv1_register::{Access, AccessKind};
use super::step::{Kind, OPEN, Step};
use crate::facts::KeyOp;
use vaultquake_model::KvEffect::{self, Delete, Destroy, Read, Undelete, Write};
use vaultquake_model::{ErrorKind, Outcome};

/// Makes the steps, and counts them and what was left out.
#[derive(Default)]
pub struct History {
    /// The number of responses that came from the leader: reads, and refused check-and-sets.
    pub observations: u64,
    /// When the last of these requests was sent.
    pub last_observed_us: u64,
    /// The number of reads from nodes that did not certainly lead all the time.
    pub reads_left_out: u64,
    /// The number of acknowledged writes.
    pub writes: u64,
}

impl History {
    /// The step of an operation, or `None` if it says nothing.
    #[inline(always)]
    pub fn step(&mut self, op: &KeyOp) -> Option<Step> {
        let kind = self.kind(op)?;
        // A standby decides from its own, perhaps old, data that there is nothing to delete.
        let removes = matches!(kind, Kind::Delete | Kind::Undelete { .. } | Kind::Destroy { .. });
        let is_open = op.outcome == Outcome::Unknown
            || matches!(kind, Kind::Write { version: None, .. })
            || removes && !op.is_by_leader();
        let done_us = if is_open { OPEN } else { op.done_us };
        Some(Step { kind, sent_us: op.sent_us, done_us, at: op.at })
    }

    /// The same for KV version 1.
    pub fn access(&mut self, op: &KeyOp) -> Option<Access> {
        let kind = self.access_kind(op)?;
        let done_us = if op.outcome == Outcome::Unknown { OPEN } else { op.done_us };
        Some(Access { kind, sent_us: op.sent_us, done_us, at: op.at })
    }

    fn access_kind(&mut self, op: &KeyOp) -> Option<AccessKind> {
        match (effect_in(1, op)?, op.outcome) {
            (Write, Outcome::Failed) => Some(AccessKind::Refused(op.value()?)),
            (Write, outcome) => {
                self.writes += u64::from(outcome == Outcome::Ok);
                Some(AccessKind::Write(op.value()?))
            }
            (Read, Outcome::Ok | Outcome::Failed) => {
                let found = match op.value() {
                    Some(value) if op.is_ok() => AccessKind::Read(value),
                    _ if op.error == Some(ErrorKind::NotFound) => AccessKind::ReadNone,
                    _ => return None,
                };
                if self.counts(op) { Some(found) } else { None }
            }
            _ => None,
        }
    }

    /// Whether the response to a read counts, because the leader gave it.
    fn counts(&mut self, op: &KeyOp) -> bool {
        let counts = op.is_by_leader();
        if counts {
            self.observe(op);
        } else {
            self.reads_left_out += 1;
        }
        counts
    }

    fn observe(&mut self, op: &KeyOp) {
        self.observations += 1;
        self.last_observed_us = self.last_observed_us.max(op.sent_us);
    }

    #[inline(always)]
    fn kind(&mut self, op: &KeyOp) -> Option<Kind> {
        let digest = op.value();
        match (effect_in(2, op)?, op.outcome) {
            (Read, Outcome::Unknown) => None,
            (Read, outcome) => {
                let found = match (outcome, op.version(), digest) {
                    (Outcome::Ok, Some(version), Some(value)) => Kind::Read { version, value },
                    (Outcome::Ok, Some(version), None) => Kind::ReadDeleted { version },
                    _ if op.error == Some(ErrorKind::NotFound) => Kind::ReadNone,
                    _ => return None,
                };
                if self.counts(op) { Some(found) } else { None }
            }
            (Write, Outcome::Failed) => {
                // A standby refuses a check-and-set by its own, perhaps old, data.
                let is_conflict = op.error == Some(ErrorKind::CasConflict) && op.is_by_leader();
                if is_conflict {
                    self.observe(op);
                }
                let conflict = if is_conflict { op.expected() } else { None };
                Some(Kind::Refused { value: digest?, conflict })
            }
            (Write, outcome) => {
                let acknowledged = outcome == Outcome::Ok;
                self.writes += u64::from(acknowledged);
                let version = if acknowledged { op.version() } else { None };
                Some(Kind::Write { value: digest?, version, expected: op.expected() })
            }
            (Delete | Undelete | Destroy, Outcome::Failed) => None,
            (Delete, _) => Some(Kind::Delete),
            (Undelete, _) => Some(Kind::Undelete { version: op.version()? }),
            (Destroy, _) => Some(Kind::Destroy { version: op.version()? }),
        }
    }
}

fn effect_in(kv_version: u8, op: &KeyOp) -> Option<KvEffect> {
    if op.op.kv_version() == Some(kv_version) { op.op.kv_effect() } else { None }
}
