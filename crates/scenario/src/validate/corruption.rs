//! Checks the options of the fault `corrupt`.

use crate::error_collector::{ErrorCollector, optional};
use crate::raw::step::{RawFault, RawOptions};
use vaultquake_model::{Corruption, Damage, FaultKind, Repair, StoreFile};

/// The other nodes need a quorum to remove the damaged one.
const NODES_MIN: u8 = 3;

/// Outer `None`: an error was found.
pub(super) fn check(
    checker: &mut ErrorCollector,
    raw: &RawOptions,
    given: &RawFault,
    nodes: Option<u8>,
) -> Option<Option<Corruption>> {
    let fault = given.kind;
    for (key, text) in [("file", &raw.file), ("damage", &raw.damage), ("repair", &raw.repair)] {
        checker.belongs(fault, key, text, &format!("`{key}` belongs to `corrupt` only"))?;
    }
    if fault != FaultKind::Corrupt {
        return Some(None);
    }
    let file = optional(&raw.file, |text| checker.variant(text, "file", &StoreFile::ALL, StoreFile::name));
    let damage = optional(&raw.damage, |text| checker.variant(text, "damage", &Damage::ALL, Damage::name));
    let repair = optional(&raw.repair, |text| checker.variant(text, "repair", &Repair::ALL, Repair::name));
    let corruption = Corruption {
        file: file?.unwrap_or_default(),
        damage: damage?.unwrap_or_default(),
        repair: repair?.unwrap_or_default(),
    };
    let is_snapshot = corruption.file == StoreFile::Snapshot;
    if is_snapshot && !given.aim.value.is("leader") {
        checker.error(&given.aim, "only the leader takes and restores snapshots", "write `corrupt: leader`");
    } else if !is_snapshot && nodes.is_some_and(|nodes| nodes < NODES_MIN) {
        checker.error(
            &given.aim,
            "the cluster has no quorum without the damaged node",
            "use a blueprint of three nodes or more",
        );
    } else if let Some(text) = &raw.repair
        && corruption.repair == Repair::Never
        && (is_snapshot || corruption.damage == Damage::Truncate)
    {
        checker.error(
            text,
            format!("no node can keep running with {corruption}"),
            "remove `repair`, or flip a bit in vault.db or raft.db",
        );
    } else {
        return Some(Some(corruption));
    }
    None
}
