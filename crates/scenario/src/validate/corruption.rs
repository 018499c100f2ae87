//! Checks the options of the fault `corrupt`.

use crate::error_collector::ErrorCollector;
use crate::raw::step::{RawFault, RawOptions};
use crate::yaml::Text;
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
        if let Some(text) = text.as_ref().filter(|_| !fault.takes(key)) {
            checker.error(
                text,
                format!("`{fault}` takes no `{key}`"),
                format!("`{key}` belongs to `corrupt` only"),
            );
            return None;
        }
    }
    if fault != FaultKind::Corrupt {
        return Some(None);
    }
    let file = option(checker, raw.file.as_ref(), "file", StoreFile::ALL.map(|it| (it.name(), it)));
    let damage = option(checker, raw.damage.as_ref(), "damage", Damage::ALL.map(|it| (it.name(), it)));
    let repair = option(checker, raw.repair.as_ref(), "repair", Repair::ALL.map(|it| (it.name(), it)));
    let corruption = Corruption { file: file?, damage: damage?, repair: repair? };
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

fn option<T: Copy + Default, const N: usize>(
    checker: &mut ErrorCollector,
    text: Option<&Text>,
    what: &str,
    values: [(&str, T); N],
) -> Option<T> {
    text.map_or(Some(T::default()), |text| checker.one_of(text, what, values))
}
