//! `damage-contained`: the damage of a leader reaches neither a backup nor a node that joins.

use super::{Checked, DamageOutcome, check_each, damaged_files};
use crate::facts::Facts;
use vaultquake_model::{DamageEvent, DamageProbe, ViolationCode as Code};

/// Both are tried only if the scenario expects this.
pub fn has_data(_: &Facts) -> bool {
    false
}

pub fn check(facts: &Facts) -> Checked {
    check_each(damaged_files(facts), |file| {
        if !file.is_store() {
            return Vec::new();
        }
        if file.has_exited() {
            return vec![DamageOutcome::Held("the server exits, so it passes nothing on".to_owned())];
        }
        let mut backup = file.skipped(DamageProbe::Backup, "no backup was checked");
        let mut joined = file.skipped(DamageProbe::Replication, "no node was filled from this file");
        for (entry, record) in &file.records {
            let node = &record.node;
            match record.event {
                DamageEvent::BackedUp { is_intact: true } => {
                    backup = DamageOutcome::Held("its snapshot has the intact secret".to_owned())
                }
                DamageEvent::BackedUp { is_intact: false } => {
                    let text = "its snapshot has valid checksums, but not the intact secret".to_owned();
                    backup = DamageOutcome::Violated(Code::DamageInBackup, text, entry);
                }
                DamageEvent::Replicated { is_intact: true } => {
                    joined = DamageOutcome::Held(format!("{node} joined and got the intact secret"))
                }
                DamageEvent::Replicated { is_intact: false } => {
                    let text = format!("{node} joined while it led, and has the damage in its own vault.db");
                    joined = DamageOutcome::Violated(Code::DamageReplicated, text, entry);
                }
                _ => {}
            }
        }
        vec![backup, joined]
    })
}
