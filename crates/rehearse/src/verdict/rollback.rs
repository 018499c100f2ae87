//! Whether the old version can take over again, and the proof that the copy was isolated.

use super::inventory_changes;
use super::inventory_rows::by_key;
use super::redact::Names;
use vaultquake_model::rehearsal::{CopyFacts, RollbackResult, WayBackRow};
use vaultquake_model::{Inventory, ResourceKind, ThingState};

pub(super) fn way_back(facts: &CopyFacts, old: Option<&Inventory>, names: &Names) -> WayBackRow {
    let from = &facts.from;
    let to = &facts.to;
    let only_snapshot = format!(
        "The only rollback is the snapshot from before the upgrade, and it lacks everything written since. \
         Take one right before you start, and keep the programs of {} {}.",
        from.product, from.version
    );
    let unknown = |said: &str| WayBackRow { possible: None, said: said.to_owned() };
    let closed = |seen: &str| WayBackRow { possible: Some(false), said: format!("{seen}{only_snapshot}") };
    match &facts.way_back {
        RollbackResult::NotTried if from.product != to.product => closed(""),
        RollbackResult::NotTried => {
            unknown("Not tried. Take a snapshot right before the upgrade and treat it as the only rollback.")
        }
        RollbackResult::Refused { why: reason } => {
            closed(&format!("The old version does not open the store any more: {}. ", names.text(reason)))
        }
        RollbackResult::Opened { inventory: None } => {
            unknown("The old version opens the store, but nobody looked whether everything is still there.")
        }
        RollbackResult::Opened { inventory: Some(found) } => match old.map(|old| lost(facts, old, found)) {
            None => unknown("The old version opens the store, but there is nothing to compare it with."),
            Some((0, 0)) => {
                let summary = "The old version opened the store after the upgrade and found every mount and \
                               every secret. Take a snapshot all the same.";
                WayBackRow { possible: Some(true), said: summary.to_owned() }
            }
            Some((0, unread)) => unknown(&format!(
                "The old version opens the store, but {unread} secrets in it could not be compared."
            )),
            Some((lost, _)) => closed(&format!(
                "The old version opens the store without an error, but misses {lost} mounts, logins \
                 or secrets in it. "
            )),
        },
    }
}

/// How many mounts, logins and secrets the old version no longer finds, or finds broken or different, and how
/// many secrets were not compared.
pub(crate) fn lost(facts: &CopyFacts, old: &Inventory, found: &Inventory) -> (u64, u64) {
    let now = by_key(found);
    let resources = old.of_kind(ResourceKind::Mount).chain(old.of_kind(ResourceKind::Auth));
    let resources = resources.filter(|resource| {
        let now = now.get(&(resource.kind, resource.namespace.as_str(), resource.path.as_str()));
        now.is_none_or(|now| resource.state == ThingState::Works && now.is_broken())
    });
    // Only numbers are shown, so no name needs a token.
    let secrets = inventory_changes::secrets(old, found, &Names::new(facts, false));
    let different: u64 = secrets.iter().map(|row| row.compared - row.same).sum();
    (resources.count() as u64 + different, secrets.iter().map(|row| row.not_compared).sum())
}

/// The sentence about isolation, and whether it was proven.
pub(super) fn isolation(facts: &CopyFacts) -> (bool, String) {
    let interfaces = facts.isolation.iter().flat_map(|proof| proof.interfaces.clone());
    let others: Vec<_> = interfaces.filter(|name| name != "lo").collect();
    let looks = facts.isolation.len();
    if looks == 0 {
        return (false, "Nothing proves that the copy was isolated.".to_owned());
    }
    if !others.is_empty() {
        return (
            false,
            format!("The kernel listed other network interfaces than `lo`: {}.", others.join(", ")),
        );
    }
    let summary = format!(
        "The copy ran without a network: each of {looks} times before a restore or a start, the kernel \
         listed no interface but `lo`."
    );
    (true, summary)
}
