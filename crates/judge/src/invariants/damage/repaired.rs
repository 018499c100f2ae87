//! `damage-repaired`: a damaged node that is removed from Raft, wiped and joined again has the intact secret
//! on its disk.

use super::{Checked, DamageOutcome, DamagedFile, check_each, damaged_files};
use crate::facts::Facts;
use vaultquake_model::{DamageEvent, Repair, ViolationCode as Code};

fn needs_repair(file: &DamagedFile) -> bool {
    file.is_store() && file.corruption.is_some_and(|it| it.repair == Repair::Rejoin)
}

pub fn has_data(facts: &Facts) -> bool {
    damaged_files(facts).iter().any(needs_repair)
}

pub fn check(facts: &Facts) -> Checked {
    check_each(damaged_files(facts), |file| {
        let repairs = file.records.iter().filter_map(|(entry, record)| {
            let node = &record.node;
            Some(match &record.event {
                DamageEvent::Repaired { is_intact: true, took_ms } => DamageOutcome::Held(format!(
                    "{node} is an intact voter after a repair of {:.1} s",
                    took_ms / 1e3
                )),
                DamageEvent::Repaired { .. } => DamageOutcome::Violated(
                    Code::DamagedAfterRepair,
                    format!("{node} lacks the intact secret after its repair"),
                    entry,
                ),
                DamageEvent::RepairFailed { error } => {
                    let text = format!("the repair of {node} failed: {error}");
                    let other = facts.others_felt_in(file.fault, file.fault.requested_ms, entry.t_ms).next();
                    match other {
                        Some(other) => {
                            DamageOutcome::Undecided(format!("{text}, while {} went on", other.id))
                        }
                        None => DamageOutcome::Violated(Code::RepairFailed, text, entry),
                    }
                }
                _ => return None,
            })
        });
        let mut outcomes: Vec<_> = repairs.collect();
        if needs_repair(file) && (outcomes.is_empty() || file.fault.healed.is_none()) {
            outcomes.push(DamageOutcome::Undecided("the repair was not completed".to_owned()));
        }
        outcomes
    })
}
